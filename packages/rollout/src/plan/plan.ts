import { CodedError } from '@windlass/errors/coded-error'
import { gateScopeSchema } from '@windlass/facts/gate-scope'
import type { FieldOwner } from '@windlass/target/difference'
import type { Canary, Rendered, Resource } from '@windlass/target/resource'
import { nameInId } from '@windlass/target/resource-id'
import { z } from 'zod'
import type { Consent } from '../store/consent.ts'
import type { ReplicaStop } from '../store/stop-record.ts'
import { gateSpecSchema } from './rendered-schema.ts'
import type { FailedBefore } from './replica-state.ts'

/** The purpose of a release: the kind of command that started it. */
export const intentSchema = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('deploy'),
    completes: z.int().exactOptional().describe('Number of the release in which the same deploy ran its jobs first'),
  }),
  z.strictObject({ kind: z.literal('set'), change: z.string().describe('What was set: `image of node to …`') }),
  z.strictObject({
    kind: z.literal('rollback'),
    to: z.int().describe('Number of the release rolled back to'),
    kept: z
      .array(z.string())
      .exactOptional()
      .describe('Components that were not rolled back: those not named, or chains that had passed a rule change'),
  }),
  z.strictObject({ kind: z.literal('remove') }),
])

/** One value that differs between two bodies. If `from` or `to` is omitted, that body has no such field. */
const fieldChangeSchema = z.strictObject({
  /** `config.mining.enabled`, `replicas[node-0].environment.LEVEL`, `data.config.json: mining.enabled` */
  path: z.string(),
  /** JSON, secrets masked. */
  from: z.string().optional(),
  to: z.string().optional(),
})

/**
 * `needs-snapshot`: the program of a stateful workload changes, and the old one may be unable to read data that the new
 * one writes. `irreversible`: data is deleted, or volumes grow.
 */
const safetySchema = z.enum(['reversible', 'needs-snapshot', 'irreversible'])

/** What applying a resource does. A `restart` is an update that is known to restart its replicas. */
const effectSchema = z.enum(['create', 'restart', 'update'])

const fieldOwnerSchema: z.ZodType<FieldOwner> = z.strictObject({ owner: z.string(), field: z.string() })

export const operationFields = {
  id: z.string(),
  component: z.string(),
  /** Id of the resource it changes or judges. */
  resource: z.string(),
  phase: z.string(),
  /** Ids of operations that must have finished. */
  after: z.array(z.string()),
  /** Says why the operation is needed. */
  reason: z.string(),
  difference: z.array(fieldChangeSchema),
  safety: safetySchema,
}

const replicaSchema = z.strictObject({ component: z.string(), ordinal: z.int() })

/** Conditions that a new version must meet while it runs beside the old one. */
const canaryGateSchema = z.discriminatedUnion('kind', [
  /** All replicas of the workload are ready. */
  z.strictObject({ kind: z.literal('trial-ready'), digest: z.string(), replicas: z.int() }),
  /** A replica with the new version answers the same JSON-RPC calls as one with the old version. */
  z.strictObject({ kind: z.literal('same-answers'), port: z.string(), old: replicaSchema, next: replicaSchema }),
  /** The chain and the detector that can stop a canary have been read, so that its steps see what is new. */
  z.strictObject({ kind: z.literal('baseline'), trial: z.custom<Omit<Canary, 'steps'>>() }),
  /** The requests to the old version have been counted, before a switch that leaves it none. */
  z.strictObject({ kind: z.literal('usual-requests'), trial: z.custom<Omit<Canary, 'steps'>>() }),
  /** A version gets no more requests, so that it can stop: ingress controllers need some seconds to follow a change. */
  z.strictObject({
    kind: z.literal('unused'),
    version: z.enum(['old', 'next']),
    trial: z.custom<Pick<Canary, 'counters'>>(),
  }),
  /** The new version's share of the requests is answered as well as by the old version, and a person agrees if that is wanted. */
  z.strictObject({ kind: z.literal('traffic'), percent: z.int(), trial: z.custom<Omit<Canary, 'steps'>>() }),
])

/** Takes a backup as the schedule does. */
const backUpSchema = z.strictObject({
  kind: z.literal('back-up'),
  ...operationFields,
  /** In a release, the backup is recorded for a rollback to this earlier one. */
  owner: z
    .strictObject({
      component: z.string(),
      release: z.int(),
      precedesRepeat: z.boolean().optional(),
      isRetry: z.boolean(),
    })
    .optional(),
})

export const operationSchema = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('apply'),
    ...operationFields,
    replicas: z.enum(['all', 'hold']),
    effect: effectSchema.optional(),
    /** The resource as this step needs it, if it differs from the wanted state after the run or is no part of that. */
    version: z.custom<Resource>().exactOptional(),
    /** Fields taken over from other owners. */
    takes: z.array(fieldOwnerSchema).optional(),
    /**
     * Others created the resource and no release that contains it has succeeded yet: this release adopts it, and
     * restores it on failure.
     */
    joins: z.literal(true).optional(),
    /** A job that has run in this version, and must not run again. */
    hasRun: z.literal(true).optional(),
  }),
  z.strictObject({
    kind: z.literal('replace-replica'),
    ...operationFields,
    ordinal: z.int(),
    /** Number of other replicas that must be ready while this one is replaced. */
    quorum: z.int(),
  }),
  z.strictObject({
    kind: z.literal('gate'),
    ...operationFields,
    gate: z.union([gateSpecSchema, canaryGateSchema]),
    scope: gateScopeSchema,
    /** Whether a network that produces no blocks fails the gate or is accepted. */
    stalledNetwork: z.enum(['fail', 'accept']),
  }),
  z.strictObject({
    kind: z.literal('remove'),
    ...operationFields,
    volumes: z.enum(['keep', 'delete']),
    /**
     * `keep`: the replicas keep running until the resource is recreated around them. `give-up-lost`: replicas that can
     * no longer terminate are not waited for.
     */
    replicas: z.enum(['keep', 'give-up-lost']).optional(),
    /** The resource was adopted: it is not deleted but restored to its former state. */
    givesBack: z.literal(true).optional(),
  }),
  /** Grows the volumes to the described size; applies nothing. */
  z.strictObject({ kind: z.literal('grow-volumes'), ...operationFields }),
  backUpSchema,
])

export type ReleasePurpose = z.infer<typeof intentSchema>
export type FieldChange = z.infer<typeof fieldChangeSchema>
export type CanaryGate = z.infer<typeof canaryGateSchema>
export type Effect = z.infer<typeof effectSchema>
export type Safety = z.infer<typeof safetySchema>
export type Operation = z.infer<typeof operationSchema>
export type OperationOf<K extends Operation['kind']> = Extract<Operation, { kind: K }>

/**
 * Everything that a run does, and nothing else: the plan that is shown is the plan that runs.
 *
 * Operations are listed in an order that respects `after`; independent ones run in parallel.
 */
export interface Plan {
  readonly intent: ReleasePurpose
  /**
   * `verified`: after the run everything is known to run as wanted. `applied`: only that the target has accepted the
   * changes.
   */
  readonly ends: 'verified' | 'applied'
  /** The wanted state after the run. */
  readonly rendered: Rendered
  readonly operations: readonly Operation[]
  /** Maps the id of a resource to the digest of the revision that a node keeps until it has reached its halt height. */
  readonly halted?: ReadonlyMap<string, string> | undefined
  /** The replicas of these stops are created, but do not start. */
  readonly keptStops?: readonly ReplicaStop[] | undefined
  /** The operations with these ids end the stop of the replica that they replace. */
  readonly resuming?: readonly string[] | undefined
  /** The jobs with these ids run even if the target counts them as completed. */
  readonly rerunJobs?: readonly string[] | undefined
  /** The last run of the jobs with these ids, and its outputs, count for their new revision. */
  readonly keptJobs?: readonly string[] | undefined
  /** The resources with these ids may start without their data, because the user has accepted that, or it comes back by itself. */
  readonly startsEmpty?: readonly string[] | undefined
  readonly replacedOutputs?: readonly OutputReplacement[] | undefined
  /** These validators start only some time after their predecessors have ended. */
  readonly clientSwitches?: readonly ClientSwitch[] | undefined
  /** Sentences to show before the plan runs. */
  readonly warnings: readonly string[]
  /** The components whose outage one of the warnings announces. Only they excuse the outage of a route. */
  readonly announcedOutages?: readonly string[] | undefined
  /** Reasons why the plan must not run as it is. */
  readonly obstacles: readonly Obstacle[]
  /** Whether a dry run has found that a rule would refuse the plan. A warning gives the reason. */
  readonly isRefused?: boolean | undefined
  /** Resources that had failed before. They do not fail the release unless the plan changes them. */
  readonly failedBefore: FailedBefore
  /** The ids of the resources whose trouble does not fail the release. It is named, and is not verified. */
  readonly bystanders?: ReadonlySet<string> | undefined
  /** The components that `set` names. Its rollback keeps to them too. */
  readonly only?: readonly string[] | undefined
  /** The services with these ids go back after their changed callers, as long as no route fails. */
  readonly followsCallers?: readonly string[] | undefined
  /** The warnings about data that stays behind. The result repeats them. */
  readonly leftBehind?: readonly string[]
  /** Names the fields that others have added to charts and manifests, and that stay. */
  readonly keptFields?: readonly string[] | undefined
  /** The number of pods that the plan restarts. It is set only if the plan adopts objects. */
  readonly restartedPods?: number | undefined
  /** The external chains that are added, changed or dropped. */
  readonly externalChanges?: readonly string[] | undefined
  /**
   * The pods that their controllers keep at an earlier template, so that no gate has seen the wanted one. The field is
   * set after the plan has run.
   */
  readonly heldPods?: readonly string[] | undefined
}

/** A validator gets keys that another client has signed with, and could mistake that client for a doppelganger. */
export interface ClientSwitch {
  readonly resource: string
  readonly component: string
  readonly client: string
  /** The predecessor had ended by this time. It is omitted if the predecessor may still run. */
  readonly endedAtMs: number | undefined
}

/** Names the jobs that a plan applies without running them: by their component, or as `Job NAME` in a chart or manifests. */
export function skippedJobs({ operations, rendered }: Plan): readonly string[] {
  const ids = operations.flatMap((one) => (one.kind === 'apply' && one.hasRun ? one.resource : []))
  return rendered.resources
    .filter(({ id }) => ids.includes(id))
    .map(({ id, component, isGuest }) => (isGuest ? `Job ${nameInId(id)}` : component))
}

/** A reason why a plan must not run. */
export interface Obstacle {
  readonly resource: string
  readonly code:
    | 'ROLLOUT_DATA_MISSING'
    | 'ROLLOUT_FIELD_OWNED'
    | 'ROLLOUT_KIND_HIDDEN'
    | 'ROLLOUT_IMMUTABLE'
    | 'ROLLOUT_MIGRATING'
    | 'ROLLOUT_NAME_TAKEN'
    | 'ROLLOUT_OBJECT_INVALID'
    | 'ROLLOUT_PODS_HELD'
    | 'ROLLOUT_QUORUM'
    | 'WINDLASS_QUORUM'
    | 'LOCAL_TAKEOVER_REFUSED'
    | 'WINDLASS_HISTORY_STAYS'
    | 'WINDLASS_KEY_SIGNS'
    | 'WINDLASS_NODE_SIGNS'
  readonly why: string
  readonly hint: string
  /** This consent lifts the obstacle. If it is omitted, none does. */
  readonly consent?: Consent | undefined
  /** The error has these fields besides the list of obstacles. */
  readonly details?: Readonly<Record<string, unknown>> | undefined
}

/** Throws the first {@link Obstacle} of a plan, with all of them in its message. */
export function refuseObstacles({ obstacles }: Pick<Plan, 'obstacles'>): void {
  const [first] = obstacles
  if (first === undefined) return
  const message = [...new Set(obstacles.map(({ why }) => why))].join('. ')
  throw new CodedError(first.code, `Nothing was changed: ${message}.`, {
    hint: [...new Set(obstacles.map(({ hint }) => hint))].join(' '),
    details: { ...first.details, obstacles },
  })
}

/** A job that runs again, and so replaces its outputs. */
export interface OutputReplacement {
  readonly component: string
  readonly outputs: readonly string[]
  /** The changed files that cause the run. */
  readonly files: readonly string[]
  /** Whether `--keep-outputs` would prevent the run. It does not if the outputs no longer hold, as after a reset of the chain. */
  readonly canKeep: boolean
  /** The replacement in words. */
  readonly warning: string
}
