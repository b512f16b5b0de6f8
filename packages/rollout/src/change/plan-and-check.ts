import type { RunnablePlan } from '../plan/action-operation.ts'
import { refuseObstacles } from '../plan/plan.ts'
import { applyRules, type RuleReport, withFacts } from '../safety/apply-rules.ts'
import { changeRules } from '../safety/change-rules.ts'
import { type Checked, checkPlan, withoutObstructed } from '../safety/check-plan.ts'
import type { Consents } from '../store/consent.ts'
import type { ChangeContext } from './change-context.ts'
import type { Draft, DraftOptions, Intent } from './intent.ts'

/**
 * Plans and checks an intent. Throws if a safety rule refuses it. A dry run lists the planner's obstacles instead of
 * throwing.
 */
export async function planAndCheck<Plan extends RunnablePlan, Result>(
  changeContext: ChangeContext,
  intent: Intent<Plan, Result>,
  options: DraftOptions,
): Promise<{
  readonly draft: Draft<Plan, Result>
  readonly plan: Plan & Checked
  readonly report: RuleReport
}> {
  const draft = await intent.draft(changeContext, options)
  const checked = checkPlan(draft.plan, draft.situation, options.consents)
  const rest = checked.obstacles.length > 0 ? withoutObstructed(checked) : undefined
  const isPartial = rest !== undefined && draft.mayRunInPart?.(rest)
  const plan = isPartial ? rest : checked
  if (!isPartial) refuseObstacles({ obstacles: plan.refusals })
  const rules = [...(draft.rules ?? []), ...withFacts(changeRules, { changeContext, situation: draft.situation })]
  const { warnings, wouldRefuse, ...report } = await applyRules<Plan>(rules, plan, options)
  if (!isPartial && !options.isDryRun) refuseObstacles(plan)
  // A read-only account plans on behalf of another account, whose deploy might not be refused.
  const isRefused = wouldRefuse ? await changeContext.target.mayWrite?.(changeContext.signal) : undefined
  return { draft, report, plan: { ...plan, isRefused, warnings: [...warnings, ...plan.warnings] } }
}

/** Throws unless the checker would pass the whole plan of an intent now. Changes nothing. */
export async function rehearse<Plan extends RunnablePlan>(
  changeContext: ChangeContext,
  intent: Intent<Plan, unknown>,
  consents: Consents,
): Promise<void> {
  refuseObstacles((await planAndCheck(changeContext, intent, { consents, isDryRun: true })).plan)
}
