import { expect } from 'vitest'
import { systemClock } from '../../../packages/facts/src/clock.ts'
import type { ChangeOptions } from '../../../packages/rollout/src/change/change.ts'
import { healthOf, type ReleaseHealth } from '../../../packages/rollout/src/findings/health.ts'
import type { DeployResult, ReleaseOptions } from '../../../packages/rollout/src/intent/release/release-context.ts'
import { runRelease } from '../../../packages/rollout/src/intent/release/run-release.ts'
import { releaseIntent } from '../../../packages/rollout/src/intent/release-intent.ts'
import { describePlan, type PlanDescription } from '../../../packages/rollout/src/plan/describe-plan.ts'
import { stackOf } from '../../../packages/rollout/testing/simulated-release.ts'
import type { Rendered, Resource, Workload } from '../../../packages/target/src/resource.ts'
import type { ReleasePlace } from './release-place.ts'

const patienceMs = 200_000

/** Deploys resources as a release of the place's stack, or only plans them. */
export async function deployRelease(
  { target }: ReleasePlace,
  rendered: Rendered,
  options: ReleaseOptions & ChangeOptions = {},
): Promise<DeployResult> {
  const deadlines = { applyMs: 60_000, replaceMs: 60_000, removeMs: 60_000, gateMs: 60_000 }
  const signal = AbortSignal.timeout(patienceMs)
  const emit = () => undefined
  return runRelease(
    { target, deadlines, clock: systemClock, signal, emit, holder: 'a test' },
    releaseIntent(
      {
        rendered,
        description: stackOf({}),
        environment: 'test',
        intent: { kind: 'deploy' },
      },
      options,
    ),
    options,
  )
}

/** Deploys resources and expects this result; on any other result, the failure message gives the reason. */
export async function expectDeploy(
  place: ReleasePlace,
  desired: Rendered,
  state: 'deployed' | 'unchanged' | 'rolled-back',
): Promise<void> {
  const result = await deployRelease(place, desired)
  expect(result.state, 'release' in result ? result.release.paragraph : '').toBe(state)
}

export async function planOf(place: ReleasePlace, desired: Rendered): Promise<PlanDescription> {
  return describePlan((await deployRelease(place, desired, { isDryRun: true })).plan)
}

export function healthIn({ target }: ReleasePlace): Promise<ReleaseHealth> {
  return healthOf({ target, clock: systemClock, signal: AbortSignal.timeout(30_000) })
}

/** Builds a release from resources and their workloads; `quorum` of a workload's replicas must serve throughout. */
export function rendered(...parts: readonly (readonly [Resource, Partial<Workload>?])[]): Rendered {
  return {
    resources: parts.map(([resource]) => resource),
    workloads: parts.flatMap(([{ id, component }, workload]) =>
      workload ? [{ component, resource: id, replicas: 1, rolling: { kind: 'together' }, gates: [], ...workload }] : [],
    ),
  }
}
