import { refuseLaterFormats } from '@windlass/target/stored-record'
import { type Changed, type ChangeOptions, openChange, runAndVerify } from '../../change/change.ts'
import { type ChangeContext, cancellable, type HeldChangeContext, holding } from '../../change/change-context.ts'
import { conclude } from '../../change/conclude.ts'
import { holdLocks } from '../../change/hold-locks.ts'
import type { DraftOptions, Ending } from '../../change/intent.ts'
import { checkDraft, planAndCheck } from '../../change/plan-and-check.ts'
import type { Plan } from '../../plan/plan.ts'
import { pruneReleases } from '../../records/history.ts'
import { readPreviousVersions } from '../../records/previous-versions.ts'
import { afterOrdinaryStarts } from '../../safety/data/migration-rule.ts'
import { pullFirst } from '../../safety/release/image-rule.ts'
import { checkStoresFirst } from '../../safety/release/placeholder-rule.ts'
import { noConsents } from '../../store/consent.ts'
import { buildFirst } from './build-first.ts'
import { endRelease } from './end-release.ts'
import { decideOnRollback, failureOf, recordFailure } from './failed-release.ts'
import { gatherFacts } from './gather-facts.ts'
import { awaitHaltHeights } from './halt-height.ts'
import { planFromState } from './plan-from-state.ts'
import type {
  DeployResult,
  PrecautionFacts,
  ReleaseDraft,
  ReleaseEnd,
  ReleaseIntent,
  ReleaseProposal,
} from './release-context.ts'
import { rollBack } from './roll-back.ts'
import { rerunEvent } from './rollback-jobs.ts'
import { recordRelease, sameRelease, settingsOf } from './start-run.ts'
import { unchangedRelease } from './unchanged-release.ts'

/**
 * Deploys a release, or the earlier one that `windlass rollback` names, under the lock of the stack. A dry run only plans and checks it.
 *
 * Throws before changing anything if the stack is locked (`ROLLOUT_LOCKED`), or if the planner or a safety rule refuses
 * the release. If the lock is lost later, stops immediately and throws the reason.
 */
export function runRelease<IsDryRun extends boolean = false>(
  context: ChangeContext,
  intent: ReleaseIntent,
  options?: ChangeOptions<IsDryRun>,
): Promise<Changed<Plan, ReleaseEnd, IsDryRun>>
export function runRelease(
  context: ChangeContext,
  intent: ReleaseIntent,
  { consents = noConsents, isDryRun = false }: ChangeOptions = {},
): Promise<DeployResult> {
  if (isDryRun) return previewRelease(context, intent, { consents, isDryRun })
  return holdLocks([context], intent, async (hold) => {
    const held = holding(context, hold)
    const result = await releaseInOrder(held, intent, { consents, isDryRun })
    const { reruns = [] } = result
    if (reruns.length === 0) return result
    // A failed rollback is tried again with the jobs that it had skipped.
    context.emit(rerunEvent(reruns, context.clock.nowMs()))
    return runRelease(held, intent.withReruns(reruns), { consents })
  })
}

/** Takes a release through its stages: prepare, plan, check, record, run, verify, decide, roll back. */
async function releaseInOrder(held: HeldChangeContext, intent: ReleaseIntent, options: DraftOptions) {
  const planning = cancellable(held)
  const proposal: ReleaseProposal = await afterOrdinaryStarts(planning, async () => {
    const facts = await gatherFacts(planning, intent, options).finally(() => refuseLaterFormats(held.target.records))
    const draft = await planFromState(facts)
    return checkDraft(planning, draft, options)
  })
  await takePrecautions(planning, intent, proposal)
  const opened = await openChange(held, intent, proposal)
  await pruneHistory(held, intent)
  const same = sameRelease(intent, proposal)
  if (same) return unchangedRelease(held, intent, { ...proposal, running: same })

  const run = await recordRelease(held, intent, proposal)
  const ran = await runAndVerify(opened, settingsOf(run))
  await run.facts.flush()

  let ending: Ending<ReleaseEnd>
  const failed = failureOf(run, ran.trace)
  if (failed) {
    const decision = await decideOnRollback(failed)
    ending = await recordFailure(failed, decision === 'undo' ? await rollBack(failed) : decision)
  } else ending = await endRelease(run, ran.trace)
  return { plan: run.plan, ...ending.result, verdict: await conclude(ran, intent, ending) }
}

/** Plans and checks a release. The precautions only say what they would do. */
async function previewRelease(context: ChangeContext, intent: ReleaseIntent, options: DraftOptions) {
  const proposal = await planAndCheck<Plan, ReleaseDraft>(context, intent, options)
  const notes: string[] = []
  await runPrecautions(intent, proposal, {
    changeContext: context,
    isDryRun: true,
    say: (line) => void notes.push(line),
  })
  const { plan } = proposal
  return { state: 'planned', plan: { ...plan, warnings: [...notes, ...plan.warnings] } } as const
}

/** Asks for confirmations, builds, waits for the right moment and takes backups, before anything that runs is changed. */
async function takePrecautions(held: HeldChangeContext, intent: ReleaseIntent, proposal: ReleaseProposal) {
  if (proposal.plan.operations.length > 0) await held.hold.open()
  await runPrecautions(intent, proposal, {
    changeContext: held,
    isDryRun: false,
    say: (line) => intent.options.say?.(line),
  })
}

async function runPrecautions(
  { options: { confirmations = [], precautions = [], dueUpgrade } }: ReleaseIntent,
  { draft: { facts, backupPlan }, plan, consents }: ReleaseProposal,
  how: Pick<PrecautionFacts, 'changeContext' | 'isDryRun' | 'say'>,
): Promise<void> {
  if (plan.obstacles.length > 0) return
  const usual = dueUpgrade ? [] : [...confirmations, checkStoresFirst, buildFirst, pullFirst, awaitHaltHeights]
  for (const precaution of [...usual, ...precautions])
    await precaution({ ...facts, ...how, plan, backupPlan, consents })
}

async function pruneHistory({ locked }: HeldChangeContext, { wanted, options }: ReleaseIntent): Promise<void> {
  const { keepReleases: keep = 20 } = options
  const destination = wanted.intent.kind === 'rollback' ? [wanted.intent.to] : []
  await pruneReleases({
    ...locked,
    keep,
    spared: [...destination, ...(await readPreviousVersions(locked, wanted, keep))],
  })
}
