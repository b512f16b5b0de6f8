import { describeError } from '@windlass/errors/describe-error'
import { timedLogText } from '@windlass/interfaces/log-text'
import { readRelease } from '@windlass/rollout/history'
import type { Release } from '@windlass/rollout/release'
import type { Stack } from '@windlass/stack/stack'
import type { Target } from '@windlass/target/target'
import type { Answers, DashboardSource } from '../answers.ts'
import type { Traffic } from '../dashboard-state.ts'
import { ProjectAbis } from '../decode/project-abis.ts'
import { ActionReader } from './action-reader.ts'
import { AddressHistories } from './address-histories.ts'
import { ChainReader } from './chain-reader.ts'
import { type AskDetector, DetectorReader } from './detector-reader.ts'
import { readOverview } from './read-overview.ts'
import { compareReleases, readReleaseDetail, releaseRows } from './read-releases.ts'
import { ReleaseLog } from './release-log.ts'
import type { Words } from './rollout-of.ts'
import { RolloutReader } from './rollout-reader.ts'
import { searchChain } from './search-chain.ts'

/** Reads what the page shows from a target: the history, what runs, the chains and the detectors. */
export function releaseSource(options: {
  readonly target: Target
  /** The stack file that selected the release, if there is one. */
  readonly described: Stack | undefined
  /** Where the ABIs of compiled contracts are looked for. */
  readonly projectDirectories: readonly string[]
  readonly allowsChanges: boolean
  readonly task: DashboardSource['live']['task']
  readonly askDetector: AskDetector
  /** Throws unless the page may change something. */
  readonly refuseUnlessAllowed: () => void
  /** The answers that change something, or that only the command can give. */
  readonly answers: Omit<DashboardSource['answers'], 'backups' | 'label' | 'search' | 'logs' | 'release' | 'comparison'>
  readonly words: Words
  readonly signal: AbortSignal
}): DashboardSource {
  const { target, task, askDetector, words } = options
  const { records } = target
  const log = new ReleaseLog({ records, signal: options.signal })
  const rollouts = new RolloutReader(options)
  const actions = new ActionReader(target)
  const traffic = new TrafficReader(target)
  const chains = new ChainReader(target)
  const detectors = new DetectorReader(target, askDetector)
  const histories = new AddressHistories()
  const abis = new ProjectAbis(options.projectDirectories)
  return {
    live: {
      overview: (signal, show) => readOverview({ ...options, log, signal, show }),
      rollout: async (signal) => rollouts.read(await log.read(), signal),
      traffic: (signal) => traffic.read(Date.now(), signal),
      chains: async (signal) => chains.read(await log.running(), signal),
      detectors: async (signal) => detectors.read(await log.running(), signal),
      releases: async () => releaseRows(await log.read()),
      actions: (signal) => actions.read(signal),
      task,
    },
    answers: {
      search: async (question, signal) =>
        searchChain({ target, release: await log.running(), histories, abis, ...question, signal }),
      backups: async (_, signal) => readBackups(target, await log.running(), signal),
      async label(label, signal) {
        options.refuseUnlessAllowed()
        await detectors.label(await log.running(), label, signal)
      },
      logs: (question, signal) => readLogs(target, question, signal),
      release: ({ number }, signal) => readReleaseDetail({ target, number, words, signal }),
      async comparison({ from, to }, signal) {
        const read = async (number: number) => (await readRelease({ records, number, signal })).release
        return compareReleases(...(await Promise.all([read(from), read(to)])))
      },
      ...options.answers,
    },
  }
}

/** Finds the last usable backup of each component. It starts no pod, because the page may only read. */
async function readBackups(
  { volumes }: Pick<Target, 'volumes'>,
  release: Release | undefined,
  signal: AbortSignal,
): Promise<Answers['backups']['answer']> {
  if (volumes === undefined || release === undefined) return []
  const { rendered } = release
  const rows = volumes.backedUp(rendered).map(async ({ component, places }) => {
    const from = places.find((place) => place === 'snapshot' || volumes.listsWithoutPod)
    try {
      if (from === undefined) {
        const atMs = await volumes.lastScheduledBackupMs?.(component, signal)
        return atMs === undefined ? { component, problem: 'has no scheduled backup yet' } : { component, atMs }
      }
      const found = await volumes.listBackups({ rendered, component, from, isApplied: true, report() {}, signal })
      return { component, atMs: found.find(({ problem }) => problem === undefined)?.atMs }
    } catch (error) {
      return { component, problem: `unknown: ${describeError(error).message}` }
    }
  })
  return await Promise.all(rows)
}

/** More would not fit into a dialog, and `windlass logs` has them. */
const shownLines = 500
/** A merged log takes fewer lines of each replica, so that a talkative one leaves room for the others. */
const mergedLines = 100

/** Reads the latest lines of one replica, or those of several in the order of their times. */
async function readLogs(
  target: Pick<Target, 'logs'>,
  { component, replica, previous }: Answers['logs']['question'],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const request = { previous, follow: false, signal }
  const nowMs = Date.now()
  if (component !== undefined && replica !== undefined) {
    const own = target.logs({ ...request, component, replica, tailLines: shownLines })
    return Array.fromAsync(own, (line) => timedLogText(line, nowMs))
  }
  const all = { ...request, tailLines: mergedLines }
  const lines = await Array.fromAsync(target.logs(component === undefined ? all : { ...all, component }))
  const latest = lines.toSorted((one, other) => (one.timeMs ?? 0) - (other.timeMs ?? 0)).slice(-shownLines)
  const width = Math.max(0, ...latest.map((line) => line.replica.length))
  return latest.map((line) => `${line.replica.padEnd(width)}  ${timedLogText(line, nowMs)}`)
}

type LoggingTarget = { readonly routes?: Pick<NonNullable<Target['routes']>, 'clientResponses'> | undefined }

const minuteMs = 60_000
const shownMinutes = 60

/** The responses of one minute, by route. */
type Counts = Map<string, { requests: number; errors: number }>

/** Counts the responses that clients have got in the last hour. After its first reading, it reads only the latest minutes. */
export class TrafficReader {
  readonly #target: LoggingTarget
  /** The counts by the start of their minute. */
  #minutes = new Map<number, Counts>()
  #readAtMs = 0

  constructor(target: LoggingTarget) {
    this.#target = target
  }

  async read(nowMs: number, signal: AbortSignal): Promise<Traffic | null> {
    const firstMs = startOfMinute(nowMs) - (shownMinutes - 1) * minuteMs
    // A response is logged a moment after its time, so the end of the last reading may have been incomplete.
    const sinceMs = Math.max(firstMs, startOfMinute(this.#readAtMs - 5_000))
    const responses = (await this.#target.routes?.clientResponses?.(signal, sinceMs)) ?? []
    const minutes = new Map([...this.#minutes].filter(([atMs]) => atMs >= firstMs && atMs < sinceMs))
    for (const { atMs, backend, route = backend, status } of responses) {
      if (atMs < sinceMs) continue
      const counts: Counts = minutes.get(startOfMinute(atMs)) ?? new Map()
      const { requests, errors } = counts.get(route) ?? { requests: 0, errors: 0 }
      counts.set(route, { requests: requests + 1, errors: errors + Number(status >= 500) })
      minutes.set(startOfMinute(atMs), counts)
    }
    this.#minutes = minutes
    this.#readAtMs = nowMs
    return trafficOf(minutes, nowMs)
  }
}

function startOfMinute(atMs: number): number {
  return Math.floor(atMs / minuteMs) * minuteMs
}

/** Leaves out the time before the first response, because the log may have been rotated then. */
function trafficOf(minutes: ReadonlyMap<number, Counts>, nowMs: number): Traffic | null {
  const timesMs: number[] = []
  for (let atMs = Math.min(...minutes.keys()); atMs <= nowMs; atMs += minuteMs) timesMs.push(atMs)
  if (timesMs.length === 0) return null
  const names = new Set([...minutes.values()].flatMap((counts) => [...counts.keys()]))
  const routes = [...names].toSorted().map((name) => {
    const counts = timesMs.map((atMs) => minutes.get(atMs)?.get(name))
    return { name, requests: counts.map((one) => one?.requests ?? 0), errors: counts.map((one) => one?.errors ?? 0) }
  })
  return { timesMs, routes }
}
