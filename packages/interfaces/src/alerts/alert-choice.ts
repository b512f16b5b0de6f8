import { z } from 'zod'
import { forecastSeriesSchema } from '../stream-status.ts'
import { severitySchema } from './severity.ts'

/** The values of `detector` in alerts. `model` stands for the ID of any model. */
export const alertKinds = [
  'address-poisoning',
  'collector',
  'contract-takeover',
  'drained-contract',
  'drained-wallet',
  'dusting',
  'excess-fee',
  'excess-mint',
  'fan-out',
  'flash-loan',
  'known-attacker',
  'large-approval',
  'mixer-deposit',
  'mixer-withdrawal',
  'model',
  'monitor',
  'poisoned-payment',
  'sandwich',
  'similar-attack',
  'unannounced',
  'unusual-outflow',
  'sweeper',
  'token-drain',
  'wash-trading',
  ...forecastSeriesSchema.options,
] as const

function choiceSchema(types: readonly [string, ...string[]]) {
  const ruleSchema = z.strictObject({
    monitors: z
      .union([z.literal('all'), z.array(z.string()).min(1)], { error: 'expected `all`, or a list of names' })
      .optional()
      .describe('Alerts of these monitors'),
    own: z.literal(true).optional().describe('Alerts about your `ownAddresses` and monitored addresses'),
    types: z.array(z.enum(types)).min(1).optional().describe('Messages of these types'),
    minSeverity: severitySchema.optional().describe('Messages of at least this severity'),
  })
  return z.array(ruleSchema).min(1).optional().describe('Rules; it gets only what meets all keys of one of them')
}

/** The alerts that a webhook of a detector gets. */
export const alertChoiceSchema = choiceSchema(['alert', ...alertKinds])
/** The messages that a receiver of the watcher gets. */
export const messageChoiceSchema = choiceSchema([
  'problem',
  'release',
  'action',
  'restart',
  'watcher',
  'alert',
  ...alertKinds,
])

export type Choice = NonNullable<z.infer<typeof alertChoiceSchema>>
type Severity = z.infer<typeof severitySchema>

/** The facts of a message that a receiver chooses by. */
export interface Choosable {
  /** The type is `alert` if it is left out. */
  readonly type?: string
  readonly detector?: string | undefined
  readonly monitors?: readonly string[] | undefined
  readonly own?: readonly string[] | undefined
  readonly severity: Severity
}

export function isAtLeast(severity: Severity, least: Severity = 'low'): boolean {
  return severitySchema.options.indexOf(severity) >= severitySchema.options.indexOf(least)
}

export function isChosen(
  choice: Choice,
  { type = 'alert', detector, monitors = [], own = monitors, severity }: Choosable,
): boolean {
  // A match of a monitor is named after an attack if that is more severe.
  const types = [type, detector?.replace(/^model-.*/, 'model'), ...(monitors.length > 0 ? ['monitor'] : [])]
  return choice.some(
    (rule) =>
      isAtLeast(severity, rule.minSeverity) &&
      (rule.own === undefined || own.length > 0) &&
      (rule.types === undefined || rule.types.some((one) => types.includes(one))) &&
      (rule.monitors === undefined ||
        monitors.some((name) => rule.monitors === 'all' || rule.monitors?.includes(name))),
  )
}
