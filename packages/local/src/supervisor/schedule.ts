import { describeError } from '@windlass/errors/describe-error'
import { Cron } from 'croner'
import { manualRunSuffix } from '../state/desired-set.ts'
import { forgetFailedRun, recordFailedRun } from '../state/failed-runs.ts'
import type { ReplicaStatus } from '../state/set-status.ts'
import { isStopped } from '../state/stops.ts'
import type { RunnerContext } from './runner-context.ts'
import type { HealthFinding } from './watch-health.ts'

/** Decides when a scheduled job runs. Runs that were missed while it was stopped or the machine was off are skipped. */
export class JobSchedule {
  readonly #context: RunnerContext
  readonly #replica: string
  /** The run that starts once the rest of the replica is over. */
  #due: 'scheduled' | 'manual' | undefined
  #failure: HealthFinding | undefined

  constructor(context: RunnerContext, { name, readiness }: ReplicaStatus) {
    this.#context = context
    this.#replica = name
    if (readiness.reason === 'RunFailed') this.noteResult(readiness)
  }

  /** The failure of this revision, which stands until a run has succeeded. */
  get failure(): HealthFinding | undefined {
    return this.#failure
  }

  /** Whether `restart` has requested the current run, which a stop does not prevent. */
  get isManual(): boolean {
    return this.#due === 'manual'
  }

  get isDue(): boolean {
    return this.isManual || (this.#due === 'scheduled' && !isStopped(this.#context.home, this.#replica))
  }

  begin(revision: string, previous: string): void {
    this.#failure = undefined
    this.#due = revision !== previous && revision.endsWith(manualRunSuffix) ? 'manual' : undefined
  }

  /** Notes how a run has ended, or why it could not start. */
  noteResult(result: HealthFinding): void {
    const { home, log } = this.#context
    this.#failure = result.state === 'failed' ? { ...result, reason: 'RunFailed' } : undefined
    try {
      if (this.#failure) recordFailedRun(home, this.#replica, result.detail)
      else forgetFailedRun(home, this.#replica)
    } catch (error) {
      log('cannot record the result of a run', { replica: this.#replica, error: describeError(error) })
    }
  }

  /** Plans the next run, and returns its time with the state until then. */
  planNext(schedule: string): { readonly atMs: number; readonly finding: HealthFinding } {
    this.#due = 'scheduled'
    const next = new Cron(schedule, { mode: '5-part', timezone: 'UTC', paused: true }).nextRun()
    const detail = `runs next at ${next?.toISOString().slice(0, 16)}Z`
    return {
      atMs: next?.getTime() ?? Number.POSITIVE_INFINITY,
      finding: this.#failure ?? { state: 'ready', reason: 'Scheduled', detail },
    }
  }
}
