import { z } from 'zod'
import { ensureHome, type Home } from '../files/home.ts'
import { firstVersionSchema } from '../files/json-document.ts'
import { defineFile } from '../files/record-file.ts'
import type { DesiredReplica } from './desired-set.ts'
import { isStoppedForKey } from './stops.ts'

/* Rules for the starts that the supervisor makes on its own. They are stored beside the release, so they restart nothing. */

const ruleSchema = z.object({
  /** At boot, the set waits for nothing. */
  startsFirst: z.boolean().optional(),
  /** The set neither signs nor migrates, so it may be restarted because of another one, and may serve while it is not ready. */
  isRestartable: z.boolean().optional(),
  /** No replica of the set can sign, so compose may start it. */
  holdsNoKey: z.boolean().optional(),
  /** The set is a migration job. If its end is unknown, only a deploy starts it again. */
  isMigration: z.boolean().optional(),
  /** A release of the set starts without the files that earlier ones have written. */
  leavesFiles: z.boolean().optional(),
  /** The ids of the needed sets that only have to be started at boot, and not ready. */
  startedNeeds: z.array(z.string()).optional(),
})

const recordSchema = z.object({ version: firstVersionSchema, sets: z.record(z.string(), ruleSchema) })

const rulesFile = defineFile({
  name: 'records/start-rules.json',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: 'At boot, each component waits until all that it needs is ready.',
  remedy: 'Run `windlass deploy`, which writes it again.',
})

export type StartRule = z.infer<typeof ruleSchema>

/** The keys are the ids of process sets. */
export type StartRules = Readonly<Record<string, StartRule>>

const pathOf = (home: Home) => rulesFile.pathIn(home)

/** Reads the rules of a home. A missing or damaged record gives none, which is the cautious choice. */
export function readStartRules(home: Home): StartRules {
  return rulesFile.read(pathOf(home))?.sets ?? {}
}

export function isMigration(home: Home, id: string): boolean {
  return readStartRules(home)[id]?.isMigration === true
}

/** Whether it is known that a replica of the set `id` cannot sign. */
export function holdsNoKey(home: Home, id: string, { name, care }: DesiredReplica): boolean {
  return readStartRules(home)[id]?.holdsNoKey === true && care.lastVote === undefined && !isStoppedForKey(home, name)
}

/** Stores rules. Those of other sets stay for a rollback, and so does `startedNeeds` if the compose files were not read. */
export function recordStartRules(home: Home, rules: StartRules): void {
  const stored = readStartRules(home)
  const sets = { ...stored }
  for (const [id, rule] of Object.entries(rules))
    sets[id] = { ...rule, startedNeeds: rule.startedNeeds ?? stored[id]?.startedNeeds }
  if (JSON.stringify(sets) === JSON.stringify(stored)) return
  ensureHome(home)
  rulesFile.write(pathOf(home), { version: 1, sets })
}
