import { runbookCommand } from '@windlass/rollout/advice'
import { aftermathLines } from '@windlass/rollout/aftermath-lines'
import { adoptionInWords, describePlan } from '@windlass/rollout/describe-plan'
import { type Plan, skippedJobs } from '@windlass/rollout/plan'
import { isOfCompose } from '@windlass/target/object-traits'
import { failureLines, servingLine, successLines } from '../reporters/outcome-lines.ts'
import type { UpgradingResult } from './upgrade/deploy-upgrade.ts'

export type EndedRelease = Exclude<UpgradingResult, { state: 'planned' }>

/** Tells the end of a release. Returns `undefined` if its state says all, as when nothing has changed. */
export function outcomeLines(result: EndedRelease, addresses: readonly string[]): readonly string[] | undefined {
  const { state, release, plan, verdict, evidence, aftermath, remarks = [] } = result
  const { number, intent, createdAtMs, finishedAtMs = createdAtMs } = release
  const subject = `Release ${number}`
  if (evidence && aftermath) {
    const handled = aftermathLines(aftermath, evidence, plan.rendered)
    // After a failed takeover the containers of compose serve, which the verdict does not count.
    const hasCompose = plan.rendered.resources.some(({ body }) => isOfCompose(body))
    const serving = hasCompose && verdict.serving?.length === 0 ? 'No container of Windlass is serving now.' : undefined
    return failureLines(subject, verdict, { handled, serving, notes: remarks.slice(1) })
  }
  if (state === 'interrupted')
    return [`${subject} was interrupted and is incomplete.`, servingLine(verdict), ...remarks]
  if (state !== 'deployed') return undefined
  const { adoption } = describePlan(plan)
  const like = intent.kind === 'rollback' ? `, ${rollbackInWords(intent.to, plan)},` : ''
  return [
    ...[...(plan.leftBehind ?? []), ...remarks].map((text) => `note: ${text}`),
    ...(adoption === undefined ? [] : [`It ${adoptionInWords(adoption)}.`]),
    ...successLines(subject + like, verdict, { tookMs: finishedAtMs - (result.startedAtMs ?? createdAtMs), addresses }),
  ]
}

/** Says how a rollback relates to the release that it has returned to. */
export function rollbackInWords(to: number, plan: Plan): string {
  const skipped = skippedJobs(plan)
  return skipped.length === 0
    ? `the same as release ${to}`
    : `a rollback to release ${to} that skipped ${skipped.join(' and ')}`
}

/** Lists the commands that tell more about a failure. */
export function detailCommands({ release: { number, runbook }, evidence }: EndedRelease): readonly string[] {
  return evidence ? [`history ${number}`, ...(runbook ? [runbookCommand(runbook)] : [])] : []
}
