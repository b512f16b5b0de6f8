/** Where a backup is: in the storage of the cluster, outside it, or in a file on a volume for archives. */
export type BackupPlace = 'snapshot' | 'copy' | 'archive'

/** The result of the last drill of a component: a backup that was restored to prove that it can be. */
export interface Drill {
  readonly component: string
  readonly atMs: number
  readonly from: BackupPlace
  readonly isProven: boolean
  /** Whether the backup could be read; omitted by earlier versions. */
  readonly isRestored?: boolean
  /** Why the restored data is not proven, or what proves it. */
  readonly detail: string
  /** Why the data may be corrupt, even if it has passed its checks. */
  readonly unverified?: string | undefined
  /** From the start of the restore until the component had passed its checks. */
  readonly tookMs: number
  /** Age of the backup when the drill began: what a loss at that moment would have cost. */
  readonly lostMs: number
  readonly allowedTookMs: number
  readonly allowedLostMs: number
}

/** Whether a drill proved that a backup can be relied on. */
export function isGoodDrill(drill: Drill): boolean {
  return meetsObjectives(drill) && drill.unverified === undefined
}

/** Whether the restored data passed its checks, within the objectives of its backup. */
export function meetsObjectives({ isProven, tookMs, allowedTookMs, lostMs, allowedLostMs }: Drill): boolean {
  return isProven && tookMs <= allowedTookMs && lostMs <= allowedLostMs
}

/** Start of the names of the records with the last drill of each component. */
export const drillPrefix = 'drilled-'
