import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { listFiles, writeFileAtomic } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'

/* The mark of a key that has not run since a power cut. It lies beside the desired state, so that it outlasts every command. */

const suffix = '.uncleared'
const markOf = (home: Home, replica: string) => join(home.volumes, `${replica}${suffix}`)

export function markUncleared(home: Home, replica: string): void {
  if (!isUncleared(home, replica)) writeFileAtomic(markOf(home, replica), '', { durable: true })
}

export function isUncleared(home: Home, replica: string): boolean {
  return existsSync(markOf(home, replica))
}

export function forgetUncleared(home: Home, replica: string): void {
  deleteOwn(markOf(home, replica))
}

/** Lists the marked replicas, also those that have been removed. */
export function listUncleared(home: Home): readonly string[] {
  return listFiles(home.volumes)
    .filter((name) => name.endsWith(suffix))
    .map((name) => basename(name, suffix))
}
