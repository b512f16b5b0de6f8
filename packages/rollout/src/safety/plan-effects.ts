import { type Holder, secretIdsOf, sharedClaims } from '@windlass/target/claim'
import type { Rendered } from '@windlass/target/resource'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { type Stop, stopsOf } from '../plan/stops.ts'
import { isSameReplica, type ReplicaStop } from '../store/stop-record.ts'
import { findHandovers, type Handover } from './keys/handovers.ts'
import type { Situation } from './situation.ts'

/** Whether an operation can start a replica that reaches the network. Every new kind of operation must say so here. */
export const startsReplicas: Readonly<Record<AnyOperation['kind'], boolean>> = {
  apply: true,
  'replace-replica': true,
  'restart-replica': true,
  'start-replicas': true,
  'exchange-volumes': true,
  'stop-replicas': false,
  remove: false,
  gate: false,
  'grow-volumes': false,
  'back-up': false,
  'fill-volumes': false,
  'discard-volumes': false,
  'reset-directory': false,
  'mark-copies': false,
  drill: false,
}

export interface PlannedStop extends Stop {
  readonly operation: AnyOperation
}

/** Works out what a plan does to replicas and to the holders of claims. The rules see nothing else of a plan. */
export class PlanEffects {
  /** Whether the plan takes its keys and secrets from a stored release, instead of from what the user has written now. */
  readonly revivesRelease: boolean
  readonly rendered: Rendered
  /** The stops, in plan order. */
  readonly stops: readonly PlannedStop[]
  readonly #operations: readonly AnyOperation[]
  readonly #keptStops: readonly ReplicaStop[]
  readonly #situation: Situation
  readonly #handovers: readonly Handover[]

  constructor({ operations, intent, rendered, keptStops = [] }: RunnablePlan, situation: Situation) {
    this.revivesRelease = intent?.kind === 'rollback'
    this.rendered = rendered
    this.stops = operations.flatMap((operation) =>
      stopsOf(operation, rendered, situation.observation).map((stop) => ({ ...stop, operation })),
    )
    this.#operations = operations
    this.#keptStops = keptStops
    this.#situation = situation
    this.#handovers = findHandovers(situation)
  }

  starts(holder: Holder): boolean {
    return this.#on(holder).some(({ kind }) => startsReplicas[kind])
  }

  applies(holder: Holder): boolean {
    return this.#on(holder).some(({ kind }) => kind === 'apply')
  }

  /** Whether the plan recreates this replica in the stopped state. */
  keeps(stop: ReplicaStop): boolean {
    return this.#keptStops.some((kept) => isSameReplica(kept, stop))
  }

  removes(holder: Holder): boolean {
    return this.#on(holder).some((one) => one.kind === 'remove' && one.replicas !== 'keep')
  }

  restores(holder: Holder): boolean {
    return this.#on(holder).some(({ kind }) => kind === 'exchange-volumes')
  }

  /**
   * Whether the holder starts only through volume exchanges that carry its last vote over, and stays stopped if there
   * is none.
   */
  carriesVote(holder: Holder): boolean {
    const carries = (one: AnyOperation) =>
      one.kind === 'exchange-volumes' && one.isDeployed && one.keeps?.needsVote && one.keeps.votes.length > 0
    return this.restores(holder) && this.#on(holder).every((one) => !startsReplicas[one.kind] || carries(one))
  }

  /** Another workload whose data is exchanged, and which writes to a place that `holder` writes to. */
  restoredBeside(holder: Holder): Holder | undefined {
    return this.#situation.wanted.find(
      (other) =>
        other.resource !== holder.resource &&
        this.restores(other) &&
        !this.carriesVote(other) &&
        sharedClaims(other.data, holder.data).length > 0,
    )
  }

  givesUpLost(holder: Holder): boolean {
    return this.#on(holder).some((operation) => operation.kind === 'remove' && operation.replicas === 'give-up-lost')
  }

  /** Whether running replicas are replaced, by an update of their resource or one by one. */
  replaces(holder: Holder, change: 'update' | 'restart'): boolean {
    const kinds = this.#on(holder).map(({ kind }) => kind)
    if (change === 'restart') return kinds.includes('restart-replica')
    const difference = this.#situation.observation.differences?.find(({ id }) => id === holder.resource)
    return kinds.includes('apply') && !kinds.includes('remove') && difference?.replicas !== 'stay'
  }

  /** Whether the holder starts, or a Secret changes that it has mounted. */
  changesSecretsOf(holder: Holder): boolean {
    const secrets = secretIdsOf(holder)
    const isApplied = ({ kind, resource }: AnyOperation) => kind === 'apply' && secrets.includes(resource)
    return this.starts(holder) || this.#operations.some(isApplied)
  }

  handoversTo({ id }: Holder): readonly Handover[] {
    return this.#handovers.filter(({ to }) => to.id === id)
  }

  /** The id of the operation that ends the former holder before the next one starts, if the plan has one. */
  removalFor({ from, to }: Handover): string | undefined {
    if (from.outlivesRelease) return undefined
    const start = this.#operations.findIndex(({ kind, resource }) => resource === to.resource && startsReplicas[kind])
    const ends = (one: AnyOperation) => one.kind === 'remove' && one.replicas !== 'keep' && !one.givesBack
    return this.#operations.slice(0, start).find((one) => one.resource === from.resource && ends(one))?.id
  }

  #on(holder: Holder): readonly AnyOperation[] {
    return this.#operations.filter(({ resource }) => resource === holder.resource)
  }
}
