import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { writeAtomically } from '@windlass/service/write-atomically'
import { readIfPresent } from '../read/files/shared-files.ts'

/** Stores the latest history snapshot of each source. */
export interface SnapshotStore {
  /** Returns `undefined` if there is none. */
  load(source: string): Promise<Uint8Array | undefined>
  save(source: string, snapshot: Uint8Array): Promise<void>
}

/** Creates a store that keeps snapshots in files of a directory. */
export function snapshotFiles({ directory }: { readonly directory: string }): SnapshotStore {
  const pathOf = (source: string) => join(directory, `${encodeURIComponent(source)}.snapshot`)
  return {
    load: (source) => readIfPresent(pathOf(source)),
    async save(source, content) {
      await mkdir(directory, { recursive: true })
      await writeAtomically({ path: pathOf(source), content })
    },
  }
}
