import { EventEmitter } from 'node:events'
import type { CallOptions, CallReply } from '@windlass/interfaces/caller'
import type { RunningPod } from '@windlass/target/claim'
import type { Signer } from '@windlass/target/ethereum-operations'
import {
  type Observation,
  type ObservedReplica,
  type ObservedResource,
  type Readiness,
  stoppedReadiness,
  withCondition,
} from '@windlass/target/observation'
import type { AppliedResource, Resource } from '@windlass/target/resource'
import type { Survey } from '@windlass/target/survey'
import type { KeptStop, LeaseHolder } from '@windlass/target/target'
import { type SimulatedBody, type SimulatedReplica, sameProgram } from './simulated-body.ts'
import type { SimulatedClock } from './simulated-clock.ts'
import { SimulatedNetwork } from './simulated-network.ts'
import { SimulatedStorage } from './simulated-storage.ts'

interface SimulatedSet {
  readonly component: string
  readonly digest: string
  readonly body: SimulatedBody
  readonly appliedAtMs: number
  readonly replicas: readonly SimulatedReplica[]
}

/** The running system, which continues whatever happens to the commands that change it. */
export class SimulatedWorld {
  readonly clock: SimulatedClock
  readonly records = new Map<string, unknown>()
  readonly changes = new EventEmitter().setMaxListeners(0)
  readonly network: SimulatedNetwork
  lease: (LeaseHolder & { readonly alive: () => boolean; readonly lost?: AbortController }) | undefined
  drillLease: SimulatedWorld['lease']
  readonly storage = new SimulatedStorage()
  readonly warnings: string[] = []
  /** The finalizer that blocks a deletion, by resource id. */
  readonly finalizers = new Map<string, string>()
  /** Ids of resources that others had created before a release adopted them. */
  readonly adopted = new Set<string>()
  /** These validators and pods belong to other stacks and deployers. */
  readonly strangers: Signer[] = []
  readonly pods: RunningPod[] = []
  /** The records are a copy of those in this directory. */
  original: string | undefined
  survey: Omit<Survey, 'atMs'> = { containers: [], volumes: [], machines: [], gaps: [] }
  readonly #sets = new Map<string, SimulatedSet>()
  /** The ordinals of the replicas that a user has stopped, by resource id. */
  readonly #stopped = new Map<string, readonly number[]>()
  readonly #stoppedAtMs = new Map<string, number>()
  /** Removed resources that are still draining. */
  readonly #draining = new Map<string, SimulatedSet & { readonly goneAtMs: number }>()
  /** The replicas on a machine that does not answer, by resource id. They keep running whatever is wanted. */
  readonly #cutOff = new Map<string, readonly SimulatedReplica[]>()
  /** Replicas that the target has given up, and that still run on such a machine. */
  #givenUp: readonly SimulatedReplica[] = []
  /** Replicas that still run at the moment when their successors start. */
  #overlapping: readonly SimulatedReplica[] = []

  constructor(clock: SimulatedClock) {
    this.clock = clock
    this.network = new SimulatedNetwork(clock)
  }

  observe(): Observation {
    const resources = [...this.#sets].map(([id, set]): ObservedResource => {
      const replicas = set.replicas.map((replica) => this.#observeReplica(replica))
      const readiness = set.body.replicas === undefined ? this.#readiness(set.body, set.appliedAtMs) : worst(replicas)
      const isAdopted = this.adopted.has(id) && { isAdopted: true as const }
      return {
        id,
        component: set.component,
        digest: set.digest,
        ...isAdopted,
        readiness,
        replicas,
        stopped: this.#observeStopped(id, set),
      }
    })
    return {
      atMs: this.clock.nowMs(),
      resources: [...resources, ...this.#observeDraining()],
      warnings: [...this.warnings],
      original: this.original,
      lostNodes: this.#cutOff.size > 0 ? ['a machine does not answer'] : undefined,
    }
  }

  applied(): readonly AppliedResource[] {
    return [...this.#sets].map(([id, { component, digest, body }]) => ({ id, component, digest, body }))
  }

  /** Time at which the next resource or replica becomes ready, fails or disappears by itself. */
  nextTransitionMs(): number | undefined {
    const now = this.clock.nowMs()
    const times = [...this.#sets.values()].flatMap((set) => [
      set.appliedAtMs + set.body.readyAfterMs,
      ...set.replicas.map((replica) => replica.startedAtMs + replica.body.readyAfterMs),
    ])
    times.push(...[...this.#draining.values()].map(({ goneAtMs }) => goneAtMs))
    const coming = times.filter((atMs) => atMs > now)
    return coming.length > 0 ? Math.min(...coming) : undefined
  }

  apply(resource: Resource, mode: 'all' | 'hold', stopped: readonly KeptStop[] = []): void {
    if (stopped.length > 0)
      this.#stopped.set(
        resource.id,
        stopped.map(({ ordinal }) => ordinal),
      )
    const body = resource.body as SimulatedBody
    const before = this.#sets.get(resource.id)
    const ordinals = Array.from({ length: body.replicas ?? 0 }, (_, ordinal) => ordinal)
    const replicas = ordinals.map((ordinal) => {
      const present = before?.replicas.find((replica) => replica.ordinal === ordinal)
      if (!present) return this.#start(resource, ordinal)
      if (sameProgram(present.body, body)) return { ...present, digest: resource.digest, body }
      return mode === 'hold' ? present : this.#start(resource, ordinal)
    })
    const unchanged = before?.digest === resource.digest
    const appliedAtMs = unchanged ? before.appliedAtMs : this.clock.nowMs()
    this.#set(resource.id, { component: resource.component, digest: resource.digest, body, appliedAtMs, replicas })
  }

  replace(id: string, ordinal: number): void {
    const set = this.#sets.get(id)
    if (!set) throw new Error(`${id} does not exist`)
    const resource = { id, component: set.component, digest: set.digest, body: set.body }
    const replicas = set.replicas.map((replica) =>
      replica.ordinal === ordinal ? this.#start(resource, ordinal) : replica,
    )
    this.#set(id, { ...set, replicas })
  }

  /** Replaces a replica unless it runs the applied revision and has not failed. */
  update(id: string, ordinal: number): void {
    const set = this.#sets.get(id)
    const replica = set?.replicas.find((one) => one.ordinal === ordinal)
    if (replica?.digest !== set?.digest || replica?.body.behaviour !== 'good') this.replace(id, ordinal)
  }

  /** Ends a replica, which starts again with the same revision. */
  crashOnce(id: string, ordinal: number): void {
    const set = this.#sets.get(id)
    const restarted = (one: SimulatedReplica) => ({
      ...one,
      startedAtMs: this.clock.nowMs(),
      restarts: (one.restarts ?? 0) + 1,
    })
    if (set)
      this.#set(id, { ...set, replicas: set.replicas.map((one) => (one.ordinal === ordinal ? restarted(one) : one)) })
  }

  isCutOff(id: string): boolean {
    return this.#cutOff.has(id)
  }

  keepStopped(id: string, ordinals: readonly number[]): void {
    const set = this.#sets.get(id)
    if (!set) throw new Error(`${id} does not exist`)
    this.#stopped.set(id, [...new Set([...(this.#stopped.get(id) ?? []), ...ordinals])])
    this.#stoppedAtMs.set(id, this.clock.nowMs())
    this.#set(id, set)
  }

  startStopped(id: string, ordinals: readonly number[]): void {
    const set = this.#sets.get(id)
    if (!set) throw new Error(`${id} does not exist`)
    const stopped = this.#stopped.get(id) ?? []
    const started = stopped.filter((ordinal) => ordinals.includes(ordinal)).map((ordinal) => this.#start(set, ordinal))
    this.#stopped.set(
      id,
      stopped.filter((ordinal) => !ordinals.includes(ordinal)),
    )
    this.#set(id, { ...set, replicas: [...set.replicas, ...started].toSorted((a, b) => a.ordinal - b.ordinal) })
  }

  /** Stops these replicas until their resource is applied again. */
  stopReplicas(id: string, names: readonly string[]): void {
    const set = this.#sets.get(id)
    if (set) this.#set(id, { ...set, digest: '', replicas: set.replicas.filter(({ name }) => !names.includes(name)) })
  }

  /** Makes one replica fail permanently. */
  breakReplica(id: string, ordinal: number): void {
    const set = this.#sets.get(id)
    if (!set) return
    const broken = (replica: SimulatedReplica) => ({
      ...replica,
      body: { ...replica.body, behaviour: 'crash' as const },
    })
    const replicas = set.replicas.map((replica) => (replica.ordinal === ordinal ? broken(replica) : replica))
    this.#set(id, { ...set, replicas })
  }

  /** Makes a resource without replicas fail permanently. */
  breakResource(id: string): void {
    const set = this.#sets.get(id)
    if (set) this.#set(id, { ...set, body: { ...set.body, behaviour: 'crash' } })
  }

  remove(id: string): void {
    this.#sets.delete(id)
    this.#stopped.delete(id)
    this.changes.emit('change')
  }

  /** Removes a resource once its replicas have had time to stop, even if the command is killed meanwhile. */
  drain(id: string, drainMs: number): void {
    const set = this.#sets.get(id)
    if (set) this.#draining.set(id, { ...set, goneAtMs: this.clock.nowMs() + (set.body.stopsAfterMs ?? drainMs) })
    this.remove(id)
  }

  /** The time until the replicas of a removed resource have ended. */
  drainsForMs(id: string): number {
    if (this.#cutOff.has(id)) return Number.POSITIVE_INFINITY
    return (this.#draining.get(id)?.goneAtMs ?? 0) - this.clock.nowMs()
  }

  /** Every process that runs, whether the target knows of it or not. */
  processes(): readonly SimulatedReplica[] {
    const draining = [...this.#draining].filter(([id]) => this.drainsForMs(id) > 0)
    return [
      ...[...this.#sets, ...draining].flatMap(([, { replicas }]) => replicas),
      ...this.#givenUp,
      ...this.#overlapping,
    ]
  }

  cutOff(id: string): void {
    const replicas = this.#sets.get(id)?.replicas ?? []
    if (replicas.length > 0) this.#cutOff.set(id, replicas)
  }

  giveUp(id: string): void {
    this.#givenUp = [...this.#givenUp, ...(this.#cutOff.get(id) ?? [])]
    if (this.#cutOff.delete(id)) this.#draining.delete(id)
  }

  /** Lets all machines answer again, which end what is no longer wanted. */
  reconnect(): void {
    this.#cutOff.clear()
    this.#givenUp = []
    for (const [id, set] of this.#sets) this.#set(id, set)
  }

  call({ component, replica: ordinal, request }: Pick<CallOptions, 'component' | 'replica' | 'request'>): CallReply {
    const set = [...this.#sets.values()].find((candidate) => candidate.component === component)
    const replica = set?.replicas.find((candidate) => candidate.ordinal === ordinal)
    if (!set || !replica || this.#readiness(replica.body, replica.startedAtMs).state === 'failed')
      throw new Error('connection refused')
    const started = this.clock.nowMs() >= replica.startedAtMs + replica.body.readyAfterMs
    if (!started) throw new Error('connection refused')
    if (replica.body.node) return this.network.answer({ replica, replicas: set.replicas, request })
    return { status: replica.body.behaviour === 'good' ? 200 : 503, body: '{}' }
  }

  #start(resource: Pick<Resource, 'component' | 'digest' | 'body'>, ordinal: number): SimulatedReplica {
    const { component, digest } = resource
    const body = resource.body as SimulatedBody
    const startedAtMs = this.clock.nowMs() + ordinal * (body.startsApartMs ?? 0)
    return { ordinal, name: `${component}-${ordinal}`, digest, body, startedAtMs }
  }

  #set(id: string, set: SimulatedSet): void {
    this.#draining.delete(id)
    const replicas = set.replicas.filter(({ ordinal }) => !this.#stopped.get(id)?.includes(ordinal))
    const next = this.#cutOff.get(id) ?? replicas
    const overlaps = ({ ordinal, body, startedAtMs }: SimulatedReplica) =>
      body.kind === 'Deployment' &&
      body.behaviour !== 'crash' &&
      next.some((successor) => successor.ordinal === ordinal && successor.startedAtMs > startedAtMs)
    this.#overlapping = this.#sets.get(id)?.replicas.filter(overlaps) ?? []
    this.#sets.set(id, { ...set, replicas: next })
    this.changes.emit('change')
    this.#overlapping = []
  }

  #observeReplica(replica: SimulatedReplica): ObservedReplica {
    const { ordinal, name, digest, body, startedAtMs, restarts = 0 } = replica
    const isLost = [...this.#cutOff.values()].flat().includes(replica)
    const readiness = isLost ? lostReadiness : this.#readiness(body, startedAtMs)
    return { ordinal, name, digest, readiness, restarts, addresses: {} }
  }

  #observeStopped(id: string, { component, digest, body }: SimulatedSet): ObservedReplica[] | undefined {
    const ordinals = this.#stopped.get(id)?.filter((ordinal) => ordinal < (body.replicas ?? 0)) ?? []
    const common = { digest, readiness: stoppedReadiness(this.#stoppedAtMs.get(id) ?? 0), restarts: 0, addresses: {} }
    return ordinals.length > 0
      ? ordinals.map((ordinal) => ({ ...common, ordinal, name: `${component}-${ordinal}` }))
      : undefined
  }

  #observeDraining(): ObservedResource[] {
    const draining = [...this.#draining].filter(([id]) => this.drainsForMs(id) > 0 || this.finalizers.has(id))
    return draining.map(([id, { component, appliedAtMs, replicas }]) => {
      const readiness = withCondition({
        state: 'progressing',
        reason: 'Draining',
        detail: 'drains',
        sinceMs: appliedAtMs,
      })
      const ending = replicas.map((replica) => ({ ...this.#observeReplica(replica), readiness }))
      return { id, component, digest: '', readiness, replicas: ending }
    })
  }

  #readiness(body: SimulatedBody, startedAtMs: number): Readiness {
    const settledAtMs = startedAtMs + body.readyAfterMs
    if (this.clock.nowMs() < settledAtMs)
      return withCondition({
        state: 'progressing',
        reason: body.startsWith ?? 'Starting',
        detail: 'is starting',
        sinceMs: startedAtMs,
      })
    if (body.behaviour === 'crash')
      return withCondition({
        state: 'failed',
        reason: 'CrashLoop',
        detail: body.says ?? 'exited with code 1',
        sinceMs: settledAtMs,
      })
    if (body.behaviour === 'stuck' || body.node?.cannotPeer)
      return withCondition({
        state: 'progressing',
        reason: 'NotReady',
        detail: body.says ?? 'does not become ready',
        sinceMs: settledAtMs,
      })
    return withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: settledAtMs })
  }
}

const lostReadiness: Readiness = withCondition({
  state: 'unknown',
  reason: 'MachineLost',
  detail: 'does not answer',
  sinceMs: 0,
})

function worst(replicas: readonly ObservedReplica[]): Readiness {
  const states = ['failed', 'unknown', 'progressing'] as const
  const bad = states
    .map((state) => replicas.find((replica) => replica.readiness.state === state))
    .find((found) => found)
  return bad?.readiness ?? withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })
}
