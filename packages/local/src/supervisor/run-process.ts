import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, closeSync, mkdirSync, openSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { configFileVariable } from '@windlass/contract/process-environment'
import { dataDirectoryVariable, type Home } from '../files/home.ts'
import { networkOf, removeContainer } from '../processes/containers.ts'
import { forwardToLoopback } from '../processes/forward-ports.ts'
import {
  identifyProcess,
  isRunning,
  killGroup,
  type ProcessIdentity,
  signalProcess,
} from '../processes/process-identity.ts'
import type { Launch } from '../state/desired-set.ts'
import { programToRun } from '../state/program-files.ts'
import { isNodeProgram } from '../state/render-desired.ts'

interface StartOptions {
  readonly home: Home
  readonly launch: Launch
  readonly inherited: Readonly<Record<string, string>>
  readonly logPath: string
  readonly onStarted: (handle: ProcessHandle) => void
}

/**
 * Starts a program in its own process group and with its output directly in its log file. It therefore continues when its
 * supervisor is killed, and Ctrl-C in a terminal does not reach it.
 *
 * Rejects with the system error if it cannot be started. `onStarted` is called in the same tick as the start.
 */
export async function startProcess({ home, launch, inherited, logPath, onStarted }: StartOptions): Promise<void> {
  const { dataDirectory, environment } = launch
  mkdirSync(dataDirectory, { recursive: true, mode: 0o700 })
  const { program, words, directory = dataDirectory } = commandOf(home, launch)
  const log = openSync(logPath, 'a', 0o600)
  try {
    const child = spawn(program, words, {
      cwd: directory,
      // The client of a container would take some variables for its own settings.
      env: { ...inherited, ...(launch.container ? { [dataDirectoryVariable]: dataDirectory } : environment) },
      detached: true,
      stdio: ['ignore', log, log],
    })
    if (child.pid === undefined) {
      const [error] = await once(child, 'error')
      throw error
    }
    const ended = new Promise<EndOfProcess>((resolve) => {
      child.once('exit', (code, signal) => resolve({ code, signal }))
    })
    // A child that has already ended is a zombie until its exit event, so its start time can no longer be read.
    onStarted({ identity: identifyProcess(child.pid) ?? { pid: child.pid, started: 'ended at once' }, ended })
  } finally {
    closeSync(log)
  }
}

interface Command {
  readonly program: string
  readonly words: readonly string[]
  readonly directory?: string | undefined
}

function commandOf(home: Home, launch: Launch): Command {
  if (launch.container) return containerCommand(launch, launch.container)
  const { entry, arguments: words, directory } = programToRun(home, launch)
  return isNodeProgram(entry)
    ? { program: process.execPath, words: [entry, ...words], directory }
    : { program: entry, words, directory }
}

/** Runs a container in the foreground, so that its client has its output, exit code and signals. */
function containerCommand(launch: Launch, container: NonNullable<Launch['container']>): Command {
  const { runtime, name, ports, dataPath, calls } = container
  const { entry: image, arguments: words, environment, secretFiles } = launch
  const { options, gateway } = networkOf(runtime)
  if (gateway !== undefined) forwardToLoopback(gateway, calls)
  const files = [environment[configFileVariable], ...Object.values(secretFiles)].filter((path) => path !== undefined)
  // The program may run as any user. No other user can enter the directories of these files.
  for (const file of files) chmodSync(file, 0o644)
  removeContainer({ runtime, name })
  const variables = { ...environment, [dataDirectoryVariable]: dataPath }
  return {
    program: runtime,
    words: [
      ...['run', '--rm', '--name', name, ...options, '--volume', `${name}:${dataPath}`],
      ...files.flatMap((file) => ['--volume', `${file}:${file}:ro`]),
      ...Object.entries(ports).flatMap(([port, inside]) => ['--publish', `127.0.0.1:${launch.ports[port]}:${inside}`]),
      ...Object.entries(variables).flatMap(([variable, value]) => ['--env', `${variable}=${value}`]),
      ...[image, ...words],
    ],
  }
}

export interface EndOfProcess {
  /** Code and signal are both null if the process was not our child, because only the parent gets them. */
  readonly code: number | null
  readonly signal: string | null
}

/** A running process that a supervisor manages. */
export interface ProcessHandle {
  readonly identity: ProcessIdentity
  readonly ended: Promise<EndOfProcess>
}

/** Asks a process to end, kills it with its group after `graceMs`, and waits for its end. */
export function drainProcess(handle: ProcessHandle, graceMs: number): Promise<EndOfProcess> {
  signalProcess(handle.identity, 'SIGTERM')
  const timer = setTimeout(() => killGroup(handle.identity), graceMs)
  return handle.ended.finally(() => clearTimeout(timer))
}

const adoptedLookMs = 100

/** Adopts a process that another supervisor started. */
export function adoptProcess(identity: ProcessIdentity): ProcessHandle {
  return { identity, ended: endOfAdopted(identity) }
}

/** Only the parent is notified of the end of a process; any other process must poll. */
async function endOfAdopted(identity: ProcessIdentity): Promise<EndOfProcess> {
  while (isRunning(identity)) await delay(adoptedLookMs)
  return { code: null, signal: null }
}
