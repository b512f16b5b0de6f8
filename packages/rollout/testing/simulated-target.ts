import { EventEmitter, once } from 'node:events'
import { CodedError } from '@windlass/errors/coded-error'
import type { Clock } from '@windlass/facts/clock'
import type { Observation } from '@windlass/target/observation'
import type { Survey } from '@windlass/target/survey'
import type { ObserveOptions, Target, Volumes } from '@windlass/target/target'
import { neutralGroups } from './extend-target.ts'
import { simulatedVolumes } from './simulated-volumes.ts'
import type { SimulatedWorld } from './simulated-world.ts'

/** The fault of one call: it fails or its caller is killed, before or after the call has taken effect. */
export type Fault = 'fail-before' | 'fail-after' | 'kill-before' | 'kill-after'

/** Duration of a change, so that other things happen meanwhile. */
const changeMs = 100

/**
 * The target of one command, on a world that outlives the command.
 *
 * `faultAt` is called with the number of each call, from 0. Once a call was killed, no call of this target ever
 * returns, because a killed command sees no more results.
 */
export class SimulatedTarget implements Target {
  readonly description = 'simulated'
  readonly #world: SimulatedWorld
  readonly #faultAt: (call: number, method: string) => Fault | undefined
  readonly killed: Promise<void>
  readonly volumes: Volumes
  #calls = 0
  #dead = false
  #die: () => void

  constructor(world: SimulatedWorld, faultAt: (call: number, method: string) => Fault | undefined = () => undefined) {
    this.#world = world
    this.#faultAt = faultAt
    const { promise, resolve } = Promise.withResolvers<void>()
    this.killed = promise
    this.#die = resolve
    this.volumes = simulatedVolumes(world, (...step) => this.#change(...step), this.#lockOn('drillLease'))
  }

  get calls(): number {
    return this.#calls
  }

  /** Kills the command: its lock can be taken over, and none of its calls returns any more. */
  kill(): void {
    this.#dead = true
    this.#die()
  }

  /** Waits on the clock of the world. A killed command never wakes up. */
  sleep: Clock['sleep'] = async (options) => {
    await this.#world.clock.sleep(options)
    if (this.#dead) await this.#silence()
  }

  readonly records: Target['records'] = {
    list: ({ prefix }) =>
      this.#call('records.list', () =>
        [...this.#world.records.keys()].filter((name) => name.startsWith(prefix)).toSorted(),
      ),
    read: ({ name }) => this.#call('records.read', () => structuredClone(this.#world.records.get(name))),
    write: ({ name, value }) =>
      this.#call('records.write', () => {
        // Store JSON, as any real store does.
        this.#world.records.set(name, JSON.parse(JSON.stringify(value)))
      }),
    remove: ({ name }) =>
      this.#call('records.remove', () => {
        this.#world.records.delete(name)
      }),
  }

  /** A simulated replica or Service is exactly as well as it is observed to be. */
  probeReplica: Target['probeReplica'] = async () => ({ state: 'pass' })
  readonly services: NonNullable<Target['services']> = neutralGroups.services

  unseenVotes: Target['unseenVotes'] = async () => []
  findSecretKeys: Target['findSecretKeys'] = async () => []
  databaseIdentity: Target['databaseIdentity'] = async () => undefined
  readOutputs: Target['readOutputs'] = async () => ''

  readonly lock = this.#lockOn('lease')

  #lockOn(field: 'lease' | 'drillLease'): Target['lock'] {
    return {
      acquire: ({ holder, ttlMs }) =>
        this.#call('lock.acquire', () => {
          const world = this.#world
          const present = world[field]
          const nowMs = world.clock.nowMs()
          if (present?.alive() && present.expiresAtMs > nowMs) return { state: 'held', by: present }
          if (present?.alive()) present.lost?.abort(takenOverBy(holder))
          const lost = new AbortController()
          const taken = { holder, acquiredAtMs: nowMs, expiresAtMs: nowMs + ttlMs, alive: () => !this.#dead, lost }
          world[field] = taken
          const ours = () => world[field]?.acquiredAtMs === taken.acquiredAtMs && world[field].holder === holder
          const renew = async () => {
            if (!ours()) lost.abort(takenOverBy(world[field]?.holder))
            lost.signal.throwIfAborted()
            world[field] = { ...taken, expiresAtMs: world.clock.nowMs() + ttlMs }
          }
          const release = async () => {
            if (!this.#dead && ours()) world[field] = undefined
          }
          return { state: 'acquired', lease: { holder, lost: lost.signal, renew, [Symbol.asyncDispose]: release } }
        }),
      inspect: () => this.#call('lock.inspect', () => (this.#world[field]?.alive() ? this.#world[field] : undefined)),
    }
  }

  async observe({ signal }: ObserveOptions): Promise<Observation> {
    signal.throwIfAborted()
    return this.#call('observe', () => this.#world.observe())
  }

  applied: Target['applied'] = () => this.#call('applied', () => this.#world.applied())

  inspectData: Target['inspectData'] = ({ claim }) =>
    this.#call('inspectData', () => (this.#world.storage.claims.has(claim.name) ? 'present' : 'missing'))

  signers = () => this.#call('signers', () => ({ signers: this.#world.strangers }))

  readonly otherPods: NonNullable<Target['otherPods']> = {
    ...neutralGroups.otherPods,
    runningPods: () => this.#call('runningPods', () => this.#world.pods),
  }

  survey(): Promise<Survey> {
    return this.#call('survey', () => ({ ...this.#world.survey, atMs: this.#world.clock.nowMs() }))
  }

  async *watch({ signal }: { readonly signal: AbortSignal }): AsyncIterable<Observation> {
    const { clock, changes } = this.#world
    while (!signal.aborted) {
      yield await this.#call('watch', () => this.#world.observe())
      const woken = new AbortController()
      const either = AbortSignal.any([signal, woken.signal])
      const change = new Promise<void>((resolve) => {
        changes.once('change', resolve)
        either.addEventListener('abort', () => {
          changes.off('change', resolve)
          resolve()
        })
      })
      const next = this.#world.nextTransitionMs()
      const transition = next === undefined ? change : clock.sleep({ ms: next - clock.nowMs(), signal: either })
      await Promise.race([change, transition.catch(() => undefined)])
      woken.abort()
    }
  }

  apply: Target['apply'] = ({ resource, replicas, stopped, signal }) =>
    this.#change('apply', signal, () => this.#world.apply(resource, replicas, stopped))

  remove: Target['remove'] = async ({ id, replicas, volumes, signal }) => {
    await this.#change('remove', signal, () => this.#world.drain(id, changeMs))
    if (replicas === 'give-up-lost') this.#world.giveUp(id)
    const ms = this.#world.drainsForMs(id)
    if (ms === Number.POSITIVE_INFINITY) await once(new EventEmitter(), 'never', { signal })
    if (ms > 0) await this.sleep({ ms, signal })
    if (volumes === 'delete') this.#world.storage.deleteVolumesOf(id.replace('sim/', ''))
    const holder = this.#world.finalizers.get(id)
    return holder === undefined ? [] : [`${id} is being deleted, and waits for its finalizer ${holder}`]
  }

  growVolumes: Target['growVolumes'] = ({ signal }) => this.#change('growVolumes', signal, () => undefined)

  replaceReplica: Target['replaceReplica'] = ({ id, ordinal, signal }) =>
    this.#change('replaceReplica', signal, () => this.#world.update(id, ordinal))

  restartReplica: Target['restartReplica'] = ({ id, ordinal, signal }) =>
    this.#change('restartReplica', signal, () => this.#world.replace(id, ordinal))

  stopReplicas: Target['stopReplicas'] = async ({ id, ordinals, signal }) => {
    await this.#change('stopReplicas', signal, () => this.#world.keepStopped(id, ordinals))
    // A machine that is cut off never reports the end of its replicas.
    if (this.#world.isCutOff(id)) await once(new EventEmitter(), 'never', { signal })
  }

  startReplicas: Target['startReplicas'] = ({ id, ordinals, signal }) =>
    this.#change('startReplicas', signal, () => this.#world.startStopped(id, ordinals))

  runTask: Target['runTask'] = async ({ id, ordinal, text, signal }) => {
    await this.#change('runTask', signal, () => this.#world.replace(id, ordinal))
    return `${text.split(' ')[0]} 0\n`
  }

  call: Target['call'] = (options) => this.#call('call', () => this.#world.call(options))

  async *logs(): AsyncIterable<never> {}

  evidence: Target['evidence'] = ({ component }) =>
    this.#call('evidence', () => ({ 'log.txt': `last output of ${component}` }))

  async #change<Result>(method: string, signal: AbortSignal, effect: () => Result): Promise<Result> {
    signal.throwIfAborted()
    const result = await this.#call(method, effect)
    await this.sleep({ ms: changeMs, signal })
    return result
  }

  async #call<T>(method: string, effect: () => T): Promise<T> {
    if (this.#dead) await this.#silence()
    const fault = this.#faultAt(this.#calls++, method)
    if (fault === 'kill-before') return this.#killedNow()
    if (fault === 'fail-before') throw new Error(`${method} failed before any change`)
    const result = effect()
    if (fault === 'kill-after') return this.#killedNow()
    if (fault === 'fail-after') throw new Error(`${method} failed after the change`)
    return result
  }

  async #killedNow(): Promise<never> {
    this.kill()
    return this.#silence()
  }

  #silence(): Promise<never> {
    return new Promise<never>(() => undefined)
  }
}

function takenOverBy(holder: string | undefined): CodedError {
  return new CodedError('LEASE_LOST', `the lock was taken over by ${holder}`, { hint: 'Wait for that command.' })
}
