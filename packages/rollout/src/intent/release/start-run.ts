import type { Stack } from '@windlass/stack/stack'
import { comparableDescription } from '@windlass/stack/without-folders'
import { canonicalJson } from '@windlass/target/canonical-json'
import type { Observation } from '@windlass/target/observation'
import type { HeldChangeContext } from '../../change/change-context.ts'
import type { RunSettings } from '../../change/trace-run.ts'
import type { Operation, Plan } from '../../plan/plan.ts'
import { strategyOf } from '../../plan/plan-strategy.ts'
import { isRemovedFirst } from '../../plan/release/make-room.ts'
import { removalPhase } from '../../plan/release/plan-removal.ts'
import { FactRecorder, readEarlierFacts } from '../../records/fact-recorder.ts'
import { expectedRelease, lastDeployed, unfinishedReleases } from '../../records/history.ts'
import { Journal } from '../../records/journal.ts'
import { recordMissedHalts } from '../../records/missed-halts.ts'
import { type Release, recordName } from '../../records/release.ts'
import { forgetRestoredJobs } from '../../records/restored-jobs.ts'
import { Migrations } from '../../run/migrations.ts'
import { haltAfter } from '../../safety/release/halt-rules.ts'
import { backUpInRelease } from './data/backup-steps.ts'
import { fallbackRelease, stoppedFallback } from './fallback-release.ts'
import { describedNow } from './gather-facts.ts'
import { startRelease } from './record-release.ts'
import type { ReleaseIntent, ReleaseProposal, ReleaseRun } from './release-context.ts'

/** Returns the running release if the plan has nothing to do, and the stack is described as it was. */
export function sameRelease({ wanted }: ReleaseIntent, { draft, plan }: ReleaseProposal): Release | undefined {
  const { releases } = draft.history
  const running = draft.recovered ? undefined : expectedRelease(releases)
  if (running === undefined || plan.operations.length > 0 || unfinishedReleases(releases).length > 0) return undefined
  const textOf = (description: Stack | undefined) => canonicalJson(comparableDescription(description))
  return textOf(running.description) === textOf(wanted.description) ? running : undefined
}

/** Records a release in the history, and returns its context. Nothing that runs has changed yet. */
export async function recordRelease(
  held: HeldChangeContext,
  { wanted, options }: ReleaseIntent,
  { draft, plan }: ReleaseProposal,
): Promise<ReleaseRun> {
  const { locked } = held
  const { description, file, intent, details, environment } = wanted
  const { history, recovered } = draft
  const { releases } = history
  const before = draft.situation.observation
  await forgetRestoredJobs(locked, plan.rendered, releases)
  const known = { releases, observation: before, plan, recovered }
  const found = stoppedFallback(known, options.continues) ?? fallbackRelease(known)
  const fallback = found && draft.isMixed ? { ...found, isMixed: true } : found
  const earlier = await readEarlierFacts(locked, releases, fallback?.release)
  const context = { ...held, environment }
  const release = await startRelease(context, {
    number: recovered ? recovered.number + 1 : history.nextNumber,
    intent,
    description,
    rendered: plan.rendered,
    operations: [...plan.operations],
    releases,
    recovered,
    details,
    migrations: earlier.unfinished,
  })
  const facts = new FactRecorder(locked, release, earlier)
  await recordMissedHalts(locked, plan, before)
  await facts.flush()

  const followsRestore = options.restored !== undefined
  const forward = intent.kind === 'rollback' ? releases : [...releases, release]
  // Under `up --watch`, an unresponsive program is blamed on the last edit.
  const good = held.observe?.cutShort ? undefined : (lastDeployed(releases) ?? fallback?.release)
  return {
    ...context,
    file,
    release,
    plan,
    current: describedNow(wanted, releases),
    releases,
    fallback,
    before,
    unfinished: unfinishedReleases(releases),
    facts,
    followsRestore,
    obstacles: {
      isPastHalt: fallback !== undefined && haltAfter(fallback.release.number, forward) !== undefined,
      followsRestore,
      onlyResumes: fallback?.isContinued,
      isRollbackOff: options.rollbackOnFailure === false || plan.ends === 'applied',
    },
    movedWorkloads: draft.situation.dataMoves?.map(({ holder }) => holder.resource),
    journal: new Journal({ ...locked, release: release.number }),
    migrations: new Migrations(release, good, before),
    removals: lastRemovals(plan, before),
    keptInUndo: wanted.keptInUndo,
    timeoutMs: options.timeoutMs,
    isFirst: recovered !== undefined || expectedRelease(releases) === undefined,
  }
}

/** Says how the plan of a recorded release runs. */
export function settingsOf(run: ReleaseRun): RunSettings {
  const { plan, release, fallback, facts, removals } = run
  // A change of single components does not answer for what an unfinished release has begun on others.
  const isNamed = ({ component }: Operation) => plan.only?.includes(component) ?? true
  const isConfirmed = plan.ends === 'verified' && plan.refusals.length === 0
  return {
    stage: 'release',
    release,
    previous: lastDeployed(run.releases),
    unfinished: run.unfinished.map((one) => ({ ...one, operations: one.operations.filter(isNamed) })),
    endsChange: run.followsRestore,
    journal: facts.following(run.journal),
    backUp: backUpInRelease,
    facts,
    wayBack: { destination: fallback?.release, obstacles: run.obstacles, movedWorkloads: run.movedWorkloads },
    migrations: run.migrations,
    timeoutMs: run.timeoutMs,
    // When a stopped release is started again, one failure must not keep the other components from starting.
    onFailure: fallback?.isContinued ? 'go-on' : 'stop',
    numbers: { next: release.number, old: fallback?.release.number ?? release.number - 1 },
    postponed: removals,
    confirms: isConfirmed ? { ...plan, left: new Set(removals.map(({ resource }) => resource)) } : undefined,
    // A failure is rolled back only once its evidence is collected.
    evidence: { name: recordName('evidence', release.number), file: run.file },
  }
}

function lastRemovals({ operations, intent }: Plan, before: Observation): readonly Operation[] {
  const observed = new Map(before.resources.map((resource) => [resource.id, resource]))
  return operations.filter(
    ({ phase, resource }) => phase === removalPhase && !isRemovedFirst(strategyOf(intent), observed.get(resource)),
  )
}
