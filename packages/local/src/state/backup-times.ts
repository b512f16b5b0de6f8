import { z } from 'zod'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'

const timesSchema = z.object({ version: z.literal(1), atMs: z.number() })

const backupFile = defineFile({
  name: 'records/backed-up-*.json',
  schema: timesSchema,
  onDamage: 'ignore',
  loss: 'The time of the last backup is unknown.',
  remedy: 'Run `windlass backup`.',
})

const lossFile = defineFile({
  name: 'records/lost-data-*.json',
  schema: timesSchema,
  onDamage: 'ignore',
  loss: 'The next backup may not be marked as following a loss of data.',
})

const pathOf = (home: Home, component: string) => backupFile.pathIn(home, component)

/** When the last backup of a component began that succeeded, or since when it has had a schedule. */
export function backedUpAtMs(home: Home, component: string): number | undefined {
  return backupFile.read(pathOf(home, component))?.atMs
}

export function recordBackedUp(home: Home, component: string, atMs: number): void {
  backupFile.write(pathOf(home, component), { version: 1, atMs })
}

const lossPathOf = (home: Home, replica: string) => lossFile.pathIn(home, replica)

/** When a replica with backups was last allowed to start without its data. */
export function lostDataAtMs(home: Home, replica: string): number | undefined {
  return lossFile.read(lossPathOf(home, replica))?.atMs
}

export function recordLostData(home: Home, replica: string): void {
  lossFile.write(lossPathOf(home, replica), { version: 1, atMs: Date.now() })
}
