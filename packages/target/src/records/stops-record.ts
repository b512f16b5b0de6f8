import { z } from 'zod'
import { defineRecord } from './stored-record.ts'

export const stopSchema = z.object({
  resource: z.string(),
  /** The id of the holder, which links the stop to a key. */
  holder: z.string().optional(),
  ordinal: z.int(),
  name: z.string(),
  /** `key-guard` stops a node that has the key of another in the stack, and `vote-guard` one whose key votes elsewhere. */
  by: z.enum(['user', 'engine', 'key-guard', 'vote-guard', 'doppelganger']),
  /** The command, with its user and machine. It is omitted for a stop that was imported from a mark. */
  author: z.string().optional(),
  reason: z.string(),
  /** The replica had ended by this time. Its own state begins again when `up` creates it. */
  endedByMs: z.number().optional(),
  survivesDown: z.boolean(),
})

export const stopsRecord = defineRecord({
  name: 'stops',
  schema: z.object({ version: z.literal(1), stops: z.array(stopSchema) }),
  onDamage: 'ignore',
  loss: 'Stopped replicas stay stopped, but who stopped them and why is unknown.',
})
