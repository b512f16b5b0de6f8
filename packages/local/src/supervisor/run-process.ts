import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import type { StopSignal } from '@windlass/interfaces/stop-signal'
import { freeBytesAt } from '../files/disk-reserve.ts'
import { dataDirectoryVariable } from '../files/home.ts'
import { adoptOutput, openOutput } from '../logs/output-relay.ts'
import { recordTimes } from '../logs/record-times.ts'
import { drainContainer } from '../processes/containers.ts'
import { withMounts } from '../processes/private-mounts.ts'
import { drainGroup } from '../processes/process-group.ts'
import { identifyProcess, isRunning, killGroup, type ProcessIdentity } from '../processes/process-identity.ts'
import { containerOf } from '../state/container-records.ts'
import type { Launch } from '../state/desired-set.ts'
import { isNodeProgram } from '../state/render-desired.ts'
import { staleLockVariables } from './postgres-lock.ts'
import type { Program } from './program-place.ts'
import type { EndOfProcess, ProcessHandle } from './run.ts'
import { explainStartFailure } from './start-failure.ts'

interface StartOptions {
  readonly launch: Launch
  /** The program of a container is its runtime, with the arguments that run it. */
  readonly program: Program
  readonly inherited: Readonly<Record<string, string>>
  readonly logPath: string
  readonly onStarted: (handle: ProcessHandle, launchedAtMs: number) => void
}

/**
 * Starts a program in its own process group and with a relay to its log file. It therefore continues when its
 * supervisor is killed, and Ctrl-C in a terminal does not reach it.
 *
 * Rejects with the cause if it cannot be started. `onStarted` is called in the same tick as the start.
 */
export async function startProcess({ launch, program, inherited, logPath, onStarted }: StartOptions): Promise<void> {
  const { dataDirectory, environment, container } = launch
  const { entry, directory = dataDirectory } = program
  const command = [...(isNodeProgram(entry) ? [process.execPath] : []), entry, ...program.arguments]
  const [file = '', ...words] = program.mounts ? withMounts(program.mounts, command) : command
  // The client of a container would take some variables for its own settings. Python buffers what it prints to a pipe.
  const own = container
    ? { ...program.variables, [dataDirectoryVariable]: dataDirectory }
    : { PYTHONUNBUFFERED: '1', ...staleLockVariables(dataDirectory), ...environment }
  const env: Record<string, string> = { ...inherited, ...own }
  using output = openOutput(logPath)
  const { descriptors, relayed } = output
  const freeAtStartBytes = freeBytesAt(logPath)
  const launchedAtMs = Date.now()
  const child = spawn(file, words, { cwd: directory, env, detached: true, stdio: ['ignore', ...descriptors] })
  if (child.pid === undefined) {
    const [cause] = await once(child, 'error')
    throw explainStartFailure({ file, directory, path: env['PATH'], cause })
  }
  const ended = new Promise<EndOfProcess>((resolve) => {
    child.once('exit', (code, signal) => resolve({ code, signal }))
  })
  // A child that has already ended is a zombie until its exit event, so its start time can no longer be read.
  const identity = identifyProcess(child.pid) ?? { pid: child.pid, started: 'ended at once' }
  const handle = { identity, ended, relayed, freeAtStartBytes, droppedLogBytes: 0 }
  void recordTimes(logPath, untilLogged(handle), true, (bytes) => {
    handle.droppedLogBytes += bytes
  })
  onStarted(handle, launchedAtMs)
}

/** A process that has escaped from its replica may keep the output open. */
const relayGraceMs = 2_000

/** Waits until a process has ended, and its log has its last lines. */
export async function untilLogged({ ended, relayed }: ProcessHandle): Promise<void> {
  await ended
  await Promise.race([relayed, delay(relayGraceMs)])
}

const containerRetryMs = 200
/** The client of a stopped container still removes it. */
const clientGraceMs = 60_000

/** Asks a replica to end, kills it after `graceMs`, and waits until none of its processes is left. */
export async function drainReplica(options: {
  readonly handle: ProcessHandle
  readonly dataDirectory: string
  /** Unknown for a process that another supervisor started for an older revision. */
  readonly launch: Launch | undefined
  readonly graceMs: number
  /** A container gets the signal of its image instead. */
  readonly stopSignal: StopSignal | undefined
  /** Only the first process gets the signal, and passes it on. */
  readonly passesSignal?: boolean | undefined
}): Promise<EndOfProcess> {
  const { handle, dataDirectory, launch, graceMs, stopSignal = 'SIGTERM' } = options
  const { identity } = handle
  const container = launch ? launch.container : containerOf(dataDirectory)
  const deadlineMs = Date.now() + graceMs
  // The container may not exist yet.
  while (container && isRunning(identity) && Date.now() <= deadlineMs) {
    if (await drainContainer(container, graceMs)) {
      const timer = setTimeout(() => killGroup(identity), clientGraceMs)
      return handle.ended.finally(() => clearTimeout(timer))
    }
    await delay(containerRetryMs)
  }
  // The processes that an engine starts for a container inherit the variables of its client, but are the engine's.
  const group = { leader: identity, dataDirectory: container ? undefined : dataDirectory }
  const wasRunning = isRunning(identity)
  const hasKilled = await drainGroup(group, Math.max(0, deadlineMs - Date.now()), {
    stopSignal,
    order: options.passesSignal ? 'first' : 'all',
  })
  const end = await handle.ended
  // A wrapper such as `npm start` ends at once, and leaves the real program to be killed.
  return wasRunning && hasKilled ? { code: null, signal: 'SIGKILL' } : end
}

const adoptedLookMs = 250

/** Adopts a process that another supervisor started. */
export function adoptProcess(identity: ProcessIdentity, logPath: string): ProcessHandle {
  const hasEndedUnseen = !isRunning(identity)
  const relayed = hasEndedUnseen ? Promise.resolve() : adoptOutput(identity.pid, logPath)
  const handle = { identity, ended: endOfAdopted(identity), relayed, hasEndedUnseen }
  void recordTimes(logPath, untilLogged(handle), false)
  return handle
}

/** Only the parent is notified of the end of a process; any other process must poll. */
async function endOfAdopted(identity: ProcessIdentity): Promise<EndOfProcess> {
  while (isRunning(identity)) await delay(adoptedLookMs)
  return { code: null, signal: null }
}
