import { uptime } from 'node:os'
import { describeError } from '@windlass/errors/describe-error'
import type { Home } from '../../files/home.ts'
import type { DesiredSet } from '../../state/desired-set.ts'
import type { ReplicaStatus } from '../../state/set-status.ts'
import { isStopped, recordStop } from '../../state/stops.ts'
import { forgetUncleared, isUncleared, markUncleared } from '../../state/uncleared-keys.ts'
import type { HealthFinding } from '../watch-health.ts'
import { type Answer, askChain, mayVote, type SignerStart } from './key-check-program.ts'

const lookMs = 500
/** A check that has failed runs again after this time. */
const retryMs = 10_000
/** A spare may have started since an older answer, as while a port was taken. */
const freshMs = 60_000
const firstAnswer: Answer = { state: 'waiting', reason: 'the witnesses are being asked' }

type Log = (event: string, facts: Readonly<Record<string, unknown>>) => void

/** One run of the program of the check. */
interface Check {
  readonly stop: AbortController
  answer: Answer
  /** When the program gave its last answer. */
  endedAtMs?: number
}

interface IdleReplica {
  readonly setId: string
  generation: number
  check?: Check | undefined
}

/**
 * Keeps the CometBFT signers that a new supervisor finds idle from starting until their keys are checked, because a spare may have
 * taken over while the machine was down. It makes no difference whether a boot or a command has started the supervisor.
 */
export class PowerCutGuard implements Disposable {
  readonly #home: Home
  readonly #log: Log
  readonly #idle = new Map<string, IdleReplica>()

  constructor(home: Home, log: Log) {
    this.#home = home
    this.#log = log
  }

  /** Begins the guard of a replica. It lasts until the replica starts, also under later supervisors. */
  noteIdle({ id, generation }: Pick<DesiredSet, 'id' | 'generation'>, replica: string): void {
    this.#idle.set(replica, { setId: id, generation })
    try {
      if (mayVote(this.#home, id)) markUncleared(this.#home, replica)
    } catch (error) {
      // On a full disk, at least this supervisor guards the key.
      this.#log('cannot record that the key is not cleared', { replica, error: describeError(error) })
    }
  }

  /** Ends the guard of a replica. Its later starts are ordinary ones. */
  noteStart(replica: string): void {
    this.#idle.get(replica)?.check?.stop.abort()
    if (this.#idle.delete(replica)) forgetUncleared(this.#home, replica)
  }

  /** Follows the commands. None of them ends a guard, but each may bring a new witness or a consent, and so ends a check. */
  follow(desiredSets: readonly DesiredSet[]): void {
    for (const set of desiredSets)
      for (const { name } of set.replicas)
        if (!this.#idle.has(name) && isUncleared(this.#home, name)) this.noteIdle(set, name)
    for (const [replica, idle] of this.#idle) {
      const set = desiredSets.find(({ id }) => id === idle.setId)
      if (set === undefined || (set.generation === idle.generation && !isStopped(this.#home, replica))) continue
      idle.check?.stop.abort()
      idle.check = undefined
      idle.generation = set.generation
    }
  }

  /** Says why a replica may not start yet, and keeps its check running. */
  findObstacle(start: SignerStart): { readonly finding: HealthFinding; readonly retryMs: number } | undefined {
    const { name } = start.wanted
    const idle = this.#idle.get(name)
    if (idle === undefined || !mayVote(this.#home, start.set.id)) return undefined
    if (idle.check === undefined || isOutdated(idle.check)) idle.check = this.#begin(start, idle.check?.answer)
    const { answer } = idle.check
    if (isClearance(answer)) return undefined
    if (answer.state === 'yes') recordStop(this.#home, name, 'boot-guard')
    return { finding: findingOf(answer, name), retryMs: answer.state === 'yes' ? 0 : lookMs }
  }

  /** When a witness has proven that the key of a replica was idle. */
  idleAtMs(replica: string): number | undefined {
    const { answer, endedAtMs } = this.#idle.get(replica)?.check ?? {}
    return answer?.state === 'no' ? endedAtMs : undefined
  }

  [Symbol.dispose](): void {
    for (const { check } of this.#idle.values()) check?.stop.abort()
  }

  #begin(start: SignerStart, earlier: Answer | undefined): Check {
    // A failure stays on show while the program is tried again.
    const check: Check = { stop: new AbortController(), answer: earlier?.state === 'unknown' ? earlier : firstAnswer }
    void this.#run(start, check)
    return check
  }

  async #run(start: SignerStart, check: Check): Promise<void> {
    const { signal } = check.stop
    const question = { occasion: 'power-cut', endedAtMs: latestEndMs(start.status), signal } as const
    let last: Answer = { state: 'unknown', reason: 'the check has ended without an answer' }
    for await (const answer of askChain(this.#home, start, question)) {
      if (signal.aborted) return
      this.#log('checked the key after a power cut', { replica: start.wanted.name, ...answer })
      if (answer.state !== 'waiting' && answer.state !== 'unwitnessed') {
        last = answer
        break
      }
      check.answer = answer
    }
    check.answer = last
    check.endedAtMs = Date.now()
  }
}

function isClearance({ state }: Answer): boolean {
  return state === 'no' || state === 'excused'
}

function isOutdated({ answer, endedAtMs }: Check): boolean {
  return endedAtMs !== undefined && Date.now() - endedAtMs > (answer.state === 'unknown' ? retryMs : freshMs)
}

function findingOf({ state, reason = '' }: Answer, replica: string): HealthFinding {
  if (state === 'unwitnessed') return { state: 'failed', reason: 'NoWitness', detail: reason }
  if (state !== 'unknown') return { state: 'progressing', reason: 'KeyCheck', detail: reason }
  const remedy = `Run \`windlass restart ${replica}\`, which sets the check up again.`
  return { state: 'failed', reason: 'StartFailed', detail: `Its key cannot be checked: ${reason}. ${remedy}` }
}

/** Returns a time by which the last process of a replica had certainly ended. */
function latestEndMs({ run, exits }: ReplicaStatus): number {
  return run === 0 ? Date.now() : Math.max(exits.at(-1)?.endedAtMs ?? 0, Date.now() - uptime() * 1_000)
}
