import { counted } from '@windlass/interfaces/wording'
import type { FieldOwner } from '@windlass/target/difference'
import { hasEffect } from './operation-effect.ts'
import type { FieldChange, Obstacle, Operation, Plan, Safety } from './plan.ts'

/** Summary of a plan, for printing and for `--json`. */
export interface PlanDescription {
  readonly empty: boolean
  /** One sentence: `2 components change: 5 operations and 9 gates.` */
  readonly headline: string
  /** If it adopts objects: how many, and how many pods it restarts. */
  readonly adoption?: { readonly objects: number; readonly restartedPods: number } | undefined
  readonly counts: Readonly<Record<Exclude<Operation['kind'], 'back-up'>, number>>
  /** The least safe level among all operations. */
  readonly safety: Safety
  /** People read these changes of each component in each phase, in the order in which they start. */
  readonly components: readonly ComponentDescription[]
  /** Programs read these operations. Each starts once those in its `after` have finished. */
  readonly operations: readonly Operation[]
  readonly warnings: readonly string[]
  readonly replacedOutputs?: Plan['replacedOutputs']
  readonly obstacles: readonly Obstacle[]
}

export interface ComponentDescription {
  readonly component: string
  readonly phase: string
  /** `check`: the component only has gates. */
  readonly change: 'apply' | 'repair' | 'remove' | 'check'
  /** Operations that change something, in the order in which they run. */
  readonly changes: readonly {
    readonly operation: Operation['kind']
    readonly resource: string
    readonly reason: string
    readonly safety: Safety
    readonly difference: readonly FieldChange[]
    /** Fields taken over from other owners. */
    readonly takes: readonly FieldOwner[]
  }[]
  readonly gates: readonly string[]
}

const gravity: readonly Safety[] = ['reversible', 'needs-snapshot', 'irreversible']

export function describePlan(plan: Plan): PlanDescription {
  const { operations } = plan
  const count = (kind: Operation['kind']) => operations.filter((operation) => operation.kind === kind).length
  const counts = {
    apply: count('apply'),
    'replace-replica': count('replace-replica'),
    gate: count('gate'),
    remove: count('remove'),
    'grow-volumes': count('grow-volumes'),
  }
  const workloads = new Set(plan.rendered.workloads.map((workload) => workload.resource))
  const components = inPhases(operations).map((group) => describeComponent(group, workloads))
  const { restartedPods } = plan
  const objects = operations.filter((operation) => operation.kind === 'apply' && operation.joins).length
  const adoption = restartedPods === undefined ? undefined : { objects, restartedPods }
  const external =
    plan.externalChanges && `The description of external nodes changes: ${plan.externalChanges.join(', ')}.`
  const sentences = [
    external && operations.length === 0 ? 'Nothing restarts.' : headline(counts, operations),
    external,
    adoption && `It ${adoptionInWords(adoption)}.`,
  ]
  return {
    empty: operations.length === 0 && external === undefined,
    headline: sentences.filter((sentence) => sentence !== undefined).join(' '),
    adoption,
    counts,
    safety: gravity[Math.max(0, ...operations.map((operation) => gravity.indexOf(operation.safety)))] ?? 'reversible',
    components,
    operations,
    warnings: [...(plan.replacedOutputs ?? []).map(({ warning }) => warning), ...plan.warnings],
    replacedOutputs: plan.replacedOutputs,
    obstacles: plan.obstacles,
  }
}

/**
 * Groups operations by phase and component. In a rollback, operations that free capacity do not wait for their phase;
 * they form groups of their own before all others.
 */
function inPhases(operations: readonly Operation[]): (readonly Operation[])[] {
  const begins = ({ after, phase }: Operation) => after.length === 0 && phase !== operations[0]?.phase
  const parts = [operations.filter(begins), operations.filter((operation) => !begins(operation))]
  return parts.flatMap((part) => [...Map.groupBy(part, ({ phase, component }) => `${phase} ${component}`).values()])
}

/** The first of these kinds of operations that a component has gives its change a name. */
const changeKinds = Object.entries({ apply: 'apply', 'replace-replica': 'repair', remove: 'remove' } as const)

function describeComponent(operations: readonly Operation[], workloads: ReadonlySet<string>): ComponentDescription {
  const [first] = operations
  const changes = operations.filter((operation) => operation.kind !== 'gate')
  const kinds = new Set<string>(changes.map((operation) => operation.kind))
  return {
    component: first?.component ?? '',
    phase: first?.phase ?? '',
    change: changeKinds.find(([kind]) => kinds.has(kind))?.[1] ?? 'check',
    changes: changes.map((change) => ({
      operation: change.kind,
      resource: change.resource,
      reason: change.reason,
      safety: change.safety,
      difference: change.difference,
      // An adoption that changes no value takes nothing away.
      takes: change.kind === 'apply' && !(change.joins && change.difference.length === 0) ? (change.takes ?? []) : [],
    })),
    gates: gateReasons(
      operations.filter((operation) => operation.kind === 'gate'),
      workloads,
    ),
  }
}

/** Resources without replicas are only waited for. If there are several, their number replaces the single reasons. */
function gateReasons(gates: readonly Operation[], workloads: ReadonlySet<string>): string[] {
  const judged = gates.filter(({ resource }) => workloads.has(resource)).map(({ reason }) => reason)
  const waitedFor = gates.filter(({ resource }) => !workloads.has(resource))
  if (waitedFor.length < 2) return [...waitedFor.map(({ reason }) => reason), ...judged]
  return [`${waitedFor.length} objects of ${waitedFor[0]?.component} must be ready`, ...judged]
}

function headline(counts: PlanDescription['counts'], operations: readonly Operation[]): string {
  const changed = new Set(operations.filter(({ kind }) => kind !== 'gate').map(({ component }) => component)).size
  const changes = operations.length - counts.gate
  if (changes === 0 && counts.gate === 0) return 'Nothing to do: everything runs as described.'
  if (changes === 0) return `Nothing changes; ${counted(counts.gate, 'gate')} to pass.`
  const verb = changed === 1 ? 'changes' : 'change'
  const restarting = inPhases(operations)
    .flat()
    .filter((one) => one.kind === 'replace-replica' || hasEffect(one, 'restart'))
    .map(({ component }) => component)
  // The summary names the restarts, because they are easy to miss among hundreds of changed fields.
  const restart = restarting.length === 0 ? '' : ` Replicas restart: ${[...new Set(restarting)].join(', ')}.`
  return `${counted(changed, 'component')} ${verb}: ${counted(changes, 'operation')} and ${counted(counts.gate, 'gate')}.${restart}`
}

/** `adopts 14 objects, restarts 0 pods` */
export function adoptionInWords({ objects, restartedPods }: NonNullable<PlanDescription['adoption']>): string {
  return `adopts ${counted(objects, 'object')}, restarts ${counted(restartedPods, 'pod')}`
}
