import type { Carried, DataResult, NodeDataTask, NodeFiles } from '@windlass/data/data-task'
import type { Upload } from '@windlass/data/upload'
import { z } from 'zod'
import type { BackupPlace } from './drill.ts'
import type { Rendered, Resource } from './resource.ts'

/** A component whose volumes have backups. */
export interface BackedUpComponent {
  readonly component: string
  /** Id of the resource with the replicas. */
  readonly resource: string
  /** The places with backups, the fastest first. */
  readonly places: readonly BackupPlace[]
  readonly replicas: readonly BackedUpReplica[]
  /** Whether a backup stops each replica in turn. */
  readonly stopsReplicas?: boolean | undefined
}

export interface BackedUpReplica {
  readonly ordinal: number
  /** `shop-database-0` */
  readonly name: string
  /** Name under which it finds its volume: `data-shop-database-0`. */
  readonly claim: string
}

/** A moment from which a replica has data that does not continue its earlier data. */
export const dataBreakSchema = z.object({
  claim: z.string(),
  kind: z.enum(['restore', 'undo', 'empty']),
  atMs: z.number(),
  /** The replica continues with the data that it had at this time. */
  dataMs: z.number().optional(),
  /** Whether `atMs` is the start of a restore, whose files are therefore younger. */
  isEndUnknown: z.boolean().optional(),
})

export type DataBreak = z.infer<typeof dataBreakSchema>

/** A backup of one volume. */
export interface FoundBackup {
  readonly claim: string
  readonly from: BackupPlace
  /** Name of the VolumeSnapshot, ID of the copy, or path of the archive. */
  readonly id: string
  /** When the data was as in the backup. */
  readonly atMs: number
  /** Size of the volume that a snapshot needs. */
  readonly size?: string | undefined
  /** The size of the files or of the dump in a copy, if restic has recorded it. */
  readonly sizeBytes?: number | undefined
  /** The last break before it. */
  readonly follows?: DataBreak | undefined
  /** Why the backup cannot be restored. */
  readonly problem?: string | undefined
  /** The name that the component had when it was taken, if that is another one. */
  readonly formerName?: string | undefined
  /** The host name of the server that took it. The backups of a cluster have none. */
  readonly machine?: string | undefined
  /** Whether that is another server than this one. */
  readonly isForeign?: boolean | undefined
  /** Whether it holds a dump, and no files. */
  readonly isDump?: boolean | undefined
  /** A reason for doubt: its files `changed` while they were copied, or that was left `unchecked`. */
  readonly consistency?: 'changed' | 'unchecked' | undefined
}

/** The problem of a backup whose machine has written a copy since this one was set up. A user may still choose it. */
export const otherMachine = 'it is of another machine'

/** The problem of a backup that is complete, so that passing over it would lose data. */
export const newerFormat = 'a newer version of Windlass wrote it'

/** A request about the volumes of one component of a release. */
export interface VolumeRequest {
  readonly rendered: Rendered
  readonly component: string
  /** The callback gets what it waits for, at least every 15 seconds. */
  readonly report: (wait: string) => void
  readonly signal: AbortSignal
}

export interface BackupRequest extends VolumeRequest {
  /** The known breaks in the data of the component. */
  readonly breaks?: readonly DataBreak[]
  /** Leaves out the copies if there are snapshots. */
  readonly isQuick?: boolean
  /** Whether the chain stands at a halt height, where its old program does not become ready again. */
  readonly isHalted?: boolean
  /** Runs the `copy` that stops and starts one replica, and returns when the next replica may stop. */
  readonly inTurn?: ((replica: string, copy: () => Promise<void>) => Promise<void>) | undefined
  /** Receives why a new copy may be corrupt. By default that is reported as a warning. */
  readonly onInconsistent?: ((reason: string) => void) | undefined
}

export interface HoldRequest extends VolumeRequest {
  /** The backups are all in one place. */
  readonly backups: readonly FoundBackup[]
  readonly isHeld: boolean
}

/** The arguments of restic for a hold. Old copies are deleted with `--keep-tag held`. */
export function holdArguments({ backups, isHeld }: HoldRequest): string[] {
  return ['tag', isHeld ? '--add' : '--remove', 'held', ...backups.map(({ id }) => id)]
}

export interface ListRequest extends VolumeRequest {
  readonly from: BackupPlace
  readonly formerName?: string | undefined
  /** `false` if the target lacks the objects of `rendered`: what the list needs is then created, and deleted again. */
  readonly isApplied: boolean
}

/** A claim, and the volume that it is to have. */
export interface VolumeBinding {
  readonly claim: string
  readonly volume: string
}

/** The volume with the new data, and the one that the replica has now. */
export interface FilledVolume {
  readonly restored: string
  readonly replaced: string | undefined
  /** The statements of a dump that were skipped, each with its error. */
  readonly failedStatements?: string[] | undefined
}

export interface FillRequest extends VolumeRequest {
  readonly backup: FoundBackup
  readonly claim: string
  /** Whether the load of a PostgreSQL dump continues after a failed statement. */
  readonly skipsErrors?: boolean | undefined
}

export interface ExportRequest extends VolumeRequest {
  readonly backup: FoundBackup
  readonly path: string
}

export interface UseRequest extends VolumeRequest {
  /** The replicas whose data is to be exchanged. */
  readonly replicas: readonly BackedUpReplica[]
  /** The names of all replicas that are stopped for the exchange. */
  readonly stopping: readonly string[]
}

/** Where a resync gets the data of a node. */
export const dataSourceSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('sibling'),
    component: z.string(),
    name: z.string(),
    ordinal: z.int(),
    claim: z.string(),
    /** Otherwise the sibling is stopped while it is read. */
    isSnapshot: z.boolean(),
  }),
  z.object({
    kind: z.literal('archive'),
    /** A URL, the path of a file, or the words "standard input". */
    url: z.string(),
    /** The digest is empty if the user knows none. */
    sha256: z.string(),
    into: z.string().optional(),
    stripComponents: z.int().optional(),
  }),
])

export type DataSource = z.infer<typeof dataSourceSchema>

/** A request about the present data of one node. */
interface NodeDataRequest extends VolumeRequest {
  readonly replica: string
  /** For a compose service with several mounts: the path of the one with the chain. */
  readonly dataPath?: string | undefined
  /** In a cluster: the image with Node.js in which the data tool runs. */
  readonly toolImage?: string | undefined
}

export interface DataTaskRequest extends NodeDataRequest {
  readonly task: NodeDataTask
  /** The task runs on this claim, which a restore has made for the node, and not on its present data. */
  readonly claim?: string | undefined
}

export interface EmptyRequest extends DataTaskRequest, Pick<SourceRequest, 'files'> {
  readonly claim: string
}

export interface SourceRequest extends NodeDataRequest {
  /** The name of the new claim. */
  readonly claim: string
  readonly source: DataSource
  /** An archive that has no URL is read from here. */
  readonly upload?: Upload | undefined
  /** These files are not taken from the source. */
  readonly files: NodeFiles
}

export type FetchedVolume = FilledVolume & Pick<DataResult, 'survey' | 'sha256'>

export interface ExchangeRequest extends VolumeRequest, Pick<SourceRequest, 'toolImage'> {
  readonly bindings: readonly VolumeBinding[]
  /** The replicas that are stopped meanwhile. */
  readonly restarted: readonly string[]
  /** The files that each replica takes along, once it has ended. */
  readonly carried?: Carried | undefined
  /** These claims get an empty volume, and their replicas take these files along instead. */
  readonly emptied?: { readonly claims: readonly string[]; readonly carried: Carried } | undefined
}

/** The files that the replica with this claim takes along in an exchange. */
export function carriedBy(claim: string, { carried, emptied }: ExchangeRequest): Carried | undefined {
  return emptied?.claims.includes(claim) ? emptied.carried : carried
}

/** `Restored` is the target in which the restored replica runs. */
export interface DrillRequest<Restored> extends VolumeRequest {
  /** The volume with the restored data of the first replica. It is deleted by {@link VolumeOperations.endDrill}. */
  readonly volume: string
  readonly allowedMs: number
  /** Command that must succeed in the restored replica. */
  readonly check?: readonly string[] | undefined
  /** Runs only `check`, for a program that cannot start without its other replicas. */
  readonly isIdle: boolean
  /** Judges the restored replica once it runs, and returns what proves it. If omitted, it must become ready. */
  readonly judge?: ((restored: Restored, signal: AbortSignal) => Promise<string>) | undefined
}

/** Operations on the volumes of a target and on their backups. Each can be repeated after any failure or `kill -9`. */
export interface VolumeOperations<Restored> {
  /** The time by the clock that dates the backups. */
  nowMs(): number

  /** The components of a release whose volumes can be restored. Pure. */
  backedUp(rendered: Rendered): readonly BackedUpComponent[]
  /** The components whose replicas have data that can be exchanged, with or without backups. Pure. */
  withData(rendered: Rendered): readonly BackedUpComponent[]
  /** Returns what must be applied before volumes are filled or backed up while no release runs. Pure. */
  preparation(rendered: Rendered): readonly Resource[]
  /** The components whose copies `next` opens with other secrets than `running`. Pure. */
  changedAccess(running: Rendered, next: Rendered): readonly string[]

  /** Whether `listBackups` reads copies without a pod, so that a dry run can list them too. */
  readonly listsWithoutPod?: true
  /** When the scheduled backup of a component last succeeded. It is for targets that need a pod to list copies. */
  lastScheduledBackupMs?(component: string, signal: AbortSignal): Promise<number | undefined>
  /** The backups in one place, the newest first. All but snapshots are read by a temporary pod. Throws if they are unknown. */
  listBackups(request: ListRequest): Promise<readonly FoundBackup[]>
  /** Finds when the present volumes were created empty. It is for targets whose backups do not record what they follow. */
  findEmptyStarts?(request: VolumeRequest): Promise<readonly DataBreak[]>
  /** Reads when others last wrote an entry (`SECRET/KEY` or `SECRET`) that is no part of a release. Reads no value. */
  secretWrittenAtMs?(entry: string, signal: AbortSignal): Promise<number | undefined>
  /** Opens the copies with the secrets of a release that is not applied yet, and throws if that fails. */
  tryAccess(request: VolumeRequest): Promise<void>
  /** Takes a backup as the schedule does. */
  takeBackup(request: BackupRequest): Promise<void>
  /** Throws if a backup would be refused before it begins. Changes nothing. */
  checkBackup?(request: VolumeRequest): Promise<void>
  /** Says why replicas of an applied resource cannot start until their data is restored. */
  whyDataIsMissing?(resource: string): Promise<string | undefined>
  /** Exempts backups from `keep`, or ends that. Their ids may change. */
  setHeld?(request: HoldRequest): Promise<void>

  /**
   * Creates the claim `claim` with the data of a backup. Returns its volume, and the one that the replica has now. Throws
   * `CLUSTER_BACKUP_POD_FAILED` if the backup cannot be read.
   */
  fill(request: FillRequest): Promise<FilledVolume>
  /** On one machine: writes a dump to a new file that only its owner can read. */
  exportDump?(request: ExportRequest): Promise<void>
  /** Fills a volume with the data of a sibling or of an archive. It starts over each time. */
  fillFrom(request: SourceRequest): Promise<FetchedVolume>
  /** Creates the claim `claim` with an empty volume, and runs a task on it. */
  fillEmpty(request: EmptyRequest): Promise<FilledVolume>
  /** Runs a task of the data tool on the data of a node. Returns `undefined` if it has none, or none that can be read now. */
  workOnData?(request: DataTaskRequest): Promise<DataResult | undefined>
  /** Whether the storage can take a snapshot of a claim. If a target omits this, it cannot. */
  canSnapshot?(request: { readonly claim: string; readonly signal: AbortSignal }): Promise<boolean>
  /** On one machine: the directories of a volume that `fill` has named. */
  pathsOf?(volume: string): readonly string[]
  /** Whether a volume that `fill` has named was deleted since. If a target omits this, its volumes count as present. */
  isDeleted?(request: { readonly volume: string; readonly signal: AbortSignal }): Promise<boolean>
  /** Deletes a claim that `fill` has created, with its volume. */
  discard(request: { readonly claim: string; readonly signal: AbortSignal }): Promise<void>
  /** Forgets that the jobs which need a resource have completed, so that they run when they are applied. A cluster remembers none. */
  forgetJobs?(request: { readonly needing: string; readonly except: readonly string[] }): void
  /** Throws if something uses the data of replicas that would keep running during an exchange. Changes nothing. */
  refuseDataInUse?(request: UseRequest): Promise<void>
  /** Throws if an exchange would fail or do harm, before any replica is stopped for it. */
  checkExchange?(request: ExchangeRequest): Promise<void>
  /**
   * Gives claims other volumes, and deletes none. If all replicas restart, they start with the revision in `rendered`. Returns the
   * replicas that stay stopped, because they lack their last vote.
   */
  exchange(request: ExchangeRequest): Promise<readonly string[]>

  /** Gives a running release the backups that the next one adds. A target that must apply them first omits this. */
  withAddedBackups?(running: Rendered, next: Rendered): Rendered
  /** Starts one replica with restored data where it reaches nothing. Returns what proves the data, or throws why not. */
  startDrill(request: DrillRequest<Restored>): Promise<string>
  /** Deletes what `startDrill` has created. */
  endDrill(request: Pick<VolumeRequest, 'signal'>): Promise<void>
  /** Lets alerts see the result of a drill. */
  publishDrill(request: VolumeRequest & { readonly isGood: boolean }): Promise<void>

  /** Writes the name of the active cluster beside the copies, so that no other one starts the component or backs it up. */
  markActive(request: VolumeRequest & { readonly cluster: string }): Promise<void>
  /** The cluster that the mark names; `undefined` before the first failover. Throws if that is unknown. */
  markedActive(request: VolumeRequest): Promise<string | undefined>

  /** Stores the password of copies in a Secret. Returns `false` if that exists, and leaves it as it is. */
  createPassword(request: {
    readonly name: string
    readonly key: string
    readonly password: string
    readonly signal: AbortSignal
  }): Promise<boolean>
}
