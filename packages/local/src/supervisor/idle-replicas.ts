import { uptime } from 'node:os'
import { join } from 'node:path'
import { stoppedReason } from '@windlass/target/observation'
import { fileAt } from '../files/file-facts.ts'
import { fileOfName, type Home } from '../files/home.ts'
import { isOfThisBoot, isRunning } from '../processes/process-identity.ts'
import type { DesiredReplica, DesiredSet } from '../state/desired-set.ts'
import type { ReplicaStatus, SetStatus } from '../state/set-status.ts'
import { isStopped } from '../state/stops.ts'

/** A command starts a supervisor within this time after it has written a set. */
const commandMs = 30_000

/** Whether a command has just written a set, and has started the supervisor for that. */
export function isJustWritten(home: Home, desired: DesiredSet, status: SetStatus | undefined): boolean {
  const ageMs = Date.now() - (fileAt(join(home.desired, fileOfName(desired.id)))?.mtimeMs ?? 0)
  const isUnread = desired.generation > (status?.generation ?? 0)
  return isUnread && ageMs < Math.min(commandMs, uptime() * 1_000)
}

/** Lists the replicas of a set that a new supervisor would start. */
export function idleReplicas(
  home: Home,
  desired: DesiredSet,
  status: SetStatus | undefined,
): readonly DesiredReplica[] {
  const running = status?.replicas.filter(hasProcess) ?? []
  return desired.replicas.filter(({ name }) => !isStopped(home, name) && !running.some((one) => one.name === name))
}

/** Names the replicas that the previous supervisor was meant to run, and that have no process. */
export function endedReplicas({ replicas }: SetStatus): readonly string[] {
  return replicas.filter((one) => !hasProcess(one) && one.readiness.reason !== stoppedReason).map(({ name }) => name)
}

function hasProcess({ process }: ReplicaStatus): boolean {
  return process !== null && isOfThisBoot(process) && isRunning(process)
}
