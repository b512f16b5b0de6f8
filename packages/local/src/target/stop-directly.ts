import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { phases } from '@windlass/target/resource'
import { type Home, homeAt } from '../files/home.ts'
import { logPartsOf, logPathOf } from '../logs/log-files.ts'
import { timesPathOf } from '../logs/log-times.ts'
import { identifyProcess, isRunning, killGroup } from '../processes/process-identity.ts'
import { processesOf } from '../processes/stray-processes.ts'
import { type DesiredSet, readDesiredSets } from '../state/desired-set.ts'
import { readSetStatuses } from '../state/set-status.ts'
import { markStopWithoutRoom } from '../state/stops.ts'
import { presentSupervisor } from '../state/supervisor-claim.ts'
import { completed } from '../supervisor/judge-end.ts'
import { adoptProcess, drainReplica } from '../supervisor/run-process.ts'

/** A start that the supervisor had begun before the mark shows within this time. */
const settleMs = 500

/**
 * Ends the named replicas, or all, without the lock, the history and the supervisor, which all need room on the disk. Returns their
 * names, and those that have no mark of their stop. If there are any, it ends the supervisor, which would start them again.
 */
export async function stopDirectly(root: string, names?: readonly string[]) {
  const home = homeAt(root)
  const replicas = replicasOf(home).filter(({ name, seen }) =>
    names ? names.includes(name) : seen?.readiness.reason !== completed.reason,
  )
  const stopped = replicas.map(({ name }) => name)
  const unmarked = stopped.filter((name) => !markStopWithoutRoom(home, name, logFilesOf(home, name)))
  const supervisor = presentSupervisor(home)
  if (unmarked.length > 0 && supervisor) killGroup(supervisor.process)
  for (const turn of Map.groupBy(replicas, ({ depth }) => depth).values())
    await Promise.all(turn.map((replica) => end(home, replica)))
  await delay(settleMs)
  await Promise.all(replicas.map((replica) => end(home, replica)))
  return { stopped, unmarked }
}

/** Lists the replicas that are wanted or have a status, in the order of their stop. */
function replicasOf(home: Home) {
  const [sets, statuses] = [readDesiredSets(home), readSetStatuses(home)]
  const allWanted = sets.flatMap((set) => set.replicas.map((one) => ({ ...one, depth: depthOf(set, sets) })))
  const allSeen = statuses.flatMap((status) => status.replicas)
  return [...new Set([...allWanted, ...allSeen].map(({ name }) => name))]
    .map((name) => {
      const wanted = allWanted.find((one) => one.name === name)
      return { name, wanted, seen: allSeen.find((one) => one.name === name), depth: wanted?.depth ?? 0 }
    })
    .toSorted((a, b) => b.depth - a.depth)
}

/** A set lies deeper than those of earlier phases, and than those that it needs. */
function depthOf(set: DesiredSet, sets: readonly DesiredSet[]): number {
  const others = sets.filter((other) => other !== set)
  const needed = others.filter(({ id }) => set.order?.needs.includes(id))
  return Math.max(phases.indexOf(set.order?.phase ?? 'core') * 1_000, ...needed.map((one) => depthOf(one, others) + 1))
}

/** Lists the log files of a replica, the most expendable first. */
function logFilesOf(home: Home, name: string): readonly string[] {
  const logs = [...logPartsOf(home, name).map(({ path }) => path), logPathOf(home, name)]
  return [...logs.map(timesPathOf), ...logs.slice(0, -1)]
}

async function end(home: Home, { name, wanted, seen }: ReturnType<typeof replicasOf>[number]): Promise<void> {
  const dataDirectory = join(home.data, name)
  // The supervisor may have been unable to record the latest start.
  const leader = [seen?.process, ...processesOf(dataDirectory).map(identifyProcess)].find(
    (one) => one && isRunning(one),
  )
  if (!leader) return
  const { stopGraceMs: graceMs = 0, stopSignal } = wanted?.care ?? seen ?? {}
  const handle = adoptProcess(leader, logPathOf(home, name))
  const passesSignal = wanted?.care.passesSignal
  await drainReplica({ handle, dataDirectory, launch: wanted?.launch, graceMs, stopSignal, passesSignal })
}
