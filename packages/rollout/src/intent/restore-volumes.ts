import { mayFail } from '@windlass/errors/may-fail'
import type { Stack } from '@windlass/stack/stack'
import type { Rendered } from '@windlass/target/resource'
import type { BackedUpComponent } from '@windlass/target/volumes'
import { type ChangeOptions, change } from '../change/change.ts'
import type { ChangeContext } from '../change/change-context.ts'
import { headingOf } from '../change/hold-locks.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { unverifiedCopies } from '../plan/data/copy-consistency.ts'
import { readActions } from '../records/action-history.ts'
import { lastDeployed, readHistory, releaseAt } from '../records/history.ts'
import { upgradedSince } from '../records/missed-halts.ts'
import type { Release } from '../records/release.ts'
import { missedJobWarnings, unverifiedSchemaChanges } from '../records/restored-jobs.ts'
import { restoredSecrets } from '../records/restored-secrets.ts'
import { isWatcher } from '../records/with-lock.ts'
import { type BackupChoice, chooseBackedUp, volumesOf } from '../run/choose-backups.ts'
import { noRestore } from '../run/volume-operations.ts'
import { type ConsentFlags, consentsOf } from '../store/consent.ts'
import { readWaitingClients } from '../store/held-clients.ts'
import { readOpenChange, restoreIdOf, writeOpenChange } from '../store/open-change.ts'
import { type ComponentRestore, readRestore, replicasOf, restoredBy } from '../store/restore-record.ts'
import type { TargetAccess } from '../store/target-context.ts'
import { type ActionFacts, type ActionResult, actionIntent } from './action-intent.ts'
import { appliedRendered } from './applied-rendered.ts'
import { type RestoreChoice, restoreToMake, restoreToUndo, whole } from './choose-restore.ts'
import { keptFilesOf } from './kept-files.ts'
import { planRestore, planUndo, withPreparation } from './plan-restore.ts'
import type { FilesOf } from './release/release-context.ts'
import { type ClientHandling, leaveClientsStopped, withClients } from './restore-clients.ts'

/** The release whose volumes a command works on. */
export interface BackedUpRelease {
  readonly rendered: Rendered
  /** The stack that it was rendered from. */
  readonly description?: Stack | undefined
  /** `false` if no release runs: `rendered` is then what a deploy would apply. */
  readonly isApplied: boolean
  /** The release number, if the command read the release before it took the lock. */
  readonly number?: number | undefined
}

export interface RestoreRequest extends ConsentFlags, BackupChoice, Pick<ChangeOptions, 'isDryRun'> {
  readonly release: BackedUpRelease
  /** A component or a replica; all components if omitted. */
  readonly name?: string | undefined
  readonly mode: 'restore' | 'beside' | 'undo'
  /** If the restore is a part of a rollback to the release that wrote the backup, this is its ID. */
  readonly rollbackId?: string | undefined
  /** The release that this rollback deploys next. */
  readonly destination?: Rendered | undefined
  readonly clients?: ClientHandling | undefined
  /**
   * Finds the files that nodes keep. If it is omitted, no last vote is carried over, so the safety rules refuse to
   * restore a signer.
   */
  readonly filesOf?: FilesOf | undefined
  readonly toolImage?: string | undefined
  /** Asks the user whether these restores may be made, or undone. */
  readonly agrees?: (restores: readonly ComponentRestore[], plan: RunnablePlan) => Promise<boolean>
  /** Receives what the planning waits for. */
  readonly report: (wait: string) => void
}

interface RestoreOutcome {
  readonly result: ActionResult
  readonly restores: readonly ComponentRestore[]
  /** Whether a restored store stays stopped, so that the gates of its clients would wait in vain. */
  readonly hasStoppedStore: boolean
}

/**
 * Restores volumes from their backups, or undoes that. The same call continues an interrupted one. Returns the restores
 * as far as they have come. Throws, with nothing changed: `ROLLOUT_LOCKED`, `ROLLOUT_QUORUM`, `CLUSTER_NO_BACKUP`,
 * `CLUSTER_NO_RESTORE`, `ROLLOUT_RESTORE_OPEN`, and the errors of reading the list of backups.
 */
export async function restoreVolumes(context: ChangeContext, request: RestoreRequest): Promise<RestoreOutcome> {
  const { target } = context
  const { release, name, mode, agrees } = request
  const parts = chooseBackedUp(volumesOf(target).backedUp(release.rendered), name).map((backedUp) => ({ backedUp }))
  let restores: readonly ComponentRestore[] = []
  let hasStoppedStore = false
  const atMs = request.atMs ?? (await timeBeforeWatcherWork(context))
  const { what, command } = headingOf('restore', name, mode !== 'restore' && `--${mode}`)
  const intent = actionIntent({
    what,
    command: { ...command, arguments: [...command.arguments, ...choiceArguments(request)] },
    release: release.number,
    description: release.description,
    agrees: agrees && ((plan) => agrees(restores, plan)),
    async afterwards({ signal }) {
      if (request.clients === 'stopped')
        await leaveClientsStopped(
          { records: target.records, signal },
          parts.map(({ backedUp }) => backedUp.component),
        )
      if (mode === 'undo') return closeIfUndone({ target, signal })
      const recorded = restores.map(async ({ backedUp, restore }) => {
        const record = { records: target.records, purpose: mode, component: backedUp.component, signal }
        return { backedUp, restore: (await readRestore(record)) ?? restore }
      })
      restores = await Promise.all(recorded)
    },
    async unverifiedChecks({ signal }) {
      const ofCopies = mode === 'undo' ? [] : restores.flatMap(({ restore }) => unverifiedCopies(restore.volumes))
      if (mode === 'beside' || !release.isApplied) return ofCopies
      // A damaged history must not fail a restore that has completed.
      const history = await readHistory({ records: target.records, signal }).catch(mayFail())
      const actions = await readActions({ records: target.records, signal }).catch(mayFail({ fallback: [] }))
      const ofReleases = restores.map(
        async ({ backedUp: { component, resource }, restore: { state, startedAtMs, volumes } }) => {
          if (mode === 'undo' && state === 'filling') return []
          const dataMs = mode === 'undo' ? startedAtMs : Math.min(...volumes.map(({ atMs }) => atMs))
          const releases = history?.releases ?? []
          return [
            ...unverifiedSchemaChanges({ component, dataMs }, releases, actions),
            ...(await restoredSecrets({ target, component, resource, dataMs, signal }, releases)).unverified,
          ]
        },
      )
      return [...ofCopies, ...(await Promise.all(ofReleases)).flat()]
    },
    async plan(facts) {
      const planned = await planRestores(context, { ...request, parts, atMs }, facts)
      // The rehearsal of advice plans once more.
      if (facts.isDryRun === (request.isDryRun ?? false)) restores = planned.restores
      hasStoppedStore = planned.plan.unverified?.some(({ kind }) => kind === 'stopped-replica') ?? false
      return planned.plan
    },
  })
  const result = await change(context, intent, { isDryRun: request.isDryRun, consents: consentsOf(request) })

  return { result, restores, hasStoppedStore }
}

/**
 * Returns a time just before the watcher took the lock, if it holds it now. The backup that a restore waits for contains the very data
 * that the user wants to replace. Backups may have their times in whole seconds.
 */
async function timeBeforeWatcherWork({ target, signal }: ChangeContext): Promise<number | undefined> {
  const holder = await target.lock.inspect({ signal })
  return holder && isWatcher(holder) ? Math.floor(holder.acquiredAtMs / 1_000) * 1_000 - 1 : undefined
}

function choiceArguments({ atMs, from, formerName, machine, clients }: RestoreRequest): readonly string[] {
  return [
    ...(clients === undefined ? [] : ['--clients', clients]),
    ...(atMs === undefined ? [] : ['--at', new Date(atMs).toISOString()]),
    ...(from === undefined ? [] : ['--from', from]),
    ...(formerName === undefined ? [] : ['--former-name', formerName]),
    ...(machine === undefined ? [] : ['--machine', machine]),
  ]
}

/** A rollback with data is given up once all its restores are undone. */
async function closeIfUndone({ target: { records }, signal }: TargetAccess): Promise<void> {
  const stored = { records, signal }
  const open = await readOpenChange(stored)
  if (open?.isIndivisible && (await restoredBy(open, stored)).length === 0) await writeOpenChange(stored, undefined)
}

/** Makes one plan for several components, each of which may have its own choice of a backup. */
export async function planRestores(
  context: ChangeContext,
  request: RestoreRequest & { readonly parts: readonly (BackupChoice & { readonly backedUp: BackedUpComponent })[] },
  facts: ActionFacts,
): Promise<{ readonly plan: RunnablePlan; readonly restores: readonly ComponentRestore[] }> {
  const { target } = context
  const {
    name,
    mode,
    release: { rendered, isApplied },
  } = request
  const restores: ComponentRestore[] = []
  const warnings: string[] = []
  const id = request.rollbackId ?? restoreIdOf(facts.hold ?? { startedAtMs: context.clock.nowMs() })
  const stored = { records: target.records, signal: facts.signal }
  const chosen = request.parts.map(({ backedUp }) => backedUp.component)
  const awaited = (await readWaitingClients(stored, facts.observation)).flatMap(({ stores }) => stores)
  for (const part of request.parts) {
    const hasWaitingClients = mode !== 'beside' && awaited.includes(part.backedUp.component)
    const step = {
      ...request,
      ...part,
      id,
      target,
      warnings,
      hasWaitingClients,
      signal: facts.signal,
      isDryRun: facts.isDryRun,
    }
    const [found] = await (mode === 'undo' ? restoreToUndo(step) : restoreToMake(step))
    if (found === undefined && mode === 'undo') continue
    const keeps = await keptBySigners(context, step, facts)
    if (found) restores.push({ ...found, keeps })
    warnings.push(...(await nodeWarnings(step, found, keeps !== undefined)))
    if (found) warnings.push(...(await releaseWarnings(step, found)))
  }
  if (mode === 'undo' && restores.length === 0 && !chosen.some((one) => awaited.includes(one)))
    throw noRestore(name ?? 'the release')
  const open = restores.filter(({ restore }) => mode === 'undo' || restore.state !== 'restored')
  const options = { ...request, rendered, observation: facts.observation, restores: open, isBeside: mode === 'beside' }
  const planned = mode === 'undo' ? planUndo(options) : planRestore(options)
  const prepared = { ...withPreparation(planned, isApplied ? [] : volumesOf(target).preparation(rendered)), warnings }
  if (mode === 'beside') return { plan: prepared, restores }
  const plan = await withClients(prepared, {
    ...stored,
    rendered: appliedRendered(facts),
    description: request.release.description,
    observation: facts.observation,
    backedUp: volumesOf(target).backedUp(rendered),
    chosen,
    restores,
    isUndo: mode === 'undo',
    handling: request.clients,
    destination: request.destination,
  })
  await refuseDataInUse({ plan, restores }, { ...facts, target, report: request.report })
  return { plan, restores }
}

/** Refuses a plan that would exchange data under a program, before any volume is filled or any client stops. */
async function refuseDataInUse(
  { plan, restores }: { readonly plan: RunnablePlan; readonly restores: readonly ComponentRestore[] },
  { target, observation, report, signal }: ActionFacts & Pick<ComponentStep, 'target' | 'report'>,
): Promise<void> {
  const { operations, rendered } = plan
  const clients = observation.resources
    .filter(({ id }) =>
      operations.some(({ kind, resource }) => resource === id && (kind === 'stop-replicas' || kind === 'remove')),
    )
    .flatMap(({ replicas }) => replicas)
  for (const restore of restores) {
    const { component } = restore.backedUp
    if (!operations.some((one) => one.kind === 'exchange-volumes' && one.component === component)) continue
    const replicas = replicasOf(restore)
    const stopping = [...replicas, ...clients].map(({ name }) => name)
    await volumesOf(target).refuseDataInUse?.({ rendered, component, replicas, stopping, report, signal })
  }
}

type ComponentStep = RestoreRequest & RestoreChoice

/** A signer keeps its keys and its last vote. Any other replica gets all files of its backup. */
async function keptBySigners(context: ChangeContext, step: ComponentStep, facts: ActionFacts) {
  const { release, backedUp, mode } = step
  const files = step.filesOf?.(backedUp.component)
  if (!files?.votes.length || mode === 'beside' || !release.isApplied) return undefined
  const wanted = { rendered: release.rendered, description: release.description }
  const { keeps } = await keptFilesOf(context, { ...facts, wanted }, { ...backedUp, files })
  return keeps.needsVote ? keeps : undefined
}

/** Says what the nodes of a running chain lose in an exchange, besides their newer blocks. A dry run may know no backup. */
async function nodeWarnings(
  step: ComponentStep,
  planned: ComponentRestore | undefined,
  keepsKeys: boolean,
): Promise<readonly string[]> {
  const { component, replicas } = whole(step)
  const restored = planned ? replicasOf(planned) : step.backedUp.replicas
  const files = step.filesOf?.(component)
  if (files === undefined || step.mode === 'beside' || !step.release.isApplied) return []
  const warnings: string[] = []
  if (replicas.length > 1 && restored.length === replicas.length)
    warnings.push(
      `All nodes of ${component} stop together. A restore of one node by its name leaves the others serving.`,
    )
  if (step.mode === 'restore' && restored.length < replicas.length)
    warnings.push(
      `The other nodes of ${component} keep their chain, and supply its newer blocks again. To take the chain back, restore ${component} as a whole.`,
    )
  if (!keepsKeys && files.own.length > 0)
    warnings.push(
      `Newer keys and wallets of ${component} stay only in the replaced data, as do newer settings among that data. Copy them before you delete that.`,
    )
  if (keepsKeys)
    warnings.push(
      `${component} casts no vote until it has caught up again. A chain that needs its vote halts for that time.`,
    )
  if (planned === undefined) return warnings
  const height = await upgradedSince(step, component, dataTimeMs(step, planned))
  if (height !== undefined)
    warnings.push(
      `This data is older than the upgrade at height ${height}. The new program can run it only if it had reached that height.`,
    )
  return warnings
}

/** Warns if the data that a component is about to get does not belong to the running release. */
async function releaseWarnings(step: ComponentStep, planned: ComponentRestore): Promise<readonly string[]> {
  const { target, release, mode, signal } = step
  const isExchanged = mode === 'restore' || (mode === 'undo' && planned.restore.state !== 'filling')
  if (!isExchanged || !release.isApplied || step.rollbackId) return []
  const { component, resource: id } = planned.backedUp
  const { releases } = await readHistory({ records: target.records, signal })
  const dataMs = dataTimeMs(step, planned)
  const writer = releaseAt(releases, dataMs)
  const { warnings: ofSecrets } = await restoredSecrets({ target, component, resource: id, dataMs, signal }, releases)
  if (writer !== undefined && isRolledBackSince(writer, releases))
    return [
      ...ofSecrets,
      `Release ${writer.number} wrote this data of ${component}, and was rolled back since. If it has migrated the data, run \`windlass rollback ${writer.number}\` first.`,
    ]
  // A node gets the transactions of a job from its peers again.
  const isNode = step.filesOf?.(component) !== undefined
  return isNode ? [] : [...ofSecrets, ...missedJobWarnings({ id, dataMs }, release.rendered, releases)]
}

function dataTimeMs({ mode }: ComponentStep, { restore }: ComponentRestore): number {
  return mode === 'undo' ? restore.startedAtMs : Math.min(...restore.volumes.map(({ atMs }) => atMs))
}

/** Whether the running release is a return to one before `release`. */
function isRolledBackSince(release: Release, releases: readonly Release[]): boolean {
  const running = lastDeployed(releases)
  return running !== undefined && originOf(running, releases) < originOf(release, releases)
}

/** Returns the number of the release that first deployed what `release` runs. It differs only for a rollback. */
function originOf({ number, intent }: Release, releases: readonly Release[]): number {
  if (intent.kind !== 'rollback') return number
  const earlier = releases.find((release) => release.number === intent.to && release.number < number)
  return earlier ? originOf(earlier, releases) : intent.to
}
