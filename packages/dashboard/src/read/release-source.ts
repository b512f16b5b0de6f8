import { readRelease } from '@windlass/rollout/history'
import { readReleaseDetails } from '@windlass/rollout/release-details'
import { readVerdicts } from '@windlass/rollout/verdicts'
import type { Stack } from '@windlass/stack/stack'
import type { Target } from '@windlass/target/target'
import type { DashboardSource } from '../answers.ts'
import { ProjectAbis } from '../decode/project-abis.ts'
import { ActionReader } from './action-reader.ts'
import { AddressHistories } from './address-histories.ts'
import { ChainReader } from './chain-reader.ts'
import { type AskDetector, DetectorReader } from './detector-reader.ts'
import { readBackups } from './read-backups.ts'
import { readLogs } from './read-logs.ts'
import { readOverview } from './read-overview.ts'
import { compareReleases, readReleaseDetail, releaseRows } from './read-releases.ts'
import { ReleaseLog } from './release-log.ts'
import type { Words } from './rollout-of.ts'
import { RolloutReader } from './rollout-reader.ts'
import { searchChain } from './search-chain.ts'
import { TrafficReader } from './traffic-reader.ts'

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
  /** The answers that change something, or that only the command can give. */
  readonly answers: Omit<DashboardSource['answers'], 'backups' | 'search' | 'logs' | 'release' | 'comparison'>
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
  const detectors = new DetectorReader(askDetector)
  const histories = new AddressHistories()
  const abis = new ProjectAbis(options.projectDirectories)
  return {
    live: {
      overview: (signal, show) => readOverview({ ...options, log, signal, show }),
      rollout: async (signal) => rollouts.read(await log.read(), signal),
      traffic: (signal) => traffic.read(Date.now(), signal),
      chains: async (signal) => chains.read(await log.running(), signal),
      detectors: async (signal) => detectors.read(await log.running(), signal),
      async releases(signal) {
        const stored = { records, signal }
        return releaseRows(...(await Promise.all([log.read(), readVerdicts(stored), readReleaseDetails(stored)])))
      },
      actions: (signal) => actions.read(signal),
      task,
    },
    answers: {
      search: async (question, signal) =>
        searchChain({ target, release: await log.running(), histories, abis, ...question, signal }),
      backups: async (_, signal) => readBackups(target, await log.running(), signal),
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
