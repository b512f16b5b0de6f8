import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { constants } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { describeError } from '@windlass/errors/describe-error'
import type { StopSignal } from '@windlass/interfaces/stop-signal'
import { ifReadable } from '../../files/file-facts.ts'
import { probe } from '../../launch/probe.ts'
import { type LoopbackRequest, loopbackRequest } from '../../processes/loopback-request.ts'
import { signalGroup } from '../../processes/process-identity.ts'
import type { ProcessProbe } from '../../state/desired-set.ts'
import type { PlacedCommand } from '../placed-command.ts'

/** A drill or a load sends these requests to its agent. The agent answers a failure with `problem`. */
export type AgentRequest =
  | ({ readonly kind: 'start'; readonly hasOwnGroup?: boolean } & PlacedCommand)
  | ({ readonly kind: 'run' | 'load' } & PlacedCommand)
  | { readonly kind: 'stop'; readonly stopSignal: StopSignal; readonly stopGraceMs: number }
  | { readonly kind: 'listens' }
  | { readonly kind: 'end' }
  | ({ readonly kind: 'call' } & Omit<LoopbackRequest, 'signal'>)
  | { readonly kind: 'probe'; readonly probe: ProcessProbe; readonly ports: Readonly<Record<string, number>> }

const answerMs = 10_000

/** Gives a command a pipe, which it can also open as /dev/stdin, and fails if it leaves some input unread. */
const loadScript = `cat | {
  "$@" || exit
  [ "$(head -c 1 | wc -c)" -eq 0 ] || { echo 'the command ended before it had read the whole dump' >&2; exit 1; }
}`

let program: ChildProcess | undefined

function end(): void {
  process.kill(0, 'SIGKILL')
}

/**
 * Serves the command that started this process, from inside a network without a way out. It ends with that command, or with the
 * program that it has started, and takes its process group along.
 */
export function serveDrill(): Promise<never> {
  process.on('disconnect', end)
  process.on('message', ({ id, request }: { id: number; request: AgentRequest }) => {
    answer(request).then(
      (value) => process.send?.({ id, value }),
      (error: unknown) => process.send?.({ id, problem: describeError(error).message }),
    )
  })
  return new Promise(() => undefined)
}

async function answer(request: AgentRequest): Promise<unknown> {
  switch (request.kind) {
    case 'call':
      return loopbackRequest({ ...request, signal: AbortSignal.timeout(answerMs) })
    case 'probe': {
      const result = await probe({ ...request, timeoutMs: answerMs, signal: new AbortController().signal })
      return result.state === 'pass' ? undefined : Promise.reject(new Error(result.detail))
    }
    case 'start': {
      const { env, cwd, hasOwnGroup } = request
      const [file = '', ...words] = request.command
      program = spawn(file, words, { env, cwd, detached: hasOwnGroup, stdio: ['ignore', 1, 2] }).on('exit', end)
      return once(program, 'spawn')
    }
    case 'run':
      return run(request, 'ignore')
    case 'load':
      return run({ ...request, command: ['/bin/sh', '-c', loadScript, 'load', ...request.command] }, 'inherit')
    case 'stop':
      return stopProgram(request.stopSignal, request.stopGraceMs)
    case 'listens':
      return hasListener() ? undefined : Promise.reject(new Error('it opens no port'))
    case 'end':
      return end()
  }
}

/** Runs a command, and returns the end of its error output. */
async function run({ command: [file = '', ...words], env, cwd }: PlacedCommand, input: 'ignore' | 'inherit') {
  const child = spawn(file, words, { env, cwd, stdio: [input, 'ignore', 'pipe'] })
  let problems = ''
  child.stderr.on('data', (text) => {
    problems = `${problems}${text}`.slice(-65_536)
  })
  const closed = new Promise((resolve) => child.on('close', resolve))
  const [code, signal] = await once(child, 'exit')
  // A server that the command has left behind may keep the error output open.
  await Promise.race([closed, delay(1_000)])
  if (code === 0) return problems
  throw new Error(problems.trim().split('\n').slice(-4).join(' ') || (signal ?? `exit code ${code}`))
}

/** Stops the process group of the program, and returns its exit code as a shell would. */
async function stopProgram(stopSignal: StopSignal, graceMs: number): Promise<number> {
  if (program?.pid === undefined) throw new Error('it was not started')
  const exited = once(program.off('exit', end), 'exit')
  const deadlineMs = Date.now() + graceMs
  signalGroup(program.pid, stopSignal)
  while (signalGroup(program.pid, 0)) {
    if (Date.now() > deadlineMs) throw new Error(`it did not stop within ${graceMs / 1_000} s of ${stopSignal}`)
    await delay(50)
  }
  await exited
  return program.exitCode ?? 128 + constants.signals[program.signalCode ?? 'SIGKILL']
}

/** In the kernel's tables of TCP sockets, the state 0A means LISTEN. */
function hasListener(): boolean {
  return ['tcp', 'tcp6'].some((table) =>
    ifReadable(() => readFileSync(`/proc/self/net/${table}`, 'utf8'))?.includes(' 0A '),
  )
}
