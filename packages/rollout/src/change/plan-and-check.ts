import { refuseLaterFormats } from '@windlass/target/stored-record'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { refuseObstacles } from '../plan/plan.ts'
import { applyRules, type RuleReport, withFacts } from '../safety/apply-rules.ts'
import { changeRules } from '../safety/change-rules.ts'
import { type Checked, checkPlan, withoutObstructed } from '../safety/check-plan.ts'
import { afterOrdinaryStarts } from '../safety/data/migration-rule.ts'
import type { Consents } from '../store/consent.ts'
import type { ChangeContext } from './change-context.ts'
import type { ChangeRequest, Draft, DraftOptions, Proposal } from './intent.ts'
import { overriddenStopWarnings } from './running-records.ts'
import { signerWarnings } from './signer-precautions.ts'

/** Plans a request and checks its plan. Plans again for a while if a replica is still starting. */
export function planAndCheck<Plan extends RunnablePlan, Drafted>(
  context: ChangeContext,
  request: Pick<ChangeRequest<Drafted & Draft<Plan>, never>, 'draft' | 'isWayOut'>,
  options: DraftOptions,
): Promise<Proposal<Plan, Drafted>> {
  return afterOrdinaryStarts(context, async () => {
    const draft = await request.draft(context, options).finally(() => {
      if (!request.isWayOut) refuseLaterFormats(context.target.records)
    })
    return checkDraft(context, draft, options)
  })
}

/** Checks a plan and adds its warnings. Throws if a safety rule refuses it. A dry run lists the planner's obstacles instead. */
export async function checkDraft<Plan extends RunnablePlan, Drafted>(
  context: ChangeContext,
  draft: Drafted & Draft<Plan>,
  options: DraftOptions,
): Promise<Proposal<Plan, Drafted>> {
  const { situation } = draft
  const { consents } = options
  const { plan, report } = await applySafetyRules<Plan>(context, draft, options)
  const warnings = [
    ...plan.warnings,
    ...overriddenStopWarnings(situation),
    ...(await signerWarnings(context, { plan, situation, consents })),
  ]
  return { draft, plan: { ...plan, warnings }, situation, consents, report, checkedAtMs: context.clock.nowMs() }
}

/** Throws unless the safety rules would pass the whole plan of a request now. Changes nothing. */
export async function rehearse<Plan extends RunnablePlan>(
  context: ChangeContext,
  request: Pick<ChangeRequest<Draft<Plan>, never>, 'draft'>,
  consents: Consents,
): Promise<void> {
  const options = { consents, isDryRun: true }
  refuseObstacles((await applySafetyRules(context, await request.draft(context, options), options)).plan)
}

async function applySafetyRules<Plan extends RunnablePlan>(
  changeContext: ChangeContext,
  draft: Draft<Plan>,
  options: DraftOptions,
): Promise<{ readonly plan: Plan & Checked; readonly report: RuleReport }> {
  const checked = checkPlan(draft.plan, draft.situation, options.consents)
  const rest = checked.obstacles.length > 0 ? withoutObstructed(checked) : undefined
  const isPartial = rest !== undefined && draft.mayRunInPart?.(rest)
  const plan = isPartial ? rest : checked
  if (!isPartial) refuseObstacles({ obstacles: plan.refusals })
  const rules = [...(draft.rules ?? []), ...withFacts(changeRules, { changeContext, situation: draft.situation })]
  const { warnings, wouldRefuse, ...report } = await applyRules<Plan>(rules, plan, options)
  if (!isPartial && !options.isDryRun) refuseObstacles(plan)
  // A read-only account plans on behalf of another account, whose deploy might not be refused.
  const isRefused = wouldRefuse ? await changeContext.target.cluster?.mayWrite(changeContext.signal) : undefined
  return { report, plan: { ...plan, isRefused, warnings: [...warnings, ...plan.warnings] } }
}
