import { setTimeout as delay } from 'node:timers/promises'
import { describeError } from '@windlass/errors/describe-error'
import { closeRunDirectory, replicasInRunDirectories } from '../code/run-directory.ts'
import { ComposeWatch } from '../compose/compose-commands.ts'
import { listDocuments } from '../files/atomic-file.ts'
import { directoryChanges } from '../files/directory-changes.ts'
import { type Home, setPrefix } from '../files/home.ts'
import { isRunning, killGroup, signalProcess } from '../processes/process-identity.ts'
import { findStrays } from '../processes/stray-processes.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { readSetStatus } from '../state/set-status.ts'
import { checkSignal } from '../state/supervisor-claim.ts'
import { AddressKeeper } from './address-keeper.ts'
import { FileCarrier } from './file-carrier.ts'
import { PowerCutGuard } from './guards/power-cut-guard.ts'
import { PlannedStops } from './planned-stops.ts'
import type { SupervisorLog } from './runner-context.ts'
import { SetRunners } from './set-runners.ts'
import { WriteWatch } from './write-watch.ts'

/**
 * Brings the processes of a home to the state in `desired/`. Returns when nothing is desired and nothing runs, or when
 * `signal` aborts: the processes then continue to run, and the next supervisor adopts them.
 */
export async function supervise(options: {
  readonly home: Home
  /** Number of the supervisor's claim. */
  readonly number: number
  readonly log: SupervisorLog
  readonly signal: AbortSignal
  /** Stops all programs in order, as before the machine goes off. */
  readonly halt?: AbortSignal
  /** Returns false once the home has been deleted. A new home at the same path belongs to another supervisor. */
  readonly holdsClaim?: () => boolean
}): Promise<void> {
  const { home, number, log, halt } = options
  const idle = new AbortController()
  const signal = AbortSignal.any([options.signal, idle.signal])
  using writes = new WriteWatch(home, (error) => log('cannot record written files', { error }))
  using files: FileCarrier = new FileCarrier(home, {
    running: () => runners.runningReplicas().values(),
    onError: (set, error) => log('cannot carry written files', { set, error: describeError(error) }),
  })
  using powerCut = new PowerCutGuard(home, log)
  const context = {
    home,
    log,
    writes,
    files,
    powerCut,
    addresses: new AddressKeeper(home),
    plannedStops: new PlannedStops(home),
    composeWatch: new ComposeWatch(),
  }
  const runners = new SetRunners(context, { supervisor: number, halt, reconcile })

  function tryOrLog<Result>(task: () => Result, event: string, facts = {}): Result | undefined {
    try {
      return task()
    } catch (error) {
      log(event, { ...facts, error: describeError(error) })
      return undefined
    }
  }

  function reconcile(): void {
    const desiredSets = tryOrLog(() => readDesiredSets(home), 'cannot read desired state')
    // Until it can be read, everything stays as it is.
    if (desiredSets === undefined) return
    if (desiredSets.length > 0 && tryOrLog(() => options.holdsClaim?.(), 'cannot read claim') === false) {
      idle.abort()
      return
    }
    runners.apply(desiredSets)
    if (runners.isIdle) idle.abort()
  }

  // An unreadable status of the previous supervisor is skipped: its processes are treated as strays.
  for (const id of listDocuments(home.status, setPrefix)) {
    const status = tryOrLog(() => readSetStatus(home, id), 'cannot open status', { set: id })
    if (status === undefined) log('cannot read status', { set: id })
    else runners.adopt(status)
  }
  await stopStrays(home, new Set(runners.runningReplicas().keys()), log)
  const running = new Set([...runners.runningReplicas().values()].map(({ name }) => name))
  for (const replica of replicasInRunDirectories(home).filter((name) => !running.has(name)))
    tryOrLog(() => closeRunDirectory(home, replica, writes), 'cannot close run directory', { replica })
  for (const id of listDocuments(home.status, setPrefix)) files.exchange(id)

  const checkWrites = () => writes.check()
  process.on(checkSignal, checkWrites)
  halt?.addEventListener('abort', reconcile)
  for await (const _ of directoryChanges([home.desired], 2_000, signal)) reconcile()
  process.off(checkSignal, checkWrites)
  if (!idle.signal.aborted) checkWrites()
}

const strayGraceMs = 3_000
const strayPollMs = 50

/** Stops processes that are not on record, so that no replica is started beside its own duplicate. */
async function stopStrays(home: Home, known: ReadonlySet<number>, log: SupervisorLog): Promise<void> {
  const strays = findStrays(home, known)
  for (const stray of strays) {
    log('stopped leftover process', { pid: stray.pid })
    signalProcess(stray, 'SIGTERM')
  }
  // Stray processes are not children of the supervisor, so it must poll until they have exited.
  for (const deadline = Date.now() + strayGraceMs; strays.some(isRunning); await delay(strayPollMs)) {
    if (Date.now() > deadline) for (const stray of strays) killGroup(stray)
  }
}
