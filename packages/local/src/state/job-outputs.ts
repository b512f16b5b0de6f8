import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { outputsFileVariable, secretOutputsVariable, writtenOutputs } from '@windlass/contract/job-outputs'
import { readFileIfPresent } from '../files/atomic-file.ts'
import { dataDirectoryOf, type Home } from '../files/home.ts'
import { type DesiredSet, type Launch, readDesiredSets } from './desired-set.ts'

/** A container has it mounted at the path in its variable. */
export const outputsFileOf = (dataDirectory: string) => join(dataDirectory, 'outputs')

/** Before each run, so that no output of an earlier one counts. The job may run as any user. */
export function clearOutputs({ environment, dataDirectory }: Launch): void {
  if (!(outputsFileVariable in environment)) return
  writeFileSync(outputsFileOf(dataDirectory), '')
  chmodSync(outputsFileOf(dataDirectory), 0o666)
}

export function readOutputs(home: Home, component: string): string {
  return readFileIfPresent(outputsFileOf(dataDirectoryOf(home, component, 0))) ?? ''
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
