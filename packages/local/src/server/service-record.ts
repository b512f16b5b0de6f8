import { z } from 'zod'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { isRunning, type ProcessIdentity, processIdentitySchema } from '../processes/process-identity.ts'

const recordSchema = z.object({
  /** The process of the unit. */
  process: processIdentitySchema.optional(),
  /** The supervisor of the version of Windlass that made the last change: Node.js and its program. */
  command: z.array(z.string()).optional(),
})

const recordFile = defineFile({
  name: 'records/service.json',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: 'The systemd unit starts the supervisor of the version that installed it.',
})

const pathOf = (home: Home) => recordFile.pathIn(home)

export function readServiceRecord(home: Home): z.infer<typeof recordSchema> {
  return recordFile.read(pathOf(home)) ?? {}
}

export function updateServiceRecord(home: Home, changes: z.infer<typeof recordSchema>): void {
  const [before, next] = [readServiceRecord(home), { ...readServiceRecord(home), ...changes }]
  if (JSON.stringify(before) !== JSON.stringify(next)) recordFile.write(pathOf(home), next)
}

/** The process of the home's systemd unit, if that runs. */
export function runningService(home: Home): ProcessIdentity | undefined {
  const { process } = readServiceRecord(home)
  return process && isRunning(process) ? process : undefined
}
