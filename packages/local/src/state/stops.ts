import { existsSync, renameSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import type { KeptStop } from '@windlass/target/target'
import { z } from 'zod'
import { writeFileAtomic } from '../files/atomic-file.ts'
import { fileAt, ifReadable } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import type { DesiredReplica } from './desired-set.ts'

/* The mark that enforces a stop. It lies beside the desired state, so that no deploy overwrites it. */

const stopFile = defineFile({
  name: 'volumes/*.stopped',
  schema: z.object({ version: z.int(), by: z.string().optional() }),
  onDamage: 'ignore',
  loss: 'The replica stays stopped, but the reason is unknown.',
  remedy: '`windlass start` ends the stop.',
})

const recordOf = (home: Home, replica: string) => stopFile.pathIn(home, replica)
const outsideStartOf = (home: Home, replica: string) => join(home.volumes, `${replica}.started`)

/** `boot-guard` is the stored name of the vote guard. */
type Author = 'windlass' | 'engine' | 'key-guard' | 'boot-guard'

export function recordStop(home: Home, replica: string, by: Author = 'windlass'): void {
  stopFile.write(recordOf(home, replica), { version: 1, by })
  deleteOwn(outsideStartOf(home, replica))
}

/**
 * Marks a replica as stopped, if necessary with an empty file, which takes no space. Without a free inode, one of the `expendable`
 * files becomes the mark. Returns whether the replica has a mark.
 */
export function markStopWithoutRoom(home: Home, replica: string, expendable: readonly string[]): boolean {
  const mark = recordOf(home, replica)
  if (!isStopped(home, replica)) ifReadable(() => recordStop(home, replica))
  ifReadable(() => writeFileSync(mark, '', { flag: 'wx', mode: 0o600 }))
  for (const path of expendable) {
    if (isStopped(home, replica)) break
    ifReadable(() => {
      renameSync(path, mark)
      truncateSync(mark)
    })
  }
  deleteOwn(outsideStartOf(home, replica))
  return isStopped(home, replica)
}

export function forgetStop(home: Home, replica: string): void {
  deleteOwn(recordOf(home, replica))
  deleteOwn(outsideStartOf(home, replica))
}

/** Ends a stop because a user has started the container through Docker. A mark tells that from a lost record. */
export function endStopFromOutside(home: Home, replica: string): void {
  writeFileAtomic(outsideStartOf(home, replica), '', { durable: true })
  deleteOwn(recordOf(home, replica))
}

export function wasStartedOutside(home: Home, replica: string): boolean {
  return existsSync(outsideStartOf(home, replica))
}

/** Any record counts, also an empty one: a stop that was misread could start a signer. */
export function isStopped(home: Home, replica: string): boolean {
  return existsSync(recordOf(home, replica))
}

/** Whether the stop came through the container engine. A record without an author counts as one of `windlass stop`. */
export function isStoppedOutside(home: Home, replica: string): boolean {
  return authorOf(home, replica) === 'engine'
}

/** When the stop through the container engine was recorded, if that is what holds a replica. */
export function stoppedOutsideAtMs(home: Home, replica: string): number | undefined {
  return isStoppedOutside(home, replica) ? fileAt(recordOf(home, replica))?.mtimeMs : undefined
}

/** Whether Windlass has stopped the replica because it had the key of another node. */
export function isStoppedForKey(home: Home, replica: string): boolean {
  return authorOf(home, replica) === 'key-guard'
}

/** Whether the replica was held back at its start, because its key voted elsewhere. */
export function isHeldByVoteGuard(home: Home, replica: string): boolean {
  return authorOf(home, replica) === 'boot-guard'
}

/** When the vote guard stopped a replica that it holds. */
export function heldAtMs(home: Home, replica: string): number | undefined {
  return isHeldByVoteGuard(home, replica) ? fileAt(recordOf(home, replica))?.mtimeMs : undefined
}

function authorOf(home: Home, replica: string): unknown {
  return stopFile.read(recordOf(home, replica))?.by
}

/** Marks replicas as stopped before they are created. */
export function keepStops(home: Home, replicas: readonly DesiredReplica[], stops: readonly KeptStop[] = []): void {
  for (const { name, ordinal } of replicas) {
    const stop = stops.find((one) => one.ordinal === ordinal)
    if (stop === undefined || isStopped(home, name)) continue
    if (stop.isHeld) recordStop(home, name, 'boot-guard')
    else recordStop(home, name, stop.guardsKey ? 'key-guard' : 'windlass')
  }
}
