import type { Resource } from '@windlass/target/resource'
import { changedExternalChains } from '../chain-gate.ts'
import type { Plan } from '../plan.ts'
import { type PlanContext, type PlanReleaseOptions, planContext } from '../plan-context.ts'
import { givenUpWarnings } from '../replica-state.ts'
import { restartedPods } from '../resource/adoption.ts'
import { resumedOrdinals } from '../resource/outside-stops.ts'
import { planResource } from '../resource/plan-resource.ts'
import { reviewNewJobs } from '../resource/user-manifest-losses.ts'
import { withOpenNetwork } from '../transition/open-first.ts'
import { afterAutoscalerRemovals, lowerMinimumWarnings } from './autoscalers.ts'
import { bystandersOf } from './bystanders.ts'
import { haltedRevisions, withHaltAsOneStep } from './halt-step.ts'
import { withQuotaLast } from './make-room.ts'
import { planObsolete } from './obsolete-resources.ts'
import { abandonedCanaries, canariesIn, planCanary, unused } from './plan-canary.ts'
import { type PlanPart, planPhases } from './plan-phases.ts'
import { returningSecretWarnings, revertedKeyWarnings } from './reverted-secrets.ts'
import { withServingFirst } from './serving-first.ts'
import { withVotersInTurn } from './voters-in-turn.ts'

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
  const changed = rendered.resources
    .filter(
      ({ id, digest }) =>
        context.rerunJobs.includes(id) || !previous.resources.some((one) => one.id === id && one.digest === digest),
    )
    .map(({ component }) => component)
  return rendered.resources.filter((resource) => {
    if (only.includes(resource.component) || changed.includes(resource.component)) return false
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
