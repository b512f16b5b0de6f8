import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { uptime } from 'node:os'
import { join } from 'node:path'
import { describeError } from '@windlass/errors/describe-error'
import { LineBuffer } from '@windlass/interfaces/line-buffer'
import { fileAt } from '../../files/file-facts.ts'
import { fileOfName, type Home } from '../../files/home.ts'
import { isOfThisBoot, isRunning } from '../../processes/process-identity.ts'
import { readBootCheck } from '../../state/boot-check-record.ts'
import { type DesiredReplica, type DesiredSet, readDesiredSet } from '../../state/desired-set.ts'
import type { ReplicaStatus, SetStatus } from '../../state/set-status.ts'
import { isStopped, recordStop } from '../../state/stops.ts'
import type { RunnerContext, SetFacts, StartObstacle } from '../runner-context.ts'
import { findHold } from './start-obstacle.ts'

/** The first answer takes 3 s of waiting, but the check may be slow to load on a machine that is booting. */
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

interface Answer {
  readonly state: string
  readonly reason?: string
}

interface Start {
  readonly set: SetFacts
  readonly wanted: DesiredReplica
  readonly status: ReplicaStatus
  /** Is called when the replica is held, which may be after its process has started. */
  readonly onHold: () => void
}

/**
 * Guards every start of a CometBFT signer: stops the replica if something else has voted with its key. Any other result, and any
 * failure of the check, lets it start. The check continues until the node has voted, and can still stop it.
 */
export async function guardVotes(context: RunnerContext, start: Start): Promise<StartObstacle | undefined> {
  const { home, log, unattended } = context
  const { name: replica } = start.wanted
  const isAtBoot = unattended.delete(replica)
  const follow = (answer: Answer, isLate: boolean) => {
    log('asked whether the key votes elsewhere', { replica, ...answer, isLate })
    if (answer.state !== 'yes' || isStopped(home, replica) || (isLate && !isStillWanted(home, start))) return
    recordStop(home, replica, 'boot-guard')
    start.onHold()
  }
  const answers = askChain(home, start, isAtBoot)
  const first = await answers.next()
  if (first.done) return undefined
  const followLateAnswers = async () => {
    for await (const answer of answers) follow(answer, true)
  }
  followLateAnswers().catch((error: unknown) =>
    log('cannot hold the replica', { replica, error: describeError(error) }),
  )
  follow(first.value, false)
  // A command may also have stopped or paused the replica meanwhile.
  return findHold(home, start.wanted)
}

/** Whether no command has replaced or removed the replica since its start. */
function isStillWanted(home: Home, { set, wanted }: Start): boolean {
  return readDesiredSet(home, set.id)?.replicas.some(({ revision }) => revision === wanted.revision) ?? false
}

/** Runs the program of the check, and yields its answers. A failure is an answer with the state `unknown`. */
async function* askChain(home: Home, start: Start, isAtBoot: boolean): AsyncGenerator<Answer> {
  const { set, wanted } = start
  try {
    const record = readBootCheck(home)
    if (!record?.sets.includes(set.id)) return
    const endedAtMs = String(latestEndMs(start, isAtBoot))
    const words = [record.entry, home.root, wanted.name, endedAtMs, isAtBoot ? 'boot' : 'start']
    const env = { ...set.inherited, ...record.variables }
    using check = spawn(process.execPath, words, { env, stdio: ['pipe', 'pipe', 'inherit'] })
    await once(check, 'spawn')
    const exited = once(check, 'exit')
    using timer = setTimeout(() => check.kill(), checkTimeoutMs)
    const lines = new LineBuffer()
    for await (const chunk of check.stdout.setEncoding('utf8')) {
      clearTimeout(timer)
      for (const line of lines.push(chunk)) yield JSON.parse(line)
    }
    // The check of 0.3.0 prints no line break.
    if (lines.unfinished) yield JSON.parse(lines.unfinished)
    const [code, signal] = await exited
    if (code !== 0) yield { state: 'unknown', reason: `the check has ended with ${signal ?? code}` }
  } catch (error) {
    yield { state: 'unknown', reason: describeError(error).message }
  }
}

/** Returns a time by which the last process of a replica had certainly ended. */
function latestEndMs({ wanted, status }: Start, isAtBoot: boolean): number {
  const exit = status.exits.at(-1)
  if (isAtBoot && status.run > 0) return Math.max(exit?.endedAtMs ?? 0, Date.now() - uptime() * 1_000)
  // A user may have run the container of a compose service since then.
  return exit?.run === status.run && !wanted.launch.container?.compose ? exit.endedAtMs : Date.now()
}
