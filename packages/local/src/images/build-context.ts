import { createHash } from 'node:crypto'
import {
  chmodSync,
  closeSync,
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  realpathSync,
  statSync,
  symlinkSync,
} from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { readFileIfPresent } from '../files/atomic-file.ts'
import { type IgnorePatterns, ignoreFiles, ignorePatterns } from './ignore-patterns.ts'

interface Entry {
  /** Relative to the root. */
  readonly path: string
  readonly kind: 'directory' | 'file' | 'link'
  readonly mode: number
}

/** Everything that a build can see. The engine gets a copy of exactly this, so the hash covers all of it. */
export interface BuildContext {
  readonly root: string
  readonly entries: readonly Entry[]
  /** The hash covers names, contents, and who may read and execute. It is the same in every checkout that others may read. */
  readonly hash: string
}

/**
 * Reads the sources of a user's image. `secrets`, `.windlass`, `.env*` and the credentials that Google's login writes into the
 * checkout of a workflow are always left out. `unneeded` and `.git`, which
 * change while the program does not, are left out unless the ignore file has an exception for them.
 *
 * Throws `LOCAL_BUILD_FAILED` if there are no instructions, or a file cannot be read.
 */
export async function readSources(options: {
  readonly directory: string
  /** Relative to the directory. */
  readonly dockerfile?: string | undefined
  readonly secrets: readonly string[]
  readonly unneeded: readonly string[]
  readonly signal: AbortSignal
}): Promise<{ readonly instructions: string; readonly context: BuildContext }> {
  const { directory, dockerfile, signal } = options
  const names = dockerfile === undefined ? ['Dockerfile', 'Containerfile'] : [dockerfile]
  const file = names.map((name) => resolve(directory, name)).find(existsSync)
  if (file === undefined)
    throw new CodedError('LOCAL_BUILD_FAILED', `${directory} has no ${names.join(' or ')}.`, {
      hint: 'Write one, or name it with `build: { context: …, dockerfile: … }`.',
    })
  try {
    const root = realpathSync(directory)
    const inContext = (path: string) => [
      relative(directory, path),
      relative(root, existsSync(path) ? realpathSync(path) : path),
    ]
    const lists = [`${file}.dockerignore`, ...ignoreFiles.map((name) => join(root, name))]
    const own = lists.map(readFileIfPresent).find((text) => text !== undefined) ?? ''
    // No pattern would match, and the files that it is meant to keep out would be pushed.
    if (own.includes('\0')) throw new Error(`${lists.find(existsSync)} seems to be UTF-16; save it as UTF-8.`)
    const unneeded = options.unneeded.flatMap(inContext).map((path) => path.replaceAll(/[*?[\\!#]/g, '\\$&'))
    const patterns = ignorePatterns(['**/.git', ...unneeded, ...own.replace(/^\uFEFF/, '').split('\n')])
    // The engine must not apply an ignore file to the copy: it may choose another one.
    const barred = new Set([...options.secrets.flatMap(inContext), ...ignoreFiles])
    const isBarred = (path: string) =>
      barred.has(path) || /(^|\/)(\.windlass|\.env[^/]*|gha-creds-\w+\.json)$/.test(path)
    const context = await readContext({ root, patterns, isBarred, signal })
    return { instructions: readFileIfPresent(file) ?? '', context }
  } catch (error) {
    signal.throwIfAborted()
    throw new CodedError(
      'LOCAL_BUILD_FAILED',
      `The sources in ${directory} cannot be read: ${describeError(error).message}`,
      {
        hint: 'Make the file readable, or list it in .dockerignore; correct a pattern there that is invalid.',
      },
    )
  }
}

/** Reads these files and directories of a package, whole. */
export function readPackage(root: string, names: readonly string[], signal: AbortSignal): Promise<BuildContext> {
  const patterns = ignorePatterns(['*', ...names.map((name) => `!${name}`)])
  return readContext({ root, patterns, isBarred: () => false, signal })
}

async function readContext(options: {
  readonly root: string
  readonly patterns: IgnorePatterns
  readonly isBarred: (path: string) => boolean
  readonly signal: AbortSignal
}): Promise<BuildContext> {
  const { root, patterns, isBarred, signal } = options
  /** The files behind barred links, as with `.env -> config/production`. */
  const linked = new Set<string>()
  async function walk(directory: string): Promise<Entry[]> {
    const entries: Entry[][] = []
    for (const name of readdirSync(join(root, directory)).toSorted()) {
      await giveWay(signal)
      const path = join(directory, name)
      const isIgnored = patterns.ignores(path)
      if (isBarred(path) && statSync(join(root, path), { throwIfNoEntry: false })?.isFile())
        linked.add(relative(root, realpathSync(join(root, path))))
      if (isBarred(path) || (isIgnored && !patterns.reachesInto(path))) continue
      const stats = lstatSync(join(root, path))
      const mode = stats.mode & 0o7777
      if (stats.isDirectory()) {
        const inside = await walk(path)
        if (!isIgnored || inside.length > 0) entries.push([{ path, kind: 'directory', mode }], inside)
      } else if (!isIgnored && (stats.isFile() || stats.isSymbolicLink()))
        entries.push([{ path, kind: stats.isFile() ? 'file' : 'link', mode }])
    }
    return entries.flat()
  }
  const entries = (await walk('')).filter(({ path }) => !linked.has(path))
  const hash = createHash('sha256')
  for (const entry of entries) {
    await giveWay(signal)
    const rights = entry.kind === 'link' ? 0 : entry.mode & 0o555
    hash.update(JSON.stringify([entry.path, entry.kind, rights, contentOf(join(root, entry.path), entry)]))
  }
  return { root, entries, hash: hash.digest('hex') }
}

/** Files are read synchronously, which is several times faster for many small ones; Ctrl-C gets its turn in between. */
function giveWay(signal: AbortSignal): Promise<void> {
  return setImmediate().then(() => signal.throwIfAborted())
}

const chunk = Buffer.alloc(2 ** 18)

function contentOf(path: string, { kind }: Entry): string {
  if (kind !== 'file') return kind === 'link' ? readlinkSync(path) : ''
  const hash = createHash('sha256')
  const file = openSync(path, 'r')
  try {
    for (let bytes = readSync(file, chunk); bytes > 0; bytes = readSync(file, chunk))
      hash.update(chunk.subarray(0, bytes))
  } finally {
    closeSync(file)
  }
  return hash.digest('hex')
}

/** Copies a context into a new directory. Links stay links, so that nothing outside it gets in. */
export async function copyContext({ root, entries }: BuildContext, to: string, signal: AbortSignal): Promise<void> {
  mkdirSync(to)
  for (const { path, kind, mode } of entries) {
    await giveWay(signal)
    const [source, copy] = [join(root, path), join(to, path)]
    if (kind === 'file') copyFileSync(source, copy)
    else if (kind === 'link') symlinkSync(readlinkSync(source), copy)
    else {
      mkdirSync(copy)
      chmodSync(copy, mode | 0o700)
    }
  }
}
