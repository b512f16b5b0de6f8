import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { voteIn } from '@windlass/data/vote'
import { jsonFieldsIn } from '@windlass/interfaces/json-text'
import type { Claim } from '@windlass/target/claim'
import type { VoterFile } from '@windlass/target/voter-file'
import { fileAt, ifReadable, realDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { readRange } from '../logs/file-ranges.ts'

/** A mount may be the database of a chain, so the search is short. */
const limits = { depth: 3, directories: 500, keys: 64, bytes: 8_192 }
const keyName = /key|\.json$|^UTC--/i

/**
 * Finds the signing keys in a file or a directory. Each gets a digest as its id, so that a copy of a key, a link to it and
 * the same file under a new name are one claim.
 */
export function findKeys(path: string): Claim[] {
  const keys: Claim[] = []
  for (const file of fileAt(path) ? [path] : candidatesIn(path)) {
    const key = keyIn(file)
    if (key !== undefined)
      keys.push({ kind: 'key-file', name: file, id: createHash('sha256').update(key).digest('hex') })
    if (keys.length === limits.keys) break
  }
  if (keys.length > 0 || !fileAt(path)) return keys
  // A digest could reveal a short secret, so a file of an unknown format is only followed through links.
  const real = realDirectory(path)
  return real === path ? [] : [{ kind: 'path', name: real }]
}

/** Whether a file has the name and the content of a signing key. */
export function isSigningKey(path: string): boolean {
  return keyName.test(basename(path)) && keyIn(path) !== undefined
}

function* candidatesIn(root: string): Iterable<string> {
  const directories = [{ path: root, depth: 1 }]
  for (const { path, depth } of directories)
    for (const entry of ifReadable(() => readdirSync(path, { withFileTypes: true })) ?? []) {
      const inner = join(path, entry.name)
      const mayEnter = depth < limits.depth && directories.length < limits.directories && entry.name !== 'node_modules'
      if (entry.isDirectory() && mayEnter) directories.push({ path: inner, depth: depth + 1 })
      else if (keyName.test(entry.name)) yield inner
    }
}

/** Identifies the key in an Ethereum keystore, a CometBFT validator key, or a file with 32 bytes in hex. */
function keyIn(path: string): string | undefined {
  if ((fileAt(path)?.size ?? Number.POSITIVE_INFINITY) > limits.bytes) return undefined
  const text = ifReadable(() => readFileSync(path, 'utf8').trim()) ?? ''
  const { crypto, pubkey, address, priv_key: privateKey } = jsonFieldsIn(text)
  const key = crypto || privateKey ? (pubkey ?? address) : /^(?:0x)?([0-9a-f]{64})$/i.exec(text)?.[1]
  return typeof key === 'string' && key !== '' ? key.toLowerCase() : undefined
}

/** Finds the CometBFT keys in a key file, or in the data directory of a replica. */
export function findVoters(home: Home, { kind, name }: Claim): VoterFile[] {
  const files = kind === 'directory' ? [...candidatesIn(join(home.data, name))] : kind === 'key-file' ? [name] : []
  return files.flatMap((file) => {
    const id = keyIn(file)?.toUpperCase() ?? ''
    return /^[0-9A-F]{40}$/.test(id) ? { id, ...homeAround(file) } : []
  })
}

/** A genesis file can have gigabytes. */
const readBytes = 65_536

function homeAround(keyFile: string): Omit<VoterFile, 'id'> {
  const read = (path: string) =>
    ifReadable(() => readRange(resolve(dirname(keyFile), path), 0, readBytes).toString()) ?? ''
  const config = read('config.toml')
  const setting = (key: string) => new RegExp(`^${key}\\s*=\\s*["']([^"'\\n]+)`, 'm').exec(config)?.[1]
  // The state of the application names other chains too.
  const [genesis = ''] = read('genesis.json').split('"app_state"')
  const field = (key: string) => new RegExp(`"${key}"\\s*:\\s*"([^"]+)`).exec(genesis)?.[1]
  const configured = basename(setting('priv_validator_key_file') ?? 'priv_validator_key.json')
  const stateFile = setting('priv_validator_state_file') ?? 'data/priv_validator_state.json'
  const isInHome = config !== '' || basename(dirname(keyFile)) === 'config'
  return {
    isConfigured: isInHome && basename(keyFile) === configured && setting('priv_validator_laddr') === undefined,
    hasRemoteSigner: setting('priv_validator_laddr') === undefined ? undefined : true,
    lastVoteHeight: voteIn(read(resolve(dirname(keyFile), '..', stateFile)))?.height,
    network: field('chain_id'),
    genesisAtMs: Date.parse(field('genesis_time') ?? '') || undefined,
  }
}
