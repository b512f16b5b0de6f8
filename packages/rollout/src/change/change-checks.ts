import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'
import type { RunnablePlan } from '../plan/action-operation.ts'
import type { Plan } from '../plan/plan.ts'
import { withoutRepeats } from '../plan/unverified.ts'
import { withHarmsOf, withoutHarm } from '../records/harm.ts'
import { expectedRelease, readUsableReleases } from '../records/history.ts'
import type { Release } from '../records/release.ts'
import type { Verdict } from '../records/verdict-schema.ts'
import type { TargetContext } from '../store/target-context.ts'
import type { Trace } from '../verdict/judge.ts'
import { openChecks } from '../verdict/open-checks/open-checks.ts'
import { isRemark, storeChecks } from '../verdict/open-checks/stored-checks.ts'
import type { RunSettings } from './trace-run.ts'

export interface CheckedChange extends Pick<RunSettings, 'stage' | 'release'> {
  readonly plan: RunnablePlan & Partial<Pick<Plan, 'ends' | 'intent'>>
  /** The release that ran before the change. */
  readonly previous: Release | undefined
  readonly before: Observation
  /** The checks that were open before the change. */
  readonly stored: readonly Unverified[]
}

/** Lists the checks for the verdict of a completed change. A release reports all that are open, and an action only its own. */
export async function checksOfChange(
  context: TargetContext,
  change: CheckedChange,
  { unverified: found, after: observation }: Pick<Trace, 'unverified' | 'after'>,
): Promise<readonly Unverified[]> {
  const { stage, plan, before } = change
  const described = stage === 'rollback' ? change.previous : change.release
  if (stage === 'removal' || described === undefined) return found
  const stored = stage === 'action' ? [] : change.stored.map(withoutHarm)
  const release = { ...described, rendered: plan.rendered }
  const own = found.map((check) => (change.stored.some(({ what }) => what === check.what) ? withoutHarm(check) : check))
  const run = { stage, operations: plan.operations, found: own, before }
  if (observation === undefined) return withoutRepeats([...stored, ...own])
  const open = await openChecks({ ...context, release, observation, run, isQuick: plan.ends === 'applied' }, stored)
  // The last release of a deploy answers for what the earlier ones have caused.
  const isContinuation = plan.intent?.kind === 'deploy' && plan.intent.completes !== undefined
  return isContinuation ? withHarmsOf(change.stored, open) : open
}

/** Stores the checks that an action or automatic rollback opened or closed. A new release stores them in its own verdict. */
export async function updateRunningChecks(
  context: TargetContext,
  { stage, plan, stored }: CheckedChange,
  { unverified: found, left }: Verdict,
): Promise<void> {
  const { target, signal } = context
  const isRolledBack = stage === 'release' && left === 'rolled-back'
  if ((stage !== 'action' && !isRolledBack) || [...stored, ...found].every(isRemark)) return
  const release = expectedRelease((await readUsableReleases({ records: target.records, signal })).releases)
  if (release === undefined) return
  if (isRolledBack) return storeChecks(context, release, found)
  const observation = await target.observe({ isQuick: true, signal })
  // An incomplete action does not close any checks.
  const run = { stage, operations: left === undefined ? plan.operations : [], found }
  await storeChecks(
    context,
    release,
    await openChecks({ ...context, release, observation, run, isQuick: true }, stored),
  )
}
