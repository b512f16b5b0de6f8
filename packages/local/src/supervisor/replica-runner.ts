import { join } from 'node:path'
import { describeError } from '@windlass/errors/describe-error'
import { createWakeup } from '@windlass/interfaces/wakeup'
import { maskSecrets } from '../code/mask-secrets.ts'
import { reserveName } from '../compose/reserved-name.ts'
import { ifReadable } from '../files/file-facts.ts'
import { beginRun, logPathOf, shrinkOnFullDisk } from '../logs/log-files.ts'
import { isOfThisBoot } from '../processes/process-identity.ts'
import { inheritedByVersion } from '../releases/release-programs.ts'
import { stopContainer } from '../state/container-records.ts'
import { type DesiredReplica, isOwnProgram, type Launch } from '../state/desired-set.ts'
import { forgetFinished, hasFinished } from '../state/finished-jobs.ts'
import { recordSetupRepeated } from '../state/lost-setups.ts'
import { withSecretVariables } from '../state/secret-files.ts'
import type { ProcessExit, ReplicaStatus } from '../state/set-status.ts'
import { isMigration } from '../state/start-rules.ts'
import { endStopFromOutside, isHeldByVoteGuard, isStopped, isStoppedOutside } from '../state/stops.ts'
import { type Adoptable, adoptContainer, findAdoptable } from './adopt-container.ts'
import { checkRun } from './check-run.ts'
import { closeGate, closeGateDuring } from './client-gate.ts'
import { recordEngineOutage } from './engine-outage.ts'
import { findLostVote, rememberData } from './guards/data-guard.ts'
import { findFirstObstacle } from './guards/first-obstacle.ts'
import { guardVotes } from './guards/vote-guard.ts'
import { completed, draining, exited, interrupted, judgeEnd, restsForGood } from './judge-end.ts'
import { withLastLines } from './last-lines.ts'
import { leaveIngress } from './leave-ingress.ts'
import { hasCrashedWithoutNeed } from './needs-return.ts'
import { followOutsideEnd } from './outside-stops.ts'
import { prepareProgram } from './prepare-program.ts'
import { ProgramPlace } from './program-place.ts'
import { recordCompletion } from './record-completion.ts'
import { resumeRun } from './resume-run.ts'
import { type EndOfProcess, exitOf, newRun, type ProcessHandle, type Run } from './run.ts'
import { adoptProcess, drainReplica, startProcess, untilLogged } from './run-process.ts'
import type { RunnerContext, SetFacts, StartObstacle } from './runner-context.ts'
import { JobSchedule } from './schedule.ts'
import { hasLostNetwork } from './shared-network.ts'
import { type HealthFinding, isSameState, starting, unprobed } from './watch-health.ts'
import { watchRun } from './watch-run.ts'

const keptExits = 20
/** Interval for checking the log size: a process writes its log without notifying the supervisor. */
const logLookMs = 2_000
const troublePauseMs = 1_000
/** A full disk or a busy host can recover at any time without notice, so a failed start is repeated. */
const failedStartRetryMs = 2_000
const forever = Number.POSITIVE_INFINITY

/** Keeps one replica in its wanted state: starts, watches, restarts and stops its process. */
export class ReplicaRunner {
  readonly #context: RunnerContext
  readonly #onChange: () => void
  readonly #onGone: () => void
  readonly #wakeup = createWakeup()
  readonly #place: ProgramPlace
  readonly #job: JobSchedule
  #working = false
  #status: ReplicaStatus
  #wanted: DesiredReplica | undefined
  #set: SetFacts = { id: '', component: '', needs: [], inherited: {}, awaited: undefined }
  #run: Run | undefined
  #draining = false
  /** No process is started before this time. */
  #restUntilMs = 0
  /** Exits before this time do not count against the budget. */
  #budgetFromMs = 0
  /** The number of consecutive retries since the replica used up its restart budget. */
  #loops = 0

  /** Continues from `status`, with its process if that still runs, as soon as `want` is called. */
  constructor(options: {
    readonly context: RunnerContext
    readonly setId: string
    readonly status: ReplicaStatus
    readonly onChange: () => void
    /** The runner calls this when the replica is no longer wanted and has ended. */
    readonly onGone: () => void
  }) {
    this.#context = options.context
    this.#onChange = options.onChange
    this.#onGone = options.onGone
    this.#status = options.status
    const { name, process, revision, readiness } = options.status
    this.#place = new ProgramPlace(options.context, name)
    this.#job = new JobSchedule(options.context, options.status)
    if (process === null) this.#restUntilMs = restsForGood(readiness) ? forever : 0
    else if (!isOfThisBoot(process)) this.#status = { ...options.status, ...this.#afterUnseenEnd(options.setId) }
    else {
      // What a dead process has left behind in this boot must still be stopped.
      this.#status = { ...options.status, readiness: { ...unprobed, sinceMs: Date.now() } }
      this.#attach(adoptProcess(process, logPathOf(options.context.home, name)), revision, undefined)
      this.#place.adopt()
    }
  }

  get status(): ReplicaStatus {
    return this.#status
  }

  get draining(): boolean {
    return this.#draining
  }

  /** Sets the wanted state; `retry` lets a failed replica try again. */
  want(wanted: DesiredReplica | undefined, options: { readonly set: SetFacts; readonly retry: boolean }): void {
    const before = this.#wanted
    this.#wanted = wanted
    this.#set = options.set
    this.#wakeup.wake()
    if (!this.#working) void this.#work()
    if (wanted === undefined) return
    const changed = wanted.revision !== this.#status.revision
    const { state, reason } = this.#status.readiness
    const { restart, schedule, stopGraceMs, stopSignal } = wanted.care
    // A service that an earlier supervisor has left in a crash loop is tried again.
    const isFound = before === undefined && reason === 'CrashLoop' && restart.policy === 'always' && restart.budget > 0
    const again = (options.retry && state !== 'ready') || isFound || (before && before.care.schedule !== schedule)
    if (this.#run === undefined && (changed || again)) this.#begin(wanted)
    else if (!changed) this.#update({ digest: wanted.digest, stopGraceMs, stopSignal })
    if (before === undefined) recordCompletion(this.#context, this.#set, this.#status)
    // A process of another revision is about to be stopped.
    if (this.#run === undefined || changed || this.#draining) return
    if (this.#run.launch === undefined) resumeRun(this.#context, this.#run, { set: this.#set, wanted })
    if (JSON.stringify(before?.care) !== JSON.stringify(wanted.care)) this.#watch(this.#run, wanted)
  }

  /** Ends the rest after a crash if something that the replica needs has come back. */
  followNeeds(replicasOf: (id: string) => readonly ReplicaStatus[]): void {
    if (this.#wanted === undefined || this.#restUntilMs <= Date.now()) return
    const { name, readiness } = this.#status
    const mayResume = readiness.reason === 'BackOff' && this.#context.plannedStops.mayResume(name)
    const needed = this.#set.needs.flatMap(replicasOf)
    if (!mayResume && !hasCrashedWithoutNeed(this.#status, this.#wanted.care.restart, needed)) return
    this.#forgetCrashes()
    this.#wakeup.wake()
  }

  #forgetCrashes(): void {
    this.#restUntilMs = 0
    this.#budgetFromMs = Date.now()
    this.#loops = 0
  }

  async #work(): Promise<void> {
    this.#working = true
    // Let `want` finish first.
    await Promise.resolve()
    while (this.#run !== undefined || this.#wanted !== undefined) {
      try {
        if (this.#run !== undefined) await this.#tend(this.#run)
        else if (this.#restUntilMs > Date.now()) await this.#wakeup.wait(this.#restUntilMs - Date.now())
        else if (this.#set.awaited !== undefined) await this.#waitFor(this.#set.awaited)
        else if (this.#wanted !== undefined) await this.#start(this.#wanted)
      } catch (error) {
        // The disk may be full, for example. The replica continues to run, so its supervision must continue too.
        this.#context.log('supervision failed', { replica: this.#status.name, error: describeError(error) })
        await this.#wakeup.wait(troublePauseMs)
      }
    }
    this.#onGone()
  }

  async #waitFor(component: string): Promise<void> {
    this.#find({ state: 'progressing', reason: 'Waiting', detail: `starts when ${component} is ready` })
    await this.#wakeup.wait()
  }

  /** Prepares the first attempt at a revision, or a new one after a failure. */
  #begin(wanted: DesiredReplica): void {
    const { digest, revision } = wanted
    this.#forgetCrashes()
    this.#job.begin(revision, this.#status.revision)
    const changes = { digest, revision, startedAtMs: null, restarts: 0 }
    this.#find(starting, changes)
  }

  async #start(wanted: DesiredReplica): Promise<void> {
    if (wanted.revision !== this.#status.revision) this.#begin(wanted)
    const { home } = this.#context
    const { name, care } = wanted
    if (care.schedule !== undefined && !this.#job.isDue) return this.#find(this.#schedule(care.schedule))
    try {
      const mayFinish = care.schedule === undefined && (care.restart.policy === 'on-failure' || care.restart.mayEnd)
      if (mayFinish && hasFinished(home, wanted)) {
        this.#restUntilMs = forever
        return this.#find(completed, { startedAtMs: Date.now() })
      }
      const start = { set: this.#set, wanted, status: this.#status }
      const adopt = async (id: string) => {
        const found = await findAdoptable(this.#context, { ...start, id })
        if (found === undefined) return false
        endStopFromOutside(home, name)
        return this.#adopt(found).then(() => true)
      }
      const obstacle = await findFirstObstacle(this.#context, start, { isManual: this.#job.isManual, adopt })
      if (this.#wanted !== wanted) return
      if (obstacle !== undefined) return this.#holdBack(obstacle)
      const launch = withSecretVariables(home, wanted.launch)
      const program = await prepareProgram({ ...wanted, launch }, this.#context, { set: this.#set, place: this.#place })
      using _ = await this.#context.addresses.reserve(wanted, () => this.#run?.hasEnded === false)
      const onHold = () => this.#endRun(this.#run, 'its key votes elsewhere')
      const voteObstacle = (await findLostVote(home, wanted)) ?? (await guardVotes(this.#context, { ...start, onHold }))
      if (this.#wanted?.revision !== wanted.revision) return this.#place.close()
      if (voteObstacle !== undefined) {
        this.#place.close()
        if (!launch.container?.compose) stopContainer(home, name)
        await reserveName(home, wanted)
        return this.#holdBack(voteObstacle)
      }
      this.#context.files.beforeStart(this.#set.id, wanted)
      forgetFinished(home, name)
      closeGate(home, launch)
      const run = beginRun(home, name, this.#status.run)
      const onStarted = (handle: ProcessHandle, atMs: number) => this.#started(wanted, handle, run, atMs)
      const inherited = inheritedByVersion(home, this.#set, launch.content)
      await startProcess({ launch, program, inherited, logPath: logPathOf(home, name), onStarted })
    } catch (error) {
      this.#context.log('start failed', { replica: name, error: describeError(error) })
      void recordEngineOutage(this.#context, wanted.launch, Date.now())
      const detail = maskSecrets(home, describeError(error).message)
      this.#holdBack({ finding: { state: 'failed', reason: 'StartFailed', detail }, retryMs: failedStartRetryMs })
    }
  }

  #adopt(found: Adoptable): Promise<void> {
    const onStarted = (handle: ProcessHandle, run: number) => {
      this.#started(found.wanted, handle, run, found.startedAtMs)
      this.#update({ startedAtMs: found.startedAtMs })
    }
    return adoptContainer(this.#context, found, { lastRun: this.#status.run, onStarted })
  }

  #holdBack({ finding, retryMs }: StartObstacle): void {
    this.#restUntilMs = Date.now() + retryMs
    const schedule = finding.state === 'failed' ? this.#wanted?.care.schedule : undefined
    if (schedule) this.#job.noteResult(finding)
    // A manual run must not start later, after its command has reported the failure.
    this.#find(schedule && this.#job.isManual ? this.#schedule(schedule) : finding)
  }

  #endRun(run: Run | undefined, reason: string | undefined): void {
    if (run) run.unwell ??= reason
    this.#wakeup.wake()
  }

  /** Rests until the next time of a schedule, and returns the state until then. */
  #schedule(schedule: string, result?: HealthFinding): HealthFinding {
    if (result) this.#job.noteResult(result)
    const { atMs, finding } = this.#job.planNext(schedule)
    this.#restUntilMs = atMs
    this.#budgetFromMs = atMs
    this.#loops = 0
    return finding
  }

  #started(wanted: DesiredReplica, handle: ProcessHandle, run: number, launchedAtMs: number): void {
    const { digest, revision, care, launch } = wanted
    const { stopGraceMs, stopSignal } = care
    const started = { process: handle.identity, run, startedAtMs: Date.now(), digest, revision }
    // Record the process before anything else: an unrecorded process could not be stopped.
    this.#find(starting, { ...started, stopGraceMs, stopSignal })
    this.#context.powerCut.noteStart(wanted.name)
    this.#context.log('started', { replica: wanted.name, pid: handle.identity.pid, revision })
    if (isOwnProgram(launch))
      this.#context.writes.follow(wanted.name, { pid: handle.identity.pid, launch, launchedAtMs })
    this.#watch(this.#attach(handle, revision, launch), wanted)
  }

  #attach(handle: ProcessHandle, revision: string, launch: Launch | undefined): Run {
    const run = newRun(handle, revision, launch)
    this.#run = run
    void handle.ended.then(() => {
      run.hasEnded = true
      this.#wakeup.wake()
    })
    return run
  }

  #watch(run: Run, wanted: DesiredReplica): void {
    const options = { wanted, setId: this.#set.id, lastExitMs: this.#status.exits.at(-1)?.endedAtMs ?? 0 }
    const report = (finding: HealthFinding) => this.#find(finding)
    void watchRun(this.#context, run, { ...options, report }).then((unwell) => this.#endRun(run, unwell))
  }

  /** One step in the supervision of a running process. */
  async #tend(run: Run): Promise<void> {
    const wanted = this.#wanted
    if (run.hasEnded) return this.#stop(run, 'exited')
    if (wanted === undefined || wanted.revision !== run.revision) return this.#stop(run, 'stopped')
    if (isHeldByVoteGuard(this.#context.home, wanted.name)) return this.#stop(run, 'stopped')
    if (hasLostNetwork(this.#context.home, wanted, this.#status.startedAtMs)) return this.#stop(run, 'stopped')
    if (this.#context.addresses.isStale(this.#set, wanted, this.#status)) return this.#stop(run, 'stopped')
    if (run.unwell !== undefined) return this.#stop(run, 'live-probe')
    await this.#wakeup.wait(logLookMs)
    const danger = await checkRun(this.#context, { setId: this.#set.id, run, wanted, status: this.#status })
    run.unwell ??= danger
  }

  /** Ends all processes of the replica, also those that its program has left behind. */
  async #stop(run: Run, cause: ProcessExit['cause']): Promise<void> {
    run.watch.abort()
    const { home, writes } = this.#context
    const { name, stopGraceMs, stopSignal } = this.#status
    const graceMs = Math.max(stopGraceMs, this.#wanted?.care.stopGraceMs ?? 0)
    this.#draining = true
    const ending = cause === 'exited' ? exited : draining(run.unwell, graceMs)
    this.#find(run.handle.hasEndedUnseen ? starting : ending)
    if (cause === 'stopped') this.#context.plannedStops.noteStop(this.#set.id, name)
    if (cause === 'exited') void recordEngineOutage(this.#context, run.launch, this.#status.startedAtMs ?? Date.now())
    if (cause === 'stopped' && run.wasReady && !isStopped(home, name)) await leaveIngress(home, this.#set.id)
    const passesSignal = run.wanted?.care.passesSignal
    const drain = () =>
      drainReplica({ ...run, dataDirectory: join(home.data, name), graceMs, stopSignal, passesSignal })
    const end = await closeGateDuring(home, run, drain)
    await untilLogged(run.handle)
    ifReadable(() => shrinkOnFullDisk(home, name, this.#status.run))
    let kept: Adoptable | undefined
    const keep = async (id: string) => {
      if (this.#wanted?.revision !== run.revision || isStopped(home, name)) return false
      kept = await findAdoptable(this.#context, { id, wanted: this.#wanted, set: this.#set })
      return kept !== undefined
    }
    const byUser = cause === 'exited' && (await followOutsideEnd(this.#context, this.#status, run.launch, keep))
    if (run.wanted) await rememberData(this.#context, run.wanted)
    // A container that runs after a stop through Docker was started by a user, and `findHold` follows that start.
    if (!kept && (this.#wanted === undefined || !isStoppedOutside(home, name))) stopContainer(home, name)
    if (run.wanted) await reserveName(home, run.wanted)
    writes.ended(name)
    this.#context.files.exchange(this.#set.id, name)
    this.#place.close()
    this.#draining = false
    this.#conclude(run, end, byUser === 'restart' ? 'stopped' : cause)
    if (kept) await this.#adopt(kept)
  }

  #conclude(run: Run, end: EndOfProcess, cause: ProcessExit['cause']): void {
    this.#run = undefined
    const { name, revision } = this.#status
    const exit = exitOf(this.#status, { ...end, pid: run.handle.identity.pid, cause })
    this.#context.log('ended', { replica: name, ...exit })
    const exits = [...this.#status.exits, exit].slice(-keptExits)
    const changes = { process: null, exits }
    const wanted = this.#wanted
    const isHeld = isStopped(this.#context.home, name) && !this.#job.isManual
    if (cause === 'stopped' || isHeld || wanted?.revision !== revision) {
      this.#find({ state: 'progressing', reason: 'Stopped', detail: 'was stopped' }, changes)
      return
    }
    if (run.handle.hasEndedUnseen) {
      // The exit stays on record, because the vote guard needs its time.
      this.#budgetFromMs = exit.endedAtMs + 1
      this.#update({ ...this.#afterUnseenEnd(this.#set.id), exits })
      return
    }
    const counted = exits.filter(
      (past) => past.revision === revision && past.cause !== 'stopped' && past.endedAtMs >= this.#budgetFromMs,
    )
    const history = { exits: counted, exit, hasServed: exits.some((past) => past.cause === 'stopped') }
    const { restart, schedule } = wanted.care
    const migrates = isMigration(this.#context.home, this.#set.id)
    const usual = judgeEnd({ ...run, ...history, loops: this.#loops, restart, migrates })
    const excused = usual.finding.state !== 'ready' && this.#context.plannedStops.excuse(this.#set, name, exit, restart)
    if (excused) this.#budgetFromMs = exit.endedAtMs + 1
    const { finding, restMs } = excused || usual
    this.#loops = finding.reason === 'CrashLoop' ? this.#loops + 1 : 0
    this.#restUntilMs = exit.endedAtMs + restMs
    const restarts = this.#status.restarts + (!excused && restMs < forever && this.#loops !== 1 ? 1 : 0)
    const detail =
      finding.state === 'ready' ? finding.detail : withLastLines(this.#context.home, this.#status, finding.detail)
    if (finding.reason === completed.reason) recordSetupRepeated(this.#context.home, name)
    const judged = { ...finding, detail }
    this.#find(schedule !== undefined && restMs === forever ? this.#schedule(schedule, judged) : judged, {
      ...changes,
      restarts,
    })
    recordCompletion(this.#context, this.#set, this.#status)
  }

  /** Returns the status after an end that no supervisor has seen, as in a power cut. That is no crash of the program. */
  #afterUnseenEnd(setId: string): Partial<ReplicaStatus> {
    const finding = isMigration(this.#context.home, setId) ? interrupted : starting
    this.#restUntilMs = restsForGood(finding) ? forever : 0
    return { process: null, startedAtMs: null, readiness: { ...finding, sinceMs: Date.now() } }
  }

  #find(found: HealthFinding, changes: Partial<ReplicaStatus> = {}): void {
    const finding = found.state === 'failed' ? found : (this.#job.failure ?? found)
    const { readiness } = this.#status
    const sinceMs = isSameState(readiness, finding) ? readiness.sinceMs : Date.now()
    this.#update({ ...changes, readiness: { ...finding, sinceMs } })
  }

  #update(changes: Partial<ReplicaStatus>): void {
    const next = { ...this.#status, ...changes }
    if (JSON.stringify(next) === JSON.stringify(this.#status)) return
    this.#status = next
    this.#onChange()
  }
}
