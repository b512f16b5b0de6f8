import { countsPower } from '@windlass/facts/chain-spec'
import type { Resource } from '@windlass/target/resource'
import { isInGroup, withoutVersion } from '@windlass/target/resource-id'
import { chainGateOf, changedExternalChains, haltUpgradeOf } from '../chain-gate.ts'
import type { Operation, Plan } from '../plan.ts'
import { type PlanContext, type PlanReleaseOptions, planContext } from '../plan-context.ts'
import { givenUpWarnings } from '../replica-state.ts'
import { restartedPods } from '../resource/adoption.ts'
import { hiddenRemovalWarnings } from '../resource/hidden-resources.ts'
import { resumedOrdinals } from '../resource/outside-stops.ts'
import { planResource } from '../resource/plan-resource.ts'
import { reviewExchange, reviewNewJobs } from '../resource/user-manifest-losses.ts'
import { withOpenNetwork } from '../transition/open-first.ts'
import { afterAutoscalerRemovals, lowerMinimumWarnings } from './autoscalers.ts'
import { bystandersOf } from './bystanders.ts'
import { isRemovedFirst, withQuotaLast } from './make-room.ts'
import { abandonedCanaries, canariesIn, planCanary, unused } from './plan-canary.ts'
import { type PlanPart, planPhases } from './plan-phases.ts'
import { planRemovals } from './plan-removal.ts'
import { returningSecretWarnings, revertedKeyWarnings } from './reverted-secrets.ts'
import { withServingFirst } from './serving-first.ts'

/**
 * Plans the operations that lead from the observed to the desired state. Pure: the same input gives the same plan.
 *
 * Phases are barriers, `needs` are edges, everything else runs in parallel; `serviceOrderOf` says where stateless services
 * wait for less. A resource that is unchanged and healthy has no operation; one that is unchanged but does not run as
 * wanted is repaired. A `one-at-a-time` workload is updated in the order of `planRollingUpdate`, with its gates after every step.
 * Resources that are no longer wanted are removed last, in reverse order, except for those in `collisions`; volumes are kept.
 * A rollback frees capacity first: it starts with workloads that shrink, and with failed resources that are no longer wanted.
 *
 * A new version that has to prove itself first runs beside the old one, after everything else: see {@link planCanary}.
 *
 * @throws CodedError `ROLLOUT_ORDER` or `ROLLOUT_QUORUM`.
 */
export function planRelease(options: PlanReleaseOptions): Plan {
  const trialResources = options.rendered.resources.filter(({ trialOf }) => trialOf !== undefined)
  const lasting = options.rendered.resources.filter(({ trialOf }) => trialOf === undefined)
  const context = planContext({ ...options, rendered: { ...options.rendered, resources: lasting } })
  const { rendered, observed, previous, observation, revertsTo } = context
  if (context.recreate) context.warnings.push(...givenUpWarnings(observation))
  if (revertsTo !== undefined) context.warnings.push(...returningSecretWarnings(rendered, previous, revertsTo))
  context.warnings.push(...lowerMinimumWarnings(context))
  const untouched = leftAlone(context)
  context.warnings.push(...leftAloneWarnings(untouched))

  const canaries = { begun: canariesIn(context), abandoned: abandonedCanaries(context), trialResources }
  const ofCanaries = canaries.begun.flatMap(({ resource, route }) => [resource, route])
  const phases = planPhases(context, {
    skipped: new Set([...[...ofCanaries, ...untouched].map(({ id }) => id), observation.tightQuota]),
    // A rollback first points the routes that split traffic back at the old version.
    immediate: new Set(canaries.abandoned.map(({ trial: canary }) => canary.steps[0]?.route.id)),
  })
  const { operations, last } = withCanaries(context, phases, canaries)
  const removals = planObsolete(context, {
    temporary: trialResources.filter(({ trialOf }) => canaries.begun.some(({ resource }) => resource.id === trialOf)),
    stopped: phases.stopped,
    abandoned: new Set(canaries.abandoned.map(({ trial: canary }) => canary.component)),
    last,
  })

  const adopts = operations.some((one) => one.kind === 'apply' && one.joins)
  if (adopts) reviewNewJobs(context)
  const external = changedExternalChains(previous?.workloads ?? [], rendered.workloads)
  const halted = haltedRevisions(context)
  const ordered = halted.size === 0 ? withVotersInTurn(context, operations) : operations
  const planned = afterAutoscalerRemovals(
    removals.autoscalers,
    withHaltAsOneStep([...withQuotaLast(context, ordered, last), ...removals.others], halted),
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
    followsCallers: phases.followsCallers.length > 0 ? phases.followsCallers : undefined,
    only: context.only,
    rerunJobs: context.rerunJobs,
    clientSwitches: context.clientSwitches,
    keptStops: context.keptStops.length > 0 ? context.keptStops : undefined,
    resuming: resuming.length > 0 ? resuming : undefined,
    halted: halted.size === 0 || context.consents.has('consensus-risk') ? undefined : halted,
    warnings: [
      ...context.warnings,
      ...(revertsTo !== undefined && !context.keepsSecrets
        ? revertedKeyWarnings(planned, revertsTo, context.differences)
        : []),
    ],
    keptFields: observation.keptFields,
    obstacles: context.obstacles,
    failedBefore: context.failedBefore,
    externalChanges: external.length > 0 ? external : undefined,
    restartedPods: adopts ? restartedPods(context) : undefined,
  }
}

interface Canaries {
  readonly begun: ReturnType<typeof canariesIn>
  readonly abandoned: ReturnType<typeof abandonedCanaries>
  /** The resources of the new versions, for all workloads that may have a canary. */
  readonly trialResources: readonly Resource[]
}

/** Appends the canaries one after the other, and then the drain of those that a rollback abandons. */
function withCanaries(
  context: PlanContext,
  before: PlanPart,
  { begun, abandoned, trialResources }: Canaries,
): PlanPart {
  const operations = [...before.operations]
  let { last } = before
  for (const canary of begun) {
    operations.push(...planCanary(context, canary, { tried: trialResources, after: last }))
    last = operations.slice(-1).map(({ id }) => id)
  }
  // New versions stop only once the old ones get all requests again.
  const drained = abandoned.map((one) => unused({ ...one, version: 'next', after: last }))
  return { operations: [...operations, ...drained], last: drained.length > 0 ? drained.map(({ id }) => id) : last }
}

/** Lists the resources that a deploy would repair or reset, but that lie outside a change of single components. */
function leftAlone(context: PlanContext): readonly Resource[] {
  const { only, previous, rendered } = context
  if (only === undefined || previous === undefined) return []
  const isChanged = ({ id, digest }: Resource) =>
    context.rerunJobs.includes(id) ||
    context.stuckServices.includes(id) ||
    !previous.resources.some((one) => one.id === id && one.digest === digest)
  return rendered.resources.filter((resource) => {
    if (only.includes(resource.component) || isChanged(resource)) return false
    const workload = rendered.workloads.find((one) => one.resource === resource.id)
    const trial = { ...context, warnings: [], obstacles: [] }
    return planResource({ context: trial, resource, workload, after: [] }).operations.some(
      ({ kind }) => kind !== 'gate',
    )
  })
}

function leftAloneWarnings(resources: readonly Resource[]): readonly string[] {
  return [...new Set(resources.map(({ component }) => component))].map(
    (component) => `${component} does not run as its release describes, and is left as it is. A deploy would reset it.`,
  )
}

/** The running workloads that a plan upgrades at a halt height, as the digest of their old revision by resource id. */
function haltedRevisions({ rendered, previous, observed, runsOneTimeSteps }: PlanContext): ReadonlyMap<string, string> {
  const upgraded = rendered.workloads.filter(
    (workload) => runsOneTimeSteps && haltUpgradeOf(workload, previous) !== undefined,
  )
  const old = previous?.resources.filter(({ id }) => observed.has(id) && upgraded.some((one) => one.resource === id))
  return new Map(old?.map(({ id, digest }) => [id, digest]))
}

/**
 * Reorders a plan so that all `halted` workloads are replaced side by side, and judged only then. Their gates need blocks,
 * and the chain may make none until the last of them runs the new program, such as a validator behind its sentries.
 */
function withHaltAsOneStep(
  operations: readonly Operation[],
  halted: ReadonlyMap<string, string>,
): readonly Operation[] {
  if (halted.size < 2) return operations
  const ancestors = new Map<string, ReadonlySet<string>>()
  for (const { id, after } of operations)
    ancestors.set(id, new Set(after.flatMap((before) => [before, ...(ancestors.get(before) ?? [])])))
  const precedes = (one: Operation, other: Operation) => ancestors.get(other.id)?.has(one.id) === true
  const isHalted = ({ resource }: Operation) => halted.has(resource)
  const changes = operations.filter((one) => isHalted(one) && one.kind !== 'gate')
  const gates = operations.filter((one) => isHalted(one) && one.kind === 'gate')
  const early = operations.filter((one) =>
    isHalted(one) ? changes.includes(one) : changes.some((change) => precedes(one, change)),
  )
  const waitingFor = (operation: Operation, others: readonly Operation[]): Operation => ({
    ...operation,
    after: others.map(({ id }) => id),
  })
  const isNeeded = (one: Operation, by: Operation) =>
    precedes(one, by) && (!isHalted(one) || one.resource === by.resource)
  return [
    ...early.map((operation) =>
      waitingFor(
        operation,
        early.filter((one) => isNeeded(one, operation)),
      ),
    ),
    ...gates.map((gate) => waitingFor(gate, changes)),
    ...operations
      .filter((operation) => !early.includes(operation) && !gates.includes(operation))
      .map((operation) =>
        waitingFor(
          operation,
          operations.filter((one) => precedes(one, operation)),
        ),
      ),
  ]
}

interface PlannedSoFar {
  /** The resources that the plan creates for its canaries. */
  readonly temporary: readonly Resource[]
  /** The ids of the resources that it removes already, to make room. */
  readonly stopped: ReadonlySet<string>
  /** The components whose canary it abandons. */
  readonly abandoned: ReadonlySet<string | undefined>
  readonly last: readonly string[]
}

/**
 * Plans the removal of what the release no longer has, and adds the warnings about it. Volumes are kept. Autoscalers are
 * returned apart, because they go before everything else.
 */
function planObsolete(
  context: PlanContext,
  { temporary, stopped, abandoned, last }: PlannedSoFar,
): Record<'autoscalers' | 'others', readonly Operation[]> {
  const { rendered, leftovers, observed, previous, observation } = context
  const desired = new Set(rendered.resources.map(({ id }) => withoutVersion(id)))
  const isObsolete = (id: string) => !desired.has(withoutVersion(id))
  const isOfAbandonedCanary = (id: string) => abandoned.has(observed.get(id)?.component)
  // Always remove an abandoned canary, even if a killed command started it.
  const stays = (id: string) => context.keptIds.has(id) && !isOfAbandonedCanary(id)
  const present = new Set([...observed.keys(), ...[...leftovers, ...temporary].map(({ id }) => id)])
  const removed = [...present].toSorted().filter((id) => isObsolete(id) && !stays(id) && !stopped.has(id))

  reviewExchange(context, removed)
  const former = previous?.resources ?? []
  const dropped = former.filter(({ id }) => isObsolete(id))
  context.warnings.push(...hiddenRemovalWarnings(observation, dropped))

  const groups = Object.groupBy(removed, (id) => {
    if (isInGroup(id, 'autoscaling')) return 'autoscalers'
    return isRemovedFirst(context, observed.get(id)) && !isOfAbandonedCanary(id) ? 'broken' : 'working'
  })
  const remove = (ids: readonly string[] | undefined, after: readonly string[]) =>
    planRemovals({
      ids: ids ?? [],
      after,
      known: [...temporary, ...leftovers, ...former],
      rendered: rendered.resources,
      observation,
      volumes: 'keep',
      replicas: context.recreate ? 'give-up-lost' : undefined,
      reason: 'is no longer part of the release',
      adopted: context.adopted,
    })
  return {
    others: [...remove(groups.broken, []), ...remove(groups.working, last)],
    autoscalers: remove(groups.autoscalers, []),
  }
}

/**
 * Lets workloads that may vote change one after the other. They may belong to one chain, and each would count on the votes of
 * the other. A repair changes them together, because a chain without blocks may need them all.
 */
function withVotersInTurn(
  { rendered, observed, consents }: PlanContext,
  operations: readonly Operation[],
): readonly Operation[] {
  const voters = rendered.workloads.flatMap((workload) => {
    const spec = chainGateOf(workload)
    return spec && countsPower(spec) && observed.has(workload.resource) ? workload.resource : []
  })
  const isRepair = consents.has('stalled-network') || voters.some((id) => observed.get(id)?.readiness.state !== 'ready')
  if (isRepair || consents.has('quorum-loss')) return operations
  const isChange = ({ kind, resource }: Operation) =>
    voters.includes(resource) && (kind === 'apply' || kind === 'replace-replica')
  const changed = new Set(operations.filter(isChange).map(({ resource }) => resource))
  return operations.map((operation, index) => {
    if (!isChange(operation)) return operation
    const earlier = operations
      .slice(0, index)
      .filter(({ resource }) => resource !== operation.resource && changed.has(resource))
    return { ...operation, after: [...new Set([...operation.after, ...earlier.map(({ id }) => id)])] }
  })
}
