import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { readFileIfPresent, writeFileAtomic } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'

/* The last failure of a scheduled job, as text. It is kept beside the status, which begins again with each revision. */

const recordOf = (home: Home, replica: string) => join(home.volumes, `${replica}.failed`)

export function failedRunOf(home: Home, replica: string): string | undefined {
  return readFileIfPresent(recordOf(home, replica))
}

export function recordFailedRun(home: Home, replica: string, detail: string): void {
  if (failedRunOf(home, replica) !== detail) writeFileAtomic(recordOf(home, replica), detail, { durable: false })
}

export function forgetFailedRun(home: Home, replica: string): void {
  deleteOwn(recordOf(home, replica))
}
