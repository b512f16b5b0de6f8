import { changedExternalChains } from '../chain-gate.ts'
import type { Operation, Plan } from '../plan.ts'
import { type PlanReleaseOptions, planContext } from '../plan-context.ts'
import { givenUpWarnings } from '../replica-state.ts'
import { restartedPods } from '../resource/adoption.ts'
import { hiddenRemovalWarnings } from '../resource/hidden-resources.ts'
import { resumedOrdinals } from '../resource/outside-stops.ts'
import { planResource } from '../resource/plan-resource.ts'
import { reviewExchange, reviewNewJobs } from '../resource/user-manifest-losses.ts'
import { withOpenNetwork } from '../transition/open-first.ts'
import { afterAutoscalerRemovals, autoscalerPrerequisites, isAutoscaler, lowerMinimumWarnings } from './autoscalers.ts'
import { bystandersOf } from './bystanders.ts'
import { withChainsInTurn } from './chains-in-turn.ts'
import { haltedRevisions, withHaltAsOneStep } from './halt-step.ts'
import { leftAlone, leftAloneWarnings } from './left-alone.ts'
import { isRemovedFirst, makeRoom, roomFirst, shrinks, withQuotaLast } from './make-room.ts'
import { abandonedCanaries, canariesIn, planCanary, unused } from './plan-canary.ts'
import { planRemovals } from './plan-removal.ts'
import { phaseIndex } from './resource-order.ts'
import { returningSecretWarnings, revertedKeyWarnings } from './reverted-secrets.ts'
import { withServingFirst } from './serving-first.ts'
import { withVotersInTurn } from './voters-in-turn.ts'

/**
 * Plans the operations that lead from the observed to the desired state. Pure: the same input gives the same plan.
 *
 * Phases are barriers, `needs` are edges, everything else runs in parallel. A resource that is unchanged and healthy
 * has no operation; one that is unchanged but does not run as wanted is repaired. A `one-at-a-time` workload is updated
 * in the order of `planRollingUpdate`, with its gates after every step. Resources that are no longer wanted are removed
 * last, in reverse order, except for those in `collisions`; volumes are kept. A rollback frees capacity
 * first: it starts with workloads that shrink, and with failed resources that are no longer wanted.
 *
 * A new version that has to prove itself first runs beside the old one, after everything else: see {@link planCanary}.
 *
 * @throws CodedError `ROLLOUT_ORDER` or `ROLLOUT_QUORUM`.
 */
export function planRelease(options: PlanReleaseOptions): Plan {
  const tried = options.rendered.resources.filter(({ trialOf }) => trialOf !== undefined)
  const lasting = options.rendered.resources.filter(({ trialOf }) => trialOf === undefined)
  const context = planContext({ ...options, rendered: { ...options.rendered, resources: lasting } })
  const { rendered, leftovers, observed, previous, observation, revertsTo } = context
  const workloads = new Map(rendered.workloads.map((workload) => [workload.resource, workload]))
  if (context.recreate) context.warnings.push(...givenUpWarnings(context.observation))
  if (revertsTo !== undefined) context.warnings.push(...returningSecretWarnings(rendered, previous, revertsTo))
  context.warnings.push(...lowerMinimumWarnings(context))
  const untouched = leftAlone(context)
  context.warnings.push(...leftAloneWarnings(untouched))
  const operations: Operation[] = []
  /** Maps the id of a resource to the operations that must finish before its dependents start. */
  const exits = new Map<string, readonly string[]>()
  /** Maps the id of a resource that is stopped to make room for another one to its removal. */
  const stops = new Map<string, readonly string[]>()
  const canaries = canariesIn(context)
  const later = new Set(canaries.flatMap(({ resource, route }) => [resource.id, route.id]))
  const abandoned = abandonedCanaries(context)
  /** The routes that split traffic for a canary. A rollback first points them back at the old version. */
  const divided = new Set(abandoned.map(({ trial: canary }) => canary.steps[0]?.route.id))
  let phase = -1
  let phaseExits = new Set<string>()
  let barrier: readonly string[] = []

  for (const resource of withChainsInTurn(context)) {
    if (phaseIndex(resource) !== phase) {
      if (phaseExits.size > 0) barrier = [...phaseExits]
      phase = phaseIndex(resource)
      phaseExits = new Set()
    }
    if (later.has(resource.id) || resource.id === observation.tightQuota) continue
    if (untouched.some(({ id }) => id === resource.id)) continue
    const needed = resource.needs.flatMap((id) => exits.get(id) ?? []).filter((id) => phaseExits.has(id))
    const before = divided.has(resource.id) ? [] : needed.length > 0 ? unique(needed) : barrier
    const begun = [
      ...(autoscalerPrerequisites(context, resource, operations) ?? before),
      ...(stops.get(resource.id) ?? []),
    ]
    const { removals: stopped, after } = makeRoom({ context, resource, after: begun, exits })
    for (const removal of stopped) {
      stops.set(removal.resource, [removal.id])
      observed.delete(removal.resource)
    }
    operations.push(...stopped)
    const workload = workloads.get(resource.id)
    const planned = planResource({ context, resource, workload, after })
    const givesRoom = context.restoresServiceFirst && workload && shrinks(workload, observed.get(resource.id), previous)
    operations.push(...(givesRoom ? roomFirst(planned.operations, after) : planned.operations))
    // Dependents of an unchanged resource wait for the operations that it would have waited for.
    exits.set(resource.id, planned.operations.length > 0 ? planned.exits : needed)
    if (planned.operations.length > 0) for (const id of planned.exits) phaseExits.add(id)
  }

  let last: readonly string[] = phaseExits.size > 0 ? [...phaseExits] : barrier
  for (const canary of canaries) {
    operations.push(...planCanary(context, canary, { tried, after: last }))
    last = operations.slice(-1).map(({ id }) => id)
  }
  // New versions stop only once the old ones get all requests again.
  const drained = abandoned.map((one) => unused({ ...one, version: 'next', after: last }))
  operations.push(...drained)
  if (drained.length > 0) last = drained.map(({ id }) => id)

  const wanted = new Set(rendered.resources.map((resource) => resource.id))
  const begunNow = tried.filter(({ trialOf }) => canaries.some(({ resource }) => resource.id === trialOf))
  const present = unique([...observed.keys(), ...[...leftovers, ...begunNow].map((resource) => resource.id)])
  const kept = new Set([...wanted].map(withoutVersion))
  // Always remove an abandoned canary, even if a killed command started it.
  const isTried = (id: string) =>
    abandoned.some(({ trial: canary }) => canary.component === observed.get(id)?.component)
  const stays = (id: string) => context.keptIds.has(id) && !isTried(id)
  const removed = present.filter(
    (id) => !wanted.has(id) && !kept.has(withoutVersion(id)) && !stays(id) && !stops.has(id),
  )
  reviewExchange(context, removed)
  const obsolete = previous?.resources.filter(({ id }) => !kept.has(withoutVersion(id))) ?? []
  context.warnings.push(...hiddenRemovalWarnings(observation, obsolete))
  const autoscalers = removed.filter(isAutoscaler)
  const others = removed.filter((id) => !isAutoscaler(id))
  const broken = others.filter((id) => isRemovedFirst(context, observed.get(id)) && !isTried(id))
  const removal = {
    known: [...begunNow, ...leftovers, ...(previous?.resources ?? [])],
    rendered: rendered.resources,
    observation,
    volumes: 'keep',
    replicas: context.recreate ? 'give-up-lost' : undefined,
    reason: 'is no longer part of the release',
    adopted: context.adopted,
  } as const
  const removals = [
    ...planRemovals({ ...removal, ids: broken, after: [] }),
    ...planRemovals({ ...removal, ids: others.filter((id) => !broken.includes(id)), after: last }),
  ]
  const adopts = operations.some((one) => one.kind === 'apply' && one.joins)
  if (adopts) reviewNewJobs(context)
  const external = changedExternalChains(previous?.workloads ?? [], rendered.workloads)
  const halted = haltedRevisions(context)
  const ordered = halted.size === 0 ? withVotersInTurn(context, operations) : operations
  const planned = afterAutoscalerRemovals(
    planRemovals({ ...removal, ids: autoscalers, after: [] }),
    withHaltAsOneStep([...withQuotaLast(context, ordered, last), ...removals], halted),
  )
  const resuming = planned.flatMap((one) =>
    one.kind === 'replace-replica' && resumedOrdinals(observed.get(one.resource)).includes(one.ordinal) ? one.id : [],
  )
  const bystanders = new Set([...bystandersOf(context, planned), ...untouched.map(({ id }) => id)])
  return {
    intent: options.intent,
    ends: context.gates === 'none' ? 'applied' : 'verified',
    rendered,
    operations: withOpenNetwork(context, withServingFirst(context, planned, bystanders)),
    bystanders,
    only: context.only,
    rerunJobs: context.rerunJobs,
    clientSwitches: context.clientSwitches,
    keptStops: context.keptStops.length > 0 ? context.keptStops : undefined,
    resuming: resuming.length > 0 ? resuming : undefined,
    halted: halted.size === 0 || context.consents.has('consensus-risk') ? undefined : halted,
    warnings: [...context.warnings, ...(revertsTo !== undefined ? revertedKeyWarnings(planned, revertsTo) : [])],
    keptFields: observation.keptFields,
    obstacles: context.obstacles,
    failedBefore: context.failedBefore,
    externalChanges: external.length > 0 ? external : undefined,
    restartedPods: adopts ? restartedPods(context) : undefined,
  }
}

/**
 * An object has one identity in all versions of its API: it must not be removed if it is now described in a newer
 * version.
 */
function withoutVersion(id: string): string {
  return id.replace(/(^|\/)v\d+((alpha|beta)\d+)?\//, '$1')
}

function unique(values: readonly string[]): string[] {
  return [...new Set(values)].toSorted()
}
