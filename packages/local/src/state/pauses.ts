import { deleteOwn } from '@windlass/data/own-files'
import { z } from 'zod'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { identifyProcess, isRunning, processIdentitySchema } from '../processes/process-identity.ts'

/* A replica does not start while its data is copied or exchanged. */

const pauseSchema = z.strictObject({ why: z.string(), by: processIdentitySchema.optional() })

const pauseFile = defineFile({
  name: 'volumes/*.paused',
  schema: pauseSchema,
  onDamage: 'refuse',
  loss: 'A restore of that replica may be unfinished, so it does not start.',
  remedy: 'Finish the restore. If there is none, delete the record.',
})

const recordOf = (home: Home, replica: string) => pauseFile.pathIn(home, replica)

/** A pause ends with this process, unless the data is `unfinished` until the same work is done again. */
export function beginPause(home: Home, replica: string, why: string, data: 'whole' | 'unfinished'): void {
  const by = data === 'whole' ? identifyProcess(process.pid) : undefined
  pauseFile.write(recordOf(home, replica), { why, by })
}

export function endPause(home: Home, replica: string): void {
  deleteOwn(recordOf(home, replica))
}

/** Says why a replica must not start now. */
export function pauseOf(home: Home, replica: string): string | undefined {
  const { value: pause, damage } = pauseFile.inspect(recordOf(home, replica))
  if (damage) return `${damage.message} ${damage.hint}`
  return pause?.by === undefined || isRunning(pause.by) ? pause?.why : undefined
}
