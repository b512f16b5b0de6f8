import { CodedError } from '@windlass/errors/coded-error'
import type { LocalBackup } from '@windlass/target/local-backup'
import type { ProcessSet } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import type { VolumeRequest } from '@windlass/target/volumes'
import { type Home, setNameOf } from '../files/home.ts'
import { type DesiredReplica, readDesiredSet } from '../state/desired-set.ts'
import type { HiddenValues } from '../state/hidden-values.ts'
import { beginPause, endPause } from '../state/pauses.ts'
import { processSetOf } from '../state/render-desired.ts'
import type { SetStatus } from '../state/set-status.ts'
import { wantReplaced } from '../state/want.ts'
import { repositoryOf } from './copies/copies.ts'
import type { Repository } from './copies/restic.ts'

/** Saves the chain of a running node of Windlass as a file in a directory, and makes a data directory of such a file. */
export interface NodeSnapshots {
  save(options: { readonly source: string; readonly directory: string; readonly signal: AbortSignal }): Promise<unknown>
  restore(options: { readonly file: string; readonly dataDir: string; readonly signal: AbortSignal }): Promise<unknown>
}

/** Backups use these parts of the local target. */
export interface BackupContext {
  readonly home: Home
  readonly values: HiddenValues
  readonly inherited: Readonly<Record<string, string>>
  readonly nodeSnapshots: NodeSnapshots | undefined
  /** Returns the replicas of a resource, ready to be started in isolation, even if it is not applied. */
  loadable(resource: Resource, signal: AbortSignal): Promise<readonly DesiredReplica[]>
  /** Waits until the status of a set is as wanted, with a supervisor of this version. */
  until(id: string, reached: (status: SetStatus) => boolean, signal: AbortSignal): Promise<void>
}

export interface BackedUpSet {
  readonly resource: Resource
  readonly set: ProcessSet
  readonly backup: LocalBackup
  readonly repository: Repository
}

/** The processes of the component of a request. */
export function setOf({ rendered, component }: VolumeRequest): Pick<BackedUpSet, 'resource' | 'set'> {
  const resource = rendered.resources.find((one) => one.component === component)
  if (resource === undefined) throw new Error(`The release has no component ${component}.`)
  return { resource, set: processSetOf(resource) }
}

/** The component of a request, with the repository of its present or its former name. */
export function backedUpSet(
  context: BackupContext,
  { rendered, component, formerName }: VolumeRequest & { readonly formerName?: string | undefined },
): BackedUpSet {
  const resource = rendered.resources.find((one) => one.component === component)
  const set = resource && processSetOf(resource)
  if (resource === undefined || set?.backup === undefined)
    throw new CodedError('LOCAL_BACKUP_FAILED', `${component} has no backup.`, {
      hint: 'Add `backup` to it, and deploy.',
    })
  return {
    resource,
    set,
    backup: set.backup,
    repository: repositoryOf(set.backup, formerName ?? setNameOf(resource.id), context),
  }
}

/** Stops a replica, and keeps it from starting until its pause ends. */
export async function pauseReplica(
  context: BackupContext,
  replica: { readonly id: string; readonly name: string; readonly ordinal: number },
  { why, data, signal }: { readonly why: string; readonly data: 'whole' | 'unfinished'; readonly signal: AbortSignal },
): Promise<void> {
  const { id, name, ordinal } = replica
  await context.until(id, () => true, signal)
  beginPause(context.home, name, why, data)
  const { generation } = wantReplaced(context.home, id, ordinal, { restart: true })
  const isPaused = ({ replicas }: SetStatus) =>
    replicas.some((one) => one.name === name && one.readiness.reason === 'Paused')
  await context.until(id, (status) => status.generation >= generation && isPaused(status), signal)
}

/** Ends the pause of replicas, and waits until the supervisor no longer reports them as paused. */
export async function resumeReplicas(
  context: BackupContext,
  { id, names }: { readonly id: string; readonly names: readonly string[] },
  signal: AbortSignal,
): Promise<void> {
  for (const name of names) endPause(context.home, name)
  const isPaused = ({ replicas }: SetStatus) =>
    replicas.some(({ name, readiness }) => names.includes(name) && readiness.reason === 'Paused')
  if (names.length > 0 && readDesiredSet(context.home, id) && !signal.aborted)
    await context.until(id, (status) => !isPaused(status), signal)
}
