import { chmodSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { deleteOwnEntry } from '@windlass/data/own-files'
import { outputsFileVariable, secretOutputsVariable, writtenOutputs } from '@windlass/interfaces/job-outputs'
import { listFiles, readFileIfPresent, writeFileAtomic } from '../files/atomic-file.ts'
import { dataDirectoryOf, type Home } from '../files/home.ts'
import { type DesiredSet, type Launch, readDesiredSets } from './desired-set.ts'

/**
 * The file to which a job writes its outputs. In a container, the file is mounted at the path in `outputsFileVariable`.
 */
export const outputsFileOf = (dataDirectory: string) => join(dataDirectory, 'outputs')

/**
 * Empties the outputs file before a run, so that no earlier output counts. Everyone may write the file, because the job
 * may run as any user.
 */
export function clearOutputs({ environment, dataDirectory }: Launch): void {
  if (!(outputsFileVariable in environment)) return
  setAside(outputsFileOf(dataDirectory), 'replaced')
  writeFileSync(outputsFileOf(dataDirectory), '')
  chmodSync(outputsFileOf(dataDirectory), 0o666)
}

const onRecord = '# A rollback has put this job back. Its outputs are in the release.\n'

/** This file lists the revisions that share the present outputs, one per line. A rollback among them leaves the outputs alone. */
const revisionsFileOf = (outputsFile: string) => `${outputsFile}.revisions`

/** Records that the present outputs of a job hold for these revisions. */
export function shareOutputs({ dataDirectory }: Launch, revisions: readonly string[]): void {
  const file = revisionsFileOf(outputsFileOf(dataDirectory))
  writeFileAtomic(file, `${readFileIfPresent(file) ?? ''}${revisions.join('\n')}\n`, { durable: true })
}

export function holdsOutputsOf({ dataDirectory }: Launch, revision: string): boolean {
  return (
    readFileIfPresent(revisionsFileOf(outputsFileOf(dataDirectory)))
      ?.split('\n')
      .includes(revision) ?? false
  )
}

/** Keeps a copy of outputs that are about to be overwritten: a key in them may exist nowhere else. */
function setAside(file: string, reason: 'replaced' | 'rolled-back'): void {
  deleteOwnEntry(revisionsFileOf(file))
  const written = readFileIfPresent(file)
  if (written && written !== onRecord) writeFileAtomic(`${file}.${reason}-${Date.now()}`, written, { durable: true })
}

/** Reads the time from the name of a copy that {@link setAside} has made. Returns NaN for any other name. */
function setAsideAtMs(name: string): number {
  return Number(/^outputs\.[a-z-]+-(\d+)$/.exec(name)?.[1])
}

/** Lists when the outputs of a job were set aside, which happens at the start of a run and in a rollback. */
export function setAsideTimesMs({ dataDirectory }: Launch): readonly number[] {
  return listFiles(dataDirectory).map(setAsideAtMs).filter(Number.isFinite)
}

/** Sets aside what a later version of a job has written. */
export function leaveOutputsToRelease({ dataDirectory }: Pick<Launch, 'dataDirectory'>): void {
  mkdirSync(dataDirectory, { recursive: true, mode: 0o700 })
  const file = outputsFileOf(dataDirectory)
  setAside(file, 'rolled-back')
  writeFileAtomic(file, onRecord, { durable: true })
}

/** Replaces the outputs of a job with those of a release. `reveal` returns the value for the placeholder of a secret one. */
export function restoreOutputs(
  home: Home,
  id: string,
  outputs: Readonly<Record<string, string>>,
  reveal: (text: string) => string,
): void {
  if (!readOutputs(home, id)) return
  const file = outputsFileOf(dataDirectoryOf(home, id, 0))
  const values = Object.entries(outputs).map(([name, value]) => [name, reveal(value)])
  setAside(file, 'rolled-back')
  writeFileAtomic(file, JSON.stringify(Object.fromEntries(values)), { durable: true })
}

/** Whether a data directory holds nothing but the note that {@link leaveOutputsToRelease} writes. */
export function hasOnlyRollbackNote(dataDirectory: string): boolean {
  const [first, ...others] = readdirSync(dataDirectory, { withFileTypes: true })
  return others.length === 0 && first?.isFile() === true && readFileIfPresent(outputsFileOf(dataDirectory)) === onRecord
}

/** Reads the outputs of a job. Returns `null` if they are stored only in the release record. */
export function readOutputs(home: Home, id: string): string | null {
  const text = readFileIfPresent(outputsFileOf(dataDirectoryOf(home, id, 0))) ?? ''
  return text === onRecord ? null : text
}

/** Reads the last outputs of a job, and those that were set aside after a time. */
export function readOutputsSince(home: Home, id: string, sinceMs: number): readonly string[] {
  const directory = dataDirectoryOf(home, id, 0)
  const replaced = listFiles(directory)
    .filter((name) => setAsideAtMs(name) > sinceMs)
    .map((name) => readFileIfPresent(join(directory, name)))
  return [...replaced, readOutputs(home, id)].flatMap((text) => text || [])
}

/** The secret outputs in the files of jobs. No release has those of a job that has just failed. */
export function writtenSecretOutputs(home: Home): readonly string[] {
  return readableSets(home)
    .flatMap(({ replicas }) => replicas)
    .flatMap(({ launch: { environment, dataDirectory } }) => {
      const names = environment[secretOutputsVariable]?.split(',')
      if (names === undefined) return []
      const { values } = writtenOutputs(readFileIfPresent(outputsFileOf(dataDirectory)), names)
      return names.flatMap((name) => values.get(name) ?? [])
    })
}

/** A damaged file is reported where it is read for its own sake, and must not hide another failure. */
function readableSets(home: Home): readonly DesiredSet[] {
  try {
    return readDesiredSets(home)
  } catch {
    return []
  }
}
