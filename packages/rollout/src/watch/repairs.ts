import { answeringNodes } from '@windlass/facts/chain-facts'
import { phaseOf } from '@windlass/facts/node-phase'
import type { WatcherConfig } from '@windlass/interfaces/watcher-config'
import { hasCondition } from '@windlass/target/condition'
import type { Observation } from '@windlass/target/observation'
import type { Rendered, Resource } from '@windlass/target/resource'
import { hasKindName, type KindName } from '@windlass/target/resource-id'
import { bytesText } from '../capacity/container-advice.ts'
import { findProblems } from '../findings/find-problems.ts'
import type { ReleaseSnapshot } from '../findings/snapshot.ts'
import { planRestart } from '../intent/plan-restart.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { refuseObstacles } from '../plan/plan.ts'
import { operationOn } from '../plan/plan-context.ts'
import { planRelease } from '../plan/release/plan-release.ts'
import { isInFirstRun } from '../plan/replica-state.ts'
import { isHidden } from '../plan/resource/hidden-resources.ts'
import { expectedRelease } from '../records/history.ts'

/** A change that a watcher may make by itself. */
export interface Repair {
  /** `history` shows the repair in these words: `restart node-1`. */
  readonly what: string
  readonly component: string
  /** Plans the repair without side effects. The observation must include the differences from the wanted state. */
  plan(rendered: Rendered, observation: Observation): RunnablePlan
}

/** Tracks how long each node has made no progress. */
export class StuckNodes {
  #standing = new Map<string, { readonly progress: string; readonly sinceMs: number; readonly bestHeight: number }>()

  /** Returns restarts for nodes that have made no progress for `stuckMs` while the best node has moved ahead. */
  follow({ atMs, chains = [], releases = [], observation }: ReleaseSnapshot, stuckMs: number): readonly Repair[] {
    const before = this.#standing
    this.#standing = new Map()
    return chains.flatMap(({ component, resource, spec, facts }) => {
      const bestHeight = Math.max(0, ...answeringNodes(facts).map(({ status }) => status.height))
      const replicas = observation?.resources.find(({ id }) => id === resource)?.replicas ?? []
      const passed = expectedRelease(releases)?.rendered.resources.find(({ id }) => id === resource)?.digest
      return facts.nodes.flatMap((node): readonly Repair[] => {
        const { name, ordinal } = node
        const replica = replicas.find((one) => one.name === name)
        const status = node.state === 'answers' ? node.status : undefined
        // A node is also unresponsive while starting or pruning, and its height can stay unchanged for hours during the initial sync.
        const hasStarted =
          replica?.readiness.state === 'ready' || (hasCondition(replica, 'probe-fails') && spec.source !== 'ethereum')
        const isAtWork = node.state === 'silent' ? node.isUnseen || !hasStarted : status?.beacon?.stage
        // A revision that has not passed its gates may be migrating the data.
        const isUnproven = replica && replica.digest !== passed && isInFirstRun(replica)
        const phase = phaseOf(node, { facts, spec, motion: 'still', isInFirstRun: isUnproven })
        if (isAtWork || phase === 'starting' || phase === 'first-sync') return []
        const progress = [status?.height, replica?.restarts].join()
        const known = before.get(name)
        const standing = known?.progress === progress ? known : { progress, sinceMs: atMs, bestHeight }
        this.#standing.set(name, standing)
        if (atMs - standing.sinceMs < stuckMs || bestHeight - standing.bestHeight <= spec.maxLagBlocks) return []
        const plan: Repair['plan'] = (rendered, now) =>
          planRestart({ rendered, observation: now, component, replica: ordinal })
        return [{ what: `restart ${name}`, component, plan }]
      })
    })
  }
}

const growth = 1.5

/** Returns repairs that grow nearly full volumes by 50 %, up to the configured limit. */
export function volumeRepairs(
  snapshot: ReleaseSnapshot,
  limits: WatcherConfig['repairs']['grow'],
  withVolumeSize: (resource: Resource, bytes: number) => Resource,
): readonly Repair[] {
  const filling = findProblems(snapshot).filter(({ cause }) => cause === 'volume-filling' || cause === 'volume-full')
  return (snapshot.survey?.volumes ?? []).flatMap(
    ({ name, component, state, requestedBytes, expandable }): readonly Repair[] => {
      const bytes = Math.min(requestedBytes * growth, limits[component] ?? 0)
      const canGrow = state === 'bound' && expandable !== false && bytes >= requestedBytes + 2 ** 20
      if (!canGrow || !filling.some(({ subject }) => subject === name)) return []
      const reason = `its volumes grow to ${bytesText(bytes)}`
      const plan: Repair['plan'] = ({ resources, workloads }) => {
        const id = workloads.find((workload) => workload.component === component)?.resource
        const grown = resources
          .filter((resource) => resource.id === id)
          .map((resource) => withVolumeSize(resource, bytes))
        const operations = grown.map(
          (resource) =>
            ({
              id: `grow:${resource.id}`,
              kind: 'grow-volumes',
              ...operationOn(resource, []),
              reason,
              safety: 'irreversible',
            }) as const,
        )
        return { rendered: { resources: grown, workloads: [] }, operations, warnings: [] }
      }
      return [{ what: `grow the volumes of ${component} to ${bytesText(bytes)}`, component, plan }]
    },
  )
}

/** Restoring these would grant rights, run a job again, or put an empty volume in the place of a lost one. */
const neverRestored: readonly KindName[] = [
  'Secret',
  'ServiceAccount',
  'Role',
  'RoleBinding',
  'ClusterRole',
  'ClusterRoleBinding',
  'Job',
  'PersistentVolume',
  'PersistentVolumeClaim',
]

/** Returns repairs that restore changed or deleted objects to their deployed state. */
export function driftRepairs(snapshot: ReleaseSnapshot, components: readonly string[]): readonly Repair[] {
  const changed = findProblems(snapshot).filter(({ cause }) => cause === 'drifted' || cause === 'missing')
  return components
    .filter((component) => changed.some((finding) => finding.component === component))
    .map((component) => ({
      what: `revert the changes to ${component}`,
      component,
      plan: (rendered, observation) => planRevert(component, rendered, observation),
    }))
}

/** Plans a deploy of only the drifted resources. Fields managed by another tool block the repair. */
export function planRevert(component: string, whole: Rendered, seen: Observation): RunnablePlan {
  const { resources: observed, differences = [] } = seen
  const differs = ({ id }: Resource) =>
    differences.some((one) => one.id === id) || !observed.some((one) => one.id === id)
  const resources = whole.resources
    .filter((one) => one.component === component && differs(one))
    .filter(({ id }) => !hasKindName(id, ...neverRestored) && !isHidden(seen, id))
    .map((resource) => ({ ...resource, needs: [] }))
  const isChosen = (id: string) => resources.some((resource) => resource.id === id)
  const workloads = whole.workloads
    .filter(({ resource }) => isChosen(resource))
    .map(({ trial: _, ...workload }) => workload)
  const rendered = { resources, workloads }
  const observation = { ...seen, resources: observed.filter(({ id }) => isChosen(id)), tightQuota: undefined }
  const plan = planRelease({ rendered, observation, intent: { kind: 'deploy' }, earlier: { previous: rendered } })
  refuseObstacles(plan)
  // A repair that would have to delete a resource is left to the operator.
  return plan.operations.some(({ kind }) => kind === 'remove') ? { ...plan, operations: [] } : plan
}
