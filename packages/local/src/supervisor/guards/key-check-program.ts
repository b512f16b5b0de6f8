import { spawn } from 'node:child_process'
import { addAbortListener, once } from 'node:events'
import { describeError } from '@windlass/errors/describe-error'
import { LineBuffer } from '@windlass/interfaces/line-buffer'
import type { Home } from '../../files/home.ts'
import { readBootCheck } from '../../state/boot-check-record.ts'
import type { DesiredReplica, DesiredSet } from '../../state/desired-set.ts'
import type { ReplicaStatus } from '../../state/set-status.ts'

/** The first answer takes a few seconds of waiting, but the check may be slow to load on a machine that is booting. */
const checkTimeoutMs = 40_000

export interface Answer {
  readonly state: string
  readonly reason?: string
}

export interface SignerStart {
  readonly set: Pick<DesiredSet, 'id' | 'inherited'>
  readonly wanted: DesiredReplica
  readonly status: ReplicaStatus
}

interface Question {
  readonly occasion: 'start' | 'power-cut'
  /** A time by which the last process of the replica had ended. */
  readonly endedAtMs: number
  /** When an earlier check has proven that the key was idle. */
  readonly idleAtMs?: number | undefined
  /** Ends the program. */
  readonly signal?: AbortSignal | undefined
}

/** Whether the replicas of a set may vote, so that their keys are checked. */
export function mayVote(home: Home, setId: string): boolean {
  return readBootCheck(home)?.sets.includes(setId) ?? false
}

/** Runs the program that asks the chain about a key, and yields its answers. A failure is an answer with the state `unknown`. */
export async function* askChain(home: Home, { set, wanted }: SignerStart, question: Question): AsyncGenerator<Answer> {
  const { occasion, endedAtMs, idleAtMs = 0, signal } = question
  try {
    const record = readBootCheck(home)
    if (!record?.sets.includes(set.id)) return
    const words = [record.entry, home.root, wanted.name, String(endedAtMs), occasion, String(idleAtMs)]
    const env = { ...set.inherited, ...record.variables }
    using check = spawn(process.execPath, words, { env, stdio: ['pipe', 'pipe', 'inherit'] })
    using _ = signal && addAbortListener(signal, () => check.kill())
    await once(check, 'spawn')
    const exited = once(check, 'exit')
    using timer = setTimeout(() => check.kill(), checkTimeoutMs)
    const lines = new LineBuffer()
    for await (const chunk of check.stdout.setEncoding('utf8')) {
      clearTimeout(timer)
      for (const line of lines.push(chunk)) yield JSON.parse(line)
    }
    // A verdict counts even without its line break, because it may say that the key votes elsewhere.
    if (lines.unfinished) yield JSON.parse(lines.unfinished)
    const [code, killedBy] = await exited
    if (code !== 0) yield { state: 'unknown', reason: `the check has ended with ${killedBy ?? code}` }
  } catch (error) {
    yield { state: 'unknown', reason: describeError(error).message }
  }
}
