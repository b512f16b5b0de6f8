import { needsEndpoints } from '@windlass/target/object-traits'
import type { Canary, Resource, Workload } from '@windlass/target/resource'
import { objectName } from '@windlass/target/resource-id'
import type { CanaryGate, Effect, Operation } from '../plan.ts'
import { operationOn, type PlanContext } from '../plan-context.ts'
import { planResource } from '../resource/plan-resource.ts'

interface PlannedCanary {
  readonly workload: Workload
  readonly trial: Canary
  /** The resource with the old version of the workload. */
  readonly resource: Resource
  /** The resource that divides the requests, as it is without a canary. */
  readonly route: Resource
}

/** The workloads whose new version is tried by this plan: those that serve already, and whose replicas would restart. */
export function canariesIn(context: PlanContext): readonly PlannedCanary[] {
  const { rendered, observed, differences, recreate, gates } = context
  if (!context.trustsRunningVersion || recreate) return []
  return rendered.workloads.flatMap((workload) => {
    const { trial: canary, resource: id } = workload
    const resource = rendered.resources.find((one) => one.id === id)
    const route = rendered.resources.find((one) => one.id === canary?.steps[0]?.route.id)
    const running = observed.get(id)
    const serves = running?.replicas.some(({ readiness }) => readiness.state === 'ready')
    if (!canary || !resource || !route || !serves || !observed.has(route.id)) return []
    if (running?.digest === resource.digest || differences.get(id)?.replicas === 'stay') return []
    if (gates !== 'none') return [{ workload, trial: canary, resource, route }]
    context.warnings.push(`${workload.component} gets all traffic at once, because nothing waits for the result.`)
    return []
  })
}

/**
 * Runs a new version beside the old one, moves its requests there step by step, and then replaces the old version. A
 * canary that was cut off continues at its last share, if the version is still the same.
 *
 * All of this follows the other operations, in a phase of its own, so that both versions find what they need.
 */
export function planCanary(
  context: PlanContext,
  { workload, trial: canary, resource, route }: PlannedCanary,
  options: { readonly tried: readonly Resource[]; readonly after: readonly string[] },
): readonly Operation[] {
  const { steps, component, rpcPort: port, ...rest } = canary
  // The pods come last, once everything that leads to them is there.
  const next = options.tried
    .filter(({ trialOf }) => trialOf === workload.resource)
    .toSorted((one, other) => Number(one.id === canary.resource) - Number(other.id === canary.resource))
  const pods = next.at(-1) ?? resource
  const isAt = ({ id, digest }: Resource) => context.observed.get(id)?.digest === digest
  const reached = isAt(pods) ? steps.findIndex((step) => isAt(step.route)) : -1

  context.warnings.push(canaryNeeds(workload.component, canary, steps.slice(Math.max(0, reached))))
  if (next.some(needsEndpoints))
    context.warnings.push(
      `With \`balancing: sticky\`, clients of the new ${workload.component} may change their replica until it gets all requests.`,
    )

  const operations: Operation[] = []
  let after = options.after
  const add = (...added: readonly Operation[]) => {
    operations.push(...added)
    after = added.map(({ id }) => id)
  }
  const apply = (version: Resource, name: string, reason: string, effect: Effect = 'update'): Operation => {
    // Several canaries may divide the same route.
    const id = `apply:${version.id}:${component}:${name}`
    const shared = { ...operationOn(version, after), component, phase: 'traffic', reason }
    return { ...shared, id, kind: 'apply', replicas: 'all', version, effect }
  }
  const gate = (spec: CanaryGate, reason: string) => add(canaryGate({ workload, trial: canary, after }, spec, reason))

  if (reached < 0 && !isAt(route)) add(apply(route, 'before', `all requests go to ${workload.component}`))
  if (reached < 0 && (canary.reverts || canary.detector))
    gate({ kind: 'baseline', trial: { ...rest, component } }, `the chain must be known before ${component} starts`)
  add(...next.map((one) => apply(one, 'trial', `${objectName(one.id)} is created for the new version`, 'create')))
  gate({ kind: 'trial-ready', digest: pods.digest, replicas: canary.replicas }, `${component} must be ready`)
  if (port !== undefined) {
    const pair = { old: { component: workload.component, ordinal: 0 }, next: { component, ordinal: 0 } }
    gate({ kind: 'same-answers', port, ...pair }, `${component} must answer like ${workload.component}`)
  }
  if (reached < 0 && steps[0]?.percent === 100)
    gate(
      { kind: 'usual-requests', trial: { ...rest, component } },
      `the requests to ${workload.component} must be counted`,
    )
  for (const { percent, route: divided } of steps.slice(Math.max(0, reached))) {
    add(apply(divided, `${percent}`, `${percent} % of requests go to ${component}`))
    // The time for which the old version is kept applies only once the new version gets all requests.
    const keepMs = percent === 100 ? canary.keepMs : 0
    gate({ kind: 'traffic', percent, trial: { ...rest, component, keepMs } }, stepReason(canary, percent))
  }
  add(unused({ workload, trial: canary, version: 'old', after }))
  const final = planResource({ context, resource, workload, after })
  operations.push(...final.operations.map((operation) => ({ ...operation, phase: 'traffic' })))
  after = final.exits
  add(apply(route, 'after', `all requests go to ${workload.component}`))
  add(unused({ workload, trial: canary, version: 'next', after }))
  return operations
}

function stepReason({ component, confirm }: Canary, percent: number): string {
  if (percent === 0) return `${component} must be promoted before it gets requests`
  return `${component} must serve ${percent} % of requests well${confirm ? ', and be promoted' : ''}`
}

/** States the traffic or the confirmations without which the remaining steps end in a rollback. */
function canaryNeeds(component: string, { confirm, requests, stepMs }: Canary, steps: Canary['steps']): string {
  const time = `${stepMs / 60_000} min`
  if (confirm) {
    const shares = steps.map(({ percent }) => `${percent} %`).join(' and at ')
    return `The new ${component} needs \`windlass promote\` at ${shares} of requests, each within ${time}, or it is rolled back.`
  }
  const percent = steps[0]?.percent ?? 100
  const perSecond = Math.ceil((10 * requests) / (percent / 100) / (stepMs / 1_000)) / 10
  return `The new ${component} needs ${requests} requests at ${percent} % within ${time}, or ${perSecond} a second for both versions. With fewer, run \`windlass promote\`, or it is rolled back.`
}

interface CanaryStep {
  readonly workload: Workload
  readonly trial: Canary
  readonly after: readonly string[]
}

function canaryGate({ workload, trial: canary, after }: CanaryStep, spec: CanaryGate, reason: string): Operation {
  const detail = 'percent' in spec ? spec.percent : 'version' in spec ? spec.version : ''
  // What serves while a share is judged is the old version.
  const id = spec.kind === 'trial-ready' ? canary.resource : workload.resource
  return {
    id: `gate:${canary.resource}:${spec.kind}:${detail}`,
    kind: 'gate',
    ...operationOn({ id, component: canary.component, phase: 'traffic' }, after),
    reason,
    gate: spec,
    scope: { kind: 'component' },
    stalledNetwork: 'fail',
  }
}

/** Waits until the ingress controller sends a version no more requests, so that its replicas can stop. */
export function unused({ version, ...step }: CanaryStep & { readonly version: 'old' | 'next' }): Operation {
  const spec = { kind: 'unused', version, trial: { counters: step.trial.counters } } as const
  return canaryGate(step, spec, `the ${version === 'old' ? 'old' : 'new'} version must get no more requests`)
}

/** The canaries that a rollback ends. The release that it restores may not have had a strategy yet. */
export function abandonedCanaries({ rendered, previous, observed, trustsRunningVersion }: PlanContext) {
  if (trustsRunningVersion) return []
  const found = [...rendered.workloads, ...(previous?.workloads ?? [])].flatMap((workload) => {
    const { trial: canary } = workload
    return canary && observed.has(canary.resource) ? [[canary.resource, { workload, trial: canary }] as const] : []
  })
  return [...new Map(found).values()]
}
