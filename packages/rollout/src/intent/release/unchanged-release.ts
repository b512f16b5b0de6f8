import { mayFail } from '@windlass/errors/may-fail'
import type { Changed } from '../../change/change.ts'
import type { HeldChangeContext } from '../../change/change-context.ts'
import { nextSteps } from '../../change/conclude.ts'
import { warnOfBlindWatcher } from '../../change/outdated-watcher.ts'
import { warnUnstored } from '../../change/warn-unstored.ts'
import { recordBaseline } from '../../findings/baseline.ts'
import { askRoutes } from '../../findings/route-results.ts'
import { changesComponent } from '../../plan/operation-effect.ts'
import type { Plan } from '../../plan/plan.ts'
import { clientFailuresOf, failedChecksOf, withStandingFailure } from '../../records/failed-checks.ts'
import { writeRelease } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { verified, withUnverifiedChecks } from '../../records/verdict-schema.ts'
import { plainVerdict } from '../../records/verdicts.ts'
import { unclearedChecks } from '../../verdict/failed-results.ts'
import { servingIn } from '../../verdict/judge.ts'
import { openChecks } from '../../verdict/open-checks/open-checks.ts'
import { storeChecks, storedChecks } from '../../verdict/open-checks/stored-checks.ts'
import { stoppedValidators } from '../../verdict/open-checks/unused-changes.ts'
import { resultOfRoute } from '../../verdict/requests/route-rules.ts'
import { completeAdoption } from './complete-adoption.ts'
import type { ReleaseEnd, ReleaseIntent, ReleaseProposal } from './release-context.ts'

/** Ends a deploy or rollback that has nothing to do. The retry of a failed release fails again, unless its checks pass now. */
export async function unchangedRelease(
  held: HeldChangeContext,
  intent: ReleaseIntent,
  { plan, situation: { observation }, running }: ReleaseProposal & { readonly running: Release },
): Promise<Changed<Plan, ReleaseEnd, false>> {
  const { locked } = held
  const { target, signal } = locked
  const warnings = [...plan.warnings, (await completeAdoption(target, running, signal)) ?? []].flat()
  await recordBaseline(locked, running, 'unchanged').catch(warnUnstored(held, 'the baseline'))
  const found = plan.intent.kind === 'rollback' ? stoppedValidators(plan, observation) : []
  const run = { stage: 'unchanged', operations: [], found } as const
  const now = { ...held, signal, release: running, observation, run }
  const open = await openChecks(now, storedChecks(running))

  const marks = failedChecksOf(running)
  const routes = marks.length > 0 ? await askRoutes(now, observation, running) : []
  const remaining = unclearedChecks(marks, routes.map(resultOfRoute))
  const release =
    remaining.length < marks.length
      ? { ...running, failedChecks: remaining, verdict: plainVerdict(running.status, open) }
      : running
  if (release !== running) await writeRelease({ ...locked, release })
  await storeChecks(now, release, open).catch(mayFail({ signal }))
  await warnOfBlindWatcher(now, [release])

  const seen = withUnverifiedChecks(verified, open)
  const isRetry =
    remaining.length + clientFailuresOf(release, open).length > 0 &&
    (plan.only === undefined ||
      release.operations.some((one) => changesComponent(one) && plan.only?.includes(one.component)))
  const result = { state: 'unchanged', release } as const
  const verdict = isRetry ? withStandingFailure({ ...seen, serving: servingIn(observation) }, release) : seen
  const next = verdict.outcome === 'failed' ? await nextSteps(held, intent, { ending: { result }, verdict }) : []
  return { ...result, plan: { ...plan, warnings }, verdict: { ...verdict, next } }
}
