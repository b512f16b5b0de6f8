import type { Rendered } from '@windlass/target/resource'
import type { ChangeContext } from '../../change/change-context.ts'
import type { DraftOptions } from '../../change/intent.ts'
import { observeChains } from '../../findings/observe-chains.ts'
import { haltUpgradeOf } from '../../plan/chain-gate.ts'
import { outsideStops, replacedReplicas, withResumed } from '../../plan/resource/outside-stops.ts'
import {
  adoptedIn,
  adoptedResources,
  expectedRelease,
  readHistory,
  readUsableReleases,
  unfinishedReleases,
} from '../../records/history.ts'
import { withPresentOthers } from '../../records/present-release.ts'
import type { Release } from '../../records/release.ts'
import { findDataMoves, findStaleStarts } from '../../safety/data/data-moves.ts'
import { findEmptyStarts } from '../../safety/data/empty-starts.ts'
import { readSituation } from '../../safety/read-situation.ts'
import type { ReleaseFacts } from '../../safety/release/release-facts.ts'
import type { EmptyStart, Situation } from '../../safety/situation.ts'
import { unnamedStarts } from '../../safety/unnamed-starts.ts'
import type { DescribedRelease } from '../../store/described-release.ts'
import type { TargetContext } from '../../store/target-context.ts'
import { recoverRelease } from './fallback-release.ts'
import { findFinishedJobs } from './finished-runs.ts'
import { findOutputJobs } from './output-jobs.ts'
import { planJobs } from './plan-jobs.ts'
import type { ReleaseIntent, WantedRelease } from './release-context.ts'
import { restorableRelease } from './restorable-release.ts'
import { settledObservation } from './settled-observation.ts'

export type GatheredFacts = Awaited<ReturnType<typeof gatherFacts>>

/** Reads the history and the target for the plan of a release. A release whose command was killed is taken over. */
export async function gatherFacts(
  context: ChangeContext,
  { wanted, options }: Pick<ReleaseIntent, 'wanted' | 'options'>,
  drafting: DraftOptions,
) {
  const { target, clock, signal } = context
  const { rendered, description, intent } = wanted
  const { keepsOutputs = false, revertedJobs = [], timeoutMs, dueUpgrade } = options
  const stored = await readUsableReleases({ records: target.records, signal })
  const unfinished = unfinishedReleases(stored.releases)
  const previous = [expectedRelease(stored.releases) ?? [], unfinished]
    .flat()
    .flatMap((release) => release.rendered.resources)
  const seen = options.resumes
    ? await settledObservation(context, rendered.resources)
    : await target.observe({ wanted: rendered.resources, previous, signal })
  // A machine on which nothing runs needs the whole plan.
  const only = seen.isAllStopped ? undefined : wanted.only
  const mixed = only && withPresentOthers(stored.releases, seen, only)
  const releases = mixed ?? stored.releases
  const history = { ...stored, releases }
  const running = expectedRelease(releases)
  const recovery = await recoverRelease(
    { ...context, environment: wanted.environment },
    { history: stored, observation: seen, rendered, intent },
    only && running && stored.damaged.length === 0 ? { only, running: running.rendered } : undefined,
  )
  // Under `up --watch`, treat an unresponsive program as a bug in the last edit, not as a migration.
  const ignoresMigrations = context.observe?.cutShort !== undefined
  const asSeen = await readSituation(context, { wanted, releases, observation: seen, ignoresMigrations })
  const resumed = options.resumes
    ? await resumedStops(context, asSeen, { wanted: rendered, running: running?.rendered })
    : undefined
  const observation = resumed ? withResumed(seen, resumed.names) : seen

  const rollback = { destination: wanted, current: describedNow(wanted, releases) }
  const plannedJobs = await planJobs(context, rollback, { ...options, ...drafting, releases, observation })
  const isRollback = intent.kind === 'rollback'
  const runFacts = { wanted, releases, observation, forced: plannedJobs.jobs.rerunJobs }
  const finishedJobs = isRollback ? new Set<string>() : await findFinishedJobs(context, runFacts)
  const outputFacts = { ...runFacts, target, signal, finishedJobs, keepsOutputs, revertedJobs }
  const outputJobs = isRollback ? [] : await findOutputJobs(outputFacts)
  const adopted = new Set([
    ...adoptedResources(releases, observation),
    ...(await adoptedSince(context, releases, wanted)),
  ])

  const isExempt = isRollback || dueUpgrade !== undefined
  const dataMoves = findDataMoves(asSeen, rendered)
  // Only a move needs the releases before the last good one.
  const past = dataMoves.length > 0 ? await readHistory({ records: target.records, signal, known: releases }) : stored
  const emptyStarts = [
    ...findEmptyStarts(asSeen, wanted).map((start) => (isExempt ? asWarning(start) : start)),
    ...findStaleStarts(asSeen, dataMoves, { isRollback, history: past.releases }),
  ]
  const chains = once(() => observeChains({ target, clock, signal, rendered, observation }))
  // Chains may already follow the rules of a later, unfinished release instead of those of the current one.
  const restorable = running && (await restorableRelease({ current: running, releases, observation, chains }))
  const facts: Omit<ReleaseFacts, 'plan'> = {
    changeContext: context,
    situation: { ...asSeen, observation, emptyStarts, dataMoves },
    rendered,
    description,
    observation,
    releases,
    chains,
    current: restorable?.release,
    timeoutMs,
    dueUpgrade,
    followsRestore: options.restored !== undefined,
  }
  return {
    ...drafting,
    context,
    wanted,
    options,
    facts,
    history,
    only,
    isMixed: mixed !== undefined,
    running,
    unfinished,
    recovery,
    resumed,
    plannedJobs,
    finishedJobs,
    outputJobs,
    adopted,
  }
}

function asWarning(start: EmptyStart): EmptyStart {
  return { ...start, isHarmless: true }
}

/** Returns what the user describes now: the stack file, or else the newest release that is not a rollback. */
export function describedNow(wanted: WantedRelease, releases: readonly Release[]): DescribedRelease {
  const newest = [...releases, wanted].findLast(({ intent }) => intent.kind === 'deploy' || intent.kind === 'set')
  const { rendered, description } = newest ?? wanted
  return { rendered, description: wanted.fileDescription ?? description }
}

/**
 * Returns the ids of the resources that were adopted after the release to which a rollback returns. They ran without
 * Windlass at that time, so the rollback leaves them to their owners.
 */
async function adoptedSince(
  { target, signal }: ChangeContext,
  known: readonly Release[],
  { intent, rendered }: WantedRelease,
): Promise<readonly string[]> {
  if (intent.kind !== 'rollback') return []
  const { releases } = await readHistory({ records: target.records, signal, known })
  const later = releases.filter(({ number }) => number > intent.to)
  return [...adoptedIn(later)].filter((id) => !rendered.resources.some((resource) => resource.id === id))
}

function once<T>(task: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | undefined
  return () => {
    result ??= task()
    return result
  }
}

/** Returns the names of the replicas whose stop through Docker a release ends, and says why the others stay stopped. */
async function resumedStops(
  context: TargetContext,
  situation: Situation,
  { wanted, running }: { readonly wanted: Rendered; readonly running: Rendered | undefined },
): Promise<{ readonly names: ReadonlySet<string>; readonly warnings: readonly string[] }> {
  const { free, held } = await unnamedStarts(context, situation)
  // A node that stands below a halt height must not get the new program.
  const { resources } = situation.observation
  const stops = [
    ...outsideStops(resources),
    ...replacedReplicas(resources).filter((one) => !one.isStoppedOutside),
  ].filter(({ resource }) =>
    wanted.workloads.some((one) => one.resource === resource && haltUpgradeOf(one, running) === undefined),
  )
  const names = stops.map(({ name }) => name)
  return {
    names: new Set(names.filter((name) => free.has(name))),
    warnings: names.filter((name) => held.has(name)).map((name) => `${name} stays stopped, because ${held.get(name)}.`),
  }
}
