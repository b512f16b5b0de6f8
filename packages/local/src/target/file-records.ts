import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import type { RecordStore } from '@windlass/target/record-store'
import { z } from 'zod'
import { pruneCode } from '../code/code-store.ts'
import { pruneEarlierCopies } from '../conversions/code-copies.ts'
import { listDocuments, syncDirectory, writeFileAtomic } from '../files/atomic-file.ts'
import { ensureHome, fileOfName, type Home } from '../files/home.ts'
import { readDocument } from '../files/json-document.ts'
import { copyDamagedFile } from '../files/record-file.ts'
import { pruneImageTags } from '../images/image-tags.ts'
import { pruneHiddenValues } from '../state/hidden-values.ts'
import { refuseLaterFiles } from './home/damaged-files.ts'

/** Stores records as files; a write is on disk when it returns. `beforeRelease` precedes each write of a release. */
export function createFileRecords(home: Home, beforeRelease?: () => void): RecordStore {
  const pathOf = (name: string) => join(home.records, fileOfName(name))
  return {
    async list({ prefix, signal }) {
      signal.throwIfAborted()
      return listDocuments(home.records, prefix)
    },
    async read({ name, signal }) {
      signal.throwIfAborted()
      return readDocument(pathOf(name), z.unknown())
    },
    async write({ name, value, signal }) {
      signal.throwIfAborted()
      ensureHome(home)
      if (name.startsWith('release-')) beforeRelease?.()
      writeFileAtomic(pathOf(name), JSON.stringify(value), { durable: true })
    },
    copyDamaged: (name) => copyDamagedFile(home, pathOf(name)),
    refuseLaterFiles: () => refuseLaterFiles(home),
    async remove({ name, signal }) {
      signal.throwIfAborted()
      ensureHome(home)
      if (name.startsWith('release-')) pruneImageTags(home, name)
      deleteOwn(pathOf(name))
      if (name.startsWith('release-')) {
        pruneCode(home)
        pruneEarlierCopies(home)
        pruneHiddenValues(home)
      }
      syncDirectory(home.records)
    },
  }
}
