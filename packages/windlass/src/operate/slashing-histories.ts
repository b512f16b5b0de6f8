import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { keysInWords } from '@windlass/facts/validator-key'
import { jsonIn } from '@windlass/interfaces/json-text'
import type { ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import { z } from 'zod'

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
  const { publicKeys, importedHistory: kept } = validator
  const { slashingHistory, named, files } = sourcesOf(validator, options.genesisRoot)
  // A second import could lower the bounds that an unknown history sets.
  if (slashingHistory && !named) {
    if (files.length > 0)
      warn('imports only its `slashingHistory`, which cannot be compared with the files beside its keystores.')
    const isSame = isDeepStrictEqual(before?.slashingHistory, slashingHistory)
    return kept && !isSame ? { ...validator, importedHistory: undefined } : validator
  }

  const imported = [kept, named].filter((history) => history !== undefined)
  const found = readHistories(files, { ...options, genesisRoot: options.genesisRoot ?? imported[0]?.genesisRoot })
  const signing = new Set(before?.publicKeys)
  const { lastSigned, postponed } = mergedHistories(publicKeys, { imported, found, signing })
  if (postponed.length > 0)
    warn(
      `signs with ${keysInWords(postponed)} already, so the history beside its keystores is not imported. To import it, stop the validator, deploy, and start it. Otherwise remove the file.`,
    )
  const genesisRoot = (imported[0] ?? found[0])?.genesisRoot
  const isRecorded = genesisRoot !== undefined && (kept !== undefined || publicKeys.some((key) => !signing.has(key)))
  if (isRecorded) return { ...validator, slashingHistory, importedHistory: { genesisRoot, lastSigned } }
  return slashingHistory === validator.slashingHistory ? validator : { ...validator, slashingHistory }
}

interface Sources {
  /** The setting, unless it names a folder. The files in that count as found. */
  readonly slashingHistory: Validator['slashingHistory']
  /** Its content, if that can be read and is of this network. */
  readonly named: History | undefined
  /** The paths of the other files that were found. */
  readonly files: readonly string[]
}

function sourcesOf({ keys, slashingHistory: source }: Validator, genesisRoot: string | undefined): Sources {
  const inNamedFolder = source?.from === 'file' ? interchangeFilesIn(source.path) : undefined
  const besideKeys = keys?.from === 'file' ? interchangeFilesIn(keys.path) : undefined
  const slashingHistory = inNamedFolder ? undefined : source
  const namedPath = slashingHistory?.from === 'file' ? slashingHistory.path : undefined
  const read = namedPath === undefined ? undefined : readInterchange(namedPath)
  return {
    slashingHistory,
    // The client rejects the history of another network, whose marks must not stay on record.
    named: genesisRoot === undefined || read?.genesisRoot === genesisRoot ? read : undefined,
    files: [...new Set([...(besideKeys ?? []), ...(inNamedFolder ?? [])])].filter((path) => path !== namedPath),
  }
}

interface Histories {
  readonly imported: readonly History[]
  readonly found: readonly History[]
  /** The keys that sign already. What was merely found must not restart their validator. */
  readonly signing: ReadonlySet<string>
}

/** Returns the highest marks of each key, and the signing keys for which a found file has higher ones. */
function mergedHistories(publicKeys: readonly string[], { imported, found, signing }: Histories) {
  const lastSigned: History['lastSigned'] = {}
  const postponed: string[] = []
  for (const key of publicKeys) {
    const marksIn = (histories: readonly History[]) => histories.flatMap((history) => history.lastSigned[key] ?? [])
    const all = marksIn([...imported, ...found])
    const chosen = signing.has(key) ? marksIn(imported) : all
    if (chosen.length > 0) lastSigned[key] = highestOf(chosen)
    if (!isDeepStrictEqual(highestOf(chosen), highestOf(all))) postponed.push(key)
  }
  return { lastSigned, postponed }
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

/** A slashing history, reduced to the highest epochs and slot of each key. EIP-3076 calls this the minimal strategy. */
type History = NonNullable<ComponentOf<'validator'>['importedHistory']>
type LastSigned = History['lastSigned'][string]

const countSchema = z.union([
  z
    .string()
    .regex(/^\d{1,15}$/)
    .transform(Number),
  z.int().min(0),
])
const interchangeSchema = z.object({
  metadata: z.object({
    genesis_validators_root: z
      .string()
      .toLowerCase()
      .regex(/^0x[0-9a-f]{64}$/),
  }),
  data: z.array(
    z.object({
      pubkey: z
        .string()
        .toLowerCase()
        .regex(/^0x[0-9a-f]{96}$/),
      signed_blocks: z.array(z.object({ slot: countSchema })).nullable(),
      signed_attestations: z.array(z.object({ source_epoch: countSchema, target_epoch: countSchema })).nullable(),
    }),
  ),
})

/** Combines what several histories say about one key. */
function highestOf(entries: readonly (Partial<LastSigned> | undefined)[]): LastSigned {
  const highest = (field: keyof LastSigned) => entries.reduce((most, one) => Math.max(most, one?.[field] ?? -1), -1)
  return { sourceEpoch: highest('sourceEpoch'), targetEpoch: highest('targetEpoch'), slot: highest('slot') }
}

/** Reads an EIP-3076 file. Returns undefined if it is unreadable or has another format. */
function readInterchange(path: string): History | undefined {
  const interchange = interchangeSchema.safeParse(jsonIn(textOf(path))).data
  if (interchange === undefined) return undefined
  const lastSigned: History['lastSigned'] = {}
  for (const { pubkey, signed_blocks: blocks, signed_attestations: attestations } of interchange.data) {
    const epochs = attestations?.map((one) => ({ sourceEpoch: one.source_epoch, targetEpoch: one.target_epoch }))
    const signed = [...(blocks ?? []), ...(epochs ?? [])]
    if (signed.length > 0) lastSigned[pubkey] = highestOf([lastSigned[pubkey], ...signed])
  }
  return { genesisRoot: interchange.metadata.genesis_validators_root, lastSigned }
}

/** Lists the files of a folder that look like slashing histories, by name or content. Returns undefined if it is no folder. */
function interchangeFilesIn(folder: string): readonly string[] | undefined {
  try {
    return readdirSync(folder)
      .filter((name) => name.endsWith('.json'))
      .filter((name) => /^slashing/i.test(name) || textOf(join(folder, name)).includes('interchange_format_version'))
      .map((name) => join(folder, name))
  } catch {
    return undefined
  }
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
