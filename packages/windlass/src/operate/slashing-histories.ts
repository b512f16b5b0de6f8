import { existsSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { keysInWords } from '@windlass/facts/validator-key'
import type { ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import { type History, highestOf, interchangeFilesIn, readInterchange } from './interchange-files.ts'

type Validator = ComponentOf<'validator'>
type Warn = (warning: string) => void

const genesisRoots = {
  mainnet: '0x4b363db94e286120d76eb905340fdd4e54bfe9f06bf33ff6cf5ad27f511bfe95',
  hoodi: '0x212f13fc4df078b6cb7db228f1c8307566dcecf900867401a92023d7ba99cb5f',
  sepolia: '0xd8ea171f3c94aea21ebc42a1ed61052acf3f9209c00e4efbaaddac09ed9b8078',
}

/**
 * Records in each validator the EIP-3076 files beside its keystores. Files of keys that sign in the `running` components are left
 * out, so a file that was merely found restarts nothing.
 */
export function withSlashingHistories(stack: Stack, running: Stack['components'], warn: Warn): Stack {
  const components = { ...stack.components }
  for (const [name, validator] of Object.entries(components)) {
    if (validator.kind !== 'validator' || !validator.signing) continue
    if (validator.keys === undefined) {
      // A validator that changes to a remote signer leaves its history to that.
      if (validator.importedHistory) components[name] = { ...validator, importedHistory: undefined }
      continue
    }
    const before = running[name]
    const keepsSigning = before?.kind === 'validator' && before.signing && before.client === validator.client
    const node = components[validator.node ?? '']
    components[name] = withHistory(validator, {
      before: keepsSigning ? before : undefined,
      genesisRoot: genesisRootOf(node?.kind === 'chain' ? node.network : validator.network),
      warn: (text) => warn(`${name} ${text}`),
    })
  }
  return { ...stack, components }
}

interface Import {
  readonly before: Validator | undefined
  readonly genesisRoot: string | undefined
  readonly warn: Warn
}

function withHistory(validator: Validator, options: Import): Validator {
  const { before, warn } = options
  const { keys, slashingHistory: source, publicKeys, importedHistory: kept } = validator
  const inNamedFolder = source?.from === 'file' ? interchangeFilesIn(source.path) : undefined
  const besideKeys = keys?.from === 'file' ? interchangeFilesIn(keys.path) : undefined
  const slashingHistory = inNamedFolder ? undefined : source
  const namedPath = slashingHistory?.from === 'file' ? slashingHistory.path : undefined
  const read = namedPath === undefined ? undefined : readInterchange(namedPath)
  // The client rejects the history of another network, whose marks must not stay on record.
  const named = read?.genesisRoot === (options.genesisRoot ?? read?.genesisRoot) ? read : undefined
  const files = [...new Set([...(besideKeys ?? []), ...(inNamedFolder ?? [])])].filter((path) => path !== namedPath)
  // A second import could lower the bounds that an unknown history sets.
  if (slashingHistory && !named) {
    if (files.length > 0)
      warn('imports only its `slashingHistory`, which cannot be compared with the files beside its keystores.')
    const isSame = isDeepStrictEqual(before?.slashingHistory, slashingHistory)
    return kept && !isSame ? { ...validator, importedHistory: undefined } : validator
  }

  const found = readHistories(files, { ...options, genesisRoot: options.genesisRoot ?? (kept ?? named)?.genesisRoot })
  const signing = new Set(before?.publicKeys)
  const lastSigned: History['lastSigned'] = {}
  const postponed: string[] = []
  for (const key of publicKeys) {
    const imported = [kept, named].flatMap((history) => history?.lastSigned[key] ?? [])
    const all = [...imported, ...found.flatMap((history) => history.lastSigned[key] ?? [])]
    const chosen = signing.has(key) ? imported : all
    if (chosen.length > 0) lastSigned[key] = highestOf(chosen)
    if (!isDeepStrictEqual(highestOf(chosen), highestOf(all))) postponed.push(key)
  }
  if (postponed.length > 0)
    warn(
      `signs with ${keysInWords(postponed)} already, so the history beside its keystores is not imported. To import it, stop the validator, deploy, and start it. Otherwise remove the file.`,
    )
  const { genesisRoot } = kept ?? named ?? found[0] ?? {}
  const isRecorded = genesisRoot !== undefined && (kept !== undefined || publicKeys.some((key) => !signing.has(key)))
  if (!isRecorded) return inNamedFolder ? { ...validator, slashingHistory } : validator
  return { ...validator, slashingHistory, importedHistory: { genesisRoot, lastSigned } }
}

/** Leaves out the files that a client would reject, because a failed import keeps it from starting. */
function readHistories(files: readonly string[], { genesisRoot, warn }: Import): readonly History[] {
  const histories: History[] = []
  for (const path of files) {
    const history = readInterchange(path)
    if (history === undefined) warn(`ignores ${basename(path)}, which is no readable EIP-3076 file. Export it again.`)
    else if (history.genesisRoot === (genesisRoot ?? (histories[0] ?? history).genesisRoot)) histories.push(history)
    else warn(`ignores ${basename(path)}, which is the history of another network.`)
  }
  return histories
}

function genesisRootOf(network: Validator['network']): string | undefined {
  if (typeof network === 'string') return genesisRoots[network]
  const state = network?.files && join(network.files, 'genesis.ssz')
  // A beacon state begins with eight bytes of genesis time, followed by this root.
  return state && existsSync(state) ? `0x${readFileSync(state).toString('hex', 8, 40)}` : undefined
}
