import { countsPower } from '@windlass/facts/chain-spec'
import { counted } from '@windlass/interfaces/wording'
import { canonicalJson } from '@windlass/target/canonical-json'
import { crashOf, hasCondition } from '@windlass/target/condition'
import { whyPodsAreHeld } from '@windlass/target/object-traits'
import type { ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { readsSettings } from '@windlass/target/pod-traits'
import type { Resource, Workload } from '@windlass/target/resource'
import { processBody } from '@windlass/target/resource-body'
import { isKind, isProcessSet } from '@windlass/target/resource-id'
import { chainGateOf, haltUpgradeOf } from '../chain-gate.ts'
import { changesOnlyBackup, changesSinceApplied, isRenamed, type ResourceStep, subjectOf } from '../plan-context.ts'
import {
  compareReplicas,
  failedExtras,
  type ReplicaComparison,
  replicaCount,
  serves,
  stoppedNotes,
} from '../replica-state.ts'
import { runsForNewSecrets } from './finished-jobs.ts'
import { isHidden, reviewHidden } from './hidden-resources.ts'
import { type ApplyCause, type ChangeStep, operationSequence, type ResourcePlan } from './operation-sequence.ts'
import { resumedOrdinals } from './outside-stops.ts'
import { type ResourceChange, resourceChange } from './resource-change.ts'
import { planRollingUpdate } from './rolling-waves.ts'
import { predecessorOrdinal, skipsTurns, startsBeside } from './service-turns.ts'

export function planResource(options: ResourceStep): ResourcePlan {
  const { context, resource } = options
  if (isHidden(context.observation, resource.id)) {
    reviewHidden(context, resource)
    return { operations: [], exits: options.after }
  }
  const observed = context.observed.get(resource.id)
  const workload = options.workload && { ...options.workload, replicas: replicaCount(options.workload, observed) }
  const change = resourceChange(context, resource, workload)
  const unrepaired = options.workload && failedExtras(options.workload, observed)
  const known = { ...options, workload, change, unrepaired }
  if (change.way === 'leave') return { operations: [], exits: options.after }
  for (const { name, reason } of context.keptStops.filter((stop) => stop.resource === resource.id))
    context.warnings.push(`${name} stays stopped until \`windlass start ${name}\`, because ${reason}.`)
  if (observed?.stopped) {
    context.warnings.push(...stoppedNotes([{ ...observed, component: resource.component }], context.rendered.resources))
    if (change.way === 'recreate' || change.way === 'around-replicas') return refuseRecreation(options)
  }
  // Objects without a `Workload`, such as those of a Helm chart, may be workloads too.
  const runs = observed && (workload || observed.area === 'workloads')
  // Never recreate an adopted resource: its former state could not be restored.
  const recreates = mustEndFirst(options) && runs && !context.adopted.has(resource.id) && !observed.stopped
  if (change.way === 'recreate' || recreates || runsForNewSecrets(options)) return planRecreation(known)
  const crashing = change.drift === undefined ? crashingOnOldSettings(known) : []
  if (crashing.length > 0) return planNewAttempt(known, crashing)
  if (staysFailed(known)) return { operations: [], exits: options.after }
  if (context.heldIds.has(resource.id)) return putBackAroundReplicas(known)
  if (hadFailed(known) && context.restoresServiceFirst) return putBack(known)
  if (startsBeside(known)) return planSideBySide(known)
  if (workload?.rolling.kind === 'in-turn' && workload.replicas > 1 && !skipsTurns(known))
    return planRolling({ ...known, workload, quorum: 1 })
  if (workload?.rolling.kind !== 'one-at-a-time') return planTogether(known)
  // A rollback may return to a release with an upgrade, whose height the chain has long passed.
  const isUpgrade = context.runsOneTimeSteps && haltUpgradeOf(workload, context.previous) !== undefined
  if (observed && (isUpgrade || changesRulesOfStalledChain(options))) return planHaltUpgrade({ ...known, workload })
  const chain = chainGateOf(workload)
  const ignoresPower = chain !== undefined && countsPower(chain) && context.consents.has('quorum-loss')
  return planRolling({ ...known, workload, quorum: ignoresPower ? 0 : workload.rolling.quorum })
}

/**
 * Whether the user forces new consensus rules on a chain that may be stalled; every rollback accepts a stall. All nodes
 * must then change together, because a single updated node would mine blocks that the others reject.
 */
function changesRulesOfStalledChain({ context, resource, workload }: ResourceStep): boolean {
  if (!context.consents.has('stalled-network') || !context.consents.has('consensus-risk')) return false
  const before = context.previous?.workloads.find((one) => one.resource === resource.id)
  if (before === undefined) return false
  if (chainGateOf(before)?.upgradeHeights.join() !== chainGateOf(workload)?.upgradeHeights.join()) return true
  return changesSinceApplied(context, resource).some(({ path }) => path.includes('consensus.upgrades'))
}

/** Whether an update in place is not enough for a workload. */
function mustEndFirst({ context, resource: { id } }: ResourceStep): boolean {
  const { recreate, rerunJobs, stuckServices, clientSwitches } = context
  return (
    recreate || [...rerunJobs, ...stuckServices].includes(id) || clientSwitches.some(({ resource }) => resource === id)
  )
}

/** Refuses to recreate a resource with stopped replicas. The target would forget the stops, and start them. */
function refuseRecreation({ context, resource, after }: ResourceStep): ResourcePlan {
  context.obstacles.push({
    resource: resource.id,
    code: 'ROLLOUT_IMMUTABLE',
    why: `${subjectOf(context, resource)} would be recreated, which would start its stopped replicas`,
    hint: `Run \`windlass start ${resource.component}\` first.`,
  })
  return { operations: [], exits: after }
}

/** Plans to replace all nodes at once, because a halted chain resumes only when most of them run the new program. */
function planHaltUpgrade(options: ChangeStep & { readonly workload: Workload }): ResourcePlan {
  const { context, resource, workload, change } = options
  const observed = context.observed.get(resource.id)
  const comparison = compareReplicas({ resource, workload, observed, restarts: change.restarts })
  const sequence = operationSequence(options)
  const cause = applyCause(options, comparison)
  if (cause) sequence.apply(cause, 'hold')
  sequence.replace({ ordinals: [...comparison.stale, ...comparison.failed], quorum: 0 })
  if (sequence.changes() || !isSettled(options, comparison)) sequence.gate({ kind: 'component' })
  return sequence.end()
}

/** Whether the wanted revision of a resource had failed before. A described workload is repaired, unless it is a scheduled job. */
function hadFailed({ context, resource, workload }: ChangeStep): boolean {
  const isRepaired = workload !== undefined && !hasCondition(context.observed.get(resource.id), 'scheduled-run-failed')
  const staysUnready = hasOnlyLostReadiness(context.observed.get(resource.id), resource.digest)
  return (!isRepaired || staysUnready) && context.failedBefore.get(resource.id) === resource.digest
}

/** Whether a pod of this revision of a Deployment has become unready, and none has failed. A plan replaces only failed pods. */
function hasOnlyLostReadiness(observed: ObservedResource | undefined, digest: string): boolean {
  if (observed === undefined || !isKind(observed.id, 'Deployment')) return false
  const states = observed.replicas.filter((one) => one.digest === digest).map(({ readiness }) => readiness)
  const hasFailedPod = states.some(({ state }) => state === 'failed')
  return !hasFailedPod && states.some(({ condition }) => condition.kind === 'probe-fails' && condition.wasReady)
}

/** Whether the resource had failed before and is not changed by the plan. If so, adds a warning. */
function staysFailed(options: ChangeStep): boolean {
  const { context, resource, change } = options
  const observed = context.observed.get(resource.id)
  const isUnchanged = observed?.digest === resource.digest && change.drift === undefined
  if (!isUnchanged || !hadFailed(options)) return false
  // An earlier attempt of this rollback has not ended the failed version.
  const isOfOtherVersion = (replica: ObservedReplica) => serves(replica) && replica.digest !== resource.digest
  if (context.restoresServiceFirst && observed.replicas.some(isOfOtherVersion)) return false
  const { state, reason, detail } = observed.readiness
  if (state !== 'ready')
    context.warnings.push(
      `${subjectOf(context, resource)} had already failed, and is not changed (${reason}): ${detail}`,
    )
  return true
}

/** Replaces crashing pods. An automatic rollback does not wait for them, because they may have crashed before the release. */
function planNewAttempt(options: ChangeStep, ordinals: readonly number[]): ResourcePlan {
  const sequence = operationSequence(options)
  for (const ordinal of ordinals) sequence.replace({ ordinals: [ordinal], quorum: 0 })
  const isAutomaticRollback = options.context.owned === 'yield'
  if (!isAutomaticRollback) sequence.gate({ kind: 'component' })
  return sequence.end()
}

/** Plans to restore a resource without a gate, because this revision was already failing. `endFailedPods` waits for the other one to go. */
function putBack(options: ChangeStep): ResourcePlan {
  const sequence = operationSequence(options)
  sequence.apply({ reason: 'is put back as it was' }, 'all')
  return sequence.end()
}

/** Restores the description of a resource, and keeps its replicas on the revisions that they run. */
function putBackAroundReplicas(options: ChangeStep): ResourcePlan {
  const sequence = operationSequence(options)
  if (applyCause(options, undefined))
    sequence.apply({ reason: 'is put back as it was, and keeps its replicas' }, 'hold')
  sequence.gate({ kind: 'component' })
  return sequence.end()
}

/** Plans to delete and recreate a resource, keeping its data. */
function planRecreation(options: ChangeStep): ResourcePlan {
  const sequence = operationSequence(options)
  sequence.remove('is removed, to be recreated')
  sequence.apply({ reason: 'is recreated' }, 'all')
  sequence.gate({ kind: 'component' })
  return sequence.end()
}

/** Plans to update all replicas of a resource at once. */
function planTogether(options: ChangeStep): ResourcePlan {
  const { context, resource, workload, change } = options
  const observed = context.observed.get(resource.id)
  const comparison = workload && compareReplicas({ resource, workload, observed, restarts: change.restarts })
  const stale = comparison?.stale.length ?? 0
  const sequence = operationSequence(options)
  const cause =
    applyCause(options, comparison) ??
    (stale > 0 ? { reason: `has ${counted(stale, 'replica')} on another revision` } : undefined)

  if (cause) sequence.apply(cause, 'all')
  sequence.replace({ ordinals: withResumedOf(observed, comparison?.failed ?? []), quorum: 0 })
  if (sequence.changes() || !isSettled(options, comparison)) sequence.gate({ kind: 'component' })
  return sequence.end()
}

/**
 * Plans to start the new version alongside the old one, and then stop the old one. Waits in between, even with
 * `--wait false`.
 */
function planSideBySide(options: ChangeStep): ResourcePlan {
  const sequence = operationSequence({ ...options, context: { ...options.context, gates: 'changed' } })
  const reason = `the other version of ${options.resource.component} serves until this one has proven itself`
  sequence.apply({ reason: 'changes beside the version that serves' }, 'hold')
  sequence.gate({ kind: 'replicas', ordinals: [0], moved: [0] })
  sequence.replace({ ordinals: [predecessorOrdinal], quorum: 0, reason })
  return sequence.end()
}

/** Adds the stopped replicas that the release resumes, because applying a resource does not start them. */
function withResumedOf(observed: ObservedResource | undefined, ordinals: readonly number[]): readonly number[] {
  return [...new Set([...ordinals, ...resumedOrdinals(observed)])]
}

/** Plans a rolling update of a workload. */
function planRolling(
  options: ChangeStep & {
    readonly workload: Workload
    readonly quorum: number
    /** Ordinals of failed replicas that are not repaired. */
    readonly unrepaired: ReadonlySet<number> | undefined
  },
): ResourcePlan {
  const { context, resource, workload, quorum, change, unrepaired = new Set() } = options
  const observed = context.observed.get(resource.id)
  const comparison = compareReplicas({ resource, workload, observed, restarts: change.restarts, unrepaired })
  const rolling = planRollingUpdate({
    workload,
    quorum,
    comparison,
    mayLoseQuorum: context.consents.has('quorum-loss'),
  })
  const sequence = operationSequence(options)
  const cause = applyCause(options, comparison)

  if (rolling.kind === 'start-together') {
    if (cause || comparison.stale.length > 0) sequence.apply(cause ?? { reason: 'has no replica that serves' }, 'all')
    // Applying a resource does not restart a node for an edit.
    const edited = observed?.replicas.filter(({ editedFiles }) => editedFiles).map(({ ordinal }) => ordinal) ?? []
    sequence.replace({ ordinals: withResumedOf(observed, [...rolling.replace, ...edited]), quorum: 0 })
    if (sequence.changes() || !isSettled(options, comparison)) sequence.gate({ kind: 'component' })
    return sequence.end()
  }

  if (!changesOnlyBackup(changesSinceApplied(context, resource))) context.warnings.push(...rolling.warnings)
  const { waves, quorumServes } = rolling
  const pending = new Set(waves.flat())
  const takesServing = comparison.serving.some((ordinal) => pending.has(ordinal))
  if (takesServing && quorumServes && !context.consents.has('stalled-network')) sequence.gate({ kind: 'network' })
  if (cause) sequence.apply(cause, 'hold')
  if (waves.length === 0) {
    if (sequence.changes() || !isSettled(options, comparison)) sequence.gate({ kind: 'component' })
    return sequence.end()
  }
  // Every gate also covers the replicas that need no replacement. New replicas must pass a gate before an old one is
  // replaced. If the quorum has to be restored first, they are gated together with the wave that restores it.
  let settled = Array.from({ length: workload.replicas }, (_, ordinal) => ordinal).filter((o) => !pending.has(o))
  if (comparison.missing.length > 0 && quorumServes)
    sequence.gate({ kind: 'replicas', ordinals: settled, moved: [...comparison.missing] })
  for (const wave of waves) {
    sequence.replace({ ordinals: wave, quorum: rolling.quorum })
    settled = [...settled, ...wave].toSorted((a, b) => a - b)
    sequence.gate({ kind: 'replicas', ordinals: settled, moved: [...wave] })
  }
  return sequence.end()
}

/** Says why a resource is applied, or returns `undefined` if the applied version is right. */
function applyCause(step: ChangeStep, comparison: ReplicaComparison | undefined): ApplyCause | undefined {
  const { context, resource, change } = step
  const observed = context.observed.get(resource.id)
  if (!observed) return creationCause(step)
  const isRemoved = observed.digest === ''
  if (change.way === 'around-replicas' || (isRemoved && comparison && comparison.serving.length > 0))
    return { reason: 'is recreated around its replicas' }
  if (isRemoved) return { reason: 'was deleted and is recreated' }
  if (change.drift !== undefined) return { reason: change.drift }
  if (observed.digest !== resource.digest) return comparison ? updateCause(change) : { reason: 'changes' }
  if (isRenamed(context, resource)) return { reason: `is renamed from ${observed.component} to ${resource.component}` }
  if (!comparison)
    return observed.readiness.state === 'failed' ? { reason: `failed: ${observed.readiness.detail}` } : undefined
  if (comparison.missing.length > 0) return { reason: `lacks ${counted(comparison.missing.length, 'replica')}` }
  if (comparison.extra.length > 0) return { reason: `has ${counted(comparison.extra.length, 'replica')} too many` }
  return undefined
}

/** Says why a resource is applied that is no part of the release yet. */
function creationCause({ context, resource, workload, change }: ChangeStep): ApplyCause {
  if (change.adopts) return { reason: 'exists already and is adopted by the release' }
  const holder = context.differences.get(resource.id)?.holder.kind
  if (holder === 'others' || holder === 'another-release') return { reason: 'exists already and cannot be adopted' }
  // One machine remembers its completed jobs after `down`.
  const isLocalJob = workload?.rolling.kind === 'once' && isProcessSet(resource.id)
  const runsOnce = isLocalJob && processBody(resource.body).schedule === undefined
  const reason = runsOnce ? 'is created, and runs unless this version has completed before' : 'is created'
  return { reason, effect: 'create' }
}

function updateCause({ restarts }: ResourceChange): ApplyCause {
  if (restarts) return { reason: 'changes, and its replicas restart', effect: 'restart' }
  return { reason: restarts === undefined ? 'changes' : 'changes without restarting its replicas' }
}

/** Whether there is nothing to wait for. */
function isSettled(step: ChangeStep, comparison: ReplicaComparison | undefined): boolean {
  const { context, resource } = step
  if (context.gates === 'all' || changesFacts(step)) return false
  return comparison ? comparison.starting.length === 0 : context.observed.get(resource.id)?.readiness.state === 'ready'
}

/** Whether the requests or credentials for querying a custom chain have changed. That restarts no node, but needs a gate. */
function changesFacts({ context, workload }: ChangeStep): boolean {
  const earlier = context.previous?.workloads.find(({ component }) => component === workload?.component)
  const [before, now] = [earlier, workload].map((one) => one?.gates.find((gate) => gate.kind === 'chain')?.custom)
  if (before === undefined || now === undefined) return false
  return canonicalJson([before.requests, before.auth ?? null]) !== canonicalJson([now.requests, now.auth ?? null])
}

/**
 * The ordinals of the crashing pods of an unchanged adopted workload whose settings the plan changes. That may be their repair,
 * which the kubelet would try only minutes later. The highest comes first, because a replacement renumbers the younger pods.
 */
function crashingOnOldSettings({ context, resource, workload }: ResourceStep): readonly number[] {
  const observed = context.observed.get(resource.id)
  if (
    workload ||
    !isKind(resource.id, 'Deployment', 'StatefulSet', 'DaemonSet') ||
    observed?.digest !== resource.digest
  )
    return []
  // The successor of a held pod could get a template that its owner has not released to it.
  if (whyPodsAreHeld(resource.body) !== undefined) return []
  const crashing = observed.replicas.filter((replica) => crashOf(replica)?.phase === 'looping')
  const isNewSetting = ({ id, digest }: Resource) =>
    context.observed.get(id)?.digest !== digest && readsSettings(resource, id)
  if (crashing.length === 0 || !context.rendered.resources.some(isNewSetting)) return []
  return crashing.map(({ ordinal }) => ordinal).toReversed()
}
