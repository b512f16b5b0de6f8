import { CodedError } from '@windlass/errors/coded-error'
import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import type { BackedUpComponent } from '@windlass/target/volumes'
import { type ChangeOptions, change } from '../change/change.ts'
import type { ChangeContext } from '../change/change-context.ts'
import { headingOf } from '../change/hold-locks.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { type ConsentFlags, consentsOf } from '../plan/consent.ts'
import { unverifiedCopies } from '../plan/copy-consistency.ts'
import { readOpenChange, restoreIdOf, unfinishedChange, writeOpenChange } from '../plan/open-change.ts'
import {
  type ComponentRestore,
  changeOf,
  hasRestores,
  openRestore,
  readRestore,
  replicasOf,
} from '../plan/restore-record.ts'
import { readActions } from '../records/action-history.ts'
import { breakWarning, readBreaks } from '../records/data-breaks.ts'
import { isRolledBackSince } from '../records/data-release.ts'
import { readHistory, releaseAt } from '../records/history.ts'
import { upgradedSince } from '../records/missed-halts.ts'
import { missedJobWarnings, unverifiedSchemaChanges } from '../records/restored-jobs.ts'
import { unverifiedSecrets } from '../records/restored-secrets.ts'
import { isWatcher } from '../records/with-lock.ts'
import {
  type BackupChoice,
  chooseBackedUp,
  findBackups,
  newestBackups,
  placesToSearch,
  requireSnapshots,
  volumesOf,
} from '../run/choose-backups.ts'
import { deletedVolumes, noRestore, requireReplaced } from '../run/volume-operations.ts'
import { type ActionFacts, type ActionResult, actionIntent } from './action-intent.ts'
import { keptFilesOf } from './kept-files.ts'
import { planRestore, planUndo, withPreparation } from './plan-restore.ts'
import type { FilesOf } from './release/release-context.ts'

/** The release whose volumes a command works on. */
export interface BackedUpRelease {
  readonly rendered: Rendered
  /** The stack that it was rendered from. */
  readonly description?: unknown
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
  /**
   * Finds the files that nodes keep. If it is omitted, no last vote is carried over, so the safety rules refuse to
   * restore a signer.
   */
  readonly filesOf?: FilesOf | undefined
  readonly toolImage?: string | undefined
  /** Asks the user whether these restores may be made, or undone. */
  readonly agrees?: (restores: readonly ComponentRestore[], warnings: readonly string[]) => Promise<boolean>
  /** Receives what the planning waits for. */
  readonly report: (wait: string) => void
}

/**
 * Restores volumes from their backups, or undoes that. The same call continues an interrupted one. Returns the restores
 * as far as they have come. Throws, with nothing changed: `ROLLOUT_LOCKED`, `ROLLOUT_QUORUM`, `CLUSTER_NO_BACKUP`,
 * `CLUSTER_NO_RESTORE`, `ROLLOUT_RESTORE_OPEN`, and the errors of reading the list of backups.
 */
export async function restoreVolumes(
  context: ChangeContext,
  request: RestoreRequest,
): Promise<{ readonly result: ActionResult; readonly restores: readonly ComponentRestore[] }> {
  const { target } = context
  const { release, name, mode, agrees } = request
  const parts = chooseBackedUp(volumesOf(target).backedUp(release.rendered), name).map((backedUp) => ({ backedUp }))
  let restores: readonly ComponentRestore[] = []
  const atMs = request.atMs ?? (await timeBeforeWatcherWork(context))
  const { what, command } = headingOf('restore', name, mode !== 'restore' && `--${mode}`)
  const intent = actionIntent({
    what,
    command: { ...command, arguments: [...command.arguments, ...choiceArguments(request)] },
    release: release.number,
    description: release.description,
    agrees: agrees && (({ warnings }) => agrees(restores, warnings)),
    async afterwards({ signal }) {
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
      const history = await readHistory({ records: target.records, signal }).catch(() => undefined)
      const actions = await readActions({ records: target.records, signal }).catch(() => [])
      const ofReleases = restores.flatMap(
        ({ backedUp: { component, resource }, restore: { state, startedAtMs, volumes } }) => {
          if (mode === 'undo' && state === 'filling') return []
          const dataMs = mode === 'undo' ? startedAtMs : Math.min(...volumes.map(({ atMs }) => atMs))
          const releases = history?.releases ?? []
          return [
            ...unverifiedSchemaChanges({ component, dataMs }, releases, actions),
            ...unverifiedSecrets({ component, resource, dataMs }, releases),
          ]
        },
      )
      return [...ofCopies, ...ofReleases]
    },
    async plan(facts) {
      const planned = await planRestores(context, { ...request, parts, atMs }, facts)
      // The rehearsal of advice plans once more.
      if (facts.isDryRun === (request.isDryRun ?? false)) restores = planned.restores
      return planned.plan
    },
  })
  const result = await change(context, intent, { isDryRun: request.isDryRun, consents: consentsOf(request) })

  return { result, restores }
}

/**
 * Returns a time just before the watcher took the lock, if it holds it now. The backup that a restore waits for contains the very data
 * that the user wants to replace. Backups may have their times in whole seconds.
 */
async function timeBeforeWatcherWork({ target, signal }: ChangeContext): Promise<number | undefined> {
  const holder = await target.lock.inspect({ signal })
  return holder && isWatcher(holder) ? Math.floor(holder.acquiredAtMs / 1_000) * 1_000 - 1 : undefined
}

function choiceArguments({ atMs, from, formerName, machine }: BackupChoice): readonly string[] {
  return [
    ...(atMs === undefined ? [] : ['--at', new Date(atMs).toISOString()]),
    ...(from === undefined ? [] : ['--from', from]),
    ...(formerName === undefined ? [] : ['--former-name', formerName]),
    ...(machine === undefined ? [] : ['--machine', machine]),
  ]
}

/** A rollback with data is given up once all its restores are undone. */
async function closeIfUndone({ target: { records }, signal }: Pick<ChangeContext, 'target' | 'signal'>): Promise<void> {
  const stored = { records, signal }
  const open = await readOpenChange(stored)
  if (open?.isIndivisible && !(await hasRestores(open, stored))) await writeOpenChange(stored, undefined)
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
  for (const part of request.parts) {
    const step = { ...request, ...part, id, target, warnings, signal: facts.signal, isDryRun: facts.isDryRun }
    const [found] = await (mode === 'undo' ? restoreToUndo(step) : restoreToMake(step))
    if (found === undefined && mode === 'undo') continue
    const keeps = await keptBySigners(context, step, facts)
    if (found) restores.push({ ...found, keeps })
    warnings.push(...(await nodeWarnings(step, found, keeps !== undefined)))
    if (found) warnings.push(...(await releaseWarnings(step, found)))
  }
  if (mode === 'undo' && restores.length === 0) throw noRestore(name ?? 'the release')
  const open = restores.filter(({ restore }) => mode === 'undo' || restore.state !== 'restored')
  const options = { ...request, rendered, observation: facts.observation, restores: open, isBeside: mode === 'beside' }
  const planned = mode === 'undo' ? planUndo(options) : planRestore(options)
  return {
    plan: { ...withPreparation(planned, volumesOf(target).preparation(rendered, isApplied)), warnings },
    restores,
  }
}

interface ComponentStep extends RestoreRequest {
  /** The ID of the restores that this change makes. */
  readonly id: string
  readonly target: Target
  /** The component, limited to the chosen replicas. */
  readonly backedUp: BackedUpComponent
  readonly warnings: string[]
  readonly signal: AbortSignal
}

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
  const ofSecrets = unverifiedSecrets({ component, resource: id, dataMs }, releases).map(({ what }) => `${what}.`)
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

/** A recorded restore may be of other replicas than those chosen now. */
function whole({ target, release, backedUp }: ComponentStep): BackedUpComponent {
  const all = volumesOf(target).backedUp(release.rendered)
  return all.find(({ component }) => component === backedUp.component) ?? backedUp
}

async function restoreToUndo(step: ComponentStep): Promise<readonly ComponentRestore[]> {
  const { target, backedUp, signal } = step
  const { component } = backedUp
  const restore = await readRestore({ records: target.records, purpose: 'restore', component, signal })
  if (restore === undefined) return []
  const undone = { backedUp: whole(step), restore }
  const restored = replicasOf(undone)
  if (restored.some(({ claim }) => !backedUp.replicas.some((chosen) => chosen.claim === claim))) {
    const names = restored.map(({ ordinal }) => `${component}-${ordinal}`).join(', ')
    throw new CodedError('CLUSTER_NO_RESTORE', `The last restore was of ${names}, and is undone only as a whole.`, {
      hint: `Undo it with \`windlass restore ${component} --undo\`.`,
    })
  }
  if (restore.state === 'restored') requireReplaced(restore, await deletedVolumes(restore, step))
  return [undone]
}

async function restoreToMake(step: ComponentStep): Promise<readonly ComponentRestore[]> {
  const { target, release, backedUp, mode, isDryRun, warnings, report, signal } = step
  const { component } = backedUp
  const purpose = mode === 'beside' ? mode : 'restore'
  const last = await readRestore({ records: target.records, purpose, component, signal })
  if (last?.state === 'undoing' || (last?.node && last.state !== 'restored')) throw openRestore(component, last)
  // A change that is continued must not replace its own result, which would take the way back.
  if (last?.id === step.id && last.state === 'restored') return [{ backedUp: whole(step), restore: last }]
  const whose = last && last.id !== step.rollbackId && (await changeOf(last, { records: target.records, signal }))
  if (whose) throw unfinishedChange(whose)
  if (last !== undefined && last.state !== 'restored') {
    // An unfinished restore of another command may be of another backup.
    if (step.rollbackId && last.id !== step.rollbackId) throw openRestore(component, last)
    report(`${component}: continuing the restore of ${new Date(last.startedAtMs).toISOString()}`)
    return [{ backedUp: whole(step), restore: { ...last, toolImage: step.toolImage ?? last.toolImage } }]
  }
  const volumes = volumesOf(target)
  const wanted = placesToSearch(backedUp, step)
  // A backup from a known time is the same in every place.
  const searched = step.sinceMs === undefined ? wanted : wanted.slice(0, 1)
  const places = searched.filter((place) => !isDryRun || place === 'snapshot' || volumes.listsWithoutPod)
  const found = await findBackups(volumes, places, { ...step, ...release, component })
  requireSnapshots(backedUp, step, found)
  if (places.length < searched.length) {
    const until = step.atMs === undefined ? '' : ` up to ${new Date(step.atMs).toISOString()}`
    warnings.push(
      `${component}: a dry run starts no pod, so it cannot read the ${searched.includes('copy') ? 'copies' : 'archives'}. The newest backup${until} is restored; \`windlass backup list\` shows all.`,
    )
    const usable = found.filter(({ atMs, problem }) => problem === undefined && atMs <= (step.atMs ?? atMs))
    if (!backedUp.replicas.every(({ claim }) => usable.some((backup) => backup.claim === claim))) return []
  }
  const claims = backedUp.replicas.map(({ claim }) => claim)
  // A rollback has no choice of backups.
  const breaks = step.rollbackId ? [] : await readBreaks({ ...step, ...release, component }, found)
  const chosen = newestBackups(found, claims, step).map((backup) => {
    const replica = backedUp.replicas.find(({ claim }) => claim === backup.claim)?.name ?? component
    return { ...backup, warning: breakWarning(backup, { found, breaks, replica }) }
  })
  const startedAtMs = volumes.nowMs()
  const restore = {
    version: 2 as const,
    id: step.id,
    startedAtMs,
    state: 'filling' as const,
    isDeployed: release.isApplied,
    volumes: chosen,
    previous: purpose === 'restore' ? last : undefined,
    toolImage: step.toolImage,
  }
  return [{ backedUp: whole(step), restore }]
}
