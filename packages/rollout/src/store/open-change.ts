import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'
import { commandSchema, commandText } from './command.ts'

/** The record of a change in progress. It exists from before the first side effect until the verdict, across all of the change's plans. */
const openChangeSchema = z.object({
  version: z.literal(1),
  /** The change in words: `rollback 2 --restore`. */
  what: z.string(),
  /** This command continues the change. It is omitted if its arguments may be secret. */
  command: commandSchema.optional(),
  by: z.string(),
  startedAtMs: z.number(),
  /** The number of the newest release when the change was last begun or continued. */
  afterRelease: z.int(),
  /** An indivisible change also stays open after a failure, because its parts work only together. */
  isIndivisible: z.boolean(),
  /** Whether it deploys a stack file or a changed setting. */
  isDeploy: z.boolean().optional(),
})

export type OpenChange = z.infer<typeof openChangeSchema>

const record = defineRecord({
  name: 'open-change',
  schema: openChangeSchema,
  onDamage: 'ignore',
  loss: 'An unfinished change is not reported.',
  remedy: 'Look for one in `windlass history`, and run its command again.',
})

export async function readOpenChange(stored: StoredRecords): Promise<OpenChange | undefined> {
  return record.read(stored)
}

/** Stores the open change, or with `undefined` deletes its record. */
export function writeOpenChange(stored: StoredRecords, value: OpenChange | undefined): Promise<void> {
  return record.write(stored, value)
}

/** Returns the ID shared by all restores of a change. */
export function restoreIdOf({ startedAtMs }: Pick<OpenChange, 'startedAtMs'>): string {
  return startedAtMs.toString(36)
}

/** Says how to go on with a change, as a clause: "run `windlass restart api` to continue". */
export function continuation({ command }: OpenChange): string {
  return `run ${command ? `\`windlass ${commandText(command)}\`` : 'the same command'} to continue`
}
