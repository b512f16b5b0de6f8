import { join } from 'node:path'
import type { ChosenReplicas, ReplicasToStop } from '@windlass/target/target'
import type { BackupContext } from '../backups/backup-context.ts'
import { hasEnded } from '../compose/engine-containers.ts'
import { foreignContainers, isCopyOf } from '../compose/predecessors.ts'
import type { Takeover } from '../compose/takeover.ts'
import { wantTakeover } from '../compose/want-project.ts'
import type { Home } from '../files/home.ts'
import { logPathOf } from '../logs/log-files.ts'
import { drainContainer } from '../processes/containers.ts'
import { isRunning } from '../processes/process-identity.ts'
import { type DesiredReplica, readDesiredSet } from '../state/desired-set.ts'
import { forgetDoppelganger, hasFoundDoppelganger } from '../state/doppelgangers.ts'
import { type ReplicaStatus, readSetStatus } from '../state/set-status.ts'
import { swapOrdinal } from '../state/side-by-side.ts'
import { forgetStop, isStopped, isStoppedForKey, recordStop } from '../state/stops.ts'
import { wantReplaced } from '../state/want.ts'
import { adoptProcess, drainReplica } from '../supervisor/run-process.ts'
import { acceptLostLedgers } from './lost-data.ts'

type Context = Pick<BackupContext, 'home' | 'until'>

/** Stops replicas until {@link startReplicas}, and waits until they have ended. */
export async function stopReplicas(context: Context, choice: ReplicasToStop): Promise<void> {
  if (readDesiredSet(context.home, choice.id) === undefined) return stopUndescribed(context.home, choice)
  const replicas = await chosenReplicas(context, choice)
  for (const { name } of replicas) markStopped(context.home, name, choice)
  // A restart ends the process, and the record keeps its successor from starting.
  await restart(context, choice, replicas)
  for (const replica of replicas) await stopInstancesOfCompose(context.home, replica)
}

function markStopped(home: Home, replica: string, { guardsKey }: ReplicasToStop): void {
  recordStop(home, replica, guardsKey || isStoppedForKey(home, replica) ? 'key-guard' : 'windlass')
}

/** Stops replicas whose desired state is damaged or lost. The supervisor takes no orders for them. */
async function stopUndescribed(home: Home, choice: ReplicasToStop): Promise<void> {
  const replicas = readSetStatus(home, choice.id)?.replicas.filter(({ ordinal }) => choice.ordinals.includes(ordinal))
  for (const { name, process, stopGraceMs: graceMs, stopSignal } of replicas ?? []) {
    markStopped(home, name, choice)
    if (process === null || !isRunning(process)) continue
    const handle = adoptProcess(process, logPathOf(home, name))
    await drainReplica({ handle, dataDirectory: join(home.data, name), launch: undefined, graceMs, stopSignal })
  }
}

/** Also stops any container that compose runs in place of a replica. */
async function stopInstancesOfCompose(home: Home, { launch: { container }, care }: DesiredReplica): Promise<void> {
  if (container?.compose === undefined) return
  const { runtime, compose } = container
  for (const found of foreignContainers(home, runtime, compose.project))
    if (!hasEnded(found) && isCopyOf(found, compose, Number.POSITIVE_INFINITY))
      await drainContainer({ runtime, name: found.Id }, care.stopGraceMs)
}

/** Lets stopped replicas start. From now on they are observed as pending. */
export async function startReplicas(
  context: Context,
  choice: ChosenReplicas,
  takeover: Takeover | undefined,
): Promise<void> {
  const replicas = (await chosenReplicas(context, choice)).filter(
    (one) => isStopped(context.home, one.name) || hasFoundDoppelganger(one),
  )
  await wantTakeover(context.home, choice.id, takeover)
  // Rolling updates skip stopped replicas. They get the applied revision first, so that an older one never starts.
  await restart(context, choice, replicas)
  const set = readDesiredSet(context.home, choice.id)
  if (set) await acceptLostLedgers(context.home, set, replicas)
  for (const replica of replicas) forgetDoppelganger(replica)
  for (const { name } of replicas) forgetStop(context.home, name)
}

async function chosenReplicas({ home, until }: Context, { id, ordinals, signal }: ChosenReplicas) {
  // This replaces an outdated supervisor, which might ignore the records.
  await until(id, () => true, signal)
  const set = readDesiredSet(home, id)
  return set?.replicas.filter(({ ordinal }) => ordinals.includes(swapOrdinal(set, ordinal))) ?? []
}

/**
 * Gives stopped replicas a new revision, and waits until the supervisor reports them at this revision without a
 * process.
 */
async function restart({ home, until }: Context, { id, signal }: ChosenReplicas, replicas: readonly DesiredReplica[]) {
  const wanted = replicas.map(({ ordinal }) => wantReplaced(home, id, ordinal, { restart: true }).replica)
  for (const { revision } of wanted) {
    const hasEnded = (seen: ReplicaStatus) => seen.revision === revision && seen.process === null
    await until(id, (status) => status.replicas.some(hasEnded), signal)
  }
}
