import { join } from 'node:path'
import { z } from 'zod'
import { writeFileAtomic } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'
import { readDocument } from '../files/json-document.ts'

const timesSchema = z.object({ version: z.literal(1), atMs: z.number() })

const pathOf = (home: Home, component: string) => join(home.records, `backed-up-${component}.json`)

/** When the last backup of a component began that succeeded, or since when it has had a schedule. */
export function backedUpAtMs(home: Home, component: string): number | undefined {
  return readDocument(pathOf(home, component), timesSchema)?.atMs
}

export function recordBackedUp(home: Home, component: string, atMs: number): void {
  writeFileAtomic(pathOf(home, component), JSON.stringify({ version: 1, atMs }), { durable: true })
}

const lossPathOf = (home: Home, replica: string) => join(home.records, `lost-data-${replica}.json`)

/** When a replica with backups was last allowed to start without its data. */
export function lostDataAtMs(home: Home, replica: string): number | undefined {
  return readDocument(lossPathOf(home, replica), timesSchema)?.atMs
}

export function recordLostData(home: Home, replica: string): void {
  writeFileAtomic(lossPathOf(home, replica), JSON.stringify({ version: 1, atMs: Date.now() }), { durable: true })
}
