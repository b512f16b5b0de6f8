import { hiddenValues } from '@windlass/contract/container-settings'
import { canonicalJson } from '@windlass/target/canonical-json'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import type { RecordStore } from '@windlass/target/target'
import { recordBaseline } from '../findings/baseline.ts'
import { observeChains } from '../findings/chain-findings.ts'
import { type Consents, noConsents } from '../plan/consent.ts'
import { fieldDifference } from '../plan/field-difference.ts'
import { type Intent, type Operation, type Plan, refuseObstacles } from '../plan/plan.ts'
import { planRelease } from '../plan/plan-release.ts'
import { removalPhase } from '../plan/plan-removal.ts'
import { failedBefore } from '../plan/replica-state.ts'
import { masked } from '../plan/secrets.ts'
import {
  adoptedIn,
  adoptedResources,
  currentRelease,
  expectedRelease,
  intentText,
  lastDeployed,
  pruneReleases,
  readHistory,
  readUsableReleases,
  type UsableHistory,
  unfinishedReleases,
} from '../releases/history.ts'
import type { Release } from '../releases/release.ts'
import { forgetRestoredJobs } from '../releases/restored-jobs.ts'
import { withLock } from '../releases/with-lock.ts'
import { type Checked, checkPlan, withoutObstructed } from '../safety/check-plan.ts'
import { findHandovers } from '../safety/handovers.ts'
import { afterOrdinaryStarts } from '../safety/migration-rule.ts'
import { readSituation, rememberSigners } from '../safety/read-situation.ts'
import { returnWarnings } from './abandoned-trial.ts'
import { completeAdoption } from './complete-adoption.ts'
import { fallbackRelease, recoverRelease, runsWhole, stoppedFallback } from './fallback-release.ts'
import { haltAfter } from './halt-height.ts'
import { impatientProbes } from './impatient-probes.ts'
import { startRelease } from './record-release.ts'
import type { DeployResult, KeepRules, LockedContext, Precondition, ProcedureOptions } from './release-context.ts'
import { restorableRelease } from './restorable-release.ts'
import { runRelease } from './run-release.ts'
import { upgradeGuard } from './upgrade-guard.ts'

/** Describes what is to run, and why. */
export interface WantedRelease {
  readonly rendered: Rendered
  /**
   * The description that `rendered` comes from, stored with the release for later changes. Plain JSON, without secrets.
   */
  readonly description: unknown
  /** Absolute path of the stack file that it was read from. */
  readonly file?: string | undefined
  readonly intent: Intent
  /** Warnings found before planning; they become part of the plan. */
  readonly warnings?: readonly string[]
}

export interface RollOutOptions {
  /**
   * `planned` changes nothing and takes no lock. `applied` returns once everything is applied: a failure is not rolled
   * back, and what the release no longer contains stays until it is verified. `verified` is the default.
   */
  readonly until?: 'planned' | 'applied' | 'verified'
  /** Roll back to the last good release if this one fails; the default. */
  readonly rollbackOnFailure?: boolean
  readonly consents?: Consents | undefined
  readonly preconditions?: readonly Precondition[]
  /**
   * Keeps a rollback from reverting rules that a chain has already passed; if omitted, a rollback reverts everything.
   */
  readonly keepRules?: KeepRules
  /** Time limit for all operations together. */
  readonly timeoutMs?: number | undefined
  /**
   * Remove every workload, except its data, before it is applied. Nothing serves meanwhile, and lost replicas are given
   * up.
   */
  readonly recreate?: boolean
  /**
   * Whether the release continues one that was stopped. If it fails, what works is then not removed, as that of a first release
   * is.
   */
  readonly continues?: ((stopped: Release) => boolean) | undefined
  /** Number of releases that the history keeps; by default 20. */
  readonly keepReleases?: number
}

/**
 * Brings a release to run, or keeps the previous one: the procedure behind `up`, `deploy`, `set` and `rollback`.
 *
 * Takes the lock, takes over from a release whose command was killed, plans, checks preconditions, records the release,
 * runs the plan, and checks the result. On failure it saves evidence first and then rolls back. Throws, with nothing
 * changed: `ROLLOUT_LOCKED`, `ROLLOUT_ORDER`, `ROLLOUT_QUORUM`, `ROLLOUT_UPGRADE_TOO_SOON`, `ROLLOUT_FIELD_OWNED`,
 * `ROLLOUT_IMMUTABLE`, `ROLLOUT_NAME_TAKEN` and the errors of preconditions. If the lock is lost meanwhile, it stops at
 * once and throws the reason.
 */
export async function rollOut(
  context: ProcedureOptions,
  wanted: WantedRelease,
  options: RollOutOptions = {},
): Promise<DeployResult> {
  if (options.until === 'planned') {
    const { plan } = await afterOrdinaryStarts(context, () => prepare(context, wanted, options))
    return { state: 'planned', plan }
  }
  return withLock({ ...context, task: (lost) => rollOutLocked({ ...context, lost }, wanted, options) })
}

async function rollOutLocked(
  context: LockedContext,
  wanted: WantedRelease,
  options: RollOutOptions,
): Promise<DeployResult> {
  const { signal, lost } = context
  const { description, file, intent } = wanted
  const { keepRules, timeoutMs, keepReleases: keep = 20 } = options
  const rollbackTarget = intent.kind === 'rollback' ? intent.to : undefined
  await pruneReleases({ records: context.target.records, signal: lost, keep, rollbackTarget })
  const planning = { ...context, signal: AbortSignal.any([signal, lost]) }
  const prepared = await afterOrdinaryStarts(planning, () => prepare(planning, wanted, options))
  const { plan, history, observation, recovered } = prepared
  const { releases, nextNumber } = history
  refuseObstacles({ obstacles: plan.obstacles.filter((obstacle) => !plan.refusals.includes(obstacle)) })
  const running = recovered ? undefined : expectedRelease(releases)
  const unfinished = unfinishedReleases(releases)
  const same = running && canonicalJson(running.description) === canonicalJson(description)
  if (same && plan.operations.length === 0 && unfinished.length === 0) {
    const warnings = [...plan.warnings, (await completeAdoption(context.target, running, lost)) ?? []].flat()
    await recordBaseline({ ...context, signal: lost }, running, 'unchanged').catch(() => undefined)
    return { state: 'unchanged', plan: { ...plan, warnings }, release: running }
  }

  await forgetRestoredJobs(planning, plan.rendered, releases)
  const number = recovered ? recovered.number + 1 : nextNumber
  const operations = [...plan.operations]
  const started = { number, intent, description, rendered: plan.rendered, operations, releases, recovered }
  const release = await startRelease(context, started)
  const known = { releases, observation, plan, recovered }
  const fallback = stoppedFallback(known, options.continues) ?? fallbackRelease(known)
  const isPastHalt = fallback !== undefined && haltAfter(fallback.release.number, [...releases, release]) !== undefined
  const rollbackOnFailure = (options.rollbackOnFailure ?? true) && !isPastHalt
  const result = await runRelease(
    {
      ...context,
      file,
      release,
      releases,
      plan,
      fallback,
      before: observation,
      unfinished,
      rollbackOnFailure,
      keepRules,
    },
    timeoutMs,
  )
  // The next command learns the same from the nodes, so a failure here does not fail the release.
  if (result.state === 'deployed') {
    await rememberSigners({ ...context, signal: lost }, result.release, plan.clearance).catch(() => undefined)
    await recordBaseline({ ...context, signal: lost }, release, running ? 'changed' : 'first').catch(() => undefined)
  }
  return result
}

/**
 * Returns the ids of the resources that were adopted after the release to which a rollback returns. They ran without
 * Windlass at that time, so the rollback leaves them to their owners.
 */
async function adoptedSince(
  { target, signal }: ProcedureOptions,
  known: readonly Release[],
  { intent, rendered }: WantedRelease,
): Promise<readonly string[]> {
  if (intent.kind !== 'rollback') return []
  const { releases } = await readHistory({ records: target.records, signal, known })
  const later = releases.filter(({ number }) => number > intent.to)
  return [...adoptedIn(later)].filter((id) => !rendered.resources.some((resource) => resource.id === id))
}

interface Prepared {
  readonly plan: Plan & Checked
  readonly history: UsableHistory
  readonly observation: Observation
  /** The running state as a release, if the history does not describe it. */
  readonly recovered: Release | undefined
}

/** Reads the current state and plans. Throws if the release must not start. */
async function prepare(context: ProcedureOptions, wanted: WantedRelease, options: RollOutOptions): Promise<Prepared> {
  const { target, clock, signal } = context
  const { rendered, description, intent, warnings = [] } = wanted
  const { consents = noConsents, keepRules } = options
  const { records } = target
  const history = await readUsableReleases({ records, signal })
  const { releases } = history
  const observation = await target.observe({ wanted: rendered.resources, signal })
  const found = await recoverRelease(context, { history, observation, rendered, intent })
  const recovered = found?.release
  const current = expectedRelease(releases)
  const unfinished = unfinishedReleases(releases)
  // Under `up --watch`, a program that does not answer is a mistake in the last edit.
  const ignoresMigrations = context.observe?.cutShort !== undefined
  const situation = await readSituation(context, { wanted, releases, observation, ignoresMigrations })
  const isBegun = intent.kind === 'rollback' && current !== undefined && runsAhead(rendered, current, observation)
  const planned = planRelease({
    rendered,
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
    },
    policy: {
      gates: options.until === 'applied' ? 'none' : unfinished.length > 0 || isBegun ? 'all' : 'changed',
      consents: intent.kind === 'rollback' ? new Set([...consents, 'stalled-network']) : consents,
      recreate: options.recreate ?? false,
      owned: consents.has('conflicts') ? 'take' : 'refuse',
    },
  })
  const checked = checkPlan(keepUnverified(planned, recovered ?? current, observation), situation, consents)
  const kept = withoutRefused(checked)
  const isReplaced = current !== undefined && intent.kind === 'deploy'
  const takenBack = isReplaced
    ? await takenBackWarnings({ records, signal, running: current, description, intent })
    : []
  const returned = await returnWarnings({ records, signal }, releases)
  const plan = {
    ...kept,
    warnings: [
      ...(found ? [found.warning] : []),
      ...warnings,
      ...takenBack,
      ...returned,
      ...kept.warnings,
      ...impatientProbes(wanted, lastDeployed(releases)),
    ],
  }
  const chains = once(() => observeChains({ target, clock, signal, rendered, observation }))
  // Chains may already follow the rules of a later, unfinished release instead of those of the current one.
  const restorable = current && (await restorableRelease({ current, releases, observation, chains, keepRules }))
  const guards = [...(consents.has('consensus-risk') ? [] : [upgradeGuard])]
  for (const precondition of [...guards, ...(options.preconditions ?? [])])
    await precondition({
      plan,
      rendered,
      observation,
      releases,
      chains,
      current: restorable?.release,
      migrations: situation.migrations,
    })
  return { plan, history, observation, recovered }
}

/** Throws the refusals of the safety rules, unless the plan is a rollback that can still restore other workloads. */
function withoutRefused(plan: Plan & Checked): Plan & Checked {
  if (plan.refusals.length === 0) return plan
  const rest = withoutObstructed(plan)
  const refused = new Set(plan.refusals.map(({ resource }) => resource))
  const components = plan.rendered.resources.filter(({ id }) => refused.has(id)).map(({ component }) => component)
  const restoresOther = ({ kind, component, resource }: Operation) =>
    kind === 'apply' && (!components.includes(component) || resource.startsWith('apps/'))
  if (plan.intent.kind !== 'rollback' || !rest.operations.some(restoresOther))
    refuseObstacles({ obstacles: plan.refusals })
  return rest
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
  const kept = plan.operations.filter(({ phase, resource }) => phase === removalPhase && needed.has(resource))
  if (kept.length === 0) return plan
  const components = [...new Set(kept.map(({ component }) => component))].toSorted()
  const warning = `Objects of ${components.join(', ')} that the release no longer contains stay until it is verified.`
  return {
    ...plan,
    operations: plan.operations.filter((operation) => !kept.includes(operation)),
    warnings: [...plan.warnings, warning],
  }
}

/** The releases that the same deploy has made so far. */
function earlierParts(intent: Intent, releases: readonly Release[]): readonly Release[] {
  const part = releases.find(({ number }) => intent.kind === 'deploy' && number === intent.completes)
  return part ? [part, ...earlierParts(part.intent, releases)] : []
}

/** Number of earlier good releases that a description is compared with. */
const comparedReleases = 4
const shownFields = 3

/**
 * Warns of each release whose changes a new description takes back, as an older copy of the stack file does, or one that
 * does not know of `windlass scale`.
 */
export async function takenBackWarnings(options: {
  readonly records: RecordStore
  readonly signal: AbortSignal
  readonly running: Release
  readonly description: unknown
  readonly intent: Intent
}): Promise<readonly string[]> {
  const { running, description } = options
  const changes = new Map(fieldDifference({ from: running.description, to: description }).map((one) => [one.path, one]))
  if (running.description === null || changes.size === 0) return []
  const { releases } = await readUsableReleases({ ...options, good: comparedReleases })
  const good = releases.filter(({ status, number }) => status === 'deployed' && number <= running.number)
  const own = earlierParts(options.intent, releases)
  return good.toReversed().flatMap((release, index, newestFirst) => {
    const before = newestFirst[index + 1]
    if (before === undefined || before.description === null || own.includes(release)) return []
    const fields = fieldDifference({ from: before.description, to: release.description })
      .filter(({ path, from }) => changes.has(path) && changes.get(path)?.to === from)
      .filter(({ from, to }) => !isHidden(from) && !isHidden(to))
      .map(({ path }) => path)
      // An upgrade is meant to be removed once it is done.
      .filter((path) => !/^components\.[^.]+\.upgrade\b/.test(path))
    for (const path of fields) changes.delete(path)
    if (fields.length === 0) return []
    const more = fields.length > shownFields ? ` and ${fields.length - shownFields} more` : ''
    const by = release.by.replace(/ \(process \d+\)$/, '')
    return `This takes back what release ${release.number} changed (${intentText(release)}, by ${by}): ${fields.slice(0, shownFields).join(', ')}${more}.`
  })
}

/** A secret or a value from a file of variables says nothing about the age of the stack file. */
function isHidden(value = ''): boolean {
  return value === masked || value.search(hiddenValues) >= 0
}

/** Whether a restore has already started a workload with its wanted revision. The plan does not change it, but must verify it. */
function runsAhead(wanted: Release['rendered'], current: Release, observation: Observation): boolean {
  return observation.resources.some(({ id, digest, replicas }) => {
    const isIn = ({ resources }: Release['rendered']) => resources.some((one) => one.id === id && one.digest === digest)
    return replicas.length > 0 && isIn(wanted) && !isIn(current.rendered)
  })
}
