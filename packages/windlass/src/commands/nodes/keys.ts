import { mkdir, open, readFile } from 'node:fs/promises'
import { join, relative, resolve } from 'node:path'
import { createNodeKey, peerIdOfKey } from '@windlass/chain/node-key'
import { CodedError } from '@windlass/errors/coded-error'
import type { ComponentOf } from '@windlass/stack/component'
import { unknownComponent } from '@windlass/stack/problem'
import { nodeKeyNames } from '@windlass/stack/replicas'
import type { SecretSource } from '@windlass/stack/secret'
import type { Stack } from '@windlass/stack/stack'
import { type CommandContext, type CommandResult, done, usageError } from '../../command.ts'
import { loadWanted } from '../../load/wanted-stack.ts'
import { tableLines } from '../../reporters/text-layout.ts'

interface KeysFlags {
  readonly file: string
  readonly env?: string | undefined
  /** Selects a chain if there are several. */
  readonly component?: string | undefined
  /** Directory for the keys if their source is not a file. */
  readonly output?: string
}

/** Creates the identity keys of a chain's nodes where the description reads them, or explains how to get them there. */
export async function keys(options: KeysFlags, context: CommandContext): Promise<CommandResult> {
  const { stack } = await loadWanted(options, context)
  const { name, chain } = chainOf(stack, options.component)
  const { keys: source } = chain
  if (source === undefined)
    throw usageError(
      `${name} has no source for its keys: each node creates its own, and stores it on its volume.`,
      `Set \`keys\` of ${name} to a directory first: {from: file, path: keys}.`,
    )
  const nodes = nodeKeyNames(chain)
  const directory = directoryOf(source, options, context)
  const made = await writeNodeKeys(directory, nodes, context.interruption.drain)
  const shown = made.map((key) => ({ ...key, file: relative(context.directory, key.file) }))
  const steps = nextSteps(stack, source, { nodes, directory: relative(context.directory, directory) || '.' })
  return done({ component: name, source: source.from, keys: shown, next: steps }, [
    ...tableLines([
      ['NODE', 'PEER ID', 'KEY'],
      ...shown.map(({ node, peerId, file, state }) => [node, peerId, `${file} (${state})`]),
    ]),
    ...steps,
  ])
}

function chainOf(stack: Stack, wanted: string | undefined): { name: string; chain: ComponentOf<'chain'> } {
  const chains = Object.entries(stack.components).flatMap(([name, component]) =>
    component.kind === 'chain' ? [{ name, chain: component }] : [],
  )
  const names = chains.map(({ name }) => name)
  if (wanted !== undefined && !names.includes(wanted)) throw unknownComponent(wanted, names)
  const [first, ...others] = wanted === undefined ? chains : chains.filter(({ name }) => name === wanted)
  if (first === undefined) throw usageError(`${stack.name} has no chain.`, 'Only chains have node keys.')
  if (others.length === 0) return first
  throw usageError(`${stack.name} has several chains.`, `Select one with --component: ${names.join(', ')}.`)
}

function directoryOf(source: SecretSource, { output }: KeysFlags, { directory }: CommandContext): string {
  if (source.from === 'file' && output === undefined) return source.path
  if (source.from === 'file')
    throw usageError(`The keys are written to ${source.path}, where they are read from.`, 'Omit --output.')
  if (output !== undefined) return resolve(directory, output)
  throw usageError(
    'The keys come from a secret in the cluster, which this command does not write.',
    'Use --output to write them to a directory; the command then shows how to add them to the cluster.',
  )
}

/** Steps that remain after the key files are written. */
function nextSteps(stack: Stack, source: SecretSource, keys: { nodes: readonly string[]; directory: string }) {
  const { nodes, directory } = keys
  const forget = `Then delete ${directory}: anyone who has a key can impersonate its node.`
  if (source.from === 'existing' && stack.target !== 'local') {
    const { context, namespace } = stack.target.kubernetes
    const files = nodes.map((node) => `--from-file=${directory}/${node}`).join(' ')
    return [
      'Add them to the cluster:',
      `kubectl --context ${context} --namespace ${namespace} create secret generic ${source.name} ${files}`,
      forget,
    ]
  }
  if (source.from === 'external')
    return [`Add each to ${source.store} under its name: ${source.key}/${nodes[0]}, …`, forget]
  return [`Keep ${directory} out of version control, and a backup of it in a safe place.`]
}

/** The key of a node: its file and the resulting peer ID, never the key itself. */
interface NodeKey {
  readonly node: string
  readonly file: string
  /** The ID by which other nodes know this node. */
  readonly peerId: string
  readonly state: 'made' | 'kept'
}

const ownerOnly = { directory: 0o700, file: 0o600 } as const

/**
 * Creates a key for each node, in a file with the node's name that only its owner can read. An existing file is never
 * changed.
 *
 * Throws `WINDLASS_KEY_INVALID` if an existing file contains no valid key, before any key is created.
 */
export async function writeNodeKeys(
  directory: string,
  nodes: readonly string[],
  signal: AbortSignal,
): Promise<readonly NodeKey[]> {
  await mkdir(directory, { recursive: true, mode: ownerOnly.directory })
  const present = await Promise.all(nodes.map((node) => readKey(node, join(directory, node))))
  const keys: NodeKey[] = []
  for (const [index, node] of nodes.entries()) {
    signal.throwIfAborted()
    keys.push(present[index] ?? (await writeKey(node, join(directory, node))))
  }
  return keys
}

async function readKey(node: string, file: string): Promise<NodeKey | undefined> {
  try {
    return { node, file, peerId: await peerIdOfKey(await readFile(file, 'utf8')), state: 'kept' }
  } catch (cause) {
    if (cause instanceof Error && 'code' in cause && cause.code === 'ENOENT') return undefined
    throw new CodedError('WINDLASS_KEY_INVALID', `${file} exists but contains no key. It was not changed.`, {
      hint: 'Restore it from a backup, or move it away to create a new key.',
      cause,
    })
  }
}

async function writeKey(node: string, file: string): Promise<NodeKey> {
  const key = createNodeKey()
  // Fails if another process has just created the file.
  await using made = await open(file, 'wx', ownerOnly.file)
  await made.writeFile(`${key}\n`)
  await made.sync()
  return { node, file, peerId: await peerIdOfKey(key), state: 'made' }
}
