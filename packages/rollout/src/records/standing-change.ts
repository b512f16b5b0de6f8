import type { StoredRecords } from '@windlass/target/stored-record'
import type { Target } from '@windlass/target/target'
import { type OpenChange, readOpenChange } from '../store/open-change.ts'
import { readUsableReleases } from './history.ts'

/** Reads the open change, unless a release has superseded it. A version that does not know the record leaves it behind. */
export async function readStandingChange(stored: StoredRecords): Promise<OpenChange | undefined> {
  const open = await readOpenChange(stored)
  if (open === undefined) return undefined
  const { releases } = await readUsableReleases(stored)
  const isSuperseded = releases.some(
    ({ number, by, intent }) => number > open.afterRelease && by !== open.by && intent.kind !== 'remove',
  )
  return isSuperseded ? undefined : open
}

/** Reads the open change if no command is at work any more. */
export async function readAbandonedChange(target: Target, signal: AbortSignal): Promise<OpenChange | undefined> {
  const stored = { records: target.records, signal }
  const open = await readStandingChange(stored)
  if (open === undefined || (await target.lock.inspect({ signal }))?.holder === open.by) return undefined
  // A command deletes its record before it releases the lock, and may have done both since the first read.
  return (await readOpenChange(stored))?.by === open.by ? open : undefined
}
