import { mayFail } from '@windlass/errors/may-fail'
import type { ObservedChain } from '@windlass/facts/ask-chains'
import { answeringNodes } from '@windlass/facts/chain-facts'
import { headAgeMs } from '@windlass/facts/chain-problems'
import { isBlockOverdue } from '@windlass/facts/voting-power'
import { hasTrait } from '../findings/causes.ts'
import type { Finding } from '../findings/finding.ts'
import { type SnapshotOptions, takeSnapshot } from '../findings/snapshot.ts'
import { type ReleaseStatusReport, statusWithReleases } from '../findings/status.ts'
import { readActions } from '../records/action-history.ts'
import { brokenOffRelease, expectedRelease, latestRelease } from '../records/history.ts'
import type { Release } from '../records/release.ts'
import type { Verdict } from '../records/verdict-schema.ts'
import { verdictOf } from '../records/verdicts.ts'
import { commandOf } from '../store/command.ts'
import type { TargetContext } from '../store/target-context.ts'
import { openChecksIn } from './open-checks/shown-checks.ts'
import { withOpenChecks } from './open-checks/stored-checks.ts'

/** A chain that gets no blocks. */
interface Halt {
  readonly component: string
  readonly height: number
  readonly forMs: number | undefined
  /** Whether the health counts it. Until then, chance may explain the pause. */
  readonly isCertain: boolean
}

/** The status of a release with the causes of its problems. */
export interface Overview extends ReleaseStatusReport {
  /** The release that has broken off, else the one that runs, else the last one that did. */
  readonly release: Release | undefined
  readonly verdict: Verdict | undefined
  /** Whether the release was removed on purpose, and nothing is left of it. */
  readonly isStopped: boolean
  /** The number of the newest release, if that was rolled back. */
  readonly rolledBack: number | undefined
  readonly halts: readonly Halt[]
}

export async function overviewOf(context: TargetContext & Pick<SnapshotOptions, 'sparesRoutes'>): Promise<Overview> {
  const seen = await takeSnapshot({
    ...context,
    depth: context.sparesRoutes ? 'replicas' : 'everything',
    asksDetectors: true,
    readChecks: openChecksIn,
  })
  const { releases = [] } = seen
  const status = await statusWithReleases(seen, context)
  const brokenOff = brokenOffRelease(releases)
  const release = brokenOff && brokenOff.intent.kind !== 'remove' ? brokenOff : latestRelease(releases)
  const newest = releases.at(-1)
  const { findings, problems } = status
  const stored = release && verdictOf(release)
  const mayHaveRecovered = release && stored?.whyKept !== undefined && seen.unverified
  const current = mayHaveRecovered ? withOpenChecks(stored, release, seen.unverified) : stored
  const verdict =
    current && release && release === brokenOff ? await withoutOutdatedAdvice(current, release, context) : current
  const isEmpty = status.replicas.length === 0 && problems.every(({ cause }) => cause === 'no-release')
  return {
    ...status,
    release,
    verdict,
    isStopped: isEmpty && newest?.status === 'removed' && expectedRelease(releases) === undefined,
    rolledBack: lastRolledBack(releases),
    halts: (seen.chains ?? []).flatMap((chain) => haltOf(chain, findings) ?? []),
  }
}

/** Drops what a failed release has said about its component, if an action such as a resync has changed that since. */
async function withoutOutdatedAdvice(
  verdict: Verdict,
  release: Release,
  { target, signal }: TargetContext,
): Promise<Verdict> {
  const actions = await readActions({ records: target.records, signal }).catch(mayFail({ fallback: [] }))
  const isOutdated = actions.some(
    ({ status, createdAtMs, operations }) =>
      status === 'done' &&
      createdAtMs > release.createdAtMs &&
      operations.some(({ component }) => component === verdict.cause?.component),
  )
  if (!isOutdated) return verdict
  const finish = { kind: 'command', purpose: 'finish the rollback', command: commandOf('rollback') } as const
  return { ...verdict, notes: undefined, next: release.status === 'rollback-failed' ? [finish] : [] }
}

/** An automatic rollback may record its result as a further release. That has a list of what it has `kept`, and the same author. */
function lastRolledBack(releases: readonly Release[]): number | undefined {
  const { intent, by } = releases.at(-1) ?? {}
  const attempt = releases.at(intent?.kind === 'rollback' && intent.kept && by === releases.at(-2)?.by ? -2 : -1)
  return attempt?.status === 'rolled-back' ? attempt.number : undefined
}

function haltOf(chain: ObservedChain, findings: readonly Finding[]): Halt | undefined {
  const { component, facts } = chain
  const own = findings.filter((one) => one.component === component)
  const isCertain = own.some(({ cause, state }) => cause === 'stalled-network' && state === 'unhealthy')
  const height = Math.max(0, ...answeringNodes(facts).map(({ status }) => status.height))
  // The time of the first block is part of the rules.
  const forMs = height > 0 && (headAgeMs(facts) ?? 0) > 0 ? headAgeMs(facts) : undefined
  const isExplained = chain.isAdvancing || own.some((one) => hasTrait(one, 'explains-lag'))
  const isOverdue = height > 0 && isBlockOverdue(chain) && !isExplained
  return isCertain || isOverdue ? { component, height, forMs, isCertain } : undefined
}
