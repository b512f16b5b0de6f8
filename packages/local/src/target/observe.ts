import { readFileSync } from 'node:fs'
import {
  type Observation,
  type ObservedReplica,
  type ObservedResource,
  type Readiness,
  type ReportedReadiness,
  stoppedReadiness,
  stoppedReason,
  withCondition,
} from '@windlass/target/observation'
import { maskSecrets } from '../code/mask-secrets.ts'
import { predecessorKilledAtMs } from '../compose/predecessors.ts'
import { replacementFinder } from '../compose/replacements.ts'
import { directoryChanges } from '../files/directory-changes.ts'
import { isDiskFull } from '../files/disk-reserve.ts'
import { ensureHome, type Home } from '../files/home.ts'
import { probe } from '../launch/probe.ts'
import { isFrozen, measuredProcess } from '../processes/containers.ts'
import { isOfThisBoot, isRunning, sumOfTree } from '../processes/process-identity.ts'
import { type DesiredReplica, type DesiredSet, readDesiredSets } from '../state/desired-set.ts'
import { hasFoundDoppelganger } from '../state/doppelgangers.ts'
import { failedRunOf } from '../state/failed-runs.ts'
import { editedSettings } from '../state/node-settings.ts'
import { type ReplicaStatus, readSetStatuses, type SetStatus } from '../state/set-status.ts'
import { swapOrdinal } from '../state/side-by-side.ts'
import { heldAtMs, isHeldByVoteGuard, isStopped, isStoppedOutside } from '../state/stops.ts'
import { presentSupervisor, type Supervisor } from '../state/supervisor-claim.ts'
import { listUncleared } from '../state/uncleared-keys.ts'
import { engineOutageAtMs } from '../supervisor/engine-outage.ts'
import { lostDataOf } from '../supervisor/guards/data-guard.ts'
import { endInWords, restsForGood } from '../supervisor/judge-end.ts'

const worstFirst = ['failed', 'unknown', 'progressing'] as const

/** Observes the processes of a home. If no supervisor runs, it probes the processes itself. */
export async function observeHome(home: Home, signal: AbortSignal): Promise<Observation> {
  signal.throwIfAborted()
  const nowMs = Date.now()
  const supervisor = presentSupervisor(home)
  const desired = new Map(readDesiredSets(home).map((set) => [set.id, set]))
  const statuses = new Map(readSetStatuses(home).map((status) => [status.id, status]))
  const ids = [...new Set([...desired.keys(), ...statuses.keys()])].toSorted()
  const replacementOf = replacementFinder(home)
  const observed = await Promise.all(
    ids.map((id) =>
      observeSet({
        home,
        desired: desired.get(id),
        status: statuses.get(id),
        supervisor,
        replacementOf,
        nowMs,
        signal,
      }),
    ),
  )
  const resources = observed.filter(({ replicas, stopped }) => replicas.length > 0 || stopped)
  const uncleared = listUncleared(home)
  const found = { atMs: nowMs, resources, unclearedKeys: uncleared.length > 0 ? uncleared : undefined }
  if (supervisor !== undefined || resources.length === 0)
    return { ...found, warnings: [], engineOutageAtMs: engineOutageAtMs(home) }
  const runs = resources.some(({ replicas }) => replicas.some(({ readiness }) => readiness.reason === 'Unsupervised'))
  return { ...found, warnings: [runs ? unsupervised : allStopped], isAllStopped: !runs }
}

const allStopped = 'Everything has stopped, as after a reboot: run `windlass up`.'

const unsupervised =
  'The supervisor is not running: processes continue to run, but are not probed or restarted. ' +
  '`windlass up` or the next command that changes the release starts it again.'

interface SetView {
  readonly home: Home
  readonly desired: DesiredSet | undefined
  readonly status: SetStatus | undefined
  readonly supervisor: Supervisor | undefined
  readonly replacementOf: ReturnType<typeof replacementFinder>
  readonly nowMs: number
  readonly signal: AbortSignal
}

async function observeSet(view: SetView): Promise<ObservedResource> {
  const { desired, status } = view
  const ordinals = [...(desired?.replicas ?? []), ...(status?.replicas ?? [])].map((replica) => replica.ordinal)
  const all = await Promise.all(
    [...new Set(ordinals)]
      .toSorted((a, b) => swapOrdinal(desired, a) - swapOrdinal(desired, b))
      .map((ordinal) =>
        observeReplica({
          ...view,
          wanted: desired?.replicas.find((replica) => replica.ordinal === ordinal),
          seen: status?.replicas.find((replica) => replica.ordinal === ordinal),
        }),
      ),
  )
  const stopped = all.filter(({ readiness }) => readiness.reason === stoppedReason)
  const replicas = all.filter((replica) => !stopped.includes(replica))
  return {
    id: desired?.id ?? status?.id ?? '',
    component: desired?.component ?? status?.component ?? '',
    digest: desired?.digest ?? '',
    readiness: summarize(replicas),
    replicas,
    stopped: stopped.length > 0 ? stopped : undefined,
  }
}

interface ReplicaView extends SetView {
  readonly wanted: DesiredReplica | undefined
  readonly seen: ReplicaStatus | undefined
}

async function observeReplica(view: ReplicaView): Promise<ObservedReplica> {
  const { wanted, seen, desired } = view
  const ports = Object.entries(wanted?.launch.ports ?? {})
  const measured = seen?.process ? measuredProcess(seen.process.pid, wanted?.launch.container) : undefined
  // How the run before the current one ended, unless it was stopped for a change.
  const exit = seen?.exits.findLast(({ cause }) => cause !== 'stopped')
  const readiness = withFullDisk(withRuns(await readinessOf(view), view), view.home)
  const isDown = readiness.state === 'failed' || readiness.reason === stoppedReason
  const lostData = wanted && isDown ? await lostDataOf(view.home, wanted) : []
  const editedFiles = editedSettings(view.home, seen)
  const isPaused = readiness.state === 'ready' && wanted?.launch.container && measured && isFrozen(measured)
  return {
    ordinal: swapOrdinal(desired, wanted?.ordinal ?? seen?.ordinal ?? 0),
    name: wanted?.name ?? seen?.name ?? '',
    digest: digestOf(seen ?? wanted, desired),
    readiness: isPaused
      ? progressing('Frozen', 'its container is paused until `docker unpause`', readiness.sinceMs)
      : readiness,
    lostData: lostData.length > 0 ? lostData : undefined,
    editedFiles: editedFiles.length > 0 ? editedFiles : undefined,
    isStoppedOutside:
      (wanted && readiness.reason === stoppedReason && isStoppedOutside(view.home, wanted.name)) || undefined,
    replacement: wanted && readiness.reason === stoppedReason ? view.replacementOf(wanted) : undefined,
    heldAtMs: wanted && heldAtMs(view.home, wanted.name),
    restarts: seen?.restarts ?? 0,
    killedAtMs: lastKillMs(view),
    memoryBytes: measured && residentBytes(measured),
    lastEnd: exit && { atMs: exit.endedAtMs, detail: endInWords(exit) },
    lastRunMs: exit && exit.endedAtMs - exit.startedAtMs,
    addresses: Object.fromEntries(ports.map(([name, port]) => [name, `127.0.0.1:${port}`])),
  }
}

/** Returns when the last stop of a replica, or of the container that it took over from compose, ended in a kill. */
function lastKillMs({ wanted, seen }: ReplicaView): number | undefined {
  const stop = seen?.exits.findLast(({ cause }) => cause === 'stopped')
  // A container engine reports SIGKILL as the exit code 137.
  const ownMs = stop?.signal === 'SIGKILL' || stop?.code === 137 ? stop.endedAtMs : undefined
  const takeoverMs = wanted?.launch.container?.compose && predecessorKilledAtMs(wanted.launch.dataDirectory)
  return takeoverMs === undefined ? ownMs : Math.max(takeoverMs, ownMs ?? 0)
}

function withFullDisk(readiness: Readiness, home: Home): Readiness {
  const { condition } = readiness
  if (condition.kind !== 'crashed' || !isDiskFull(home.root)) return readiness
  return { ...readiness, condition: { ...condition, isDiskFull: true } }
}

/** Adds whether a scheduled job has run since its revision changed, and a failure from before that. */
function withRuns(readiness: Readiness, { home, wanted, seen }: ReplicaView): Readiness {
  if (wanted?.care.schedule === undefined || seen === undefined || readiness.state !== 'ready') return readiness
  const hasRun = seen.startedAtMs !== null || seen.exits.at(-1)?.digest === seen.digest
  const earlierFailure = failedRunOf(home, wanted.name)
  if (hasRun && earlierFailure === undefined) return readiness
  return { ...readiness, condition: { kind: 'ready', awaitsFirstRun: !hasRun, earlierFailure } }
}

/**
 * Digest of what a replica runs. If a secret has changed since, the same resource would now start a different process.
 * The revision is then appended to the digest, so that the replica does not count as up to date.
 */
function digestOf(running: ReplicaStatus | DesiredReplica | undefined, desired: DesiredSet | undefined): string {
  if (running === undefined) return ''
  const applied = desired?.applied.find((replica) => replica.ordinal === running.ordinal)
  const outdated = applied !== undefined && applied.digest === running.digest && applied.revision !== running.revision
  return outdated ? `${running.digest}/${running.revision}` : running.digest
}

async function readinessOf(view: ReplicaView): Promise<Readiness> {
  const { seen, desired, status, supervisor, nowMs } = view
  if (desired === undefined && seen && !(seen.process && isRunning(seen.process)))
    return undescribedReadiness(view.home, seen)
  const stop = stopOf(view)
  if (stop !== undefined) return stoppedReadiness(seen?.readiness.sinceMs ?? nowMs, stop)
  // The status that an earlier supervisor wrote may be outdated.
  const isSupervised = supervisor !== undefined && (!status || status.supervisor === supervisor.number)
  return isSupervised ? supervisedReadiness(view) : unsupervisedReadiness(view)
}

/** Says what keeps a desired replica from running, once its process has ended. */
function stopOf({ home, wanted, seen }: ReplicaView): 'vote-guard' | 'doppelganger' | 'user' | undefined {
  // On a full disk the supervisor may be unable to write that it has ended.
  const hasProcess = seen?.process && (isDiskFull(home.root) ? isRunning : isOfThisBoot)(seen.process)
  if (!wanted || hasProcess) return undefined
  if (isHeldByVoteGuard(home, wanted.name)) return 'vote-guard'
  if (hasFoundDoppelganger(wanted)) return 'doppelganger'
  return isStopped(home, wanted.name) ? 'user' : undefined
}

/** The readiness that the supervisor reports, unless the desired state or the process has changed since. */
function supervisedReadiness({ wanted, seen, desired, status, nowMs }: ReplicaView): Readiness {
  const pending = progressing('Pending', 'waiting for the supervisor', nowMs)
  // Only the record says that a replica is stopped. The supervisor may not have noticed yet that it is gone.
  if (seen === undefined || (wanted && seen.readiness.reason === stoppedReason)) return pending
  const taken = (status?.generation ?? 0) >= (desired?.generation ?? 0)
  if (wanted === undefined)
    return taken ? withCondition(seen.readiness) : { ...pending, sinceMs: seen.readiness.sinceMs }
  // On a full disk the supervisor cannot write that it has ended.
  if (seen.readiness.state === 'ready' && seen.process !== null && !isRunning(seen.process) && !wanted.care.schedule)
    return progressing('Exited', `process ${seen.process.pid} has exited`, nowMs)
  // A finding from before the last change is outdated, unless that change leaves the process alone.
  if (seen.revision === wanted.revision)
    return taken || seen.readiness.state !== 'failed' ? withCondition(seen.readiness) : pending
  if (seen.readiness.state === 'progressing') return withCondition(seen.readiness)
  return progressing('Updating', 'still runs an older revision', nowMs)
}

/** The readiness of a replica that does not run, and whose desired state is damaged or lost. */
function undescribedReadiness(home: Home, seen: ReplicaStatus): Readiness {
  const { sinceMs } = seen.readiness
  if (isStopped(home, seen.name))
    return stoppedReadiness(sinceMs, isHeldByVoteGuard(home, seen.name) ? 'vote-guard' : 'user')
  if (restsForGood(seen.readiness)) return withCondition(seen.readiness)
  const detail = 'its record in the directory `desired` is damaged or missing; `windlass deploy` writes it again'
  return withCondition({ state: 'failed', reason: 'StartFailed', detail, sinceMs })
}

function progressing(reason: string, detail: string, sinceMs: number): Readiness {
  return withCondition({ state: 'progressing', reason, detail, sinceMs })
}

/** Readiness of a replica that the current supervisor, if there is one, has not seen yet. */
async function unsupervisedReadiness(view: ReplicaView): Promise<Readiness> {
  const { seen, supervisor, nowMs } = view
  const sinceMs = seen?.readiness.sinceMs ?? nowMs
  const process = seen?.process ?? null
  if (process !== null && isRunning(process))
    return withCondition({ ...(await askProcess(view, process.pid)), sinceMs })
  if (process === null && seen !== undefined && restsForGood(seen.readiness)) return withCondition(seen.readiness)
  if (supervisor !== undefined) return progressing('Pending', 'waiting for the new supervisor', sinceMs)
  const detail = process === null ? 'is not running' : `process ${process.pid} has exited`
  const condition = { kind: 'down', hasNoSupervisor: true } as const
  return { state: 'failed', reason: 'Stopped', detail: `${detail}, and no supervisor restarts it`, sinceMs, condition }
}

/** Probes a process that has no supervisor. */
async function askProcess(
  { home, wanted, seen, signal }: ReplicaView,
  pid: number,
): Promise<Omit<ReportedReadiness, 'sinceMs'>> {
  const runs = `runs as process ${pid} without a supervisor`
  if (wanted === undefined || wanted.revision !== seen?.revision) {
    return { state: 'unknown', reason: 'Unsupervised', detail: `${runs}, at an older revision` }
  }
  const { probes, probing } = wanted.care
  const ready = probes.ready ?? probes.live
  if (ready === undefined) return { state: 'ready', reason: 'Unsupervised', detail: `${runs}; it has no probe` }
  const { timeoutMs } = probing
  const mask = (text: string) => maskSecrets(home, text)
  const result = await probe({ mask, probe: ready, ports: wanted.launch.ports, timeoutMs, signal })
  if (result.state === 'pass') return { state: 'ready', reason: 'Unsupervised', detail: `${runs}; its probe passes` }
  return { state: 'progressing', reason: 'Unsupervised', detail: `${runs}; ${result.detail}` }
}

/** The readiness of a set of replicas: the worst of their states, with each reason after the name of its replica. */
function summarize(replicas: readonly ObservedReplica[]): Readiness {
  for (const state of worstFirst) {
    const found = replicas.filter((replica) => replica.readiness.state === state)
    const [first] = found
    if (first === undefined) continue
    return {
      ...first.readiness,
      detail: found.map((replica) => `${replica.name}: ${replica.readiness.detail}`).join('\n'),
      sinceMs: Math.min(...found.map((replica) => replica.readiness.sinceMs)),
    }
  }
  const sinceMs = Math.max(0, ...replicas.map((replica) => replica.readiness.sinceMs))
  return withCondition({
    state: 'ready',
    reason: 'Ready',
    detail: `${replicas.length} of ${replicas.length} ready`,
    sinceMs,
  })
}

/** Resident memory of a process and its children in bytes; `undefined` if the system does not report it in `/proc`. */
function residentBytes(pid: number): number | undefined {
  return sumOfTree(pid, (one) => {
    const kibibytes = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${one}/status`, 'utf8'))?.[1]
    return Number(kibibytes ?? 0) * 1024
  })
}

/** A killed process writes no file, so the processes themselves must be checked at this interval. */
const lookMs = 1_000

/** Observations of a home: the current one, then each that differs from the previous one, until `signal` aborts. */
export async function* watchHome(home: Home, signal: AbortSignal): AsyncGenerator<Observation> {
  ensureHome(home)
  const directories = [home.desired, home.status, home.supervisor]
  let last = ''
  for await (const _ of directoryChanges(directories, lookMs, signal)) {
    const observation = await observeHome(home, signal).catch((error: unknown) => {
      if (!signal.aborted) throw error
    })
    if (observation === undefined) return
    const shown = withoutMeasurements(observation)
    if (shown === last) continue
    last = shown
    yield observation
  }
}

/** The part of an observation that is compared: without times and memory usage. */
function withoutMeasurements(observation: Observation): string {
  return JSON.stringify(observation, (key, value: unknown) =>
    key === 'atMs' || key === 'memoryBytes' || key === 'sinceMs' ? undefined : value,
  )
}
