import { basename, dirname, extname, join, resolve } from 'node:path'
import { fileAt, hashFile } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { storedFile } from './code-store.ts'
import { isDocument, isMigrationIn, isSource } from './file-kinds.ts'
import { mayBeKey } from './key-files.ts'
import { declaredFiles } from './list-code.ts'
import type { CodeChange, Manifest } from './manifest.ts'
import type { PresentCode } from './read-code.ts'

const tables = /^\.(csv|tsv|jsonl|ndjson|parquet|xlsx?|pkl|pickle|dat)$/

/**
 * Returns the file changes that must be hidden from a program when it runs the code of `manifest`. New files other than
 * source code and migrations stay visible. So do changes that look like data, even if no program of the stack made them: a table, a
 * text that has only grown, or a deleted file, which a program may have consumed. A key file is never restored.
 */
export async function changesToUndo(
  home: Home,
  manifest: Manifest,
  present: PresentCode,
): Promise<readonly CodeChange[]> {
  const { directory } = manifest.rule
  const declared = declaredFiles(manifest.rule)
  const undone: CodeChange[] = []
  const directories = new Set(Object.keys(manifest.files).map(dirname))
  // A new directory is not searched for modules, unless it takes the place of one. It may hold uploads.
  const isAmongCode = (name: string) =>
    directories.has(dirname(name)) ||
    ['.py', '.js', '.ts'].some((ending) => `${dirname(name)}${ending}` in manifest.files)
  // Some tools give each migration a new directory.
  const isAmongMigrations = (name: string) => /migrat|drizzle/i.test(join(basename(directory), dirname(name)))
  for (const change of present.changes) {
    const { path: name, from } = change
    const path = resolve(directory, name)
    const stored = manifest.files[name]
    const isMigration = isMigrationIn(directory, path)
    if (from === undefined && !isAmongCode(name) && !(isMigration && isAmongMigrations(name))) continue
    if (stored && !stored.isExecutable && mayBeKey(name, storedFile(home, stored.hash))) continue
    if (isMigration || isSource(name, (stored ?? present.manifest.files[name])?.isExecutable)) undone.push(change)
    else if (from === undefined) continue
    else if (stored === undefined || declared.has(path)) undone.push(change)
    else if (change.to === undefined && !isDocument(name) && !isImported(manifest, name)) continue
    else if (!tables.test(extname(name)) && !(await hasOnlyGrown(path, stored))) undone.push(change)
  }
  return undone
}

async function hasOnlyGrown(path: string, { hash, stamp }: Manifest['files'][string]): Promise<boolean> {
  const sizeBytes = Number.parseInt(stamp, 10)
  if (!['', '.txt'].includes(extname(path)) || !((fileAt(path)?.size ?? 0) > sizeBytes)) return false
  return sizeBytes === 0 || (await hashFile(path, sizeBytes)) === hash
}

function isImported({ files }: Manifest, name: string): boolean {
  const names = [basename(name), basename(name, '.json')]
  return Object.values(files).some(({ imports = [] }) => imports.some((path) => names.includes(basename(path))))
}
