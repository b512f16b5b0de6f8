import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { Unverified } from '@windlass/facts/gate-state'
import type { RunnablePlan } from '../plan/action-operation.ts'
import type { Obstacle } from '../plan/plan.ts'
import type { Consent, Consents } from '../store/consent.ts'
import type { TargetContext } from '../store/target-context.ts'
import type { Situation } from './situation.ts'

/** Facts that every change has before it runs. */
export interface ChangeFacts {
  /** `holder` identifies the command. `hold` is set once the command has the lock. */
  readonly changeContext: TargetContext & { readonly holder: string; readonly hold?: object | undefined }
  readonly plan: RunnablePlan
  readonly situation: Situation
}

/** The findings of a rule that lets the change proceed. */
export interface RuleReport {
  /** The checks that could not run. The change goes on, and ends as not verified. */
  readonly unverified: readonly Unverified[]
  /** The sentences to show before the change. By default they repeat `unverified`. */
  readonly warnings?: readonly string[]
  /** The idle replicas whose keys were found to sign nowhere else. */
  readonly checkedReplicas?: readonly string[]
}

/** A rule's result: an error if it found a risk, a report if it was inconclusive, or `undefined` if it found nothing. */
type RuleAnswer = CodedError | RuleReport | undefined

/** A rule for a risk that cannot be derived from the workloads' claims. It has no side effects, and does not read flags. */
export interface Rule<Subject> {
  /** The consent that overrides this rule. If omitted, the rule cannot be overridden. */
  readonly consent?: Consent
  /** Whether a dry run only warns, because the cause may be gone by the time of the change. */
  readonly warnsInDryRun?: boolean
  /** Whether a risk that the user has accepted is still shown, as a warning. */
  readonly warnsIfAccepted?: boolean
  /** Evaluates the rule. A risk is returned as the error that the user will see. */
  riskOf(subject: Subject): RuleAnswer | Promise<RuleAnswer>
}

/** Binds all of the rules' inputs except the plan, from which the checker may still remove operations. */
export function withFacts<Facts extends { readonly plan: RunnablePlan }>(
  rules: readonly Rule<Facts>[],
  facts: NoInfer<Omit<Facts, 'plan'>>,
): readonly Rule<Facts['plan']>[] {
  return rules.map((rule) => ({ ...rule, riskOf: (plan) => rule.riskOf({ ...facts, plan } as Facts) }))
}

/**
 * Evaluates the rules, and throws the first risk that the user has not accepted. The error also lists every other risk
 * that the same consent would accept. In a dry run, some rules only warn.
 */
export async function applyRules<Subject>(
  rules: readonly Rule<Subject>[],
  subject: Subject,
  { consents, isDryRun }: { readonly consents: Consents; readonly isDryRun: boolean },
): Promise<Required<RuleReport> & { readonly wouldRefuse: boolean }> {
  let wouldRefuse = false
  const unverified: Unverified[] = []
  const warnings: string[] = []
  const checkedReplicas: string[] = []
  for (const [index, { consent, warnsInDryRun, warnsIfAccepted, riskOf }] of rules.entries()) {
    const isAccepted = consent !== undefined && consents.has(consent)
    const risk = isAccepted && !warnsIfAccepted ? undefined : await riskOf(subject)
    if (risk === undefined) continue
    if ('unverified' in risk) {
      unverified.push(...risk.unverified)
      warnings.push(...(risk.warnings ?? risk.unverified.map(({ what }) => `${what}.`)))
      checkedReplicas.push(...(risk.checkedReplicas ?? []))
      continue
    }
    if (isAccepted) {
      warnings.push(risk.message)
      continue
    }
    if (isDryRun && warnsInDryRun) {
      warnings.push(`${risk.message} The change would be refused. ${risk.hint}`)
      wouldRefuse = true
      continue
    }
    const alike = rules.slice(index + 1).filter((other) => consent && other.consent === consent)
    const others = await Promise.all(alike.map((other) => other.riskOf(subject)))
    const sentences = [risk, ...others].flatMap((one) => (isCodedError(one) ? one.message : []))
    if (warnsInDryRun) sentences.push('The change was not started.')
    const details = consent ? { ...risk.details, consent } : risk.details
    throw new CodedError(risk.code, sentences.join(' '), { hint: risk.hint, cause: risk.cause, details })
  }
  return { warnings, unverified, checkedReplicas, wouldRefuse }
}

/** Returns the consents that would override a refusal, or an empty list if any part of it cannot be overridden. */
export function consentsLifting(refusal: unknown): readonly Consent[] {
  if (!isCodedError(refusal)) return []
  const parts = (refusal.details.obstacles ?? [refusal.details]) as readonly Pick<Obstacle, 'consent'>[]
  const consents = parts.flatMap(({ consent }) => consent ?? [])
  return consents.length === parts.length ? consents : []
}
