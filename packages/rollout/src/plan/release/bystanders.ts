import type { Unverified } from '@windlass/facts/gate-state'
import { firstLine } from '@windlass/interfaces/log-text'
import { canonicalJson } from '@windlass/target/canonical-json'
import { crashOf } from '@windlass/target/condition'
import { isJobWorkload, type Resource } from '@windlass/target/resource'
import { hasKindName, isInGroup } from '@windlass/target/resource-id'
import { decide } from '../../decision/decide.ts'
import { chainGateOf } from '../chain-gate.ts'
import { fieldDifference } from '../field-difference.ts'
import type { Operation } from '../plan.ts'
import type { PlanContext } from '../plan-context.ts'
import { isHidden } from '../resource/hidden-resources.ts'

/**
 * Finds the resources whose trouble must not fail a release, because it neither changes them nor anything that they use. A
 * release that changes nothing is a repair or a verification, and answers for everything. Only a job that is due can
 * fail a rollback; other jobs cannot.
 */
export function bystandersOf(context: PlanContext, operations: readonly Operation[]): ReadonlySet<string> {
  const { rendered } = context
  const concerned = concernedComponents(context, operations)
  const crashing = crashingWorkers(context)
  const isBystander = ({ id, component }: Resource) =>
    crashing.includes(id) ||
    (!context.runsOneTimeSteps && isJobWorkload(rendered, id) && !context.dueJobs.has(id)) ||
    (context.unwellBefore.has(id) && !context.unproven.has(id)) ||
    concerned?.has(component) === false
  return new Set(rendered.resources.filter(isBystander).map(({ id }) => id))
}

/** Finds the crashing services whose failure the table of decisions excuses. A rollback would not repair them. */
function crashingWorkers(context: PlanContext): readonly string[] {
  const { rendered, observed, previous, runsOneTimeSteps } = context
  const services = rendered.workloads.filter((one) => one.rolling.kind !== 'once' && chainGateOf(one) === undefined)
  const wasCrashing = (id: string) => {
    const { digest, replicas = [] } = observed.get(id) ?? {}
    const isLastGood = previous?.resources.some((one) => one.id === id && one.digest === digest) === true
    return isLastGood && !context.unproven.has(id) && replicas.length > 0 && replicas.every((one) => crashOf(one))
  }
  const changesHealthyService = rendered.resources.some(
    (one) => services.some(({ resource }) => resource === one.id) && !wasCrashing(one.id) && isChanged(context, one),
  )
  const isExcused = (id: string) => {
    const wasCrashingAlone = wasCrashing(id) && !rendered.resources.some(({ needs }) => needs.includes(id))
    return decide({ kind: 'gate', wasCrashingAlone }, { change: 'deploy', changesHealthyService }).action === 'excuse'
  }
  if (!runsOneTimeSteps) return []
  return services
    .filter(({ gates }) => gates.every(({ kind }) => kind !== 'validator-duties'))
    .map(({ resource }) => resource)
    .filter(isExcused)
}

/** These objects act on all pods of a namespace. */
const isOfNamespace = (id: string) => hasKindName(id, 'Namespace', 'NetworkPolicy', 'ResourceQuota', 'LimitRange')

/** Returns `undefined` if the release concerns all components. */
function concernedComponents(context: PlanContext, operations: readonly Operation[]): ReadonlySet<string> | undefined {
  const { rendered, observed } = context
  const changed = [
    ...rendered.resources.filter((resource) => isChanged(context, resource)),
    ...operations.filter(({ kind }) => kind === 'remove').map(({ resource: id, component }) => ({ id, component })),
  ]
  if (changed.length === 0 || changed.some(({ id }) => isOfNamespace(id))) return undefined
  const concerned = new Set(changed.map(({ component }) => component))
  // The nodes of different components may be peers, such as a validator and its sentries.
  const chains = rendered.workloads.filter(chainGateOf).map(({ component }) => component)
  if (chains.some((chain) => concerned.has(chain))) for (const chain of chains) concerned.add(chain)

  const componentOf = new Map(rendered.resources.map(({ id, component }) => [id, component]))
  const uses = rendered.resources.flatMap(({ component: user, needs }) =>
    needs.map((id) => ({ user, id, used: componentOf.get(id) ?? user })),
  )
  for (const component of concerned) for (const { user, used } of uses) if (used === component) concerned.add(user)
  // A program cannot pass its gates without what it needs. A rollback does not wait for what is merely slow.
  const isMissed = (id: string) => {
    const state = observed.get(id)?.readiness.state
    return context.restoresServiceFirst ? state === 'failed' : state !== 'ready'
  }
  for (const component of concerned)
    for (const { user, used, id } of uses) if (user === component && isMissed(id)) concerned.add(used)
  return concerned
}

/** Whether the resource differs from what runs, or from what has last passed its gates. */
function isChanged(context: PlanContext, { id, digest }: Resource): boolean {
  const { observed, versions, differences, previous, rendered } = context
  if (isHidden(context.observation, id)) return false
  const seen = observed.get(id)
  if (seen === undefined || context.unproven.has(id) || !previous?.resources.some((one) => one.id === id)) return true
  const difference = differences.get(id)
  const [gatesBefore, gates] = [previous, rendered].map(({ workloads }) =>
    canonicalJson(workloads.find(({ resource }) => resource === id)?.gates ?? []),
  )
  const replicas = isInGroup(id, 'batch') || isJobWorkload(rendered, id) ? [] : seen.replicas
  return (
    [seen, ...replicas, ...(versions.get(id) ?? [])].some((one) => one.digest !== digest) ||
    (difference !== undefined && fieldDifference(difference).length > 0) ||
    gatesBefore !== gates
  )
}

/** Says that a bystander is in trouble. */
export function bystanderTrouble(component: string, detail: string): Unverified {
  const what = `${component} has a problem that does not fail this release: ${firstLine(detail)}`
  return { what, command: 'windlass diagnose', kind: 'bystander', subject: component, topic: `trouble of ${component}` }
}
