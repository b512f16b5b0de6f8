import { createHash } from 'node:crypto'
import { readFileSync, type Stats } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import { systemCode } from '@windlass/errors/describe-error'
import { fileAt, hashFile, isExecutable, isInside, smallFileBytes } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { isDocument, isScript, isSource } from './file-kinds.ts'
import { packagesDigest } from './installed-packages.ts'
import { chosenBy, declaredFiles, listCode, mayBeCode } from './list-code.ts'
import { type CodeChange, type CodeFile, type CodeRule, codeChanges, type Manifest } from './manifest.ts'
import { importedFile, importsIn, namedFiles } from './named-files.ts'
import type { WrittenFiles } from './written-files.ts'

/** The code of a program as it is on disk now. */
export interface PresentCode {
  readonly manifest: Manifest
  /** These files differ from the version that it was compared with. */
  readonly changes: readonly CodeChange[]
  /** These empty files were created or deleted since that version, which does not change the code. */
  readonly markers: readonly string[]
  /** The directories in which a change may be one of the code. */
  readonly directories: ReadonlySet<string>
  readonly isTooLarge: boolean
}

/** Reads the code of a program, and compares it with a `known` version, whose unchanged files are not hashed again. */
export async function readCode(options: {
  readonly home: Home
  readonly rule: CodeRule
  readonly known: Manifest | undefined
  readonly written: WrittenFiles
  /** A later reading whose hashes are used instead. */
  readonly hashed?: Manifest
}): Promise<PresentCode> {
  const { home, rule, known, written, hashed = known } = options
  const { directory, follows } = rule
  const { files: found, links, directories, isTooLarge } = listCode(home, rule, written)
  const isAllowed = mayBeCode(home, rule)
  const files = new Map<string, CodeFile>()
  // Imports add to the map while it is read: those of ignored files such as dist/, and those outside the directory.
  for (const [path, stats] of found) {
    const name = relative(directory, path)
    const before = hashed?.files[name]
    const file = before?.stamp === stampOf(stats) ? before : await readFile(path, stats)
    if (file === undefined) continue
    files.set(name, file)
    directories.add(dirname(path))
    for (const specifier of follows === 'directory' ? (file.imports ?? []) : []) {
      const imported = importedFile(path, specifier, (candidate) => found.has(candidate))
      if (imported === undefined || found.has(imported) || !isAllowed(imported) || written.isData(imported)) continue
      const importedStats = fileAt(imported)
      if (importedStats) found.set(imported, importedStats)
    }
  }
  const manifest: Manifest = {
    format: 4,
    rule,
    files: Object.fromEntries(files),
    links: Object.fromEntries([...links].map((link) => link.map((path) => relative(directory, path)))),
    packages: follows === 'directory' ? packagesDigest(directory) : undefined,
  }
  const declared = declaredFiles(rule)
  const isData = (path: string) => !declared.has(path) && (!isAllowed(path) || written.isData(path))
  const differences = known ? codeChanges(known, manifest, isData) : []
  const { markers = [], changes = [] } = Object.groupBy(differences, ({ path }) =>
    known && isMarkerChange(path, known, manifest) ? 'markers' : 'changes',
  )
  return { manifest, changes, markers: markers.map(({ path }) => path), directories, isTooLarge }
}

export function stampOf({ size, mtimeMs, ctimeMs, ino }: Stats): string {
  return `${size} ${mtimeMs} ${ctimeMs} ${ino}`
}

/** `undefined` for a file that has gone meanwhile, or that the user may not read. */
async function readFile(path: string, stats: Stats): Promise<CodeFile | undefined> {
  const facts = { isExecutable: isExecutable(stats), stamp: stampOf(stats) }
  try {
    if (stats.size > smallFileBytes) return { hash: await hashFile(path), ...facts }
    const bytes = readFileSync(path)
    const imports = isScript(path) ? importsIn(bytes.toString()) : []
    const hash = createHash('sha256').update(bytes).digest('hex')
    return { hash, ...facts, imports: imports.length > 0 ? imports : undefined }
  } catch (error) {
    if (['ENOENT', 'EACCES'].includes(systemCode(error) ?? '')) return undefined
    throw error
  }
}

const emptyHash = createHash('sha256').digest('hex')

/**
 * Whether a file differs between two versions only as an empty marker that was created or deleted, such as a lock or a heartbeat.
 * Creating one writes no page, so the write counts of Linux cannot show whether a program did it.
 */
function isMarkerChange(name: string, known: Manifest, present: Manifest): boolean {
  const { directory, command, follows, listed = [] } = present.rule
  const [file, other] = [known, present].flatMap(({ files }) => files[name] ?? [])
  if (follows !== 'directory' || file?.hash !== emptyHash || other !== undefined) return false
  if (isSource(name, file.isExecutable) || isDocument(name)) return false
  const path = resolve(directory, name)
  return ![...namedFiles(command, directory), ...chosenBy(listed, directory)].some((named) => isInside(path, named))
}
