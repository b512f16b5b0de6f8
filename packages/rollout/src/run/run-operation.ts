import { mayFail } from '@windlass/errors/may-fail'
import type { GateReport } from '@windlass/facts/gate-state'
import { whyNeeded } from '@windlass/facts/quorum'
import { rewindConsentFile } from '@windlass/interfaces/rewind-consent'
import type { Resource } from '@windlass/target/resource'
import { askEarlierNodes } from '../gates/earlier-nodes.ts'
import { awaitedByExits } from '../gates/early-exits.ts'
import type { AnyOperation, AnyOperationOf, VolumeOperation } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import { isSingleNode, membersOf } from '../plan/members.ts'
import type { OperationOf } from '../plan/plan.ts'
import { restoredOrdinals } from '../plan/stops.ts'
import { holdClient, releaseClient } from '../store/held-clients.ts'
import { runAnyGate } from '../traffic/canary-gates.ts'
import { backUpNodes } from './back-up-nodes.ts'
import { volumesOf } from './choose-backups.ts'
import { drillBackup } from './drill-backup.ts'
import { endFailedPods } from './failed-pods.ts'
import { fetchSource } from './fetch-source.ts'
import { awaitsMigrationJob, passMigrationGate } from './migration-attempts.ts'
import { awaitEarlierMigrations, awaitingMigrations } from './migration-waits.ts'
import { awaitController, awaitDrainedPods } from './network-waits.ts'
import type { OperationContext, OperationResult } from './operation-context.ts'
import { type ChangeOperation, changeWaits } from './operation-waits.ts'
import { awaitQuorum, replacementDecisions, type WaitContext } from './replacement-decision.ts'
import { resetDirectory } from './reset-directory.ts'
import { discardVolumes, exchangeVolumes, fillVolumes } from './volume-operations.ts'

/** Runs one operation. Throws what the target throws, and the reason of a signal that aborted. */
export async function runOperation(operation: AnyOperation, context: OperationContext): Promise<OperationResult> {
  const reportWait = (reason: string) => context.report({ state: 'waiting', reason, isUntimed: true })
  await awaitDrainedPods(operation, { ...context, signal: context.stopSignal }, reportWait)
  switch (operation.kind) {
    case 'apply':
      return runApply(operation, context)
    case 'replace-replica':
      return context.plan.resuming?.includes(operation.id)
        ? runResumption(operation, context)
        : runReplacement(operation, context)
    case 'restart-replica':
      return runReplacement(operation, context)
    case 'remove': {
      const { resource: id, volumes, replicas, givesBack: restores } = operation
      const isCreatedAgain = context.plan.operations.some(({ kind, resource }) => kind === 'apply' && resource === id)
      const signal = context.abandonSignal
      const removal = context.target.remove({ id, volumes, replicas, restores, isCreatedAgain, signal })
      const left = await reporting(operation, context, removal)
      return left.length === 0 ? { state: 'done' } : { state: 'done', left }
    }
    case 'stop-replicas':
    case 'start-replicas':
      return runStopOrStart(operation, context)
    case 'grow-volumes':
      return runGrowth(operation, context)
    case 'gate':
      return awaitsMigrationJob(operation, context)
        ? passMigrationGate(operation, context, () => passGate(operation, context))
        : passGate(operation, context)
    default:
      await runOnVolumes(operation, context)
      return { state: 'done' }
  }
}

/** Runs an operation on volumes. These can take hours and are resumable, so an interruption aborts all but an exchange. */
async function runOnVolumes(operation: VolumeOperation, context: OperationContext): Promise<unknown> {
  const { target, plan, clock, stopSignal, abandonSignal } = context
  const report = (reason: string) => context.report({ state: 'waiting', reason })
  const work = { target, rendered: plan.rendered, component: operation.component, report, signal: stopSignal }
  switch (operation.kind) {
    case 'back-up':
      return context.backUp
        ? context.backUp(operation, { ...work, clock })
        : backUpNodes({ ...work, clock }, operation.resource, plan.beforeRelease)
    case 'fill-volumes':
      if (operation.restore.source?.kind === 'sibling') await untilSpared(operation, context)
      return operation.restore.source
        ? fetchSource(operation.restore, work, plan.fetching)
        : fillVolumes(operation, work)
    case 'discard-volumes':
      return discardVolumes('restore', work)
    case 'exchange-volumes':
      if (operation.keepsQuorum) await untilSpared(operation, context)
      if (operation.keeps && operation.direction === 'restore') await rememberIdentities(operation, context)
      return exchangeVolumes(operation, { ...work, signal: abandonSignal })
    case 'reset-directory':
      return resetDirectory(operation, { ...work, signal: abandonSignal }, plan.awaitedHeight)
    case 'mark-copies':
      return volumesOf(target).markActive({ ...work, cluster: operation.cluster })
    case 'drill':
      return drillBackup(operation, { ...work, clock, abandonSignal })
  }
}

function untilSpared(operation: AnyOperation, context: OperationContext): Promise<void> {
  const report = (reason: string) => context.report({ state: 'waiting', reason })
  return awaitQuorum(operation, { ...context, signal: context.stopSignal }, report)
}

async function runApply(operation: OperationOf<'apply'>, context: OperationContext): Promise<OperationResult> {
  const { rendered } = context.plan
  const resource = operation.version ?? rendered.resources.find((candidate) => candidate.id === operation.resource)
  if (!resource) return { state: 'failed', detail: `${operation.resource} is not part of the release` }
  const serving = operation.replicas === 'all' ? await quorumTakenByApply(resource, context) : undefined
  if (serving) return { state: 'failed', detail: `${serving}: deploy again to replace them one by one` }
  const workload = rendered.workloads.find((candidate) => candidate.resource === resource.id)
  if (isSingleNode(workload) && operation.effect !== 'create') await untilSpared(operation, context)
  if (operation.replicas === 'all') await allowRewind(operation, { ...context, signal: context.stopSignal })
  await rememberNodes(operation, context)
  const { replicas, takes = [], joins: adopts, hasRun } = operation
  const signal = context.abandonSignal
  const runsAgain = context.plan.rerunJobs?.includes(resource.id)
  const keepsOutputs = context.plan.keptJobs?.includes(resource.id)
  const stopped = context.plan.keptStops
    ?.filter((stop) => stop.resource === resource.id)
    .map(({ ordinal, by }) => ({ ordinal, guardsKey: by === 'key-guard', isHeld: by === 'vote-guard' }))
  const apply = (version: Resource) =>
    context.target.apply({
      resource: version,
      replicas,
      takes,
      adopts,
      hasRun,
      migration: context.migrationJobs?.get(resource.id),
      runsAgain,
      keepsOutputs,
      acceptsNewData: context.plan.startsEmpty?.includes(resource.id),
      stopped,
      signal,
    })
  await reporting(operation, context, apply(resource))
  await awaitController(operation, { ...context, signal })
  return endFailedPods(resource, context, apply)
}

/** Records the state of a chain's nodes before its first change, for later comparison. */
async function rememberNodes(
  { resource, component }: Pick<AnyOperation, 'resource' | 'component'>,
  { plan, target, clock, stopSignal: signal, earlierNodes }: OperationContext,
): Promise<void> {
  const spec = chainGateOf(plan.rendered.workloads.find((workload) => workload.resource === resource))
  if (spec === undefined || spec.source === 'ethereum' || earlierNodes === undefined || earlierNodes.has(resource))
    return
  earlierNodes.set(resource, await askEarlierNodes({ target, clock, signal, component, spec }, resource))
}

/** Records each node's key and first block, which must survive a data exchange. Later blocks may have been the problem. */
async function rememberIdentities(operation: AnyOperation, context: OperationContext): Promise<void> {
  await rememberNodes(operation, context)
  const nodes = [...(context.earlierNodes?.get(operation.resource) ?? [])].map(([ordinal, node]) => {
    const hashes = Object.fromEntries(Object.entries(node.hashes).filter(([height]) => height === '1'))
    return [ordinal, { ...node, hashes }] as const
  })
  if (nodes.length > 0) context.earlierNodes?.set(operation.resource, new Map(nodes))
}

async function runResumption(
  operation: OperationOf<'replace-replica'>,
  context: OperationContext,
): Promise<OperationResult> {
  const choice = { id: operation.resource, ordinals: [operation.ordinal], signal: context.abandonSignal }
  await reporting(operation, context, context.target.startReplicas(choice))
  return { state: 'done' }
}

async function runStopOrStart(
  operation: AnyOperationOf<'stop-replicas' | 'start-replicas'>,
  context: OperationContext,
): Promise<OperationResult> {
  const { target, abandonSignal: signal } = context
  const stored = { records: target.records, signal }
  const stores = operation.kind === 'stop-replicas' ? operation.stores : undefined
  if (stores) await holdClient(stored, { ...operation, stores })
  else if (operation.kind === 'stop-replicas') await untilSpared(operation, context)
  const choice = { id: operation.resource, ordinals: operation.replicas.map(({ ordinal }) => ordinal), signal }
  const change =
    operation.kind === 'stop-replicas'
      ? target.stopReplicas({ ...choice, guardsKey: operation.guardsKey })
      : target.startReplicas(choice)
  await reporting(operation, context, change)
  if (!stores) await releaseClient(stored, operation)
  return { state: 'done' }
}

async function runGrowth(operation: OperationOf<'grow-volumes'>, context: OperationContext): Promise<OperationResult> {
  const { plan, target, abandonSignal: signal } = context
  const resource = plan.rendered.resources.find((candidate) => candidate.id === operation.resource)
  if (!resource) return { state: 'failed', detail: `${operation.resource} is not part of the release` }
  await reporting(operation, context, target.growVolumes({ resource, signal }))
  return { state: 'done' }
}

/**
 * Why a workload that is updated one by one must not be applied at once; `undefined` if it may be. That was planned
 * because none of its replicas served; since then they may have recovered by themselves.
 */
async function quorumTakenByApply(resource: Resource, context: OperationContext): Promise<string | undefined> {
  const { plan, target, stopSignal } = context
  const workload = plan.rendered.workloads.find((candidate) => candidate.resource === resource.id)
  if (workload?.rolling.kind !== 'one-at-a-time') return undefined
  const { quorum } = workload.rolling
  const { resources } = await target.observe({ signal: stopSignal })
  const observed = resources.find(({ id }) => id === resource.id)
  const serving = observed?.replicas.filter(({ readiness }) => readiness.state === 'ready') ?? []
  const ordinals = serving.filter(({ digest }) => digest !== resource.digest).map(({ ordinal }) => ordinal)
  const need = whyNeeded({ members: membersOf(workload, observed), quorum }, { ordinals, outcome: 'removed' })
  if (need === undefined) return undefined
  return `${serving.length} replicas of ${workload.component} are serving again`
}

async function runReplacement(
  operation: AnyOperationOf<'replace-replica' | 'restart-replica'>,
  context: OperationContext,
): Promise<OperationResult> {
  const { target, stopSignal, abandonSignal: signal } = context
  const { resource: id, ordinal } = operation
  const wait = migrationWaitOf(context)
  // A replica that compose calls unhealthy is planned to be replaced by the same revision. Its gate waits for it instead.
  if ((await wait?.migrations.find(wait, id))?.some((one) => one.ordinal === ordinal)) return { state: 'done' }
  if (wait) await awaitEarlierMigrations(operation, context.plan, wait)
  for await (const decision of replacementDecisions(operation, { ...context, signal: stopSignal })) {
    if (decision.state === 'waiting') {
      context.report(decision)
      continue
    }
    if (decision.state === 'fail') return { state: 'failed', detail: decision.reason }
    if (decision.state === 'unneeded') return { state: 'skipped', reason: decision.reason }
    await rememberNodes(operation, context)
    if (operation.kind === 'restart-replica') return runRestart(operation, context)
    await allowRewind(operation, { ...context, signal: stopSignal })
    const isHalted = context.plan.halted?.has(id)
    const keepsStrategy = !context.plan.rendered.workloads.some(({ resource }) => resource === id)
    const acceptsNewData = context.plan.startsEmpty?.includes(id)
    const migration = context.migrationJobs?.get(id)
    const replica = { id, ordinal, isHalted, keepsStrategy, acceptsNewData, migration, signal }
    await reporting(operation, context, target.replaceReplica(replica))
    return { state: 'done' }
  }
  stopSignal.throwIfAborted()
  return { state: 'failed', detail: 'the target stopped reporting changes' }
}

function migrationWaitOf({ target, clock, stopSignal: signal, migrations, timeoutMs, report }: OperationContext) {
  return migrations && { target, clock, signal, migrations, report, hasTimeout: timeoutMs !== undefined }
}

async function runRestart(
  operation: AnyOperationOf<'restart-replica'>,
  context: OperationContext,
): Promise<OperationResult> {
  const { target, abandonSignal: signal } = context
  const { resource: id, ordinal, name, task } = operation
  if (task === undefined) {
    const surges = context.plan.surging?.includes(id)
    const migration = context.migrationJobs?.get(id)
    await reporting(operation, context, target.restartReplica({ id, ordinal, name, surges, migration, signal }))
    return { state: 'done' }
  }
  const text = [task.id, ...task.words].join(' ')
  // The node goes on with its task without this command, which need not wait for it when it is interrupted.
  const work = target.runTask({ id, ordinal, name, text, signal: context.stopSignal })
  const [end, ...output] = (await reporting(operation, context, work)).split('\n')
  if (end === `${task.id} 0`) return { state: 'done' }
  return { state: 'failed', detail: `Cannot ${task.words[0]} ${name}, which starts again: ${output.join('\n').trim()}` }
}

/** A change that takes longer than this is reported with what it waits for. */
const quickMs = 1_000

/** Reports what a change in progress waits for, until it ends. */
async function reporting<Result>(
  operation: ChangeOperation,
  context: OperationContext,
  change: Promise<Result>,
): Promise<Result> {
  const { clock, abandonSignal } = context
  const ended = new AbortController()
  const signal = AbortSignal.any([ended.signal, abandonSignal])
  const follow = async () => {
    await clock.sleep({ ms: quickMs, signal })
    for await (const verdict of changeWaits(operation, { ...context, signal })) {
      if (signal.aborted) return
      context.report(verdict)
    }
  }
  // A target that cannot be watched does not fail the change.
  follow().catch(mayFail())
  try {
    return await change
  } finally {
    ended.abort()
  }
}

/**
 * Finds a replacement that Kubernetes has undone, and that a gate would wait for forever. Until its last pod is
 * replaced, a StatefulSet recreates deleted pods at the old revision.
 */
async function undoneReplacement(
  { resource, scope }: OperationOf<'gate'>,
  { facts }: GateReport,
  context: OperationContext,
) {
  if (scope.kind !== 'replicas' || facts?.kind !== 'replicas') return undefined
  const old = facts.replicas.find(({ state, current }) => state === 'ready' && !current)
  if (old === undefined) return undefined
  const { resources } = await context.target.observe({ signal: context.stopSignal })
  const replica = resources.find(({ id }) => id === resource)?.replicas.find(({ name }) => name === old.name)
  return context.plan.operations
    .filter((other) => other.kind === 'replace-replica')
    .find((other) => other.resource === resource && other.ordinal === replica?.ordinal)
}

/** Whether a plan creates a resource that takes the place of none. */
function adds({ operations }: OperationContext['plan'], resource: string): boolean {
  const own = operations.filter((one) => one.resource === resource)
  return (
    own.some((one) => one.kind === 'apply' && one.effect === 'create') && !own.some(({ kind }) => kind === 'remove')
  )
}

/** Waits for a gate. `repeats` limits how often an undone replacement is retried. */
async function passGate(
  operation: OperationOf<'gate'>,
  context: OperationContext,
  repeats = 3,
): Promise<OperationResult> {
  const { target, clock, plan, numbers, disputed, keySharers, stopSignal: signal } = context
  const earlier = context.earlierNodes?.get(operation.resource)
  const gate = { target, clock, signal, numbers, earlier, disputed, keySharers, rendered: plan.rendered, operation }
  const wait = migrationWaitOf(context)
  const hasOwnTime = context.deadlines?.gateMs !== undefined || wait?.migrations.isExpected(operation)
  const restored = restoredOrdinals(plan, operation.resource)
  const awaited = hasOwnTime ? undefined : awaitedByExits(plan, operation.resource)
  const judged = runAnyGate({ ...gate, restored, awaitedByExits: awaited, isAdded: adds(plan, operation.resource) })
  const reports = wait?.migrations.concerns(operation) ? awaitingMigrations(judged, { ...wait, operation }) : judged
  for await (const report of reports) {
    if (report.state === 'pass') {
      for (const one of report.unverified ?? [])
        context.onUnverified?.({ ...one, subject: operation.component }, operation)
      return { state: 'done', report }
    }
    context.report(report)
    const { state, reason: detail, excuse, condition } = report
    if (state === 'fail') return { state: 'failed', detail, excuse, condition: condition || undefined }
    const undone = repeats > 0 && (await undoneReplacement(operation, report, context))
    if (!undone) continue
    const again = await runReplacement(undone, context)
    return again.state === 'failed' ? again : passGate(operation, context, repeats - 1)
  }
  signal.throwIfAborted()
  return { state: 'failed', detail: 'the target stopped reporting changes' }
}

/**
 * Passes the user's consent on to the nodes that an operation is about to start, so that they may remove the blocks that
 * contradict their genesis. It lies in their data and not in their settings, which a rollback would bring back.
 */
async function allowRewind(operation: AnyOperation, { plan, target, signal }: WaitContext): Promise<void> {
  const { resource, component } = operation
  const text = plan.clearance?.rewinds?.get(resource)
  if (text === undefined) return
  const { rendered } = plan
  const volumes = volumesOf(target)
  const { replicas = [] } = volumes.withData(rendered).find((one) => one.resource === resource) ?? {}
  const task = { kind: 'write', name: rewindConsentFile, text } as const
  for (const { name, ordinal } of replicas)
    if (operation.kind !== 'replace-replica' || operation.ordinal === ordinal)
      await volumes.workOnData?.({ rendered, component, replica: name, task, report() {}, signal })
}
