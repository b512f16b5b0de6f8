import { CodedError } from '@windlass/errors/coded-error'
import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'
import { anyOperationSchema } from '../plan/action-operation.ts'
import { failureSchema } from '../run/rollout-event.ts'
import { currentAction } from './conversions/history-entries.ts'
import { releaseNumber } from './release.ts'
import { actionStatusSchema } from './statuses.ts'
import { verdictSchema } from './verdict-schema.ts'

/** A change that leaves the release as it is, such as a restart or a restore. Actions have numbers of their own. */
const actionSchema = z.object({
  version: z.literal(2),
  number: z.int().min(1),
  status: actionStatusSchema,
  /** The command in words: `restart node-1`. */
  what: z.string(),
  /** The release that ran meanwhile. */
  release: z.int().optional(),
  /** Whether the action held its own lock instead of the release lock. */
  hasOwnLock: z.literal(true).optional(),
  by: z.string(),
  createdAtMs: z.number(),
  finishedAtMs: z.number().optional(),
  /** The plan, stored before the first change. */
  operations: z.array(anyOperationSchema),
  failure: failureSchema.optional(),
  /** Tells people why it failed. */
  paragraph: z.string().optional(),
  /** Read it with `verdictOf`. */
  verdict: verdictSchema.optional(),
})

export type Action = z.infer<typeof actionSchema>

const actionRecord = defineRecord({
  name: 'action-record-*',
  schema: actionSchema,
  convert: currentAction,
  onDamage: 'ignore',
  isHistory: true,
  loss: 'The history lacks that action.',
})

export const actionJournalRecord = defineRecord({
  name: 'action-journal-*',
  schema: z.unknown(),
  onDamage: 'ignore',
  isHistory: true,
  loss: 'The times of the steps of that action are unknown.',
})

const evidenceRecord = defineRecord({
  name: 'action-evidence-*',
  schema: z.unknown(),
  onDamage: 'ignore',
  isHistory: true,
  loss: 'The logs of that failure are gone.',
})

const keptActions = 20
const prefix = actionRecord.nameOf()

export function actionRecordName(kind: 'record' | 'journal' | 'evidence', number: number): string {
  return { record: actionRecord, journal: actionJournalRecord, evidence: evidenceRecord }[kind].nameOf(number)
}

/**
 * The stored actions, oldest first; `isWanted` selects them by the name of their record. Nothing depends on them, so one
 * that cannot be read is left out.
 */
export async function readActions(
  { records, signal }: StoredRecords,
  isWanted: (name: string) => boolean = () => true,
): Promise<readonly Action[]> {
  const names = (await records.list({ prefix, signal })).filter(isWanted).toSorted()
  const read = async (name: string) => (await actionRecord.read({ records, signal }, actionRecord.keyOf(name))) ?? []
  return (await Promise.all(names.map(read))).flat()
}

/** One action with its journal and evidence; throws `ROLLOUT_RELEASE_UNKNOWN` if it is not stored. */
export async function readAction(
  stored: StoredRecords,
  number: number,
): Promise<{ readonly action: Action; readonly journal: unknown; readonly evidence: unknown }> {
  const actions = await readActions(stored)
  const action = actions.find((candidate) => candidate.number === number)
  if (action === undefined)
    throw new CodedError('ROLLOUT_RELEASE_UNKNOWN', `The history has no action ${number}.`, {
      hint: actions.length > 0 ? `It has ${actions.map((other) => other.number).join(', ')}.` : 'It has no actions.',
    })
  const journal = (await actionJournalRecord.read(stored, number)) ?? []
  return { action, journal, evidence: await evidenceRecord.read(stored, number) }
}

export function writeAction(stored: StoredRecords, action: Action): Promise<void> {
  return actionRecord.write(stored, action, action.number)
}

/** Deletes the oldest actions to make room for another one, and returns its number. */
export async function nextActionNumber({ records, signal }: StoredRecords): Promise<number> {
  const numbers = (await records.list({ prefix, signal })).toSorted().map(releaseNumber)
  for (const number of numbers.slice(0, 1 - keptActions))
    for (const kind of ['journal', 'evidence', 'record'] as const)
      await records.remove({ name: actionRecordName(kind, number), signal })
  return (numbers.at(-1) ?? 0) + 1
}
