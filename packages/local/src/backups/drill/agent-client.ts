import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { addAbortListener, once } from 'node:events'
import type { Writable } from 'node:stream'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { maskSecrets } from '../../code/mask-secrets.ts'
import { supervisorEntry } from '../../supervisor-entry.ts'
import type { BackupContext } from '../backup-context.ts'
import type { AgentRequest } from './drill-agent.ts'

/** The connection to the process that acts for Windlass in the network of an isolated replica. */
export interface Agent extends AsyncDisposable {
  /** This signal aborts when the replica exits. Its reason is an error with the last lines of the replica's output. */
  readonly ended: AbortSignal
  /** The command of a request of the kind `load` reads this. */
  readonly input: Writable
  ask(request: AgentRequest): Promise<unknown>
}

/** A daemon that a drill has started may keep the output of the agent open. */
const endMs = 10_000

export function endedWith({ home }: Pick<BackupContext, 'home'>, output: string): CodedError {
  const lines = maskSecrets(home, output.trim().split('\n').slice(-5).join(' | '))
  return drillFailure(`it ended with the restored data: ${lines}`)
}

/** Starts the agent under the command that `inside` returns. It ends when `signal` aborts. */
export function startAgent(
  { home, inherited }: BackupContext,
  inside: (command: readonly string[]) => readonly string[],
  signal: AbortSignal,
): Agent {
  const [file = '', ...words] = inside([process.execPath, supervisorEntry, home.root, 'drill'])
  const child = spawn(file, words, {
    env: inherited,
    detached: true,
    stdio: ['pipe', 'pipe', 'pipe', 'ipc'],
  }) as ChildProcessWithoutNullStreams
  // The end of the agent is reported with its output, not as a broken pipe.
  child.stdin.on('error', () => undefined)
  const requestEnd = () => child.send({ request: { kind: 'end' } }, () => undefined)
  const listener = addAbortListener(signal, requestEnd)
  const ending = new AbortController()
  let output = ''
  const keep = (part: unknown) => {
    output = `${output}${String(part)}`.slice(-1_000)
  }
  for (const stream of [child.stdout, child.stderr]) stream.on('data', keep)
  const end = () => ending.abort(endedWith({ home }, output))
  child.on('error', keep).on('close', end)
  let asked = 0
  return {
    ended: ending.signal,
    input: child.stdin,
    ask: (request) =>
      new Promise((resolve, reject) => {
        const id = ++asked
        const onEnd = () => reject(ending.signal.reason)
        const onMessage = (answer: { id: number; value?: unknown; problem?: string }) => {
          if (answer.id !== id) return
          child.off('message', onMessage)
          ending.signal.removeEventListener('abort', onEnd)
          if (answer.problem === undefined) resolve(answer.value)
          else reject(drillFailure(maskSecrets(home, answer.problem).slice(0, 800)))
        }
        if (ending.signal.aborted) return onEnd()
        ending.signal.addEventListener('abort', onEnd)
        child.on('message', onMessage).send({ id, request }, () => undefined)
      }),
    async [Symbol.asyncDispose]() {
      listener[Symbol.dispose]()
      if (ending.signal.aborted) return
      requestEnd()
      // The data is moved or deleted next, so nothing may write to it any more.
      await once(child, 'close', { signal: AbortSignal.timeout(endMs) }).catch(mayFail())
    },
  }
}

export function drillFailure(message: string): CodedError {
  return new CodedError('LOCAL_BACKUP_FAILED', message, { hint: 'Restore the copy with --beside, and look at it.' })
}
