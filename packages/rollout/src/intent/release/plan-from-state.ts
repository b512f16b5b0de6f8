import type { Observation } from '@windlass/target/observation'
import { isInGroup, isProcessSet } from '@windlass/target/resource-id'
import type { Operation, Plan } from '../../plan/plan.ts'
import { planRelease } from '../../plan/release/plan-release.ts'
import { removalPhase } from '../../plan/release/plan-removal.ts'
import { failedBefore } from '../../plan/replica-state.ts'
import { isFormerPolicy } from '../../plan/transition/former-policies.ts'
import { currentRelease } from '../../records/history.ts'
import { changedBy, type Release } from '../../records/release.ts'
import type { Checked } from '../../safety/check-plan.ts'
import { keptStops } from '../../safety/kept-stops.ts'
import { findClientSwitches } from '../../safety/keys/client-switch.ts'
import { findHandovers } from '../../safety/keys/handovers.ts'
import { releaseRules } from '../../safety/release/release-rules.ts'
import { servicesWithoutBuild } from './build-first.ts'
import { withBackupStep } from './data/backup-steps.ts'
import { planBackups } from './data/plan-backups.ts'
import { runsWhole } from './fallback-release.ts'
import type { GatheredFacts } from './gather-facts.ts'
import { sparedAmong, withOutputJobs } from './output-jobs.ts'
import type { ReleaseDraft } from './release-context.ts'
import { withWarnings } from './release-warnings.ts'

/** Plans a release from the gathered facts: its operations, its warnings, and the backups that it takes. */
export async function planFromState(gathered: GatheredFacts): Promise<ReleaseDraft> {
  const { facts, history, recovery, wanted, options } = gathered
  const plan = await withWarnings(gathered, planOperations(gathered))
  const backupPlan = options.backsUp ? await planBackups({ ...facts, plan }) : undefined
  const steps = backupPlan?.backups.filter(({ timing }) => timing === 'step') ?? []
  return {
    plan: steps.reduce(withBackupStep, plan),
    situation: facts.situation,
    rules: releaseRules(facts, wanted.intent),
    mayRunInPart: (rest) => restoresOthers(rest) || startsOthers(rest, facts.observation),
    facts,
    history,
    isMixed: gathered.isMixed,
    recovered: recovery?.release,
    backupPlan,
  }
}

/** Pure. */
function planOperations(gathered: GatheredFacts): Plan {
  const { context, wanted, options, consents, running, unfinished, finishedJobs, outputJobs, adopted } = gathered
  const { situation, observation, releases } = gathered.facts
  const { rendered, description, intent } = wanted
  const { restored = [] } = options
  const { jobs } = gathered.plannedJobs
  const recovered = gathered.recovery?.release
  const isBegun =
    intent.kind === 'rollback' &&
    running !== undefined &&
    (runsAhead(rendered, running, observation) || (restored.length > 0 && running.number !== intent.to))
  const planned = planRelease({
    rendered,
    // The programs of restored data start as they do the first time.
    description: options.restored === undefined ? description : undefined,
    faultyComponent: releases.at(-1)?.failure?.component,
    collisions: findHandovers(situation),
    observation,
    intent,
    earlier: {
      previous: (recovered ?? running)?.rendered,
      leftovers: unfinished.flatMap((release) => release.rendered.resources),
      adopted,
      failedBefore: failedBefore((recovered ?? currentRelease(releases))?.rendered, observation),
      unproven: new Set([...restored, ...changedBy(unfinished)]),
      keptStops: keptStops(situation, rendered, consents),
      clientSwitches: findClientSwitches(situation, releases),
      sparedJobs: new Set([...finishedJobs, ...sparedAmong(outputJobs)]),
      ...jobs,
      stuckServices: [...jobs.stuckServices, ...servicesWithoutBuild(context.target, rendered, observation)],
    },
    policy: {
      gates: options.until === 'applied' ? 'none' : unfinished.length > 0 || isBegun ? 'all' : 'changed',
      consents: intent.kind === 'rollback' ? new Set([...consents, 'stalled-network']) : consents,
      recreate: options.recreate ?? false,
      appliesEdits: intent.kind === 'deploy',
      keepsSecrets: wanted.keepsSecrets,
      only: gathered.only,
      owned: consents.has('conflicts') ? 'take' : 'refuse',
    },
  })
  const keptJobs = finishedJobs.size > 0 ? [...finishedJobs] : undefined
  return keepUnverified(
    withOutputJobs({ ...planned, keptJobs }, outputJobs, releases),
    recovered ?? running,
    observation,
  )
}

/** Whether the plan is a rollback that can still restore other workloads than those that the safety rules refuse. */
function restoresOthers({ intent, rendered, operations, obstacles, refusals }: Plan & Checked): boolean {
  const refused = new Set(refusals.map(({ resource }) => resource))
  const components = rendered.resources.filter(({ id }) => refused.has(id)).map(({ component }) => component)
  const restoresOther = ({ kind, component, resource }: Operation) =>
    kind === 'apply' && (!components.includes(component) || isInGroup(resource, 'apps'))
  return intent.kind === 'rollback' && obstacles.length === refusals.length && operations.some(restoresOther)
}

/** Whether a stopped stack on one machine can start without the components that lack their data. */
function startsOthers({ obstacles, operations }: Plan & Checked, { isAllStopped, resources }: Observation): boolean {
  const isStopped = isAllStopped === true || resources.length === 0
  const startsOther = operations.some(({ kind, resource }) => kind !== 'gate' && isProcessSet(resource))
  return isStopped && startsOther && obstacles.every(({ consent }) => consent === 'new-data')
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
