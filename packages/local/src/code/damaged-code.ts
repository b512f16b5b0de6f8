import { existsSync } from 'node:fs'
import type { Home } from '../files/home.ts'
import { changesToUndo } from './changes-to-undo.ts'
import { hasWrongSize, isStored, latestVersions, storedFile } from './code-store.ts'
import { isSource } from './file-kinds.ts'
import { type CodeVersion, manifestPath, readManifestAt } from './manifest.ts'
import { readCode } from './read-code.ts'
import { WrittenFiles } from './written-files.ts'

/** Lists the files that a version needs from the store, because the user's differ, and that are damaged there. */
export async function unrestorableFiles(home: Home, version: CodeVersion): Promise<readonly string[]> {
  const manifest = readManifestAt(manifestPath(home, version))
  if (manifest === undefined) return []
  const damaged = new Set<string>()
  for (const [name, { hash, isExecutable }] of Object.entries(manifest.files)) {
    // A file that is no source may never have been stored.
    const isExpected = isSource(name, isExecutable) || existsSync(storedFile(home, hash))
    if (isExpected && !(await isStored(home, hash))) damaged.add(name)
  }
  if (damaged.size === 0) return []
  const present = await readCode({ home, rule: manifest.rule, known: manifest, written: new WrittenFiles(home) })
  return (await changesToUndo(home, manifest, present)).map(({ path }) => path).filter((name) => damaged.has(name))
}

/** Names the components whose deployed code has a damaged copy in the store. */
export function damagedCodeNotes(home: Home): readonly string[] {
  return latestVersions(home)
    .filter((version) => {
      const files = readManifestAt(manifestPath(home, version))?.files ?? {}
      return Object.values(files).some((file) => hasWrongSize(home, file))
    })
    .map(
      ({ component }) =>
        `The stored code of ${component} is damaged, so no rollback could return to it. Run \`windlass deploy\` with the files of the running version, which stores them again.`,
    )
}
