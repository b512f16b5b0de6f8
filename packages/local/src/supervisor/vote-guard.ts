import { execFile } from 'node:child_process'
import { uptime } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describeError } from '@windlass/errors/describe-error'
import { fileAt } from '../files/file-facts.ts'
import { fileOfName, type Home } from '../files/home.ts'
import { isOfThisBoot, isRunning } from '../processes/process-identity.ts'
import { readBootCheck } from '../state/boot-check-record.ts'
import type { DesiredReplica, DesiredSet } from '../state/desired-set.ts'
import type { ReplicaStatus, SetStatus } from '../state/set-status.ts'
import { isStopped, recordStop } from '../state/stops.ts'
import type { RunnerContext, SetFacts, StartObstacle } from './runner-context.ts'
import { findHold } from './start-obstacle.ts'

/** The check ends by itself after 3 s, and may be slow to load on a machine that is booting. */
const checkTimeoutMs = 40_000
/** A command starts a supervisor within this time after it has written a set. */
const commandMs = 30_000

/** Names the replicas that a new supervisor would start although no command has checked their keys. */
export function unattendedStarts(home: Home, desired: DesiredSet, status: SetStatus | undefined): readonly string[] {
  const ageMs = Date.now() - (fileAt(join(home.desired, fileOfName(desired.id)))?.mtimeMs ?? 0)
  const isUnread = desired.generation > (status?.generation ?? 0)
  if (isUnread && ageMs < Math.min(commandMs, uptime() * 1_000)) return []
  const running = status?.replicas.filter(({ process }) => process && isOfThisBoot(process) && isRunning(process)) ?? []
  return desired.replicas
    .map(({ name }) => name)
    .filter((name) => !isStopped(home, name) && !running.some((replica) => replica.name === name))
}

interface Start {
  readonly set: SetFacts
  readonly wanted: DesiredReplica
  readonly status: ReplicaStatus
}

/**
 * Guards every start of a CometBFT signer: stops the replica if something else has voted with its key. Any other result, and any
 * failure of the check, lets it start.
 */
export async function guardVotes(context: RunnerContext, start: Start): Promise<StartObstacle | undefined> {
  const { home, log, unattended } = context
  const { name: replica } = start.wanted
  const isAtBoot = unattended.delete(replica)
  const answer = await askChain(home, start, isAtBoot).catch((error: unknown) => ({
    state: 'unknown',
    reason: describeError(error).message,
  }))
  if (answer === undefined) return undefined
  log('asked whether the key votes elsewhere', { replica, ...answer })
  if (answer.state === 'yes' && !isStopped(home, replica)) recordStop(home, replica, 'boot-guard')
  // A command may also have stopped or paused the replica meanwhile.
  return findHold(home, start.wanted)
}

async function askChain(home: Home, start: Start, isAtBoot: boolean): Promise<{ readonly state: string } | undefined> {
  const { set, wanted } = start
  const record = readBootCheck(home)
  if (!record?.sets.includes(set.id)) return undefined
  const options = { env: { ...set.inherited, ...record.variables }, timeout: checkTimeoutMs }
  const words = [
    record.entry,
    home.root,
    wanted.name,
    String(latestEndMs(start, isAtBoot)),
    isAtBoot ? 'boot' : 'start',
  ]
  const { stdout } = await promisify(execFile)(process.execPath, words, options)
  return JSON.parse(stdout)
}

/** Returns a time by which the last process of a replica had certainly ended. */
function latestEndMs({ wanted, status }: Start, isAtBoot: boolean): number {
  const exit = status.exits.at(-1)
  if (isAtBoot && status.run > 0) return Math.max(exit?.endedAtMs ?? 0, Date.now() - uptime() * 1_000)
  // A user may have run the container of a compose service since then.
  return exit?.run === status.run && !wanted.launch.container?.compose ? exit.endedAtMs : Date.now()
}
