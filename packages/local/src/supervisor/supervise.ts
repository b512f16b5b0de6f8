import { setTimeout as delay } from 'node:timers/promises'
import { deleteOwn } from '@windlass/data/own-files'
import { describeError } from '@windlass/errors/describe-error'
import { closeRunDirectory, replicasInRunDirectories } from '../code/run-directory.ts'
import { listDocuments } from '../files/atomic-file.ts'
import { directoryChanges } from '../files/directory-changes.ts'
import { type Home, setPrefix } from '../files/home.ts'
import { isRunning, killGroup, signalProcess } from '../processes/process-identity.ts'
import { findStrays } from '../processes/stray-processes.ts'
import { type DesiredSet, readDesiredSets } from '../state/desired-set.ts'
import { readSetStatus, type SetStatus, statusPath } from '../state/set-status.ts'
import { readStartRules } from '../state/start-rules.ts'
import { checkSignal } from '../state/supervisor-claim.ts'
import { AddressKeeper } from './address-keeper.ts'
import { unattendedStarts } from './guards/vote-guard.ts'
import { PlannedStops } from './planned-stops.ts'
import type { RunnerContext, RunningReplicas, SupervisorLog } from './runner-context.ts'
import { createSetRunner, type SetRunner } from './set-runner.ts'
import { awaitedSet } from './start-order.ts'
import { mayStop } from './stop-order.ts'
import { WriteWatch } from './write-watch.ts'

/**
 * Brings the processes of a home to the state in `desired/`. Returns when nothing is wanted and nothing runs, or when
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
  /** Returns false once the home has been deleted. What a new home at its place wants is for another supervisor. */
  readonly holdsClaim?: () => boolean
}): Promise<void> {
  const { home, number, log, halt } = options
  const idle = new AbortController()
  const signal = AbortSignal.any([options.signal, idle.signal])
  const sets = new Map<string, SetRunner>()
  using writes = new WriteWatch(home, (error) => log('cannot record written files', { error }))
  const context: RunnerContext = {
    home,
    log,
    writes,
    unattended: new Set(),
    addresses: new AddressKeeper(home),
    plannedStops: new PlannedStops(home),
    running: () => runningReplicas(sets.values()),
  }
  const foundStatuses = new Map<string, SetStatus>()
  /** The sets that this supervisor has found and that still wait for their turn, with their generations. */
  let waiting: Map<string, number> | undefined

  const readOrLog = <Result>(read: () => Result, event: string, facts = {}): Result | undefined => {
    try {
      return read()
    } catch (error) {
      log(event, { ...facts, error: describeError(error) })
      return undefined
    }
  }
  const reconcile = (): void => {
    const desired = readOrLog(() => readDesiredSets(home), 'cannot read desired state')
    // Until it can be read, everything stays as it is.
    if (desired === undefined) return
    if (desired.length > 0 && readOrLog(() => options.holdsClaim?.(), 'cannot read claim') === false) {
      idle.abort()
      return
    }
    if (waiting === undefined) for (const set of desired) noteUnattended(context, set, foundStatuses.get(set.id))
    waiting ??= new Map(desired.map(({ id, generation }) => [id, generation]))
    for (const { id, component } of desired) {
      if (!sets.has(id)) add({ id, component, supervisor: number, generation: 0, replicas: [] })
    }
    const rules = waiting.size > 0 ? readStartRules(home) : {}
    for (const set of sets.values()) {
      const wanted = desired.find(({ id }) => id === set.id)
      if (halt?.aborted) {
        const runs = set.replicas.some(({ status }) => status.process !== null)
        const stays = wanted !== undefined && runs && !mayStop(wanted, desired, sets)
        set.want(stays ? wanted : undefined, undefined)
        continue
      }
      // A set that a command has changed no longer waits, because the command decides the start order.
      const isFound = wanted !== undefined && waiting.get(set.id) === wanted.generation && !set.isOutdatedBy(wanted)
      const awaited = isFound ? awaitedSet(wanted, { all: desired, runners: sets, rules }) : undefined
      if (awaited === undefined) waiting.delete(set.id)
      // A removal leaves a desired set without replicas. A missing set means that its file was lost, so its replicas
      // keep running.
      if (wanted !== undefined || set.replicas.length === 0) set.want(wanted, awaited)
      if (wanted === undefined && set.replicas.length === 0) forget(set.id)
    }
    if ([...sets.values()].every((set) => set.replicas.length === 0)) idle.abort()
  }
  const replicasOf = (id: string) => sets.get(id)?.replicas.map(({ status }) => status) ?? []
  const onChange = (): void => {
    for (const set of sets.values()) for (const replica of set.replicas) replica.followNeeds(replicasOf)
    if (waiting?.size || halt?.aborted) setImmediate(reconcile)
  }
  const add = (status: SetStatus): void => {
    sets.set(
      status.id,
      createSetRunner(context, { ...status, supervisor: number }, { onReplicaGone: reconcile, onChange }),
    )
  }
  const forget = (id: string): void => {
    sets.delete(id)
    deleteOwn(statusPath(home, id))
  }

  // An unreadable status of the previous supervisor is skipped: its processes are treated as strays.
  for (const id of listDocuments(home.status, setPrefix)) {
    const status = readOrLog(() => readSetStatus(home, id), 'cannot read status', { set: id })
    if (status === undefined) continue
    foundStatuses.set(id, status)
    add(status)
  }
  await stopStrays(home, new Set(context.running().keys()), log)
  const running = new Set([...context.running().values()].map(({ name }) => name))
  for (const replica of replicasInRunDirectories(home).filter((name) => !running.has(name)))
    readOrLog(() => closeRunDirectory(home, replica, writes), 'cannot close run directory', { replica })
  const check = () => writes.check()
  process.on(checkSignal, check)
  halt?.addEventListener('abort', reconcile)
  for await (const _ of directoryChanges([home.desired], 2_000, signal)) reconcile()
  process.off(checkSignal, check)
  if (!idle.signal.aborted) check()
}

/** Notes the replicas of a set that start without a command, as after a boot. */
function noteUnattended(context: RunnerContext, set: DesiredSet, status: SetStatus | undefined): void {
  const names = unattendedStarts(context.home, set, status)
  for (const { name, revision } of set.replicas.filter((one) => names.includes(one.name))) {
    context.unattended.add(name)
    context.plannedStops.noteBoot(set.id, name, revision)
  }
}

function runningReplicas(sets: Iterable<SetRunner>): RunningReplicas {
  const running = new Map<number, { name: string; draining: boolean }>()
  for (const { status, draining } of [...sets].flatMap((set) => set.replicas))
    if (status.process !== null) running.set(status.process.pid, { name: status.name, draining })
  return running
}

const strayGraceMs = 3_000
const strayLookMs = 50

/** Stops processes that are not on record, so that no replica is started beside its own duplicate. */
async function stopStrays(home: Home, known: ReadonlySet<number>, log: SupervisorLog): Promise<void> {
  const strays = findStrays(home, known)
  for (const stray of strays) {
    log('stopped leftover process', { pid: stray.pid })
    signalProcess(stray, 'SIGTERM')
  }
  // Stray processes are not children of the supervisor, so it must poll until they have exited.
  for (const deadline = Date.now() + strayGraceMs; strays.some(isRunning); await delay(strayLookMs)) {
    if (Date.now() > deadline) for (const stray of strays) killGroup(stray)
  }
}
