import { CodedError } from '@windlass/errors/coded-error'
import { ignoreDamage } from '@windlass/target/record-definition'
import type { RecordStore } from '@windlass/target/record-store'
import type { Rendered } from '@windlass/target/resource'
import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import type { Target } from '@windlass/target/target'
import type { BackedUpComponent, BackedUpReplica } from '@windlass/target/volumes'
import { dataSourceSchema } from '@windlass/target/volumes'
import { z } from 'zod'
import { openChoice } from './lacking-directories.ts'
import { continuation, type OpenChange, readOpenChange, restoreIdOf } from './open-change.ts'

const volumeSchema = z.object({
  claim: z.string(),
  from: z.enum(['snapshot', 'copy', 'archive']),
  id: z.string(),
  atMs: z.number(),
  size: z.string().optional(),
  formerName: z.string().optional(),
  machine: z.string().optional(),
  isDump: z.boolean().optional(),
  /** The node has no backup, and gets an empty volume. `from` and `atMs` are those of the newest backup of its siblings. */
  isEmpty: z.boolean().optional(),
  consistency: z.enum(['changed', 'unchecked']).optional(),
  /** Names an earlier backup that may hold more than this one. */
  warning: z.string().optional(),
  /** The statements of a dump that `--beside` has skipped. */
  failedStatements: z.array(z.string()).optional(),
  /** Volume with the restored data, once it is complete. */
  restored: z.string().optional(),
  /** Volume that the claim had before. */
  replaced: z.string().optional(),
})

const nodeFilesSchema = z.object({ own: z.array(z.string()), votes: z.array(z.string()) })

/** A restore of one component, recorded so that it can be continued and undone. */
export const restoreSchema = z.object({
  /** Version 1 had no number, no `undoing` and no `previous`. */
  version: z.literal(2).default(2),
  id: z.string(),
  startedAtMs: z.number(),
  /** `filled`: the volumes may be exchanged at any time from now on. `undoing`: they may be exchanged back. */
  state: z.enum(['filling', 'filled', 'restored', 'undoing']),
  /** Whether there are replicas to stop and start again. */
  isDeployed: z.boolean(),
  volumes: z.array(volumeSchema),
  /** The previous finished restore, which can still be undone if this one is abandoned in the `filling` state. */
  previous: z.unknown().optional(),
  /** A resync is a restore of this one node. */
  node: z.string().optional(),
  /** The data source of a resync. URLs are stripped of parts that may be secret. */
  source: dataSourceSchema.optional(),
  /** A resync does not take these files from its source, and a node that gets an empty volume keeps them. */
  files: nodeFilesSchema.optional(),
  /** Whether a node that gets an empty volume is Windlass's own, which then waits for the restored head. */
  awaitsHead: z.boolean().optional(),
  /** The replaced data of a resync has missed the upgrade at this height. */
  missedHeight: z.int().optional(),
  /** This digest tells whether a later command names the same source. */
  sourceKey: z.string().optional(),
  /** Set once a resync has fetched its source. */
  fetched: z
    .object({
      sha256: z.string().optional(),
      /** The source has these directories. */
      directories: z.array(z.string()),
      /** The node has these directories, and the source lacks them. It is omitted if the node could not be read. */
      lacking: z.array(z.string()).optional(),
      /** Top-level files that stay with the node's old data and have no counterpart in the source. */
      leftFiles: z.array(z.string()).optional(),
    })
    .optional(),
  /** The user keeps or drops these directories, if the source lacks them. */
  choices: z.object({ keep: z.array(z.string()), drop: z.array(z.string()) }).optional(),
  dataPath: z.string().optional(),
  toolImage: z.string().optional(),
})

export type Restore = z.infer<typeof restoreSchema>

/** Volumes are filled for one of these purposes. Only those of a `restore` are ever given to the replicas. */
export const purposeSchema = z.enum(['restore', 'beside', 'drill'])

/** The record of one component. */
export interface RestoreRecord {
  readonly records: RecordStore
  readonly purpose: z.infer<typeof purposeSchema>
  readonly component: string
  readonly signal: AbortSignal
}

const prefix = 'restore-of-'

const defineRestore = (purpose: RestoreRecord['purpose']) =>
  defineRecord({
    name: `${purpose}-of-*`,
    schema: restoreSchema,
    onDamage: 'refuse',
    loss: 'That restore can be neither continued nor undone, and no further one can begin.',
    remedy: 'Check that the component has the right data, and delete the record.',
  })

const recordsByPurpose = {
  restore: defineRestore('restore'),
  beside: defineRestore('beside'),
  drill: defineRestore('drill'),
}

/** The restore that was not finished, or the last one. Throws `ROLLOUT_RECORD_INVALID`. */
export async function readRestore(record: RestoreRecord): Promise<Restore | undefined> {
  return recordsByPurpose[record.purpose].read(record, record.component)
}

/** Stores a restore, or with `undefined` deletes its record. */
export function writeRestore(record: RestoreRecord, value: Restore | undefined): Promise<void> {
  return recordsByPurpose[record.purpose].write(record, value, record.component)
}

/** Name of the claim with the restored data while the replica does not have it. */
export function restoredName(claim: string, id: string): string {
  return `${claim}-restored-${id}`
}

/** Name of the claim that keeps the data from before a restore. */
export function replacedName(claim: string, id: string): string {
  return `${claim}-replaced-${id}`
}

export function openRestore(component: string, restore: Restore): CodedError {
  const { state, node } = restore
  const [verb, name] = node === undefined ? ['restore', component] : ['resync', node]
  const command = `windlass ${verb} ${name}`
  return new CodedError('ROLLOUT_RESTORE_OPEN', `The ${verb} of ${name} is not finished.`, {
    hint:
      state === 'undoing'
        ? `Finish it with \`${command} --undo\`.`
        : (openChoice(restore)?.hint ??
          `Finish it with \`${command}${node ? ' --from …' : ''}\`, or go back with \`${command} --undo\`.`),
  })
}

/** Returns one error for each unfinished restore, for use in refusing a deploy. */
export async function openRestores(
  target: Target,
  signal: AbortSignal,
  isWanted: (component: string) => boolean = () => true,
): Promise<readonly CodedError[]> {
  const { records } = target
  const components = (await records.list({ prefix, signal })).map((name) => name.slice(prefix.length))
  const open = components.filter(isWanted).map(async (component) => {
    const { value: restore, damage } = await recordsByPurpose.restore.inspect({ records, signal }, component)
    if (damage) return (await isReady(target, component, signal)) ? [] : damage
    if (restore === undefined || restore.state === 'restored') return []
    const whole = restore.state === 'undoing' ? undefined : await changeOf(restore, { records, signal })
    return whole ? unfinishedChange(whole, { records, signal }) : openRestore(component, restore)
  })
  return (await Promise.all(open)).flat()
}

/** Whether all replicas of a component are ready. No restore can then be exchanging their data. */
async function isReady(target: Target, component: string, signal: AbortSignal): Promise<boolean> {
  const own = (await target.observe({ isQuick: true, signal })).resources.filter((one) => one.component === component)
  return (
    own.some(({ replicas }) => replicas.length > 0) &&
    own.every(({ readiness, stopped }) => readiness.state === 'ready' && !stopped)
  )
}

/**
 * Throws `ROLLOUT_RESTORE_OPEN` if a component that `rendered` runs has an unfinished restore. Its claims may be missing,
 * so that it would start with empty volumes.
 */
export async function refuseOpenRestores(target: Target, rendered: Rendered, signal: AbortSignal): Promise<void> {
  const runs = (component: string) => rendered.workloads.some((workload) => workload.component === component)
  const [open] = await openRestores(target, signal, runs)
  if (open !== undefined) throw open
}

/** Returns the unfinished change of which a restore is a part, if there is one. */
export async function changeOf(restore: Restore, stored: StoredRecords): Promise<OpenChange | undefined> {
  const open = await readOpenChange(stored)
  return open?.isIndivisible && restoreIdOf(open) === restore.id ? open : undefined
}

/** Names the components whose restore a change has begun, unless that was given up since. */
export async function restoredBy(
  change: Pick<OpenChange, 'startedAtMs'>,
  { records, signal }: StoredRecords,
): Promise<readonly string[]> {
  const components = (await records.list({ prefix, signal })).map((name) => name.slice(prefix.length))
  const restores = await Promise.all(
    components.map((component) => readRestore({ records, purpose: 'restore', component, signal }).catch(ignoreDamage)),
  )
  return components.filter((_, index) => restores[index]?.id === restoreIdOf(change))
}

export async function unfinishedChange(open: OpenChange, stored: StoredRecords): Promise<CodedError> {
  const undos = (await restoredBy(open, stored)).map((component) => `windlass restore ${component} --undo`)
  const givingUp = undos.length > 0 ? ` To give it up, run \`${undos.join(' && ')}\`, and deploy.` : ''
  return new CodedError('ROLLOUT_RESTORE_OPEN', `\`${open.what}\` is not finished.`, {
    hint: `Programs and data must move together, so ${continuation(open)}.${givingUp}`,
  })
}

/** A restore that is new, or that an earlier command has begun. `backedUp` has all replicas of the component. */
export interface ComponentRestore {
  readonly backedUp: BackedUpComponent
  readonly restore: Restore
  readonly keeps?: KeptFiles | undefined
}

/** The replicas whose volumes a restore exchanges. */
export function replicasOf({ backedUp, restore }: ComponentRestore): readonly BackedUpReplica[] {
  return backedUp.replicas.filter(({ claim }) => restore.volumes.some((volume) => volume.claim === claim))
}

export const keptFilesSchema = nodeFilesSchema.extend({ needsVote: z.boolean() })

/** The files that a node keeps when its data is replaced. With `needsVote`, a node without a last vote stays stopped. */
export type KeptFiles = z.infer<typeof keptFilesSchema>
