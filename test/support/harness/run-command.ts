import { type ChildProcess, fork } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { inject } from 'vitest'
import type { CommandRequest } from '../fixtures/command-host.ts'
import { keepCommand } from './evidence.ts'
import {
  type CommandEnd,
  type CommandOptions,
  defaultMaxRunMs,
  lateCommand,
  ownEnvironment,
  RunningCommand,
} from './running-command.ts'

declare module 'vitest' {
  interface ProvidedContext {
    /** Whether a command may run in a process in which others have run before. */
    reusesProcesses?: boolean
  }
}

/** This process has loaded the command, and waits for the next run. */
let idleHost: ChildProcess | undefined

/**
 * Runs the command to its end, and kills it if the signal aborts. Rejects if it exceeds its time limit.
 *
 * Most of a short command is the loading of its code, so commands follow each other in one process where the project
 * allows it. Their arguments, directory, variables, output and exit code are those of a process of their own.
 */
export async function runCommand(options: CommandOptions, signal?: AbortSignal): Promise<CommandEnd> {
  const command = needsOwnProcess(options) ? new RunningCommand(options) : startInHost(options)
  const kill = () => command.signal('SIGKILL')
  signal?.addEventListener('abort', kill)
  try {
    return await command.ended
  } finally {
    signal?.removeEventListener('abort', kill)
  }
}

function needsOwnProcess({ ownProcess, fromSource, nodeOptions, environment = {} }: CommandOptions): boolean {
  // Node.js reads its options and its variables only when it starts.
  const setsUpNode = nodeOptions !== undefined || Object.keys(environment).some((name) => name.startsWith('NODE_'))
  return ownProcess || fromSource || setsUpNode || !inject('reusesProcesses')
}

function startInHost(options: CommandOptions): Pick<RunningCommand, 'ended' | 'signal'> {
  const host = takeHost()
  const request: CommandRequest = {
    words: options.arguments,
    directory: options.directory,
    environment: { ...ownEnvironment(), ...options.environment },
    endMark: randomUUID(),
  }
  const { promise: ended, resolve, reject } = Promise.withResolvers<CommandEnd>()
  const output = { stdout: '', stderr: '' }
  const signal = (name: NodeJS.Signals): void => {
    if (host.pid !== undefined && host.connected) process.kill(-host.pid, name)
  }
  const limit = setTimeout(() => {
    reject(lateCommand(options, output))
    signal('SIGKILL')
  }, options.maxRunMs ?? defaultMaxRunMs)
  const finish = (end: CommandEnd): void => {
    clearTimeout(limit)
    releaseHost(host)
    keepCommand({ ...options, ...end })
    resolve(end)
  }

  for (const name of ['stdout', 'stderr'] as const)
    host[name]?.setEncoding('utf8').on('data', (text: string) => {
      output[name] += text
      const [stdout = '', code] = output.stdout.split(request.endMark)
      const [stderr = '', sameCode] = output.stderr.split(request.endMark)
      if (code?.endsWith('\n') && sameCode === code) finish({ exitCode: Number(code), signal: null, stdout, stderr })
    })
  // A command that crashes or is killed ends its host.
  host.once('close', (exitCode, signal) => finish({ exitCode, signal, ...output }))
  host.send(request)
  return { ended, signal }
}

function takeHost(): ChildProcess {
  const host = idleHost
  idleHost = undefined
  if (host?.connected) return host
  return fork(join(import.meta.dirname, '../fixtures/command-host.ts'), [inject('commandEntry')], {
    env: ownEnvironment(),
    execArgv: [],
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  })
}

/** Keeps one host for the next run. It ends with this process. */
function releaseHost(host: ChildProcess): void {
  host.removeAllListeners('close')
  for (const stream of [host.stdout, host.stderr]) stream?.removeAllListeners('data')
  if (!host.connected) return
  if (idleHost === undefined) idleHost = host
  else host.disconnect()
}
