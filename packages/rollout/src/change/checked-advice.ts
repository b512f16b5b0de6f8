import { withDeadline } from '@windlass/facts/clock'
import { consentsLifting } from '../check/apply-rules.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import type { NextStep, Verdict } from '../records/verdict-schema.ts'
import { commandOf } from '../store/command.ts'
import { type Consent, type Consents, noConsents } from '../store/consent.ts'
import type { ChangeContext } from './change-context.ts'
import type { ChangeHeading } from './hold-locks.ts'
import type { Intent, ProposedStep } from './intent.ts'
import { rehearse } from './plan-and-check.ts'

/** Consents that a suggested command never includes: pasting it during an incident must not lose stake or fork a chain. */
const neverAdvised: readonly Consent[] = ['double-signing', 'consensus-risk']
const rehearsalMs = 30_000
export const lookCloser = { kind: 'command', purpose: 'see what is wrong', command: commandOf('diagnose') } as const

/** Filters suggested commands down to those that pass the safety rules now, and adds the consents that each needs. */
export async function checkedAdvice(
  changeContext: ChangeContext,
  advice: readonly ProposedStep[],
): Promise<readonly NextStep[]> {
  const steps: NextStep[] = []
  for (const one of advice) {
    if (one.kind === 'person') {
      steps.push(one)
      continue
    }
    const task = (signal: AbortSignal) => neededConsents((given) => one.rehearse({ ...changeContext, signal }, given))
    const found = await withDeadline({
      clock: changeContext.clock,
      ms: rehearsalMs,
      signal: changeContext.signal,
      task,
    })
    const consents = found.state === 'done' ? found.value : undefined
    const abandonsMigration = consents?.includes('abandon-migration')
    const purpose = abandonsMigration ? `${one.purpose}, which stops the migration and can ruin the data` : one.purpose
    // Suggest abandoning a migration only as part of a rollback.
    if (consents && (one.command.name === 'rollback' || !abandonsMigration))
      steps.push({ kind: 'command', purpose, command: { ...one.command, consents } })
  }
  return steps.length === 0 && advice.length > 0 ? [lookCloser] : steps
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
export function repetition<Plan extends RunnablePlan>(intent: Intent<Plan, unknown>, purpose: string): ProposedStep {
  const { command } = intent
  if (command === undefined) return { kind: 'person', task: `to ${purpose}, run the same command again` }
  return {
    kind: 'command',
    purpose,
    command,
    rehearse: (changeContext, consents) => rehearse(changeContext, intent, consents),
  }
}

/** Returns a next step that asks the user to fix the cause of a failure. */
export function correction({ command }: Pick<ChangeHeading, 'command'>): ProposedStep {
  const task = command ? 'correct the cause' : 'correct the cause, then run the same command again'
  return { kind: 'person', task, afterwards: command }
}

export function usualAdvice<Plan extends RunnablePlan>(
  intent: Intent<Plan, unknown>,
  { outcome, left }: Verdict,
): readonly ProposedStep[] {
  if (outcome === 'failed') return [correction(intent)]
  return left === undefined ? [] : [repetition(intent, 'finish it')]
}
