import { withDeadline } from '@windlass/facts/clock'
import type { RunnablePlan } from '../plan/action-operation.ts'
import type { NextStep, Verdict } from '../records/verdict-schema.ts'
import { consentsLifting } from '../safety/apply-rules.ts'
import { commandOf } from '../store/command.ts'
import { type Consent, type Consents, consentsAmong, noConsents } from '../store/consent.ts'
import type { ChangeContext } from './change-context.ts'
import type { ChangeHeading } from './hold-locks.ts'
import type { ChangeRequest, Draft, ProposedStep } from './intent.ts'
import { rehearse } from './plan-and-check.ts'

/** Consents that a suggested command never includes: pasting it during an incident must not lose stake, fork a chain or break a service. */
const neverAdvised: readonly Consent[] = ['double-signing', 'consensus-risk', 'migrated-data']
const rehearsalMs = 30_000
export const lookCloser = { kind: 'command', purpose: 'see what is wrong', command: commandOf('diagnose') } as const

/** Returns the first of the proposed steps that passes the safety rules now, with the consents that it needs. */
export async function checkedAdvice(
  changeContext: ChangeContext,
  advice: readonly ProposedStep[],
): Promise<readonly NextStep[]> {
  for (const proposed of advice) {
    const step = await checkedStep(changeContext, proposed)
    if (step) return [step]
  }
  return advice.length > 0 ? [lookCloser] : []
}

async function checkedStep(changeContext: ChangeContext, proposed: ProposedStep): Promise<NextStep | undefined> {
  const { rehearse, ...step } = proposed
  if (rehearse === undefined) return step
  const task = (signal: AbortSignal) => neededConsents((given) => rehearse({ ...changeContext, signal }, given))
  const found = await withDeadline({ clock: changeContext.clock, ms: rehearsalMs, signal: changeContext.signal, task })
  const consents = found.state === 'done' ? found.value : undefined
  if (consents === undefined) return undefined
  if (step.kind === 'person') return consents.length === 0 ? step : undefined
  const command = { ...step.command, consents }
  if (!consents.includes('abandon-migration')) return { ...step, command }
  // Suggest abandoning a migration only as part of a rollback.
  const purpose = `${step.purpose}, which stops the migration and can ruin the data`
  return command.name === 'rollback' ? { ...step, purpose, command } : undefined
}

/** Finds the consents that a command needs to pass its dry run. Returns `undefined` if no advisable consents suffice. */
async function neededConsents(
  rehearse: (consents: Consents) => Promise<void>,
  given: Consents = noConsents,
): Promise<readonly Consent[] | undefined> {
  try {
    await rehearse(given)
    return [...given]
  } catch (refusal) {
    const wider = new Set([...given, ...consentsLifting(refusal)])
    const isHopeless = wider.size === given.size || neverAdvised.some((consent) => wider.has(consent))
    return isHopeless ? undefined : neededConsents(rehearse, wider)
  }
}

/** Returns a next step that repeats the change. */
export function repetition<Plan extends RunnablePlan>(
  intent: ChangeRequest<Draft<Plan>, never>,
  purpose: string,
): ProposedStep {
  const { command } = intent
  if (command === undefined) return { kind: 'person', task: `to ${purpose}, run the same command again` }
  return {
    kind: 'command',
    purpose,
    command,
    rehearse: (changeContext, consents) =>
      rehearse(changeContext, intent, new Set([...consents, ...consentsAmong(command.arguments)])),
  }
}

/** Returns a next step that asks the user to fix the cause of a failure. */
export function correction({ command }: Pick<ChangeHeading, 'command'>): ProposedStep {
  const task = command ? 'correct the cause' : 'correct the cause, then run the same command again'
  return { kind: 'person', task, afterwards: command }
}

export function usualAdvice<Plan extends RunnablePlan>(
  intent: ChangeRequest<Draft<Plan>, never>,
  { outcome, left }: Verdict,
): readonly ProposedStep[] {
  if (outcome === 'failed') return [correction(intent)]
  return left === undefined ? [] : [repetition(intent, 'finish it')]
}
