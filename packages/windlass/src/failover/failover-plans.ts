import type { AnyOperation } from '@windlass/rollout/action-operation'
import { planFence, planMarks, planProof } from '@windlass/rollout/plan-failover'
import { planRelease } from '@windlass/rollout/plan-release'
import { operationLines } from '../operate/action-result.ts'
import { type Failover, runsOnlyIfActive } from './failover-move.ts'

/** The plan of one step of a failover in one cluster. */
export interface StepPlan {
  readonly cluster: string
  readonly step: 'prove' | 'stop' | 'mark' | 'restore' | 'start' | 'stand by'
  readonly operations: readonly AnyOperation[]
  /** These parts of the step can only be planned when it begins. */
  readonly unplanned?: readonly string[] | undefined
}

/** The plans of a failover in the order in which they run, from what runs now. Changes nothing. */
export async function planFailover(failover: Failover, signal: AbortSignal): Promise<readonly StepPlan[]> {
  const { clusters, next, lost } = failover
  const standbys = clusters.answering.filter(({ name }) => name !== next.name && !lost.includes(name))
  const unplanned = ['deploying its release as a standby']
  return [
    ...(await stoppingPlans(failover, signal)),
    ...(await startingPlans(failover, signal)),
    ...standbys.map(({ name }): StepPlan => ({ cluster: name, step: 'stand by', operations: [], unplanned })),
  ].filter((plan) => plan.operations.length > 0 || plan.unplanned?.length)
}

async function stoppingPlans(failover: Failover, signal: AbortSignal): Promise<readonly StepPlan[]> {
  const { clusters, next, last, isMoved, isNew, lost } = failover
  const plans: StepPlan[] = []
  for (const changeContext of clusters.answering.filter(({ name }) => isMoved || name !== next.name)) {
    const { name: cluster, target } = changeContext
    const running = (await target.observe({ isQuick: true, signal })).resources.filter(runsOnlyIfActive(changeContext))
    const own = cluster === last?.name ? last : undefined
    if (own && isNew) plans.unshift({ cluster, step: 'prove', operations: planProof(own, running).operations })
    const { operations } = planFence(running, { last: own, isLost: lost.includes(cluster) })
    plans.push({ cluster, step: 'stop', operations })
  }
  return plans
}

async function startingPlans({ next, roles, isMoved }: Failover, signal: AbortSignal): Promise<readonly StepPlan[]> {
  const { name: cluster, target, rendered, copied, stack } = next
  const observation = await target.observe({ wanted: rendered.resources, signal })
  const intent = { kind: 'set', change: `the active cluster to ${cluster}` } as const
  const restores = [
    ...Object.keys(stack.failover?.replicated ?? {}).map((name) => `waiting for the replication of ${name}`),
    ...copied.map(({ component }) => `restoring the newest copy of ${component}; only a pod can tell which that is`),
  ]
  return [
    { cluster, step: 'mark', operations: roles.moving ? planMarks(next, cluster).operations : [] },
    { cluster, step: 'restore', operations: [], unplanned: isMoved ? restores : [] },
    { cluster, step: 'start', operations: planRelease({ rendered, observation, intent }).operations },
  ]
}

/** Each step under its cluster, with its operations as other dry runs print them. */
export function failoverPlanLines(plans: readonly StepPlan[]): readonly string[] {
  if (plans.length === 0) return ['Nothing to do.']
  return plans.flatMap(({ cluster, step, operations, unplanned = [] }) => [
    `${cluster}: ${step}`,
    ...[...operationLines(operations), ...unplanned.map((words) => `… ${words}`)].map((line) => `  ${line}`),
  ])
}
