import type { ObservedReplica, ObservedResource } from '@windlass/target/observation'
import type { Rendered, Resource } from '@windlass/target/resource'
import { isProcessSet } from '@windlass/target/resource-id'
import { serves } from '../../plan/replica-state.ts'
import type { Judgement } from '../../routes/judge-response.ts'
import { askReplica, type ReplicaRequest } from '../../routes/replica-requests.ts'
import { provesWork } from '../../routes/route-history.ts'
import { isEvicted, isOnItsWay, movesOffLostMachine } from '../replicas/evictions.ts'
import { isDeploy, type VerifiedRun } from '../verified-run.ts'

/** One side of a comparison. */
export interface Version {
  /** Names the version in the description of a regression. */
  readonly title: string
  ask(test: ReplicaRequest): Promise<Judgement>
}

/** The old and the new version of a workload. */
export interface VersionPair {
  readonly old: Version
  readonly next: Version & Pick<ObservedReplica, 'name' | 'ordinal'>
  /** Whether the new version would get clients as it is, so that its wrong responses are no part of a slow start. */
  readonly hasStarted: boolean
  readonly hasClients: boolean
  /** Whether the new pod was evicted, or its successor is not ready yet. That one gets the whole time. */
  readonly awaitsSuccessor?: boolean
  /** Says what waits for the comparison, after the word "before". */
  readonly nextStep: string
}

export async function observeWorkload(
  { target, signal }: VerifiedRun,
  id: string,
): Promise<ObservedResource | undefined> {
  const { resources } = await target.observe({ isQuick: true, isPolled: true, signal })
  return resources.find((one) => one.id === id)
}

/** Chooses a serving replica to stand for the version that the plan replaces, if possible one of the last deployed release. */
export function oldVersionAmong(
  run: VerifiedRun,
  id: string,
  replicas: readonly ObservedReplica[] = [],
): Version | undefined {
  const digestIn = (rendered: Rendered | undefined) => rendered?.resources.find((one) => one.id === id)?.digest
  const serving = replicas.filter(serves)
  const replaced = serving.filter(({ digest }) => digest !== digestIn(run.plan.rendered))
  const old = replaced.find(({ digest }) => digest === digestIn(run.previous?.rendered)) ?? replaced[0] ?? serving[0]
  const role = isDeploy(run) ? 'old' : 'running'
  return old && { title: `the ${role} ${old.name} passes`, ask: (test) => askReplica(run, test, old) }
}

/** Whether the running version passes a check, or answers a default request with 2xx. Otherwise a second copy may do harm, and proves little. */
export async function runningVersionWorks(
  run: VerifiedRun,
  { id }: Resource,
  tests: readonly ReplicaRequest[],
): Promise<boolean> {
  const old = oldVersionAmong(run, id, (await observeWorkload(run, id))?.replicas)
  const proves = async () => {
    const results = await Promise.all(
      tests.map(async (test) => old && provesWork({ ...test, ...(await old.ask(test)) })),
    )
    return results.includes(true)
  }
  // A stray error must not cost the release its test.
  return (await proves()) || proves()
}

export function newVersion(run: VerifiedRun, replica: ObservedReplica, role = 'new replica'): VersionPair['next'] {
  const { name, ordinal } = replica
  return { name, ordinal, title: `the ${role} ${name}`, ask: (test) => askReplica(run, test, replica) }
}

/** Finds the first new replica of a workload, and an old one that serves beside it. */
export async function findReplicaPair(run: VerifiedRun, { id, digest }: Resource): Promise<VersionPair | undefined> {
  const { replicas = [], desiredReplicas } = (await observeWorkload(run, id)) ?? {}
  const { fresh = [], others } = Object.groupBy(replicas, (one) => (one.digest === digest ? 'fresh' : 'others'))
  const old = oldVersionAmong(run, id, others)
  const next = fresh.find(serves) ?? fresh[0]
  if (old === undefined || next === undefined) return undefined
  // A ready pod gets clients at once. On one machine, a replica gets them only once it has passed.
  const hasClients = !isProcessSet(id) && serves(next)
  const isMoving = isEvicted(next) || isOnItsWay(next) || movesOffLostMachine(id, next)
  return {
    old,
    next: newVersion(run, next),
    hasStarted: hasClients,
    hasClients,
    awaitsSuccessor: desiredReplicas !== undefined && isMoving,
    nextStep: 'another one is replaced',
  }
}
