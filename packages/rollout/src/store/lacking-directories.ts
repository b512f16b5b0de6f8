import { CodedError } from '@windlass/errors/coded-error'

/** These are the fields of a restore that compare a source with its node. */
interface Comparison {
  readonly node?: string | undefined
  readonly fetched?:
    | { readonly directories: readonly string[]; readonly lacking?: readonly string[] | undefined }
    | undefined
  readonly choices?: { readonly keep: readonly string[]; readonly drop: readonly string[] } | undefined
}

const parentOf = (path: string) => path.split('/').slice(0, -1).join('/')

/** Returns the topmost directories that a node has and a source lacks. */
export function lackingIn(source: readonly string[], node: readonly string[]): string[] {
  return node.filter((path) => !source.includes(path) && ['', ...source].includes(parentOf(path)))
}

/** Returns the directories that a resync carries over because its source lacks them. */
export function keptDirectories({ fetched, choices }: Comparison): readonly string[] {
  return choices?.keep.filter((path) => fetched?.lacking?.includes(path) ?? !fetched?.directories.includes(path)) ?? []
}

/** Returns a `ROLLOUT_SOURCE_LACKS` error if the user has yet to keep or drop a directory that the source lacks. */
export function openChoice({ node, fetched, choices }: Comparison): CodedError | undefined {
  const open = fetched?.lacking?.filter((path) => !choices?.keep.includes(path) && !choices?.drop.includes(path)) ?? []
  if (open.length === 0) return undefined
  const present = fetched?.directories.filter((path) => parentOf(path) === parentOf(open[0] ?? '')).slice(0, 6) ?? []
  const quoted = (path: string) => (/^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`)
  const command = (flag: string) =>
    `\`windlass resync ${node} ${open.map((path) => `${flag} ${quoted(path)}`).join(' ')}\``
  const hint = [
    'The node is unchanged, and the download is kept. Choose for each directory.',
    `To keep what the node has, such as the code of contracts: ${command('--keep-dir')}.`,
    `To go without it, as for an index or a write-ahead log: ${command('--drop-dir')}.`,
    'If the chain itself is listed, fetch the archive again with --into or --strip-components.',
    `To give up: \`windlass resync ${node} --undo\`.`,
  ]
  return new CodedError(
    'ROLLOUT_SOURCE_LACKS',
    `The source lacks ${open.join(', ')}, which ${node} has. It has ${present.join(', ') || 'no directory'} there.`,
    { hint: hint.join(' '), details: { directories: open } },
  )
}
