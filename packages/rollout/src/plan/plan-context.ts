import type { Stack } from '@windlass/stack/stack'
import type { ResourceDifference } from '@windlass/target/difference'
import type { Observation, ObservedResource } from '@windlass/target/observation'
import type { Rendered, Resource, Workload } from '@windlass/target/resource'
import { isKind, objectName } from '@windlass/target/resource-id'
import { type Consents, noConsents } from '../store/consent.ts'
import type { ReplicaStop } from '../store/stop-record.ts'
import { fieldDifference } from './field-difference.ts'
import type { ClientSwitch, FieldChange, Obstacle, Operation, ReleasePurpose } from './plan.ts'
import { type PlanStrategy, strategyOf } from './plan-strategy.ts'
import type { FailedBefore } from './replica-state.ts'
import { withPlainRoutes } from './transition/caddy-config.ts'

/** Two resources of which only one can run at a time. */
export interface Collision {
  readonly wanted: string
  readonly present: string
  /** `web gets its port 8080` */
  readonly because: string
  /** Whether the present one must be seen to end. Otherwise it may also move out of the way. */
  readonly mustEnd: boolean
}

export interface PlanReleaseOptions {
  readonly rendered: Rendered
  readonly observation: Observation
  readonly intent: ReleasePurpose
  /** The stack that was rendered. Without it, all services keep the order of a first start. */
  readonly description?: Stack | undefined
  /** The component whose failure a rollback undoes, if that is known. */
  readonly faultyComponent?: string | undefined
  readonly collisions?: readonly Collision[]
  readonly earlier?: EarlierReleases
  readonly policy?: PlanPolicy
}

/** Describes what earlier releases have left. */
interface EarlierReleases {
  /** The release that ran before. It explains differences and determines the order of removals. */
  readonly previous?: Rendered | undefined
  /** Resources of an unfinished release: removed if no longer wanted, even if not (yet) observed. */
  readonly leftovers?: readonly Resource[]
  /** Ids of resources that others created and that an unfinished release adopted. */
  readonly adopted?: ReadonlySet<string>
  /** Ids of resources that are not removed, even if they are not wanted. */
  readonly keptIds?: ReadonlySet<string>
  /**
   * Resources that had failed before. If such a resource is unchanged and has no replicas to replace, the plan warns of
   * it and neither repairs nor gates it. A rollback that restores one does not gate it either.
   */
  readonly failedBefore?: FailedBefore
  /** Ids of resources that count as changed although their revision is the same, because they have not passed their gates since. */
  readonly unproven?: ReadonlySet<string>
  /** Ids of resources that were not ready before a failed release began. Its rollback answers for them only if they were touched. */
  readonly unwellBefore?: ReadonlySet<string>
  /** Ids of resources that are put back without replacing a replica, because their revision has never served. */
  readonly heldIds?: ReadonlySet<string>
  /** Ids of the jobs that a rollback waits for: builds, and migrations whose work a restore has removed. */
  readonly dueJobs?: ReadonlySet<string>
  /** Ids of the jobs that are put back without running again. */
  readonly sparedJobs?: ReadonlySet<string>
  /** Ids of the jobs that run even if the target counts them as completed. */
  readonly rerunJobs?: readonly string[]
  /** Ids of the services that have failed for the lack of those jobs, and are recreated after them. */
  readonly stuckServices?: readonly string[]
  /** The stops of removed replicas, which are created as stopped. */
  readonly keptStops?: readonly ReplicaStop[]
  /** These validators are removed before they are applied, so that the run can wait in between. */
  readonly clientSwitches?: readonly ClientSwitch[]
}

interface PlanPolicy {
  /**
   * `all` also gates unchanged resources: to verify a release that follows an unfinished one, or a rollback. `none`
   * gates only jobs: replicas that are replaced one by one still wait for the quorum, but the result is not checked.
   */
  readonly gates?: 'changed' | 'all' | 'none'
  readonly consents?: Consents
  /** Whether a rollback gives Secrets their later values. */
  readonly keepsSecrets?: boolean | undefined
  /** Besides the resources of these components, only those that differ from the previous release are changed or repaired. */
  readonly only?: readonly string[] | undefined
  /** Remove every workload before it is applied, without waiting for replicas that cannot terminate. */
  readonly recreate?: boolean
  /** Whether to restart the nodes whose settings were edited in their data. Only a deploy does. */
  readonly appliesEdits?: boolean
  /**
   * How to treat fields that others manage: `refuse` reports an obstacle, `take` takes them over, and `yield` leaves a
   * resource alone if only others have changed it, because a rollback must not fail on it.
   */
  readonly owned?: 'refuse' | 'take' | 'yield'
}

/** {@link PlanReleaseOptions} with defaults, plus the lookups and findings that all resources of a plan share. */
export interface PlanContext
  extends Omit<PlanReleaseOptions, 'earlier' | 'policy' | 'intent'>,
    PlanStrategy,
    Required<EarlierReleases>,
    Required<PlanPolicy> {
  /** The keys are ids. A resource that is stopped to make room for another one is deleted from here. */
  readonly observed: Map<string, ObservedResource>
  readonly differences: ReadonlyMap<string, ResourceDifference>
  readonly obstacles: Obstacle[]
  /** Findings for {@link Plan.warnings}, added while planning. */
  readonly warnings: string[]
  /** Maps the id of a resource to the versions that the previous release or an unfinished one wanted. */
  readonly versions: ReadonlyMap<string, readonly Resource[]>
  /** Maps the id of a resource to its name in messages. */
  readonly subjects: ReadonlyMap<string, string>
}

export function planContext({ earlier: left = {}, policy, intent, ...options }: PlanReleaseOptions): PlanContext {
  const earlier = policy?.only ? leftIn(policy.only, left, options.rendered) : left
  const chains = options.rendered.workloads.filter(({ rolling }) => rolling.kind === 'one-at-a-time')
  const edited = new Set(policy?.appliesEdits ? chains.map(({ resource }) => resource) : [])
  return {
    leftovers: [],
    adopted: new Set(),
    keptIds: new Set(),
    unproven: new Set(),
    unwellBefore: new Set(),
    heldIds: new Set(),
    dueJobs: new Set(),
    sparedJobs: new Set(),
    rerunJobs: [],
    stuckServices: [],
    clientSwitches: [],
    keptStops: [],
    gates: 'changed',
    consents: noConsents,
    recreate: false,
    appliesEdits: false,
    keepsSecrets: false,
    only: undefined,
    owned: 'refuse',
    failedBefore: new Map(),
    ...options,
    ...strategyOf(intent),
    ...earlier,
    ...policy,
    previous: earlier.previous,
    observed: new Map(
      options.observation.resources.map((resource) => [resource.id, withEdits(resource, edited.has(resource.id))]),
    ),
    differences: new Map(options.observation.differences?.map((difference) => [difference.id, difference])),
    obstacles: [],
    warnings: [...(options.observation.advice ?? [])],
    versions: Map.groupBy([...(earlier.previous?.resources ?? []), ...(earlier.leftovers ?? [])], ({ id }) => id),
    subjects: subjectsOf(options.rendered),
  }
}

/** Makes the replicas with edited files count as outdated, or hides these edits from a plan that does not apply them. */
function withEdits(resource: ObservedResource, appliesEdits: boolean): ObservedResource {
  const replicas = resource.replicas.map((replica) => {
    if (replica.editedFiles === undefined) return replica
    return appliesEdits ? { ...replica, digest: `${replica.digest}/edited` } : { ...replica, editedFiles: undefined }
  })
  return { ...resource, replicas }
}

/** A change of single components does not take over what an unfinished release has left in others. */
function leftIn(components: readonly string[], earlier: EarlierReleases, { resources }: Rendered): EarlierReleases {
  const { leftovers = [], unproven = [] } = earlier
  const isOfOther = ({ component }: Resource) => !components.includes(component)
  const others = new Set(resources.filter(isOfOther).map(({ id }) => id))
  return {
    ...earlier,
    leftovers: leftovers.filter((one) => !isOfOther(one) || others.has(one.id)),
    unproven: new Set([...unproven].filter((id) => !others.has(id))),
  }
}

/**
 * The name of each resource in messages: its component if it is the workload or the only resource of it, else its own
 * kind and name.
 */
function subjectsOf({ resources, workloads }: Rendered): ReadonlyMap<string, string> {
  const workloadIds = new Set(workloads.map((workload) => workload.resource))
  const byComponent = Map.groupBy(resources, ({ component }) => component)
  return new Map(
    resources.map(({ id, component, isGuest }) => {
      // Users know the objects of their own files by name.
      const isAlone = (!isGuest || isKind(id, 'Namespace')) && byComponent.get(component)?.length === 1
      return [id, workloadIds.has(id) || isAlone ? component : objectName(id)]
    }),
  )
}

/** The name of a resource in messages. */
export function subjectOf({ subjects }: PlanContext, { id, component }: Resource): string {
  return subjects.get(id) ?? component
}

/** One resource to plan, after operations that must finish before it starts. */
export interface ResourceStep {
  readonly context: PlanContext
  readonly resource: Resource
  readonly workload: Workload | undefined
  readonly after: readonly string[]
}

/** The fields that all operations on a resource share; most change no field, and can be undone. */
export function operationOn(
  { id, component, phase }: Pick<Operation, 'id' | 'component' | 'phase'>,
  after: readonly string[],
): Pick<Operation, 'component' | 'resource' | 'phase' | 'after' | 'difference' | 'safety'> {
  return { component, resource: id, phase, after: [...after], difference: [], safety: 'reversible' }
}

/** Returns the version of a resource that was applied last, if a release describes it. */
export function appliedVersion({ versions, observed }: PlanContext, id: string): Resource | undefined {
  return versions.get(id)?.find(({ digest }) => digest === observed.get(id)?.digest)
}

/** Fields in which a resource differs from the body that was applied last; empty if that is unknown. */
export function changesSinceApplied(context: PlanContext, { id, body }: Resource): FieldChange[] {
  const applied = appliedVersion(context, id)
  const fields = applied ? fieldDifference({ from: withPlainRoutes(applied.body), to: withPlainRoutes(body) }) : []
  return [...fields, ...(context.observation.fileChanges?.[id] ?? [])]
}

export function changesProgram(changes: readonly FieldChange[]): boolean {
  return changes.some(({ path }) => /(^|[.\]])(image|program)$/.test(path))
}

/** Whether nothing changes but the backup of a process set, which restarts none of its replicas. */
export function changesOnlyBackup(changes: readonly FieldChange[]): boolean {
  return changes.length > 0 && changes.every(({ path }) => /^backup(\.\S+)?$/.test(path))
}

/** Whether a resource is applied as it is wanted, but under another name of its component. */
export function isRenamed({ observed }: PlanContext, { id, digest, component }: Resource): boolean {
  const found = observed.get(id)
  return found?.digest === digest && found.component !== component
}
