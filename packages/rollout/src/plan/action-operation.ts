import type { Upload } from '@windlass/data/upload'
import type { Unverified } from '@windlass/facts/gate-state'
import { z } from 'zod'
import { keptFilesSchema, purposeSchema, restoreSchema } from '../store/restore-record.ts'
import { type Operation, operationFields, operationSchema, type Plan } from './plan.ts'

const replicasSchema = z.array(z.strictObject({ ordinal: z.int(), name: z.string() }))

/** Operations that only actions have. */
const actionOperationSchema = z.discriminatedUnion('kind', [
  /** Stops one replica and starts it again as it is. */
  z.strictObject({
    kind: z.literal('restart-replica'),
    ...operationFields,
    ordinal: z.int(),
    name: z.string(),
    /** Number of other replicas that must be ready meanwhile. */
    quorum: z.int(),
    /** Work that an Ethereum node does on its data before it starts: `resync` or `prune`, with arguments. */
    task: z.strictObject({ id: z.string(), words: z.array(z.string()) }).optional(),
  }),
  /** Stops replicas until a user starts them again. */
  z.strictObject({
    kind: z.literal('stop-replicas'),
    ...operationFields,
    replicas: replicasSchema,
    guardsKey: z.boolean().optional(),
    /** They stop only while the data of these components is exchanged. */
    stores: z.array(z.string()).optional(),
  }),
  z.strictObject({ kind: z.literal('start-replicas'), ...operationFields, replicas: replicasSchema }),
  /** Fills new volumes from backups, beside those in use. */
  z.strictObject({
    kind: z.literal('fill-volumes'),
    ...operationFields,
    purpose: purposeSchema,
    restore: restoreSchema,
  }),
  /** Deletes filled volumes that no replica has used. */
  z.strictObject({ kind: z.literal('discard-volumes'), ...operationFields }),
  /** Gives replicas the filled volumes, or those from before. Deletes none. */
  z.strictObject({
    kind: z.literal('exchange-volumes'),
    ...operationFields,
    direction: z.enum(['restore', 'undo']),
    replicas: replicasSchema,
    /** Whether the replicas exist, so that they are stopped and started again. */
    isDeployed: z.boolean(),
    keepsQuorum: z.boolean(),
    keeps: keptFilesSchema.optional(),
  }),
  /** Takes one directory away from a stopped node, or gives it back. */
  z.strictObject({
    kind: z.literal('reset-directory'),
    ...operationFields,
    replica: z.string(),
    name: z.string(),
    how: z.enum(['keep', 'delete', 'undo']),
    /** The node keeps these files of the directory. */
    own: z.array(z.string()).optional(),
    toolImage: z.string().optional(),
  }),
  /** Writes the name of the active cluster beside the copies. */
  z.strictObject({ kind: z.literal('mark-copies'), ...operationFields, cluster: z.string() }),
  /** Restores one replica where it reaches nothing, and records what that proves. */
  z.strictObject({
    kind: z.literal('drill'),
    ...operationFields,
    from: z.enum(['snapshot', 'copy', 'archive']),
    claim: z.string(),
    allowedTookMs: z.number(),
    allowedLostMs: z.number(),
    /** Command that must succeed in the restored replica. */
    check: z.array(z.string()).optional(),
    /** Runs only `check`, for a program that cannot start without its other replicas. */
    isIdle: z.boolean(),
  }),
])

export const anyOperationSchema = z.union([operationSchema, actionOperationSchema])

export type VolumeOperation =
  | AnyOperationOf<'back-up'>
  | Exclude<ActionOperation, { kind: 'restart-replica' | 'stop-replicas' | 'start-replicas' }>
type ActionOperation = z.infer<typeof actionOperationSchema>
export type AnyOperation = Operation | ActionOperation
export type AnyOperationOf<Kind extends AnyOperation['kind']> = Extract<AnyOperation, { kind: Kind }>

/** The plan of a release or of an action. */
export interface RunnablePlan
  extends Pick<
      Plan,
      | 'rendered'
      | 'warnings'
      | 'announcedOutages'
      | 'halted'
      | 'resuming'
      | 'only'
      | 'bystanders'
      | 'followsCallers'
      | 'rerunJobs'
      | 'keptJobs'
      | 'keptStops'
      | 'startsEmpty'
      | 'clientSwitches'
    >,
    Partial<Pick<Plan, 'intent' | 'failedBefore'>> {
  readonly operations: readonly AnyOperation[]
  /** The workloads with these ids get their new pods before the old ones stop. */
  readonly surging?: readonly string[] | undefined
  /** What follows from the plan, for its result. */
  readonly notes?: readonly string[] | undefined
  /** What the user has asked for, but the plan cannot do. */
  readonly unverified?: readonly Unverified[] | undefined
  /** The field is set if the backups of the plan precede a release, which waits for them. */
  readonly beforeRelease?: { readonly isHalted: boolean } | undefined
  /** The user has given up the blocks above this height, so that Windlass's own node does not await them after its resync. */
  readonly awaitedHeight?: number | undefined
  /** The plan only ends the wait of such a node for the head at this height. */
  readonly givenUpHeight?: number | undefined
  /** A resync needs this to fetch its source. It is no part of the operations, because they are stored. */
  readonly fetching?: Fetching | undefined
}

export interface Fetching {
  /** The whole URL of an archive, which may be secret. */
  readonly url?: string | undefined
  readonly upload?: Upload | undefined
  /** Whether the node is a signer that is ready, so that its last vote must be among its data. */
  readonly expectsVote: boolean
  /** The names of directories that the source may lack without a question to the user. */
  readonly optionalDirectories?: readonly string[] | undefined
}
