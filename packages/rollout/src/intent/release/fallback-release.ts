import type { Observation, ObservedResource } from '@windlass/target/observation'
import { type Rendered, versionsOf } from '@windlass/target/resource'
import type { ChangeContext } from '../../change/change-context.ts'
import type { Operation, Plan } from '../../plan/plan.ts'
import { planRelease } from '../../plan/release/plan-release.ts'
import { removalPhase } from '../../plan/release/plan-removal.ts'
import { withPossibleNeeds } from '../../plan/release/resource-order.ts'
import { isFormerPolicy } from '../../plan/transition/former-policies.ts'
import { workloadsOf } from '../../plan/workloads.ts'
import {
  adoptedIn,
  appliedRelease,
  currentRelease,
  lastDeployed,
  type UsableHistory,
  unfinishedReleases,
} from '../../records/history.ts'
import { withComponentsOf } from '../../records/present-release.ts'
import type { Release } from '../../records/release.ts'
import { rollbackTarget } from '../../records/rollback-destination.ts'
import { verified } from '../../records/verdict-schema.ts'
import { observedState, servingRevisions } from './observed-state.ts'
import type { Fallback } from './release-context.ts'

interface FallbackOptions {
  /** The recent history, oldest first. */
  readonly releases: readonly Release[]
  /** Observed before the plan runs. */
  readonly observation: Observation
  readonly plan: Plan
  /** The running state, if the history does not describe it: then it is the rollback target. */
  readonly recovered: Release | undefined
}

/**
 * Chooses the release to roll back to if `plan` fails. This is the last good release, or a later unverified one that is
 * fully running. If no release was ever verified, an applied one is used regardless of its state.
 *
 * A rollback removes only what the failed release created. The fallback therefore also includes any other existing
 * resources, such as those of unfinished or unrecorded releases. Returns `undefined` if nothing exists.
 */
export function fallbackRelease(options: FallbackOptions): Fallback | undefined {
  const { releases, observation, recovered } = options
  if (recovered) return { release: recovered, isMixed: false }
  const release = recordedFallback(options)
  const adopted = adoptedIn(unfinishedReleases(releases))
  const beside = observation.resources.filter(
    (observed) => !adopted.has(observed.id) && !(release && restores(release, observed)),
  )
  const known = { applied: [], releases: releases.toReversed().map(({ rendered }) => rendered) }
  const found = observedState({ resources: beside }, known)
  const newest = release ?? releases.at(-1)
  if (found.resources.length === 0 || newest === undefined) return release && { release, isMixed: false }
  const ids = new Set(found.resources.map(({ id }) => id))
  const { resources = [], workloads = [] } = release?.rendered ?? {}
  const mixed: Rendered = {
    resources: withPossibleNeeds([...resources.filter(({ id }) => !ids.has(id)), ...found.resources]),
    workloads: [...workloads.filter(({ resource }) => !ids.has(resource)), ...found.workloads],
  }
  return { release: { ...newest, rendered: mixed }, isMixed: true }
}

/** The last good release, if `down` or a power cut has stopped it since, and `continues` accepts it. */
export function stoppedFallback(
  options: FallbackOptions,
  continues: ((stopped: Release) => boolean) | undefined,
): Fallback | undefined {
  const { releases, observation, plan, recovered } = options
  const release = recovered || appliedRelease(releases) ? undefined : lastDeployed(releases)
  if (release === undefined || !continues?.(release)) return undefined
  const isWanted = ({ rendered }: Release) => versionsOf(rendered) === versionsOf(plan.rendered)
  if (!currentRelease(releases)) return { release, isMixed: true, isContinued: isWanted(release) }
  // A power cut leaves no record. Nothing serves after it, unless an earlier attempt has started a part of the stack.
  const attempts = unfinishedReleases(releases)
  const isDown = observation.resources.every(({ replicas }) => servingRevisions({ replicas }).size === 0)
  if (![release, ...attempts].every(isWanted) || !(isDown || attempts.length > 0)) return undefined
  const fallback = fallbackRelease(options)
  return fallback && { ...fallback, isContinued: true }
}

/**
 * Whether a rollback restores the resource as the release describes it: if the release has seen it serve, or if no other
 * revision of it serves now.
 */
function restores({ rendered, status }: Release, { id, replicas }: ObservedResource): boolean {
  if (status === 'deployed' && workloadsOf(rendered).some(({ resource }) => resource === id)) return true
  const recorded = rendered.resources.find((resource) => resource.id === id)
  const serving = servingRevisions({ replicas })
  return recorded !== undefined && (serving.size === 0 || serving.has(recorded.digest))
}

/** Picks the fallback from the history. If the plan only verifies an applied release, that release cannot be its own fallback. */
function recordedFallback({ releases, observation, plan }: FallbackOptions): Release | undefined {
  const changes = plan.operations.some(({ kind }) => kind !== 'gate')
  const seen = { observation, failedBefore: plan.failedBefore }
  return rollbackTarget({ releases }, { runsWhole: (applied) => changes && runsWhole(applied, seen) })
}

/** Whether everything that the release contains runs as described, whatever else is there. */
export function runsWhole(
  { rendered }: Pick<Release, 'rendered'>,
  { observation, failedBefore }: Pick<Plan, 'failedBefore'> & { readonly observation: Observation },
): boolean {
  const { operations } = planRelease({
    rendered,
    // The observed differences refer to the state wanted next, not to this release.
    observation: { ...observation, differences: [] },
    intent: { kind: 'deploy' },
    earlier: {
      // Resources that had failed before and that no release changes do not count against the applied release.
      failedBefore,
    },
    policy: { consents: new Set(['quorum-loss']) },
  })
  return operations.every(({ phase }) => phase === removalPhase)
}

/**
 * Describes the running state as a release of its own if the recent history does not, because records were lost or damaged, or
 * kubectl has brought an earlier version back; else returns `undefined`. That release has no `description`, since its source is
 * unknown. `warning` tells in the plan why the history has no such release.
 */
export async function recoverRelease(
  context: ChangeContext & Pick<Release, 'environment'>,
  /** `rendered` determines how the replicas of resources with the same id are updated. */
  seen: { readonly history: UsableHistory; readonly observation: Observation } & Pick<Plan, 'rendered' | 'intent'>,
  scope?: RecoveryScope,
): Promise<{ readonly release: Release; readonly warning: string } | undefined> {
  const { target, clock, environment, holder, signal } = context
  const { history, rendered, intent } = seen
  const { releases, damaged, nextNumber } = history
  const own = seen.observation.resources.filter(({ component }) => scope?.only.includes(component) ?? true)
  const observation = { ...seen.observation, resources: own }
  const isDamaged = damaged.length > 0 && observation.resources.length > 0
  if (!isDamaged && !hasUnrecorded({ observation, releases, rendered }, intent)) return undefined

  const found = observedState(observation, {
    applied: (await target.applied({ signal })).filter(({ id }) => !isFormerPolicy(id)),
    releases: [rendered, ...releases.toReversed().map(({ rendered }) => rendered)],
  })
  const { resources, workloads } = scope ? withComponentsOf(found, scope.running, scope.only) : found
  const release: Release = {
    number: nextNumber,
    status: 'deployed',
    intent: { kind: 'deploy' },
    environment,
    description: undefined,
    rendered: { resources: withPossibleNeeds(resources).map(({ trialOf: _, ...lasting }) => lasting), workloads },
    by: holder,
    createdAtMs: clock.nowMs(),
    finishedAtMs: clock.nowMs(),
    operations: [],
    paragraph:
      'There was no record of the running release, so this one was created from the running state. A failed release is rolled back to it.',
    // It has passed no check.
    verdict: { ...verified, outcome: 'not-verified' },
  }
  return { release, warning: lossWarning(history) }
}

/** A change of single components recovers only these. It takes the others from the `running` release, and so leaves them alone. */
interface RecoveryScope {
  readonly only: readonly string[]
  readonly running: Rendered
}

interface Known {
  readonly releases: readonly Release[]
  readonly rendered: Rendered
}

/** Whether a resource was applied that no release of the history contains. */
function hasUnrecorded(
  { observation, ...known }: Known & { readonly observation: Observation },
  intent: Plan['intent'],
): boolean {
  // A canary's temporary resources are recorded only in the operations of its release.
  const versions = known.releases.flatMap(({ rendered, operations, rollback }) => [
    ...rendered.resources,
    ...[...operations, ...(rollback?.operations ?? [])].flatMap(
      (operation) => (operation.kind === 'apply' && operation.version) || [],
    ),
  ])
  // The destination of a rollback is on record too, and a restore may have started parts of it already.
  if (intent.kind === 'rollback') versions.push(...known.rendered.resources)
  const recorded = new Set(versions.map(({ id, digest }) => `${id} ${digest}`))
  return observation.resources.some(
    (seen) => seen.digest !== '' && !recorded.has(`${seen.id} ${seen.digest}`) && !isLeftOver(seen, known),
  )
}

/** Whether a release could not remove the resource, and the next one does not change it: no record of it is needed. */
function isLeftOver({ id, digest }: ObservedResource, { releases, rendered }: Known): boolean {
  const wanted = rendered.resources.find((resource) => resource.id === id)
  const isRemoval = ({ kind, resource }: Operation) => kind === 'remove' && resource === id
  return (wanted?.digest ?? digest) === digest && releases.some(({ operations }) => operations.some(isRemoval))
}

function lossWarning({ releases, damaged }: UsableHistory): string {
  const undo = 'If this release fails, the current state is restored.'
  if (releases.length > 0 && damaged.length === 0)
    return `A version runs here that no recent release contains, as after \`kubectl rollout undo\`. ${undo}`
  const records = damaged.map(({ record }) => record).join(', ')
  const what = records === '' ? 'The release history is missing' : `The release history cannot be read (${records})`
  return `${what}, so there is no record of what runs here. ${undo}`
}
