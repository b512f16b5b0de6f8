import { selectorOfAdoptedService } from '@windlass/target/object-traits'
import { askServices } from '../findings/subjects/service-findings.ts'
import type { Failure } from '../run/rollout-event.ts'
import type { RunPlanOptions } from '../run/run-plan.ts'
import { ChangeReach } from './change-reach.ts'
import { serviceProbe } from './last-probes.ts'

const callMs = 10_000

/**
 * Lists the adopted Services that reach their pods now, and whose ports or selector a release is about to change. A plan that is
 * too risky to undo has none, and is only not verified if it breaks one.
 */
export async function servicesAtRisk(run: RunPlanOptions, description: unknown): Promise<readonly string[]> {
  const { plan, stage } = run
  if (stage !== 'release' || plan.intent?.kind === 'rollback') return []
  const rewired = plan.operations.filter(
    ({ resource, difference }) =>
      difference.some(({ path }) => /^spec\.(ports|selector)/.test(path)) &&
      selectorOfAdoptedService(plan.rendered.resources.find(({ id }) => id === resource)?.body),
  )
  if (rewired.length === 0 || new ChangeReach(plan, description).whyKept()) return []
  const probed = rewired.map(async ({ resource }) => ((await serviceProbe(run, resource)).length === 0 ? resource : []))
  return (await Promise.all(probed)).flat()
}

/** Returns a failure if one of these Services no longer reaches any pod. */
export async function brokenServiceFailure(run: RunPlanOptions, ids: readonly string[]): Promise<Failure | undefined> {
  if (ids.length === 0) return undefined
  const { target, clock, signal, plan } = run
  const observation = await target.observe({ isQuick: true, signal })
  const findings = await askServices({ target, clock, signal, rendered: plan.rendered, observation, callMs })
  const broken = findings.find(
    ({ cause, subject }) => cause === 'service-leads-nowhere' && ids.includes(`v1/Service/${subject}`),
  )
  if (broken === undefined) return undefined
  const { component, facts: detail, likely: hint } = broken
  return { cause: 'gate-failed', component, detail, hint, ordinals: [], atMs: clock.nowMs() }
}
