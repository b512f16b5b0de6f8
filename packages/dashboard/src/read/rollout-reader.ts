import { systemClock } from '@windlass/facts/clock'
import type { GateState } from '@windlass/facts/gate-state'
import { readRelease } from '@windlass/rollout/history'
import { operationWaits } from '@windlass/rollout/operation-waits'
import type { Operation, Plan } from '@windlass/rollout/plan'
import type { Release } from '@windlass/rollout/release'
import { readStep } from '@windlass/rollout/traffic-decision'
import { verdictOf } from '@windlass/rollout/verdicts'
import type { Target } from '@windlass/target/target'
import { z } from 'zod'
import type { Rollout } from '../dashboard-state.ts'
import { type ReleaseRecords, rolloutOf, rolloutState, stageRecords, type Words } from './rollout-of.ts'
import { runningOperations } from './stage-progress.ts'

/**
 * Follows the newest release by its records, so that a deploy by another command is seen like one of our own. The
 * records do not contain what its operations wait for, so that is found out here too.
 */
export class RolloutReader {
  readonly #target: Target
  readonly #words: Words
  readonly #waits: WaitWatch
  /** A release that has ended is read only once. */
  #ended: { readonly release: Release; readonly rollout: Rollout } | undefined

  constructor(options: { readonly target: Target; readonly words: Words }) {
    this.#target = options.target
    this.#words = options.words
    this.#waits = new WaitWatch(options.target)
  }

  /** `releases` is the whole history, oldest first. Once `signal` aborts, no operation is followed any more. */
  async read(releases: readonly Release[], signal: AbortSignal): Promise<Rollout | null> {
    const newest = releases.at(-1)
    if (newest === undefined) return null
    const { number, status, createdAtMs } = newest
    const last = this.#ended
    if (last?.release.createdAtMs === createdAtMs && last.release.status === status) return last.rollout
    const { records, lock } = this.#target
    const holder = await lock.inspect({ signal })
    const { release, journal, evidence } = await readRelease({ records, number, signal })
    const { data } = sourceSchema.safeParse(evidence)
    const found = { release, journal, file: data?.file, state: rolloutState(release, holder !== undefined) }
    this.#follow(found, releases, signal)
    const rollout = rolloutOf({
      ...found,
      verdict: verdictOf(release),
      verdicts: this.#waits.verdicts(),
      words: this.#words,
    })
    // A command stores its verdict last, before it releases the lock.
    if (release.status !== 'running' && holder === undefined) this.#ended = { release, rollout }
    return { ...rollout, step: holder && (await readStep({ records, signal }, release)) }
  }

  #follow(records: ReleaseRecords, releases: readonly Release[], signal: AbortSignal): void {
    const { release, state } = records
    const { forward, back } = stageRecords(records)
    const now = back ?? forward
    const restored = back && releases.find(({ number }) => number === release.rollback?.to)
    const plan = { rendered: (restored ?? release).rendered, operations: now.operations }
    this.#waits.follow({ operations: state === 'running' ? runningOperations(now) : [], plan, signal })
  }
}

/** The part of the evidence that names the deployed stack file. */
const sourceSchema = z.object({ file: z.string().optional() })

/** Most gates ask replicas, which costs requests: of a large release only this many are asked at once. */
const askedGates = 20

interface Watched {
  readonly plan: Pick<Plan, 'rendered' | 'operations'>
  readonly signal: AbortSignal
}

interface Followed {
  readonly stop: AbortController
  verdict?: GateState | undefined
  /** Whether no further verdict follows. */
  hasEnded?: true
}

/** Finds out what the operations of a running release wait for, as the command that makes the release does. */
export class WaitWatch {
  readonly #target: Target
  readonly #followed = new Map<string, Followed>()

  constructor(target: Target) {
    this.#target = target
  }

  /** Follows these operations until the next call, or until `signal` aborts because no page is open any more. */
  follow({ operations, ...rest }: Watched & { readonly operations: readonly Operation[] }): void {
    const wanted = new Set(operations.map(({ id }) => id))
    for (const [id, { stop }] of this.#followed) {
      if (wanted.has(id)) continue
      stop.abort()
      this.#followed.delete(id)
    }
    const others = operations.filter(({ id }) => {
      const followed = this.#followed.get(id)
      // An error may pass, and a gate that has failed here may still pass there.
      return followed === undefined || (followed.hasEnded && followed.verdict?.state !== 'pass')
    })
    let free = askedGates - operations.filter((one) => asksReplicas(one) && !others.includes(one)).length
    for (const operation of others) if (!asksReplicas(operation) || free-- > 0) void this.#ask({ ...rest, operation })
  }

  /** The last verdict on each operation, by its id. */
  verdicts(): ReadonlyMap<string, GateState> {
    return new Map([...this.#followed].flatMap(([id, { verdict }]) => (verdict === undefined ? [] : [[id, verdict]])))
  }

  async #ask({ operation, plan, ...options }: Watched & { readonly operation: Operation }): Promise<void> {
    const stop = new AbortController()
    const signal = AbortSignal.any([stop.signal, options.signal])
    const { verdict: last } = this.#followed.get(operation.id) ?? {}
    const followed: Followed = { stop, verdict: last }
    this.#followed.set(operation.id, followed)
    try {
      const waits = operationWaits(operation, { target: this.#target, clock: systemClock, plan, signal })
      for await (const verdict of waits) followed.verdict = verdict
    } catch (error) {
      // The command that makes the release decides; here its question only stays without an answer.
      if (!signal.aborted) followed.verdict = { state: 'unknown', reason: String(error) }
    }
    followed.hasEnded = true
    // When a page is opened again, what was true before may not be any more.
    const isStale = options.signal.aborted && followed.verdict?.state !== 'pass'
    if (isStale && this.#followed.get(operation.id) === followed) this.#followed.delete(operation.id)
  }
}

function asksReplicas(operation: Operation): boolean {
  return operation.kind === 'gate' && operation.gate.kind !== 'replicas-ready'
}
