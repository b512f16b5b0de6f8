import { execFile, spawn } from 'node:child_process'
import { describeError } from '@windlass/errors/describe-error'
import { probe } from '../launch/probe.ts'
import { type LoopbackRequest, loopbackRequest } from '../processes/loopback-request.ts'
import type { ProcessProbe } from '../state/desired-set.ts'

interface Command {
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly cwd: string
}

/** A drill sends these requests to its agent. The agent answers a failure with `problem`. */
export type AgentRequest =
  | ({ readonly kind: 'start' | 'run' } & Command)
  | ({ readonly kind: 'call' } & Omit<LoopbackRequest, 'signal'>)
  | { readonly kind: 'probe'; readonly probe: ProcessProbe; readonly ports: Readonly<Record<string, number>> }

const answerMs = 10_000

/**
 * Serves the command that started this process, from inside a network without a way out. It ends with that command, or with the
 * program that it has started, and takes its process group along.
 */
export function serveDrill(): Promise<never> {
  const end = () => process.kill(0, 'SIGKILL')
  process.on('disconnect', end)
  process.on('message', ({ id, request }: { id: number; request: AgentRequest }) => {
    answer(request, end).then(
      (value) => process.send?.({ id, value }),
      (error: unknown) => process.send?.({ id, problem: describeError(error).message }),
    )
  })
  return new Promise(() => undefined)
}

async function answer(request: AgentRequest, end: () => void): Promise<unknown> {
  if (request.kind === 'call') return loopbackRequest({ ...request, signal: AbortSignal.timeout(answerMs) })
  if (request.kind === 'probe') {
    const result = await probe({ ...request, timeoutMs: answerMs, signal: new AbortController().signal })
    return result.state === 'pass' ? undefined : Promise.reject(new Error(result.detail))
  }
  const {
    command: [file = '', ...words],
    env,
    cwd,
  } = request
  return new Promise((resolve, reject) => {
    if (request.kind === 'start')
      spawn(file, words, { env, cwd, stdio: ['ignore', 1, 2] })
        .on('spawn', resolve)
        .on('error', reject)
        .on('exit', end)
    else
      execFile(file, words, { env, cwd }, (error, _, stderr) =>
        error ? reject(new Error(stderr.trim().slice(-300) || `exit code ${error.code}`)) : resolve(undefined),
      )
  })
}
