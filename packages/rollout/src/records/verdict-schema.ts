import { type Unverified, unverifiedKinds } from '@windlass/facts/gate-state'
import { z } from 'zod'
import { unverifiedLine, withCommandWords, withoutRepeats } from '../plan/unverified.ts'
import { measurementSchema } from '../routes/measurement.ts'
import { commandSchema, commandText } from '../store/command.ts'

const nextStepSchema = z.discriminatedUnion('kind', [
  /** The checker passed this command, with its consents, when the verdict was made. `purpose` follows the word "to". */
  z.object({ kind: z.literal('command'), purpose: z.string(), command: commandSchema }),
  /** Only a person can do this. `afterwards` is the command that is then due. */
  z.object({ kind: z.literal('person'), task: z.string(), afterwards: commandSchema.optional() }),
])

/** An effect that no rollback has taken back. */
const lastingEffectSchema = z.object({
  kind: z.enum(['migration', 'data']),
  component: z.string(),
  /** The effect in one or two sentences. */
  what: z.string(),
})

/** The clients of a node, as they name themselves: `geth 1.17.10`. */
const nodeVersionsSchema = z.object({ replica: z.string(), clients: z.array(z.string()) })
export type NodeVersions = z.infer<typeof nodeVersionsSchema>

/** Any other kind counts as `unknown`, and so as a risk. */
const unverifiedCheckSchema = z.object({
  what: z.string(),
  command: z.string(),
  kind: z.enum(unverifiedKinds).catch('unknown'),
  subject: z.string().optional(),
  sinceMs: z.number().optional(),
  resource: z.string().optional(),
  settings: z.string().optional(),
  replica: z.string().optional(),
  pods: z.array(z.string()).readonly().optional(),
  isHarm: z.boolean().optional(),
  awaitsCertificate: z.boolean().optional(),
  failure: z.object({ release: z.int(), usual: z.object({ requests: z.int(), failed: z.int() }) }).optional(),
})

const causeSchema = z.object({
  kind: z.string(),
  component: z.string().optional(),
  replica: z.string().optional(),
  what: z.string(),
  /** If `what` quotes a program, this has the sentence and the quoted line apart. */
  parts: z.object({ summary: z.string(), quote: z.string() }).optional(),
})

/** The end of a change, as data. */
export const verdictSchema = z.object({
  outcome: z.enum(['verified', 'not-verified', 'failed']),
  unverified: z.array(unverifiedCheckSchema).readonly(),
  /** Remarks that do not affect the outcome. */
  notes: z.array(z.string()).readonly().optional(),
  /** The reason for a failure. */
  cause: causeSchema.optional(),
  /** Says why nothing was undone, if the change has completed and has failed. It follows the word "because". */
  whyKept: z.string().optional(),
  /** Whether the change has stopped at a failure that must not be undone. */
  mustStay: z.boolean().optional(),
  /** These lines of a log show why it has failed. */
  logLines: z.array(z.string()).readonly(),
  /** The state in which a change that did not complete has left the system. */
  left: z.enum(['unchanged', 'rolled-back', 'migrating', 'partial']).optional(),
  /** These replicas served at the end. The field is omitted if that is unknown. */
  serving: z
    .array(z.object({ component: z.string(), replicas: z.int() }))
    .readonly()
    .optional(),
  /** These versions ran at the end of a change that has completed. */
  versions: z.array(nodeVersionsSchema).readonly().optional(),
  /** What Windlass got as a client during the change. */
  testRequests: measurementSchema.optional(),
  /** The changed services that have passed no test request. They do not affect the outcome. */
  untestedServices: z.array(z.string()).readonly().optional(),
  stays: z.array(lastingEffectSchema).readonly(),
  /** The next step comes first. Any others are alternatives. */
  next: z.array(nextStepSchema).readonly(),
})

export type Verdict = z.infer<typeof verdictSchema>
export type NextStep = z.infer<typeof nextStepSchema>
export type LastingEffect = z.infer<typeof lastingEffectSchema>

export const verified: Verdict = { outcome: 'verified', unverified: [], logLines: [], stays: [], next: [] }
export const failed: Verdict = { ...verified, outcome: 'failed' }

/** Adds to a verdict what else was not seen. */
export function withUnverifiedChecks(verdict: Verdict, unverifiedChecks: readonly Unverified[]): Verdict {
  const unverified = withoutRepeats([...verdict.unverified, ...unverifiedChecks])
  const isUnverified = verdict.outcome === 'verified' && unverified.length > 0
  return { ...verdict, outcome: isUnverified ? 'not-verified' : verdict.outcome, unverified }
}

/** `node-0, node-1: geth 1.17.10, lodestar 1.50.1` */
export function versionLines(versions: readonly NodeVersions[] = []): readonly string[] {
  return [...Map.groupBy(versions, ({ clients }) => clients.join(', '))].map(
    ([clients, nodes]) => `${nodes.map(({ replica }) => replica).join(', ')}: ${clients}`,
  )
}

/** Puts a next step into words. `windlass` adds the options that select the release to a command. */
export function nextStepLine(step: NextStep, windlass: (command: string) => string): string {
  if (step.kind === 'command') return `to ${step.purpose}: ${windlass(commandText(step.command))}`
  const task = withCommandWords(step.task, windlass)
  return step.afterwards ? `${task}, then run: ${windlass(commandText(step.afterwards))}` : task
}

/** Says what has failed without being undone, what stays changed, what is not verified, and what to do next. */
export function verdictLines(
  { cause, whyKept, stays, notes = [], unverified, next }: Verdict,
  windlass: (command: string) => string,
): readonly string[] {
  const harms = cause?.kind === 'harm' ? unverified.filter(({ isHarm }) => isHarm) : []
  const failures = harms.length > 0 ? harms.map(({ what, command }) => `${what}; run \`${command}\``) : [cause?.what]
  const kept = [...failures.map((what) => `failed: ${what}`), `Nothing was undone, because ${whyKept}.`]
  return [
    ...(cause && whyKept ? kept.map((line) => withCommandWords(line, windlass)) : []),
    ...stays.map(({ what }) => what),
    ...notes.map((note) => `note: ${note}`),
    ...unverified
      .filter((check) => !(check.failure && whyKept) && !harms.includes(check))
      .map((check) => withCommandWords(unverifiedLine(check), windlass)),
    ...next.slice(0, 1).map((step) => nextStepLine(step, windlass)),
  ]
}
