import { describeError } from '@windlass/errors/describe-error'
import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'
import type { Rendered, Workload } from '@windlass/target/resource'
import {
  type Follower,
  followerPollMs,
  followerText,
  isFollowing,
  sampleFollowers,
  stateOfFollower,
} from '../findings/followers.ts'
import { migratorsOf } from '../plan/data/may-migrate.ts'
import type { Plan } from '../plan/plan.ts'
import type { Release } from '../records/release.ts'
import type { Failure } from '../run/rollout-event.ts'
import type { RunPlanOptions } from '../run/run-plan.ts'

interface FollowerRun extends Pick<RunPlanOptions, 'target' | 'clock' | 'signal' | 'stage' | 'emit'> {
  readonly plan: RunPlanOptions['plan'] & Partial<Pick<Plan, 'ends'>>
  readonly release: Release | undefined
  readonly before: Observation
}

interface FollowerOutcome {
  readonly failure?: Failure
  readonly unverified: readonly Unverified[]
}

/** A follower that lags gets this long to show progress, also if the observation is shorter. */
const measureMs = 10_000
/** A release outlasts its observation for a stall time of up to this length. */
const longestAwaitedStallSeconds = 300

/**
 * Samples the services that follow a chain while a plan runs, and judges them at its end. Only a new version whose predecessor
 * kept up can fail a release. Any other follower that lags without catching up is not verified.
 */
export class FollowerGate implements Disposable {
  readonly #run: FollowerRun
  /** The release, in which only the judged workloads have `follows`. */
  readonly #rendered: Rendered
  readonly #ended = new AbortController()
  /** The ids of the resources whose stall fails the release. */
  readonly #accountable = new Set<string>()
  #followers: readonly Follower[] = []
  #sampling: Promise<void> | undefined

  constructor(run: FollowerRun) {
    const { rendered } = run.plan
    const workloads = rendered.workloads.map((one) => (isJudged(one, run) ? one : { ...one, follows: undefined }))
    this.#run = run
    this.#rendered = { ...rendered, workloads }
  }

  /** Notes which old versions keep up, and begins to sample. Call it before the plan runs. */
  async start(): Promise<void> {
    const { stage, plan, release, before } = this.#run
    if (!this.#rendered.workloads.some(({ follows }) => follows)) return
    if (stage === 'release' && release && plan.intent?.kind !== 'rollback') {
      const old = await sampleFollowers({ ...this.#run, rendered: this.#rendered, observation: before }).catch(() => [])
      const migrators = migratorsOf(release)
      // A service with `migrates: true` may respond while it still converts its data.
      for (const one of old.filter(({ resource }) => migrators.get(resource)?.kind !== 'declared'))
        if (!this.#isCurrent(one) && stateOfFollower(one) === 'keeps-up') this.#accountable.add(one.resource)
    }
    this.#sampling = this.#keepSampling().catch(() => undefined)
  }

  /** Waits for the followers that are still undecided, as long as `mayWait` allows, and returns the outcome. */
  async finish(mayWait: () => boolean): Promise<FollowerOutcome> {
    if (this.#sampling === undefined) return { unverified: [] }
    this.#ended.abort()
    await this.#sampling
    try {
      await this.#settle(mayWait)
    } catch (error) {
      const what = `the services that follow a chain were not judged: ${describeError(error).message}`
      return { unverified: [{ what, command: 'windlass verify', kind: 'unobserved' }] }
    }
    const stalled = this.#stalled()
    if (stalled) return { failure: failureOf(stalled, this.#run.clock.nowMs()), unverified: [] }
    for (const one of this.#followers) if (stateOfFollower(one) === 'catching-up') this.#report(one, followerText(one))
    const lagging = this.#followers.filter((one) => !isFollowing(one))
    return {
      unverified: lagging.map((one) => ({
        what: followerText(one),
        command: 'windlass verify',
        kind: 'follower',
        subject: one.component,
      })),
    }
  }

  [Symbol.dispose](): void {
    this.#ended.abort()
  }

  async #keepSampling(): Promise<void> {
    const signal = AbortSignal.any([this.#run.signal, this.#ended.signal])
    for (;;) {
      await this.#run.clock.sleep({ ms: followerPollMs, signal })
      await this.#sample(signal).catch(() => signal.throwIfAborted())
    }
  }

  async #sample(signal: AbortSignal): Promise<void> {
    const observation = await this.#run.target.observe({ isQuick: true, signal })
    const all = await sampleFollowers({ ...this.#run, signal, rendered: this.#rendered, observation }, this.#followers)
    this.#followers = all.filter((follower) => this.#isCurrent(follower))
  }

  async #settle(mayWait: () => boolean): Promise<void> {
    const { clock, signal } = this.#run
    const startedMs = clock.nowMs()
    const announced = new Set<string>()
    for (;;) {
      await this.#sample(signal)
      const waitedMs = clock.nowMs() - startedMs
      const undecided = this.#followers.filter((one) => waitedMs < this.#patienceMs(one, startedMs))
      if (undecided.length === 0 || this.#stalled() || !mayWait()) return
      for (const one of undecided.filter(({ replica }) => waitedMs >= measureMs && !announced.has(replica))) {
        this.#report(one, `waiting up to ${one.spec.stallSeconds} s for ${one.replica} to add a block`)
        announced.add(one.replica)
      }
      await clock.sleep({ ms: followerPollMs, signal })
    }
  }

  /** Returns how long after `startedMs` a follower is waited for, given what it has shown so far. */
  #patienceMs(follower: Follower, startedMs: number): number {
    const { resource, spec, progress } = follower
    const { roseAtMs, idleSinceMs } = progress ?? {}
    const mayFail = this.#accountable.has(resource) && spec.stallSeconds <= longestAwaitedStallSeconds
    const hasJustRisen = roseAtMs !== undefined && roseAtMs >= startedMs
    if (mayFail && idleSinceMs !== undefined && !hasJustRisen) return measureMs + spec.stallSeconds * 1_000
    return isFollowing(follower) && !(mayFail && roseAtMs === undefined) ? 0 : measureMs
  }

  #stalled(): Follower | undefined {
    return this.#followers.find((one) => this.#accountable.has(one.resource) && stateOfFollower(one) === 'stalled')
  }

  #isCurrent({ resource, digest }: Follower): boolean {
    return this.#rendered.resources.some((one) => one.id === resource && one.digest === digest)
  }

  #report({ component }: Follower, reason: string): void {
    this.#run.emit({ type: 'follower-progress', component, reason, atMs: this.#run.clock.nowMs() })
  }
}

/** An action judges only the followers that it has gates for. */
function isJudged({ resource }: Workload, { stage, plan }: FollowerRun): boolean {
  if (stage === 'removal' || plan.ends === 'applied') return false
  return stage !== 'action' || plan.operations.some((one) => one.kind === 'gate' && one.resource === resource)
}

function failureOf(follower: Follower, atMs: number): Failure {
  const { component, resource, ordinal } = follower
  return {
    cause: 'gate-failed',
    component,
    resource,
    ordinals: [ordinal],
    detail: `${followerText(follower)}, although the previous version kept up`,
    hint: 'If it only rests for that long, raise `follows.stallSeconds`.',
    atMs,
  }
}
