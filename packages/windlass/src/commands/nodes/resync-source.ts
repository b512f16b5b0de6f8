import { createReadStream, statSync } from 'node:fs'
import { normalize, resolve } from 'node:path'

import type { ResyncRequest } from '@windlass/rollout/resync-node'
import { ownFileSchema } from '@windlass/stack/own-files'
import { usageError } from '../../command.ts'
import type { TaskFlags } from './node-task.ts'

export interface ResyncFlags extends TaskFlags {
  readonly from?: string
  readonly sha256?: string
  readonly into?: string
  readonly stripComponents?: number
  readonly keep?: readonly string[]
  readonly keepDir?: readonly string[]
  readonly dropDir?: readonly string[]
  readonly client?: 'execution' | 'consensus'
  readonly dataPath?: string
  readonly toolImage?: string
  readonly undo: boolean
}

const isSet = (value: unknown) => value !== undefined

/** Reads the flags that say where a resync gets its data. Throws `WINDLASS_USAGE`. */
export function sourceOf(options: ResyncFlags, directory: string): Pick<ResyncRequest, 'from' | 'upload' | 'choices'> {
  const { from, sha256, into, stripComponents } = options
  const choices = choicesOf(options)
  refuseMixedFlags(options, choices !== undefined)
  // The name of a node has none of these characters.
  if (from === undefined || !/[/:.]|^-$/.test(from)) {
    if (![sha256, into, stripComponents].some(isSet)) return { from, choices }
    throw usageError('--sha256, --into and --strip-components are for an archive.', 'Pass its URL or file with --from.')
  }
  if (sha256 !== undefined && !/^[0-9a-f]{64}$/i.test(sha256))
    throw usageError('--sha256 needs 64 hexadecimal digits.', 'Pass the digest that the publisher gives.')
  if (into?.startsWith('/') || into?.split('/').includes('..'))
    throw usageError(`--into ${into} is outside the data of the node.`, 'Pass a relative path, such as data.')
  const { url, upload } = from.includes('://') ? published(from, sha256) : uploaded(from, directory, options.replica)
  return { from: { kind: 'archive', url, sha256: sha256?.toLowerCase() ?? '', into, stripComponents }, upload, choices }
}

function refuseMixedFlags({ from, keep, dataPath, toolImage, undo, client }: ResyncFlags, hasChoices: boolean): void {
  const hasSource = isSet(from) || hasChoices
  if (hasSource && (undo || client))
    throw usageError(
      `${undo ? '--undo' : '--client'} cannot be combined with --from, --keep-dir or --drop-dir.`,
      'Pass one of them.',
    )
  // Without a source, the command deletes the chain.
  if (!hasSource && [keep, dataPath, client ? undefined : toolImage].some(isSet))
    throw usageError('--keep, --data-path and --tool-image need --from.', 'Name a sibling or an archive.')
  const wrong = keep?.find((pattern) => !ownFileSchema.safeParse(pattern).success)
  if (isSet(wrong))
    throw usageError(`--keep ${wrong} names no file of a node.`, 'Pass a name or a path inside its data.')
}

function choicesOf({ keepDir = [], dropDir = [] }: ResyncFlags): ResyncRequest['choices'] {
  const plain = (path: string) => normalize(`/${path}/`).slice(1, -1)
  const [keep, drop] = [keepDir.map(plain), dropDir.map(plain)]
  const both = keep.find((path) => drop.includes(path))
  if (both !== undefined) throw usageError(`${both} cannot be both kept and dropped.`, 'Choose one.')
  return keep.length + drop.length > 0 ? { keep, drop } : undefined
}

type Archive = Pick<ResyncRequest, 'upload'> & { readonly url: string }

function published(url: string, sha256: string | undefined): Archive {
  if (!/^https?:\/\//.test(url) || !URL.canParse(url))
    throw usageError(
      '--from is no HTTP URL.',
      'Pass https://HOST/FILE or the path of a file, or pipe the archive into `--from -`.',
    )
  if (url.startsWith('http:') && sha256 === undefined)
    throw usageError(
      'An archive over plain HTTP needs --sha256, because anyone on the way could change it.',
      'Pass the digest that its publisher gives, or use HTTPS.',
    )
  return { url }
}

function uploaded(from: string, directory: string, node: string): Archive {
  if (from === '-' && process.stdin.isTTY)
    throw usageError('--from - reads standard input, which is a terminal.', 'Pipe the archive in.')
  if (from === '-') return { url: 'standard input', upload: { open: () => process.stdin } }
  const path = resolve(directory, from)
  const stats = statSync(path, { throwIfNoEntry: false })
  if (stats === undefined)
    throw usageError(`The file ${path} does not exist.`, 'Pass a node, a URL with https://, or a tar archive.')
  if (stats.isDirectory())
    throw usageError(
      `${path} is a directory.`,
      `Pipe it in: \`tar -c -C ${path} . | windlass resync ${node} --from - --yes\`.`,
    )
  const open = () => createReadStream(path, { highWaterMark: 2 ** 20 })
  return { url: path, upload: { open, bytes: stats.isFile() ? stats.size : undefined } }
}
