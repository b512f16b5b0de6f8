import { mayFail } from '@windlass/errors/may-fail'
import { systemClock } from '@windlass/facts/clock'
import { alikeKeys, groupInWords, missesInWords, type ValidatorKey } from '@windlass/facts/validator-key'
import { firstLine } from '@windlass/interfaces/log-text'
import { outputsInUse } from '@windlass/rollout/deploy-progress'
import { expectedRelease, latestRelease } from '@windlass/rollout/history'
import { readPublicOutputs } from '@windlass/rollout/public-outputs'
import type { Release } from '@windlass/rollout/release'
import { checksBesideProblems, openChecksIn } from '@windlass/rollout/shown-checks'
import { type ReleaseStatusReport, statusIn, statusOf } from '@windlass/rollout/status'
import { isRisk, unverifiedLine, withCommandWords } from '@windlass/rollout/unverified'
import type { Stack } from '@windlass/stack/stack'
import type { Observation } from '@windlass/target/observation'
import type { Target } from '@windlass/target/target'
import type { Overview } from '../dashboard-state.ts'
import { describedComponents, presentComponents } from './overview-components.ts'
import type { ReleaseLog } from './release-log.ts'
import type { Words } from './rollout-of.ts'

interface OverviewOptions {
  readonly target: Target
  readonly log: ReleaseLog
  readonly allowsChanges: boolean
  /** The stack file that selected the release, if there is one. */
  readonly described: Stack | undefined
  readonly words: Words
  readonly signal: AbortSignal
}

type Show = (early: Overview) => void

/** Time after which a target that shows nothing is asked for the reason. */
const firstLookMs = 4_000

/** Reads the state of the release with every reason, and its components. `show` gets what is known meanwhile. */
export async function readOverview(options: OverviewOptions & { readonly show: Show | undefined }): Promise<Overview> {
  const { target, log, signal, show } = options
  if (show) await lookFirst({ ...options, show })
  const [status, releases] = await Promise.all([
    statusOf({ target, clock: systemClock, signal, depth: 'everything', readChecks: openChecksIn }),
    // An unreadable history is one of the reasons in the health.
    log.read().catch(mayFail({ fallback: [] })),
  ])
  const written = await readPublicOutputs(target, expectedRelease(releases), signal)
  const outputs = outputsInUse(written, expectedRelease(releases))
  signal.throwIfAborted()
  const overview = overviewOf(options, { releases, status })
  return { ...overview, components: overview.components.map((one) => ({ ...one, outputs: outputs?.[one.name] })) }
}

/**
 * Shows the components, then what runs of them, each as soon as it is known. The history and the target are read side by
 * side, and no replica is asked: one that does not answer would keep a new page empty for seconds.
 */
async function lookFirst(options: OverviewOptions & { readonly show: Show }): Promise<void> {
  const { target, log, described, signal, show } = options
  const nothing = overviewOf(options, { releases: [] })
  show(described ? { ...nothing, stack: nameOf(described), components: describedComponents(described) } : nothing)
  const limited = AbortSignal.any([signal, AbortSignal.timeout(firstLookMs)])
  let observation: Observation | undefined
  // If one of them fails, the complete reading says why.
  const observed = target.observe({ isQuick: true, signal: limited }).then(
    (quick) => {
      observation = quick
    },
    () => undefined,
  )
  const releases = await log.recent().catch(mayFail())
  if (releases === undefined) return
  if (observation === undefined && releases.length > 0) show(overviewOf(options, { releases }))
  await observed
  if (observation === undefined) return
  const unread = { chains: undefined, endpoints: undefined, survey: undefined, holder: undefined, gaps: [] }
  const status = statusIn({ atMs: Date.now(), releases, observation, ...unread })
  show({ ...overviewOf(options, { releases, status }), state: 'checking' })
}

function overviewOf(
  { target, allowsChanges, words }: OverviewOptions,
  { releases, status }: { readonly releases: readonly Release[]; readonly status?: ReleaseStatusReport },
): Overview {
  const release = expectedRelease(releases)
  const newest = releases.at(-1)
  const isChanging = newest?.status === 'running'
  // A rollback restores what the running release has, and a removal makes nothing.
  const isMade = isChanging && newest.rollback === undefined && newest.intent.kind !== 'remove'
  const next = isMade ? newest : undefined
  const stack = (next ?? latestRelease(releases))?.description
  const isLocal = stack?.target === 'local'
  const isStopped = status?.health.isStopped
  const notes = status ? [...checksBesideProblems(status.health).map(unverifiedLine), ...status.health.notes] : []
  return {
    target: target.description,
    allowsChanges,
    stack: stack ? nameOf(stack) : undefined,
    release: release?.number,
    isStopped,
    startCommand: isStopped && release === undefined ? words(isLocal ? 'up' : 'deploy') : undefined,
    isChanging: isChanging || undefined,
    deploy: status?.deploy,
    builds: target.builds?.attempts().toReversed(),
    state: status?.health.state ?? 'reading',
    reasons: (status?.problems ?? []).flatMap(({ state, component, replica, cause, facts: reason }) =>
      state === 'healthy'
        ? []
        : { state, component, replica, reason: firstLine(reason), isFailedRelease: cause === 'release-failed' },
    ),
    notes: notes.map((note) => withCommandWords(note, words)),
    hasOpenChecks: status?.health.unverified?.some(isRisk) || undefined,
    checks: (status?.health.areas ?? []).flatMap(({ area, state, detail }) => {
      if (state === 'none' || state === 'unseen' || (isLocal && area === 'namespace')) return []
      return { name: isLocal && area === 'pods' ? 'replicas' : area, isGood: state === 'good', detail }
    }),
    keys: status?.health.keys && keyRows(status.health.keys),
    components: presentComponents({ release, next, status, releases }),
  }
}

function nameOf({ name, environment }: Stack): NonNullable<Overview['stack']> {
  return { name, environment }
}

/** Says for each group of keys what its state is, what it has missed, and what its chain still allows. */
export function keyRows(keys: readonly ValidatorKey[]): NonNullable<Overview['keys']> {
  return alikeKeys(keys).map((group) => {
    const [{ state }] = group
    const { missed, mayMiss } = missesInWords(group)
    const parts = [groupInWords(group), missed && `missed ${missed}`, mayMiss && `may still miss ${mayMiss}`]
    const isWell = state === 'active' && !group.some((key) => key.duties?.isFailing)
    return { isWell, text: parts.filter(Boolean).join(' · ') }
  })
}
