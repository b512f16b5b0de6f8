import { join } from 'node:path'
import { listDocuments, readFileIfPresent } from './atomic-file.ts'
import { fileOfName, type Home } from './home.ts'

/** Reads the texts of the history and of the desired state. Stored code and values are kept while one of them refers to them. */
export function readReferringDocuments(home: Home): readonly string[] {
  return [home.records, home.desired].flatMap((directory) =>
    listDocuments(directory, '').map((name) => readFileIfPresent(join(directory, fileOfName(name))) ?? ''),
  )
}
