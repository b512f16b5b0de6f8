import { createHash } from 'node:crypto'
import {
  constants,
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
} from 'node:fs'
import { dirname, extname, isAbsolute, join, relative, resolve, sep } from 'node:path'
import { deleteOwn } from '@windlass/contract/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { listDocuments, listFiles, readFileIfPresent } from '../files/atomic-file.ts'
import { fileOfName, type Home } from '../files/home.ts'
import type { Launch } from './desired-set.ts'

/*
 * Changed code is a change of the release, and a rollback runs the old code. The files of a program are therefore part of
 * its digest, and each version is stored. A program runs in its own place while its files are those of the release, and
 * from the stored ones otherwise.
 */

/** What a program of the user is started with. */
export type Program = Pick<Launch, 'entry' | 'arguments' | 'directory'>

const isCode = /\.([cm]?[jt]sx?|py|rb|php|sh|pl|lua)$/

/** The files that a program starts with, and all code that they mention, as far as it is not installed. */
export function programFiles({ entry, arguments: words, directory = dirname(entry) }: Program): readonly string[] {
  const found = new Set<string>()
  const visit = (path: string): void => {
    if (found.has(path) || path.includes(`${sep}node_modules${sep}`) || !isFile(path)) return
    found.add(path)
    if (!isCode.test(path)) return
    const text = readFileSync(path, 'utf8')
    const names = [...text.matchAll(/['"`]([\w@./-]{1,200})['"`]/g)].map(([, name = '']) => name)
    for (const name of names)
      for (const end of ['', extname(path), `/index${extname(path)}`]) visitCode(resolve(dirname(path), name + end))
    if (path.endsWith('.py')) for (const name of pythonModules(text)) visitModule(name, [dirname(path), directory])
  }
  const visitCode = (path: string) => isCode.test(path) && visit(path)
  const visitModule = (name: string, places: readonly string[]) => {
    for (const place of places)
      for (const end of ['.py', '/__init__.py', '/__main__.py']) visit(resolve(place, name + end))
  }
  if (isAbsolute(entry)) visit(entry)
  for (const word of words) {
    visit(resolve(directory, word))
    // `python3 -m package.module`, `uvicorn module:app`
    if (/^[\w.]+(:\w+)?$/.test(word)) visitModule(word.replace(/:.*/, '').replaceAll('.', '/'), [directory])
  }
  return [...found].toSorted()
}

/** Paths of the modules that a Python file imports: `from .models import user` gives `models` and `models/user`. */
function pythonModules(text: string): readonly string[] {
  return [...text.matchAll(/^\s*(?:from\s+(\.*)([\w.]*)\s+import\s+\(?([\w, ]+)|import\s+([\w., ]+))/gm)].flatMap(
    ([, dots = '', from = '', names = '', imported]) => {
      const paths = (imported ?? names).split(',').map((name) => (name.trim().split(' ')[0] ?? '').replaceAll('.', '/'))
      if (imported !== undefined) return paths
      const base = `${'../'.repeat(Math.max(0, dots.length - 1))}${from.replaceAll('.', '/')}`
      return [base, ...paths.map((path) => join(base, path))]
    },
  )
}

function isFile(path: string): boolean {
  // `statSync` throws for an argument that cannot be a path, such as a script.
  return existsSync(path) && statSync(path).isFile()
}

/** A digest of the program's files; `undefined` if it has none of its own, for example `redis-server`. */
export function programContent(program: Program): string | undefined {
  const files = programFiles(program)
  if (files.length === 0) return undefined
  const hash = createHash('sha256')
  for (const file of files)
    hash
      .update(`${relative(dirname(files[0] ?? ''), file)}\0`)
      .update(createHash('sha256').update(readFileSync(file)).digest())
  return hash.digest('hex')
}

/** Stores the files of a program. Throws `LOCAL_PROGRAM_CHANGED` if they are neither stored nor those of `content`. */
export function storeProgram(home: Home, program: Program, content: string): void {
  const { directory } = program
  const root = join(home.programs, content)
  const files = programFiles(program)
  if (files.length > 0 && files.every((file) => existsSync(join(root, file)))) return
  if (programContent(program) !== content) {
    if (existsSync(root)) return
    throw new CodedError(
      'LOCAL_PROGRAM_CHANGED',
      `The files of ${program.entry} are no longer those of this release.`,
      {
        hint: 'Deploy again, to run what they contain now.',
      },
    )
  }
  for (const file of files) {
    mkdirSync(join(root, dirname(file)), { recursive: true, mode: 0o700 })
    copyFileSync(file, join(root, file), constants.COPYFILE_FICLONE)
  }
  // Everything else beside them, such as node_modules and templates, is used where it is.
  const top = projectOf(files.map(dirname))
  const mirrored = new Set(
    [...files.map(dirname), ...(directory?.startsWith(top) ? [directory] : [])].flatMap((path) => upTo(top, path)),
  )
  for (const path of mirrored) mkdirSync(join(root, path), { recursive: true, mode: 0o700 })
  for (const path of mirrored)
    for (const name of readdirSync(path)) {
      const copy = join(root, path, name)
      if (lstatSync(copy, { throwIfNoEntry: false }) === undefined) symlinkSync(join(path, name), copy)
    }
}

/** The directory of the project that contains these directories, where Node.js looks for packages and settings. */
function projectOf(directories: readonly string[]): string {
  const [first = sep] = directories
  const common = upTo(sep, first).find((path) =>
    directories.every((other) => `${other}${sep}`.startsWith(`${path}${sep}`)),
  )
  const isProject = (path: string) =>
    ['package.json', 'node_modules', '.git'].some((name) => existsSync(join(path, name)))
  return upTo(sep, common ?? first).findLast(isProject) ?? common ?? first
}

/** A directory and those above it, up to `top`. */
function upTo(top: string, directory: string): readonly string[] {
  return directory === top || dirname(directory) === directory
    ? [directory]
    : [directory, ...upTo(top, dirname(directory))]
}

/** The program as it must be started: from its own place, or from the stored files if those have changed since. */
export function programToRun(home: Home, program: Launch): Program {
  const { content } = program
  if (content === undefined || programContent(program) === content) return program
  const stored = (path: string) => {
    const copy = join(home.programs, content, path)
    return isAbsolute(path) && existsSync(copy) ? copy : path
  }
  const { entry, arguments: words, directory } = program
  return { entry: stored(entry), arguments: words.map(stored), directory: directory && stored(directory) }
}

/** Whether the code of a running program, or the directory of its image, has changed since a time. */
export function hasChangedSince(launch: Launch, atMs: number): boolean {
  const { container, directory } = launch
  const files =
    container === undefined
      ? programFiles(launch)
      : readdirSync(directory ?? launch.dataDirectory, { recursive: true, encoding: 'utf8' })
          .filter((name) => !/(^|\/)(node_modules|\.git|\.windlass)(\/|$)/.test(name))
          .map((name) => join(directory ?? launch.dataDirectory, name))
  return files.some((file) => (statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0) > atMs)
}

/** Deletes the stored files that neither a release of the history nor the wanted state refers to. */
export function pruneProgramFiles(home: Home): void {
  const documents = [home.records, home.desired].flatMap((directory) =>
    listDocuments(directory, '').map((name) => readFileIfPresent(join(directory, fileOfName(name))) ?? ''),
  )
  for (const content of listFiles(home.programs))
    if (/^[0-9a-f]{64}$/.test(content) && !documents.some((text) => text.includes(content)))
      deleteOwn(join(home.programs, content))
}
