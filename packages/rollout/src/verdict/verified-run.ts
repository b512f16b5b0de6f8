import type { Stack } from '@windlass/stack/stack'
import { hasCondition } from '@windlass/target/condition'
import type { Observation } from '@windlass/target/observation'
import type { Circumstances } from '../decision/decide.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import type { Plan } from '../plan/plan.ts'
import type { FactRecorder } from '../records/fact-recorder.ts'
import type { Release } from '../records/release.ts'
import { patienceMsOf } from '../run/deadlines.ts'
import type { RunPlanOptions } from '../run/run-plan.ts'
import { ChangeReach } from './change-reach.ts'

/** These settings say how long new replicas must stay up. Without them, replicas are not observed. */
export interface ObserveSettings {
  /** Applies if the stack does not set `timeouts.observeSeconds`. */
  readonly defaultMs: number
  /** Overrides the setting of the stack. */
  readonly chosenMs?: number | undefined
  /** Whether a first deploy waits too. */
  readonly isRequired?: boolean | undefined
  /** Names a command that must not wait: `a failover`. */
  readonly urgent?: string | undefined
  /** Ends the waiting without a failure, because the next release is due. */
  readonly cutShort?: AbortSignal | undefined
}

/** Where a failed release would return to, and what keeps it from that whatever its fault is. */
interface WayBack {
  readonly destination: Release | undefined
  readonly obstacles: Pick<Circumstances, 'isPastHalt' | 'followsRestore' | 'onlyResumes' | 'isRollbackOff'>
  /** The ids of the workloads that the release switches to a copy of their data. */
  readonly movedWorkloads?: readonly string[] | undefined
}

/** A plan to run, with the facts that its final checks need. */
export interface VerifiedRun extends RunPlanOptions {
  /** The release that is being made, or the one that runs. */
  readonly release: Release | undefined
  readonly plan: RunPlanOptions['plan'] & Partial<Pick<Plan, 'ends' | 'rerunJobs'>>
  /** The description of what runs afterwards, if it is not that of `release`. */
  readonly description?: Stack | null | undefined
  /** The release that ran before. The checks that fail on it have worked on an earlier one. */
  readonly previous?: Release | undefined
  /** The releases that this one takes over. It answers for their changes too. */
  readonly unfinished?: readonly Release[] | undefined
  /** Only a release has these two. */
  readonly facts?: FactRecorder | undefined
  readonly wayBack?: WayBack | undefined
  /** Whether the run is the last part of a change, as the verification after a restore is. */
  readonly endsChange?: boolean | undefined
  /** When the test requests of the release that this run undoes have ended. A route that is down now counts as down since then. */
  readonly measuredUntilMs?: number | undefined
  /** Whether a database may start on other data. */
  readonly acceptsNewData?: boolean | undefined
  /** Whether a rollback may start a version that fails on the present data. */
  readonly acceptsMigratedData?: boolean | undefined
  /** The state before the plan. */
  readonly before: Observation
  readonly observe?: ObserveSettings | undefined
  /** Whether a verification looks for changes that no replica runs, because the release has stored no checks for them. */
  readonly findsUnusedChanges?: boolean
}

/** What a run changes, or what a stored release has changed. */
export interface DescribedRun extends Pick<VerifiedRun, 'release' | 'description' | 'previous' | 'unfinished'> {
  readonly plan: RunnablePlan
}

const defaultPatienceSeconds = 30

export function isObserved(options: VerifiedRun): boolean {
  return observeMsOf(options) > 0 && urgentRun(options) === undefined
}

/** Names the run if it must not wait. */
export function urgentRun(options: VerifiedRun): string | undefined {
  const { urgent, isRequired } = options.observe ?? {}
  return urgent ?? (isFirstDeploy(options) && !isRequired ? 'a first deploy' : undefined)
}

export function observeMsOf({ observe, release }: VerifiedRun): number {
  if (observe === undefined) return 0
  const seconds = release?.description?.timeouts?.observeSeconds
  return observe.chosenMs ?? (seconds === undefined ? observe.defaultMs : seconds * 1000)
}

/** Returns how long a new version may give wrong responses. */
export function wrongResponsesMsOf(run: VerifiedRun): number {
  const seconds = descriptionOf(run)?.timeouts?.patienceSeconds
  return patienceMsOf(run, (seconds ?? defaultPatienceSeconds) * 1000)
}

/** Returns the time until `--timeout` ends, which may be negative. The observation of the changed workloads does not count. */
export function timeLeftMs(run: VerifiedRun): number {
  const { plan, clock, timeoutMs = Number.POSITIVE_INFINITY, timedFromMs = clock.nowMs() } = run
  const changed = plan.rendered.workloads.filter(({ resource }) =>
    plan.operations.some((one) => one.resource === resource && one.kind !== 'gate'),
  )
  const observedMs = isObserved(run) ? changed.length * observeMsOf(run) : 0
  return timedFromMs + timeoutMs + observedMs - clock.nowMs()
}

/** The hint for a failure that has outlasted {@link wrongResponsesMsOf}. */
export const patienceHint =
  'If the new version only needs longer to answer correctly, raise `timeouts.patienceSeconds`.'

/** Whether nothing ran before. The part of a deploy that follows its jobs counts too, if it replaces nothing. */
function isFirstDeploy({ stage, before, plan }: VerifiedRun): boolean {
  if (stage !== 'release') return false
  const running = before.resources.filter(({ replicas }) =>
    replicas.some((replica) => !hasCondition(replica, 'down', 'completed')),
  )
  const followsJobs = plan.intent?.kind === 'deploy' && plan.intent.completes !== undefined
  return running.every(({ id }) => followsJobs && !plan.operations.some(({ resource }) => resource === id))
}

/** Whether a final check may spend time on a subject that is still undecided. */
export function mayWait({ observe }: VerifiedRun): boolean {
  return observe?.urgent === undefined && !observe?.cutShort?.aborted
}

/** Whether the run is a release that goes forward. Only such a run is ever rolled back for a check. */
export function isDeploy({ stage, plan }: Pick<VerifiedRun, 'stage' | 'plan'>): boolean {
  return stage === 'release' && plan.intent?.kind !== 'rollback'
}

/** Whether the run judges its own result. An action without gates, such as a restore, is judged by the verification that follows it. */
export function hasGates({ stage, plan }: VerifiedRun): boolean {
  return stage !== 'action' || plan.operations.some(({ kind }) => kind === 'gate')
}

export function descriptionOf({ description, release }: DescribedRun): Stack | undefined {
  return description === null ? undefined : (description ?? release?.description)
}

/** Returns the reach of the plan, together with that of the releases that it takes over. */
export function reachOf(run: DescribedRun): ChangeReach {
  const { plan, unfinished = [] } = run
  const operations = [...unfinished.flatMap((release) => release.operations), ...plan.operations]
  return new ChangeReach({ ...plan, operations }, descriptionOf(run))
}
