import type { GateScope } from '@windlass/facts/gate-scope'
import type { GateSpec } from '@windlass/interfaces/gate-spec'
import { isJobWorkload } from '@windlass/target/resource'
import type { Operation } from '../plan.ts'
import {
  changesProgram,
  changesSinceApplied,
  operationOn,
  type PlanContext,
  type ResourceStep,
  subjectOf,
} from '../plan-context.ts'
import { isAllStopped, unstoppedOrdinals } from '../replica-state.ts'

/**
 * The gates of one resource: readiness, and the gates that its workload declares. They run in parallel, except that
 * a validator's silent epochs count from its readiness.
 *
 * Before the first node of a network is replaced only the chain gate runs: no other gate tells whether the network
 * produces blocks.
 */
export function gateOperations(options: ResourceStep, wholeScope: GateScope): Operation[] {
  const { context, resource, workload, after } = options
  const scope = withoutStopped(options, wholeScope)
  if (scope === undefined) return []
  // Jobs are always gated: their result cannot be checked later, and other components depend on it.
  const isUngated = context.gates === 'none' && workload?.rolling.kind !== 'once'
  if (isUngated && !isAwaitedByJob(options)) return []
  const declared = isUngated ? [] : (workload?.gates ?? [])
  const specs: readonly GateSpec[] =
    scope.kind === 'network'
      ? declared.filter((spec) => spec.kind === 'chain')
      : [{ kind: 'replicas-ready' }, ...declared.filter((spec) => spec.kind !== 'replicas-ready')]
  const step = scope.kind === 'component' ? '' : scope.kind === 'network' ? ':network' : `:${scope.moved.join('+')}`

  const gates = specs.map((spec, index): Operation => {
    const occurrence = specs.slice(0, index).filter((earlier) => earlier.kind === spec.kind).length
    return {
      id: `gate:${resource.id}:${spec.kind}${occurrence === 0 ? '' : occurrence + 1}${step}`,
      kind: 'gate',
      ...operationOn(
        resource,
        spec.kind === 'validator-duties' ? [`gate:${resource.id}:replicas-ready${step}`] : after,
      ),
      reason: gateReason(spec, scope, options),
      gate: withEarlierUpgrades(context, spec, resource.component),
      scope,
      // A chain may need the signers that stay stopped.
      stalledNetwork: context.consents.has('stalled-network') || context.keptStops.length > 0 ? 'accept' : 'fail',
    }
  })
  return isUngated ? gates : [...gates, ...comparison(options, scope, step)]
}

/** A job runs only once, so the workloads that it needs must be ready first, even in a plan without gates. */
function isAwaitedByJob({ context: { rendered, observed }, resource, workload }: ResourceStep): boolean {
  if (workload === undefined) return false
  return rendered.resources.some(
    ({ id, needs, digest }) =>
      needs.includes(resource.id) && isJobWorkload(rendered, id) && observed.get(id)?.digest !== digest,
  )
}

/** No gate waits for a replica that a user has stopped. Returns `undefined` if no other one is left to judge. */
function withoutStopped({ context, resource, workload }: ResourceStep, scope: GateScope): GateScope | undefined {
  const observed = context.observed.get(resource.id)
  const kept = context.keptStops.flatMap((stop) => (stop.resource === resource.id ? stop.ordinal : []))
  if ((observed?.stopped === undefined && kept.length === 0) || scope.kind === 'network') return scope
  if (isAllStopped(observed)) return undefined
  if (workload === undefined) return scope
  const ordinals = unstoppedOrdinals(workload.replicas, observed).filter((ordinal) => !kept.includes(ordinal))
  if (ordinals.length === 0) return undefined
  if (scope.kind === 'component') return { kind: 'replicas', ordinals, moved: ordinals }
  const moved = scope.moved.filter((ordinal) => !kept.includes(ordinal))
  return { ...scope, moved, ordinals: scope.ordinals.filter((ordinal) => ordinals.includes(ordinal)) }
}

/** A chain node with another program must answer like one that still has the old one before the next is replaced. */
function comparison({ context, resource, workload, after }: ResourceStep, scope: GateScope, step: string): Operation[] {
  const chain = workload?.gates.find((spec) => spec.kind === 'chain')
  // A rollback may have to leave a version that answers wrongly.
  if (!context.trustsRunningVersion) return []
  // The compared calls are those of Ethereum.
  if (scope.kind !== 'replicas' || workload === undefined || chain === undefined || chain.custom) return []
  const observed = context.observed.get(resource.id)
  const ordinal = observed?.replicas.find(
    (replica) => !scope.ordinals.includes(replica.ordinal) && replica.readiness.state === 'ready',
  )?.ordinal
  const [moved] = scope.moved
  if (ordinal === undefined || moved === undefined || !changesProgram(changesSinceApplied(context, resource))) return []
  const { component } = workload
  const pair = { old: { component, ordinal }, next: { component, ordinal: moved } }
  return [
    {
      id: `gate:${resource.id}:same-answers${step}`,
      kind: 'gate',
      ...operationOn(resource, after),
      reason: `${component} ${moved} must answer like ${component} ${ordinal}`,
      gate: { kind: 'same-answers', port: chain.rpcPort, ...pair },
      scope,
      stalledNetwork: 'fail',
    },
  ]
}

/**
 * Adds the upgrade heights of the previous release: removing an upgrade from the rules forks a node just as adding one.
 */
function withEarlierUpgrades(context: PlanContext, spec: GateSpec, component: string): GateSpec {
  if (spec.kind !== 'chain') return spec
  const earlier = context.previous?.workloads.find((workload) => workload.component === component)?.gates ?? []
  const heights = earlier.flatMap((gate) => (gate.kind === 'chain' ? gate.upgradeHeights : []))
  return { ...spec, upgradeHeights: [...new Set([...spec.upgradeHeights, ...heights])].toSorted((a, b) => a - b) }
}

function gateReason(spec: GateSpec, scope: GateScope, { context, resource, workload }: ResourceStep): string {
  if (scope.kind === 'network') return 'the network must produce blocks before its first node is replaced'
  const subject = subjectOf(context, resource)
  const who = scope.kind === 'component' ? subject : `${subject} ${scope.moved.join(', ')}`
  switch (spec.kind) {
    case 'replicas-ready':
      return `${who} must ${workload?.rolling.kind === 'once' ? 'complete' : 'be ready'}`
    case 'endpoint-answers':
      return `${who} must answer ${spec.path} on port ${spec.port}`
    case 'chain':
      return `${who} must be in sync with the chain`
    case 'validator-duties':
      return `${who} must attest`
    case 'job-outputs':
      return `${who} must write its outputs`
    case 'detector-scores':
      return `${who} must have scored ${spec.minTransactions === 1 ? 'a transaction' : `${spec.minTransactions} transactions`}`
  }
}
