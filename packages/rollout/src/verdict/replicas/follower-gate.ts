import { mayFail } from '@windlass/errors/may-fail'
import type { Rendered, Workload } from '@windlass/target/resource'
import {
  type Follower,
  followerPollMs,
  followerText,
  isFollowing,
  sampleFollowers,
  stateOfFollower,
} from '../../findings/followers.ts'
import { migratorsOf } from '../../plan/data/may-migrate.ts'
import type { Failure } from '../../run/rollout-event.ts'
import { type CheckResult, type FinalCheck, passedUnless, type StartedCheck } from '../final-checks/final-check.ts'
import { isDeploy, mayWait, type VerifiedRun } from '../verified-run.ts'

export const followersKeepUp: FinalCheck = {
  subject: 'the services that follow a chain',
  appliesTo: (run) => run.plan.rendered.workloads.some((one) => one.follows && isJudged(one, run)),
  start: (run) => new FollowerGate(run).start(),
}

/** A follower that lags gets this long to show progress, also if the observation is shorter. */
const measureMs = 10_000
/** A release outlasts its observation for a stall time of up to this length. */
const longestAwaitedStallSeconds = 300

/**
 * Samples the services that follow a chain while a plan runs, and judges them at its end. Only a new version whose predecessor
 * kept up can fail a release. Any other follower that lags without catching up is not verified.
 */
class FollowerGate implements StartedCheck {
  readonly #run: VerifiedRun
  /** The release, in which only the judged workloads have `follows`. */
  readonly #rendered: Rendered
  readonly #ended = new AbortController()
  /** The ids of the resources whose stall fails the release. */
  readonly #accountable = new Set<string>()
  #followers: readonly Follower[] = []
  #sampling: Promise<void> | undefined

  constructor(run: VerifiedRun) {
    const { rendered } = run.plan
    const workloads = rendered.workloads.map((one) => (isJudged(one, run) ? one : { ...one, follows: undefined }))
    this.#run = run
    this.#rendered = { ...rendered, workloads }
  }

  /** Notes which old versions keep up, and begins to sample. Call it before the plan runs. */
  async start(): Promise<this> {
    const { release, before } = this.#run
    if (release && isDeploy(this.#run)) {
      const old = await sampleFollowers({ ...this.#run, rendered: this.#rendered, observation: before })
      const migrators = migratorsOf(release)
      // A service with `migrates: true` may respond while it still converts its data.
      for (const one of old.filter(({ resource }) => migrators.get(resource)?.kind !== 'declared'))
        if (!this.#isCurrent(one) && stateOfFollower(one) === 'keeps-up') this.#accountable.add(one.resource)
    }
    this.#sampling = this.#keepSampling().catch(mayFail())
    return this
  }

  /** Waits for the followers that are still undecided, and judges them. */
  async finish(): Promise<readonly CheckResult[]> {
    this.#ended.abort()
    await this.#sampling
    await this.#settle()
    const stalled = this.#stalled()
    if (stalled) {
      const failure = failureOf(stalled, this.#run.clock.nowMs())
      const { component, resource } = stalled
      return [
        {
          state: 'failed',
          name: `the progress of ${component}`,
          failure,
          fault: { kind: 'stall', component, resource },
        },
      ]
    }
    for (const one of this.#followers) if (stateOfFollower(one) === 'catching-up') this.#report(one, followerText(one))
    const lagging = this.#followers.filter((one) => !isFollowing(one))
    return passedUnless(
      lagging.map((one) => ({
        what: followerText(one),
        command: 'windlass verify',
        kind: 'follower',
        subject: one.component,
      })),
    )
  }

  [Symbol.dispose](): void {
    this.#ended.abort()
  }

  async #keepSampling(): Promise<void> {
    const signal = AbortSignal.any([this.#run.signal, this.#ended.signal])
    for (;;) {
      await this.#run.clock.sleep({ ms: followerPollMs, signal })
      await this.#sample(signal).catch(mayFail({ signal }))
    }
  }

  async #sample(signal: AbortSignal): Promise<void> {
    const observation = await this.#run.target.observe({ isQuick: true, signal })
    const all = await sampleFollowers({ ...this.#run, signal, rendered: this.#rendered, observation }, this.#followers)
    this.#followers = all.filter((follower) => this.#isCurrent(follower))
  }

  async #settle(): Promise<void> {
    const { clock, signal } = this.#run
    const startedMs = clock.nowMs()
    const announced = new Set<string>()
    for (;;) {
      await this.#sample(signal)
      const waitedMs = clock.nowMs() - startedMs
      const undecided = this.#followers.filter((one) => waitedMs < this.#patienceMs(one, startedMs))
      if (undecided.length === 0 || this.#stalled() || !mayWait(this.#run)) return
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
function isJudged({ resource }: Workload, { stage, plan }: VerifiedRun): boolean {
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
