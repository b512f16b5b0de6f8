import { existsSync, lstatSync, renameSync, symlinkSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { deleteOwnEntry } from '@windlass/data/own-files'
import { entriesOf, isDirectory, isInside } from '../files/file-facts.ts'
import type { BuiltRelease, SourceRule } from '../state/release-directories.ts'
import { readBuiltFiles } from './inventory.ts'
import { hasSameContent, placeFile } from './place-files.ts'
import { readWrittenEntries, unsharedSuffix } from './written-entries.ts'

/**
 * Brings the files under newly shared paths to the user's directory. The running release gets a link to each such path, so that it and
 * its successor work on the same files. A path with a database waits until the program has ended.
 */
export function shareWrittenFiles(previous: BuiltRelease, rule: SourceRule): void {
  for (const path of rule.shared.filter((name) => !previous.sources.rule.shared.includes(name))) {
    const [own, shared] = [resolve(previous.directory, path), resolve(rule.directory, path)]
    const written = [...readWrittenEntries(previous, rule)].filter(([name]) =>
      isInside(join(previous.directory, name), own),
    )
    const files = written.flatMap(([name, { kind }]) => (kind === 'file' ? name : []))
    if (files.length === 0 || written.some(([, { kind }]) => kind === 'database' || kind === 'link')) continue
    const brought = files.filter((name) => bring(join(previous.directory, name), join(rule.directory, name)))
    if (brought.length < files.length) continue

    const aside = own + unsharedSuffix
    renameSync(own, aside)
    symlinkSync(shared, own)
    // The program may have written more in the meantime.
    const built = readBuiltFiles(previous)
    for (const file of filesAt(aside)) {
      const name = join(path, relative(aside, file))
      if (!built?.isUnchanged(name, lstatSync(file)) && bring(file, resolve(rule.directory, name))) deleteOwnEntry(file)
    }
  }
}

function filesAt(path: string): readonly string[] {
  if (!isDirectory(path)) return [path]
  return entriesOf(path).flatMap((entry) =>
    entry.isFile() || entry.isDirectory() ? filesAt(join(path, entry.name)) : [],
  )
}

/** Gives a file a second name. Returns false if another file has that name. */
function bring(file: string, to: string): boolean {
  if (existsSync(to)) return hasSameContent(file, to)
  placeFile(file, to)
  return true
}
