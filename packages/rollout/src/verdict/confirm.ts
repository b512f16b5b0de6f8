import { describeError } from '@windlass/errors/describe-error'
import type { ResourceDifference } from '@windlass/target/difference'
import { objectFields } from '@windlass/target/object-fields'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { onlyGates } from '../plan/clearance.ts'
import { fieldDifference } from '../plan/field-difference.ts'
import { withoutOperations } from '../plan/operation-graph.ts'
import type { Operation, Plan } from '../plan/plan.ts'
import { bystanderTrouble } from '../plan/release/bystanders.ts'
import { planRelease } from '../plan/release/plan-release.ts'
import { drifted } from '../plan/resource/resource-change.ts'
import type { Failure } from '../run/rollout-event.ts'
import { type RunPlanOptions, type RunResult, runPlan } from '../run/run-plan.ts'
import type { Trace } from './judge.ts'
import { awaitSuccessors, replacingPods } from './replicas/evictions.ts'

/** Number of checks after which a component that keeps losing its readiness has failed. */
const maxLooks = 4

export interface Confirmation extends Pick<Plan, 'rendered' | 'failedBefore' | 'bystanders'> {
  /** Ids of resources that may exist though they are not wanted: they are deleted later, or are none of this release. */
  readonly left: ReadonlySet<string>
  /** Ids of resources that keep what others have changed. */
  readonly untouched?: ReadonlySet<string>
  /** `yield`: fields that others manage may keep their values. */
  readonly owned?: 'refuse' | 'yield'
}

type ConfirmContext = Omit<RunPlanOptions, 'plan' | 'stage'> & {
  readonly lost: AbortSignal
  readonly before: Observation
}
type Seen = Pick<Trace, 'ran' | 'unverified'>

/**
 * Checks the result once more after a plan has run: exactly the rendered resources must exist, with the fields that were
 * applied, and run as wanted.
 *
 * Gates judge one component at a time; this check finds problems that occurred after a gate had passed. A component
 * that is recovering, such as a restarting process, is waited for until it runs or fails for good.
 */
export async function confirm(context: ConfirmContext, confirmation: Confirmation, seen: Seen): Promise<Seen> {
  if (seen.ran.state !== 'completed') return seen
  const left = new Set([...confirmation.left, ...(seen.ran.left?.keys() ?? [])])
  const ended = await compare(context, { ...confirmation, left })
  if (ended.state !== 'confirmed') return { ran: ended, unverified: [] }
  const troubled = ended.observation.resources.filter(
    ({ id, readiness, stopped }) =>
      confirmation.bystanders?.has(id) && readiness.state !== 'ready' && !stopped && !hadFailed(id, confirmation),
  )
  const troubles = troubled.map(({ component, readiness }) => bystanderTrouble(component, readiness.detail))
  return { ran: seen.ran, unverified: [...troubles, ...seen.unverified] }
}

/** The plan has warned of such a resource already. */
function hadFailed(id: string, { failedBefore, rendered }: Confirmation): boolean {
  return failedBefore.has(id) && !rendered.workloads.some(({ resource }) => resource === id)
}

async function compare(
  context: ConfirmContext,
  { rendered, failedBefore, bystanders, left, untouched, owned = 'refuse' }: Confirmation,
): Promise<RunResult | { readonly state: 'confirmed'; readonly observation: Observation }> {
  const { target, clock, lost } = context
  try {
    for (let look = 1; ; look++) {
      const seen = await target.observe({ wanted: rendered.resources, compare: 'present', signal: lost })
      if (look === 1 && owned === 'refuse' && replacingPods(context.before, seen).length > 0) {
        await awaitSuccessors(context, context.before)
        continue
      }
      const differences = (seen.differences ?? []).filter(
        (one) => isOtherVersion(one) && !untouched?.has(one.id) && !(owned === 'yield' && hasOnlyAddedFields(one)),
      )
      const observation = { ...seen, differences }
      const planned = planRelease({
        rendered: asScaled(rendered, seen),
        observation,
        intent: { kind: 'deploy' },
        earlier: { failedBefore },
        policy: { owned, consents: new Set(['quorum-loss', 'stalled-network']) },
      })
      const isExcused = ({ kind, resource }: Operation) =>
        (kind === 'remove' && left.has(resource)) || bystanders?.has(resource) === true
      const plan = { ...planned, operations: withoutOperations(planned.operations, isExcused) }
      const failure = changedByOthers(plan, observation) ?? unwanted(plan, look)
      if (failure) return { state: 'failed', failure: { ...failure, ordinals: [], atMs: clock.nowMs() } }
      if (plan.operations.length === 0) return { state: 'confirmed', observation }
      const result = await runPlan({ ...context, plan: onlyGates(plan), stage: 'verification' })
      lost.throwIfAborted()
      if (result.state !== 'completed') return result
    }
  } catch (error) {
    lost.throwIfAborted()
    const { message: detail } = describeError(error)
    return { state: 'failed', failure: { ordinals: [], cause: 'target-error', detail, atMs: clock.nowMs() } }
  }
}

/** Whether a resource differs in more than its number of replicas. An admission controller may own fields without changing them. */
function isOtherVersion(difference: ResourceDifference): boolean {
  return fieldDifference(difference).some(({ path }) => path !== objectFields.replicas)
}

/** Whether a resource only has fields on top that were added by hand. An automatic rollback leaves a hot fix that its release had committed. */
function hasOnlyAddedFields(difference: ResourceDifference): boolean {
  const { changedBy, leftovers } = difference
  return changedBy.length > 0 && !leftovers && fieldDifference(difference).every(({ to }) => to === undefined)
}

/** Gives each workload the number of replicas that others have set, which is no evidence against its version. */
function asScaled(rendered: Rendered, { resources, differences = [] }: Observation): Rendered {
  const workloads = rendered.workloads.map((workload) => {
    const replicas = resources.find(({ id }) => id === workload.resource)?.desiredReplicas
    const isScaled = differences.some(({ id }) => id === workload.resource) && workload.maxReplicas === undefined
    return isScaled && replicas ? { ...workload, replicas } : workload
  })
  return { ...rendered, workloads }
}

type FailureCause = Omit<Failure, 'ordinals' | 'atMs'>

/** The first resource that others have changed since it was applied. */
function changedByOthers({ rendered, operations }: Plan, observation: Observation): FailureCause | undefined {
  const isPutBack = (id: string) => operations.some(({ kind, resource }) => kind === 'apply' && resource === id)
  const found = drifted(rendered, observation).find(({ difference }) => isPutBack(difference.id))
  if (found === undefined) return undefined
  const { component, difference, facts } = found
  const fields = [...difference.changedBy, ...difference.owners].map(({ field }) => field)
  const which = fields.length === 0 ? '' : ` (${fields.join(', ')})`
  return {
    cause: 'gate-failed',
    component,
    resource: difference.id,
    detail: `after all gates had passed, ${facts}${which}`,
    hint: 'Remove these fields from your files, or stop the other program from changing them.',
  }
}

/** A difference that waiting cannot solve, or a component that has been waited for often enough. */
function unwanted({ operations }: Plan, look: number): FailureCause | undefined {
  const change = operations.find((operation) => operation.kind !== 'gate')
  const found = change ?? (look < maxLooks ? undefined : operations[0])
  if (found === undefined) return undefined
  const { component, resource } = found
  const what = change ? change.reason : `${component} did not stay ready`
  return { cause: 'gate-failed', detail: `after all gates had passed, ${what}`, component, resource }
}
