import { setTimeout as delay } from 'node:timers/promises'
import type { StopSignal } from '@windlass/interfaces/stop-signal'
import {
  groupOf,
  identifyProcess,
  isOfThisBoot,
  isRunning,
  type ProcessIdentity,
  processIds,
  signalGroup,
  signalProcess,
} from './process-identity.ts'
import { dataDirectoryOfProcess } from './stray-processes.ts'

/** All processes of one run of a replica. */
export interface ProcessGroup {
  readonly leader: ProcessIdentity
  /** On Linux, processes that have left the group count too if they were given this data directory. */
  readonly dataDirectory: string | undefined
}

const lookMs = 50

/**
 * Sends `stopSignal` to every process of a group, kills those that still run after `graceMs`, and waits until none is left. With
 * `first`, the others get the signal only after the leader has ended, which passes it on. Returns whether any was killed.
 */
export async function drainGroup(
  group: ProcessGroup,
  graceMs: number,
  { stopSignal, order }: { readonly stopSignal: StopSignal; readonly order: 'all' | 'first' },
): Promise<boolean> {
  const deadlineMs = Date.now() + graceMs
  if (order === 'first' && signalProcess(group.leader, stopSignal))
    while (isRunning(group.leader) && Date.now() < deadlineMs) await delay(lookMs)
  let members = signalAll(group, stopSignal)
  let hasKilled = false
  while (members.length > 0 || (process.platform !== 'linux' && signalGroup(group.leader.pid, 0))) {
    await delay(lookMs)
    members = members.filter(isRunning)
    const isOverdue = Date.now() >= deadlineMs
    hasKilled ||= isOverdue && members.length > 0
    // The processes that have ended may have started others.
    if (isOverdue) members = signalAll(group, 'SIGKILL')
    else if (members.length === 0) members = membersOf(group)
  }
  return hasKilled
}

/** Kills every process of a group at once. */
export function killAll(group: ProcessGroup): void {
  signalAll(group, 'SIGKILL')
}

/** Returns the processes that got the signal. One of another user, as under sudo, can neither get it nor be waited for. */
function signalAll(group: ProcessGroup, signal: NodeJS.Signals): ProcessIdentity[] {
  if (process.platform === 'linux') return membersOf(group).filter((member) => signalProcess(member, signal))
  if (isGroupOurs(group)) signalGroup(group.leader.pid, signal)
  return []
}

/** The running processes of a group; only on Linux. */
function membersOf(group: ProcessGroup): ProcessIdentity[] {
  const { leader, dataDirectory } = group
  const isOurs = isGroupOurs(group)
  const isMember = (pid: number) =>
    (isOurs && groupOf(pid) === leader.pid) ||
    (dataDirectory !== undefined && dataDirectoryOfProcess(pid) === dataDirectory)
  return processIds()
    .filter((pid) => pid !== process.pid && isMember(pid))
    .flatMap((pid) => identifyProcess(pid) ?? [])
}

/** The number of a group is not given to a new process while the group has members. */
function isGroupOurs({ leader }: ProcessGroup): boolean {
  return isOfThisBoot(leader) && (identifyProcess(leader.pid)?.started ?? leader.started) === leader.started
}
