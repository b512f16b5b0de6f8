import { unstrippedRouteWarnings } from '@windlass/stack/node-routes'
import { storedStack } from '@windlass/stack/stored-stack'
import { comparableDescription } from '@windlass/stack/without-folders'
import { canonicalJson } from '@windlass/target/canonical-json'
import type { DescribedRelease } from '@windlass/target/holders-of'
import type { Observation } from '@windlass/target/observation'
import type { ChangeContext } from '../../change/change-context.ts'
import type { Begun, Draft, DraftOptions, Settled } from '../../change/intent.ts'
import { observeChains } from '../../findings/observe-chains.ts'
import { releaseOperations } from '../../plan/operation-effect.ts'
import type { Operation, Plan } from '../../plan/plan.ts'
import { planRelease } from '../../plan/release/plan-release.ts'
import { removalPhase } from '../../plan/release/plan-removal.ts'
import { failedBefore } from '../../plan/replica-state.ts'
import { withResumed } from '../../plan/resource/outside-stops.ts'
import { untestedPodWarnings } from '../../plan/resource/test-pod-rules.ts'
import { isFormerPolicy } from '../../plan/transition/former-policies.ts'
import { FactRecorder, readEarlierFacts } from '../../records/fact-recorder.ts'
import {
  adoptedIn,
  adoptedResources,
  currentRelease,
  expectedRelease,
  lastDeployed,
  pruneReleases,
  readHistory,
  readUsableReleases,
  type UsableHistory,
  unfinishedReleases,
} from '../../records/history.ts'
import { changedBy, type Release } from '../../records/release.ts'
import { forgetRestoredJobs } from '../../records/restored-jobs.ts'
import type { Checked } from '../../safety/check-plan.ts'
import { keptStops } from '../../safety/kept-stops.ts'
import { arrivingKeyWarnings } from '../../safety/keys/attester-starts.ts'
import { findClientSwitches } from '../../safety/keys/client-switch.ts'
import { findHandovers } from '../../safety/keys/handovers.ts'
import { changedKeyWarnings } from '../../safety/keys/new-keys.ts'
import { readSituation } from '../../safety/read-situation.ts'
import { haltAfter } from '../../safety/release/halt-rules.ts'
import { pullFirst } from '../../safety/release/image-rule.ts'
import { checkStoresFirst } from '../../safety/release/placeholder-rule.ts'
import type { DueUpgrade } from '../../safety/release/release-facts.ts'
import { releaseRules } from '../../safety/release/release-rules.ts'
import type { Situation } from '../../safety/situation.ts'
import { returnWarnings } from './abandoned-canary.ts'
import { buildFirst, servicesWithoutBuild } from './build-first.ts'
import { withBackupStep } from './data/backup-steps.ts'
import { planBackups } from './data/plan-backups.ts'
import { fallbackRelease, recoverRelease, runsWhole, stoppedFallback } from './fallback-release.ts'
import { awaitHaltHeights } from './halt-height.ts'
import { impatientProbes } from './impatient-probes.ts'
import { mixedVersionWarnings, withOutageWarning } from './outage-warnings.ts'
import { findOutputJobs, sparedAmong, withOutputJobs } from './output-jobs.ts'
import { planJobs } from './plan-jobs.ts'
import { startRelease } from './record-release.ts'
import type { LockedContext, Preparation, ReleaseEnd, WantedRelease } from './release-context.ts'
import { restorableRelease } from './restorable-release.ts'
import { resumedStops } from './resumed-stops.ts'
import { begunRelease } from './run-release.ts'
import { settledObservation } from './settled-observation.ts'
import { takenBackWarnings } from './taken-back.ts'
import { unchangedRelease } from './unchanged-release.ts'

export interface RollOutOptions {
  /**
   * `applied` returns once everything is applied: a failure is not rolled back, and what the release no longer contains stays
   * until it is verified. `verified` is the default.
   */
  readonly until?: 'applied' | 'verified' | undefined
  /** Roll back to the last good release if this one fails; the default. */
  readonly rollbackOnFailure?: boolean
  /** Steps that run before the builds. `preparations` run after them. */
  readonly confirmations?: readonly Preparation[]
  readonly preparations?: readonly Preparation[]
  /** Whether to plan backups of the data that the release may migrate. The preparation `backupFirst` takes those that precede it. */
  readonly backsUp?: boolean | undefined
  /** Shows what the release waits for before it begins. */
  readonly say?: ((line: string) => void) | undefined
  /** The watcher has seen the chains of this upgrade halt, so that the release need not wait for that. */
  readonly dueUpgrade?: DueUpgrade
  /** The ids of resources whose data this change has restored. Such a release is not rolled back. */
  readonly restored?: readonly string[] | undefined
  /** A rollback runs the jobs of these components, although they are assumed to migrate. */
  readonly reruns?: readonly string[]
  /** Whether changed jobs keep their outputs instead of running again. */
  readonly keepsOutputs?: boolean | undefined
  /** Jobs that always keep their outputs, because they are returning to the version that wrote them. */
  readonly revertedJobs?: readonly string[] | undefined
  /** Time limit for all operations together. */
  readonly timeoutMs?: number | undefined
  /**
   * Remove every workload, except its data, before it is applied. Nothing serves meanwhile, and lost replicas are given
   * up.
   */
  readonly recreate?: boolean
  /**
   * Whether this release resumes a stopped one. If so, a failure leaves the working components running, whereas a
   * failed first release is removed entirely.
   */
  readonly continues?: ((stopped: Release) => boolean) | undefined
  /** Whether the release starts what was stopped through Docker, unless that may sign. */
  readonly resumes?: boolean
  /** Number of releases that the history keeps; by default 20. */
  readonly keepReleases?: number
}

/** Plans a release from the current state. A release whose command was killed is taken over. */
export async function draftRelease(
  changeContext: ChangeContext,
  wanted: WantedRelease,
  options: RollOutOptions & DraftOptions,
): Promise<Draft<Plan, ReleaseEnd>> {
  const { target, clock, signal } = changeContext
  const { rendered, description } = wanted
  const prepared = await planFromState(changeContext, wanted, options)
  const {
    situation,
    history: { releases },
  } = prepared
  const { observation } = situation
  const chains = once(() => observeChains({ target, clock, signal, rendered, observation }))
  const running = expectedRelease(releases)
  // Chains may already follow the rules of a later, unfinished release instead of those of the current one.
  const restorable = running && (await restorableRelease({ current: running, releases, observation, chains }))
  const { timeoutMs, dueUpgrade } = options
  const current = restorable?.release
  const facts = {
    changeContext,
    situation,
    rendered,
    description,
    observation,
    releases,
    chains,
    current,
    timeoutMs,
    dueUpgrade,
    followsRestore: options.restored !== undefined,
  }
  const backupPlan = options.backsUp ? await planBackups({ ...facts, plan: prepared.plan }) : undefined
  const steps = backupPlan?.backups.filter(({ timing }) => timing === 'step') ?? []
  return {
    plan: steps.reduce(withBackupStep, prepared.plan),
    situation,
    rules: releaseRules(facts, wanted.intent),
    mayRunInPart: restoresOthers,
    async prepare(at, plan) {
      const notes: string[] = []
      const { consents, isDryRun, preparations = [] } = options
      const say = (line: string) => (isDryRun ? void notes.push(line) : options.say?.(line))
      if (plan.obstacles.length > 0) return notes
      for (const preparation of dueUpgrade
        ? preparations
        : [
            ...(options.confirmations ?? []),
            checkStoresFirst,
            buildFirst,
            pullFirst,
            awaitHaltHeights,
            ...preparations,
          ])
        await preparation({ ...facts, changeContext: at, plan, backupPlan, consents, isDryRun, say })
      return notes
    },
    begin: (held, plan) =>
      beginRelease({ ...held, environment: wanted.environment }, { ...prepared, plan, wanted }, options),
  }
}

async function beginRelease(
  context: LockedContext,
  prepared: Prepared & { readonly plan: Plan & Checked; readonly wanted: WantedRelease },
  options: RollOutOptions,
): Promise<Begun<ReleaseEnd> | Settled<ReleaseEnd>> {
  const { target, lost } = context
  const {
    plan,
    history: { releases, nextNumber },
    situation: { observation },
    recovered,
  } = prepared
  const { description, file, intent, details } = prepared.wanted
  const { timeoutMs, keepReleases: keep = 20 } = options
  const rollbackTarget = intent.kind === 'rollback' ? intent.to : undefined
  await pruneReleases({ records: target.records, signal: lost, keep, rollbackTarget })
  const running = recovered ? undefined : expectedRelease(releases)
  const unfinished = unfinishedReleases(releases)
  const same =
    running &&
    canonicalJson(comparableDescription(running.description)) === canonicalJson(comparableDescription(description))
  if (same && plan.operations.length === 0 && unfinished.length === 0)
    return unchangedRelease(context, running, { plan, observation })

  await forgetRestoredJobs({ target, signal: lost }, plan.rendered, releases)
  const number = recovered ? recovered.number + 1 : nextNumber
  const operations = releaseOperations(plan.operations)
  const known = { releases, observation, plan, recovered }
  const fallback = stoppedFallback(known, options.continues) ?? fallbackRelease(known)
  const earlier = await readEarlierFacts({ target, signal: lost }, releases, fallback?.release)
  const started = { number, intent, description, rendered: plan.rendered, operations, releases, recovered, details }
  const release = await startRelease(context, { ...started, migrations: earlier.unfinished })
  const facts = new FactRecorder({ ...context, signal: lost }, release, earlier)
  const followsRestore = options.restored !== undefined
  const forward = intent.kind === 'rollback' ? releases : [...releases, release]
  const obstacles = {
    isPastHalt: fallback !== undefined && haltAfter(fallback.release.number, forward) !== undefined,
    followsRestore,
    onlyResumes: fallback?.isContinued,
    isRollbackOff: options.rollbackOnFailure === false || plan.ends === 'applied',
  }
  const current = describedNow(prepared.wanted, releases)
  const run = { ...context, current, file, release, releases, plan, fallback, before: observation, unfinished }
  return begunRelease({ ...run, facts, followsRestore }, { obstacles, timeoutMs, isFirst: !running })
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

interface Prepared {
  readonly plan: Plan
  readonly history: UsableHistory
  readonly situation: Situation
  /** The running state as a release, if the history does not describe it. */
  readonly recovered: Release | undefined
}

async function planFromState(
  context: ChangeContext,
  wanted: WantedRelease,
  options: RollOutOptions & DraftOptions,
): Promise<Prepared> {
  const { target, signal } = context
  const { rendered, description, intent, warnings = [] } = wanted
  const { consents, restored = [], keepsOutputs = false, revertedJobs = [] } = options
  const { records } = target
  const history = await readUsableReleases({ records, signal })
  const { releases } = history
  const current = expectedRelease(releases)
  const unfinished = unfinishedReleases(releases)
  const previous = [current ?? [], unfinished].flat().flatMap((release) => release.rendered.resources)
  const seen = options.resumes
    ? await settledObservation(context, rendered.resources)
    : await target.observe({ wanted: rendered.resources, previous, signal })
  const found = await recoverRelease(
    { ...context, environment: wanted.environment },
    { history, observation: seen, rendered, intent },
  )
  const recovered = found?.release
  // Under `up --watch`, treat an unresponsive program as a bug in the last edit, not as a migration.
  const ignoresMigrations = context.observe?.cutShort !== undefined
  const asSeen = await readSituation(context, { wanted, releases, observation: seen, ignoresMigrations })
  const resumed = options.resumes
    ? await resumedStops(context, asSeen, { wanted: rendered, running: current?.rendered })
    : undefined
  const observation = resumed ? withResumed(seen, resumed.names) : seen
  const situation = { ...asSeen, observation }
  const isBegun =
    intent.kind === 'rollback' &&
    current !== undefined &&
    (runsAhead(rendered, current, observation) || (restored.length > 0 && current.number !== intent.to))
  const rollback = { destination: wanted, current: describedNow(wanted, releases) }
  const { jobs, warningsFor } = await planJobs(context, rollback, { ...options, releases, observation })
  const outputFacts = { target, signal, rendered, releases, observation, forced: jobs.rerunJobs, keepsOutputs }
  const outputJobs = intent.kind === 'rollback' ? [] : await findOutputJobs({ ...outputFacts, revertedJobs })
  const planned = planRelease({
    rendered,
    // The programs of restored data start as they do the first time.
    description: options.restored === undefined ? description : undefined,
    faultyComponent: releases.at(-1)?.failure?.component,
    collisions: findHandovers(situation),
    observation,
    intent,
    earlier: {
      previous: (recovered ?? current)?.rendered,
      leftovers: unfinished.flatMap((release) => release.rendered.resources),
      adopted: new Set([
        ...adoptedResources(releases, observation),
        ...(await adoptedSince(context, releases, wanted)),
      ]),
      failedBefore: failedBefore((recovered ?? currentRelease(releases))?.rendered, observation),
      unproven: new Set([...restored, ...changedBy(unfinished)]),
      keptStops: keptStops(situation, rendered, consents),
      clientSwitches: findClientSwitches(situation, releases),
      sparedJobs: sparedAmong(outputJobs),
      ...jobs,
      stuckServices: [...jobs.stuckServices, ...servicesWithoutBuild(target, rendered, observation)],
    },
    policy: {
      gates: options.until === 'applied' ? 'none' : unfinished.length > 0 || isBegun ? 'all' : 'changed',
      consents: intent.kind === 'rollback' ? new Set([...consents, 'stalled-network']) : consents,
      recreate: options.recreate ?? false,
      // An unfinished release and a machine on which nothing runs need the whole plan.
      only: unfinished.length > 0 || observation.isAllStopped ? undefined : wanted.only,
      owned: consents.has('conflicts') ? 'take' : 'refuse',
    },
  })
  const kept = keepUnverified(withOutputJobs(planned, outputJobs, releases), recovered ?? current, observation)
  const replaced = intent.kind === 'deploy' ? (current ?? lastDeployed(releases)) : undefined
  const takenBack = replaced
    ? await takenBackWarnings({
        records,
        signal,
        running: replaced,
        description,
        intent,
        holder: context.holder,
        kinds: wanted.followsRunning || current === undefined ? ['set'] : undefined,
      })
    : []
  const returned = await returnWarnings({ records, signal }, releases)
  const plan = {
    ...kept,
    warnings: [
      ...(found ? [found.warning] : []),
      ...warnings,
      ...(resumed?.warnings ?? []),
      ...takenBack,
      ...returned,
      ...kept.warnings,
      ...warningsFor(kept),
      ...(options.isDryRun ? untestedPodWarnings(kept, description, observation) : []),
      ...unstrippedRouteWarnings(storedStack(description).components),
      ...mixedVersionWarnings(kept, description),
      ...changedKeyWarnings(situation),
      ...(await arrivingKeyWarnings({ changeContext: context, plan: kept, situation })),
      ...impatientProbes(wanted, lastDeployed(releases)),
    ],
  }
  return { plan: withOutageWarning(plan, description, observation), history, situation, recovered }
}

/** Returns what the user describes now: the stack file, or else the newest release that is not a rollback. */
export function describedNow(wanted: WantedRelease, releases: readonly Release[]): DescribedRelease {
  const newest = [...releases, wanted].findLast(({ intent }) => intent.kind === 'deploy' || intent.kind === 'set')
  const { rendered, description } = newest ?? wanted
  return { rendered, description: wanted.fileDescription ?? description }
}

/** Whether the plan is a rollback that can still restore other workloads than those that the safety rules refuse. */
function restoresOthers({ intent, rendered, operations, obstacles, refusals }: Plan & Checked): boolean {
  const refused = new Set(refusals.map(({ resource }) => resource))
  const components = rendered.resources.filter(({ id }) => refused.has(id)).map(({ component }) => component)
  const restoresOther = ({ kind, component, resource }: Operation) =>
    kind === 'apply' && (!components.includes(component) || resource.startsWith('apps/'))
  return intent.kind === 'rollback' && obstacles.length === refusals.length && operations.some(restoresOther)
}

function once<T>(task: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | undefined
  return () => {
    result ??= task()
    return result
  }
}

/**
 * Drops removals from a plan that will not be verified, because the replacements may not work. The resources of the
 * running release are kept. If that release is not fully running, all observed resources are kept.
 */
function keepUnverified(plan: Plan, running: Pick<Release, 'rendered'> | undefined, observation: Observation): Plan {
  if (plan.ends === 'verified') return plan
  const isProven = running !== undefined && runsWhole(running, { observation, failedBefore: plan.failedBefore })
  const needed = new Set((isProven ? running.rendered : observation).resources.map(({ id }) => id))
  const kept = plan.operations.filter(
    ({ phase, resource }) => phase === removalPhase && (needed.has(resource) || isFormerPolicy(resource)),
  )
  if (kept.length === 0) return plan
  const components = [...new Set(kept.map(({ component }) => component))].toSorted()
  const warning = `Objects of ${components.join(', ')} that the release no longer contains stay until it is verified.`
  return {
    ...plan,
    operations: plan.operations.filter((operation) => !kept.includes(operation)),
    warnings: [...plan.warnings, warning],
  }
}

/** Whether a restore has already started a workload with its wanted revision. The plan does not change it, but must verify it. */
function runsAhead(wanted: Release['rendered'], current: Release, observation: Observation): boolean {
  return observation.resources.some(({ id, digest, replicas }) => {
    const isIn = ({ resources }: Release['rendered']) => resources.some((one) => one.id === id && one.digest === digest)
    return replicas.length > 0 && isIn(wanted) && !isIn(current.rendered)
  })
}
