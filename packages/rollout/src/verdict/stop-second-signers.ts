import { describeError } from '@windlass/errors/describe-error'
import type { Observation } from '@windlass/target/observation'
import { checkPlan } from '../check/check-plan.ts'
import { readSituation } from '../check/read-situation.ts'
import { askKeys, whySharingKey } from '../gates/shared-keys.ts'
import type { AnyOperationOf } from '../plan/action-operation.ts'
import { operationOn } from '../plan/plan-context.ts'
import type { Release } from '../records/release.ts'
import { type RunPlanOptions, runPlan } from '../run/run-plan.ts'
import { ranAt } from './new-replicas.ts'

interface FailedPlan extends RunPlanOptions {
  readonly release: Release | undefined
  readonly before: Observation
}

/**
 * Stops the replicas that a plan has started with the validator key of another, and says what it has done. They stay stopped
 * through a rollback, because the key may be in their data.
 */
export async function stopSecondSigners(options: FailedPlan): Promise<string> {
  const { target, clock, stage, release, lost: signal = options.signal } = options
  const context = { target, clock, signal }
  const byHand = 'Stop one of them now with `windlass stop`.'
  try {
    const operations = await stopsOf({ ...options, signal })
    if (operations.length === 0) return byHand
    const observation = await target.observe({ isQuick: true, signal })
    const situation = await readSituation(context, { wanted: release, releases: release ? [release] : [], observation })
    // A key that signs twice is worse than a chain that halts.
    const plan = checkPlan(
      { rendered: options.plan.rendered, operations, warnings: [] },
      situation,
      new Set(['quorum-loss']),
    )
    const ran = await runPlan({ ...context, plan, stage, onFailure: 'go-on', emit: () => undefined })
    if (ran.state !== 'completed') return ran.state === 'failed' ? `${ran.failure.detail} ${byHand}` : byHand
    const names = operations.flatMap(({ replicas }) => replicas.map(({ name }) => name)).join(', ')
    return `Windlass has stopped ${names}. Give each node a key of its own before you run \`windlass start\`.`
  } catch (error) {
    return `${describeError(error).message} ${byHand}`
  }
}

/** If several nodes have one key, all are stopped except the one that has run the longest. */
async function stopsOf(options: FailedPlan): Promise<AnyOperationOf<'stop-replicas'>[]> {
  const { plan, before } = options
  const nodes = (await askKeys(options, plan.rendered.workloads)).toSorted(
    (a, b) => a.replica.readiness.sinceMs - b.replica.readiness.sinceMs,
  )
  const second = nodes.filter(
    (node, index) => !ranAt(before, node.replica) && whySharingKey(node, nodes.slice(0, index), node.spec),
  )
  return plan.rendered.resources.flatMap((resource) => {
    const own = second.filter((node) => node.resource === resource.id)
    if (own.length === 0) return []
    return {
      id: `stop:${resource.id}`,
      kind: 'stop-replicas',
      ...operationOn(resource, []),
      reason: 'another node has the same validator key',
      replicas: own.map(({ replica: { name, ordinal } }) => ({ name, ordinal })),
    }
  })
}
