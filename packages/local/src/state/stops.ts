import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { jsonIn } from '@windlass/interfaces/json-text'
import type { KeptStop } from '@windlass/target/target'
import { readFileIfPresent, writeFileAtomic } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'
import type { DesiredReplica } from './desired-set.ts'

/* The mark that enforces a stop. It lies beside the desired state, so that no deploy overwrites it. */

const recordOf = (home: Home, replica: string) => join(home.volumes, `${replica}.stopped`)

/** `boot-guard` is the stored name of the vote guard, which earlier versions ran only at boot. */
type Author = 'windlass' | 'engine' | 'key-guard' | 'boot-guard'

export function recordStop(home: Home, replica: string, by: Author = 'windlass'): void {
  writeFileAtomic(recordOf(home, replica), JSON.stringify({ version: 1, by }), { durable: true })
}

export function forgetStop(home: Home, replica: string): void {
  deleteOwn(recordOf(home, replica))
}

/** A record of any version counts, also an empty one from before versions: a stop that was misread could start a signer. */
export function isStopped(home: Home, replica: string): boolean {
  return existsSync(recordOf(home, replica))
}

/** Whether the stop came through the container engine. A record without an author counts as one of `windlass stop`. */
export function isStoppedOutside(home: Home, replica: string): boolean {
  return authorOf(home, replica) === 'engine'
}

/** Whether Windlass has stopped the replica because it had the key of another node. */
export function isStoppedForKey(home: Home, replica: string): boolean {
  return authorOf(home, replica) === 'key-guard'
}

/** Whether the replica was held back at its start, because its key voted elsewhere. */
export function isHeldByVoteGuard(home: Home, replica: string): boolean {
  return authorOf(home, replica) === 'boot-guard'
}

function authorOf(home: Home, replica: string): unknown {
  return Object(jsonIn(readFileIfPresent(recordOf(home, replica)) ?? '')).by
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
