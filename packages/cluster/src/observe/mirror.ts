import { addAbortListener } from 'node:events'
import { type Observation, withCondition } from '@windlass/target/observation'
import type { Informed } from '../api/live/informer.ts'
import { inventoryCollection, kindsIn } from '../api/live/kind-inventory.ts'
import type { LiveObject } from '../api/live/live-object.ts'
import type { SharedInformers } from '../api/live/shared-informers.ts'
import { observationOf, seenThrough } from './observation.ts'
import { type ObserveContext, observedKinds } from './observe-namespace.ts'
import { type WatchedCollection, watchedCollections } from './watched-collections.ts'

/** Changes within this time are reported together. If processing takes long, this time is extended. */
const gatherMs = 30
/** Maximum share of time spent on processing changes. */
const busyShare = 0.2
/** Interval of reviews without changes: time alone can change the result, for example if a pod waits too long. */
const reviewMs = 2_000
/** Keep watching this long after the last subscriber leaves, because the checks after the last gate read from the watches. */
const lingerMs = 180_000
/** After this time without the API server, the state is reported as unknown. */
const unknownAfterMs = 5_000

interface MirrorContext extends ObserveContext {
  readonly informers: SharedInformers
}

interface Sight {
  readonly watched: WatchedCollection
  /** `undefined` until the collection is listed. */
  informed: Informed | undefined
  readonly stop: AbortController
}

/** A snapshot of a release, kept up to date by watches. All subscribers share it, and the watches run only for them. */
export class Mirror {
  readonly #context: MirrorContext
  readonly #sights = new Map<string, Sight>()
  readonly #subscribers = new Set<() => void>()
  /** Generations of applied objects, by uid. */
  readonly #applied = new Map<string, number>()
  /** Aborted while no watches run. */
  #stop = new AbortController()
  #latest: { readonly observation: Observation; readonly text: string } | undefined
  /** Whether something was applied after the latest observation. */
  #isOutdated = false
  #failure: unknown
  #gathering: NodeJS.Timeout | undefined
  #lingering: NodeJS.Timeout | undefined
  #inventoryRead = false
  #pauseMs = gatherMs

  constructor(context: MirrorContext) {
    this.#context = context
    this.#stop.abort()
  }

  /** Yields the current observation and then each changed one, until `signal` aborts. */
  async *watch(signal: AbortSignal): AsyncGenerator<Observation> {
    signal.throwIfAborted()
    let wake: () => void = () => {}
    const look = () => wake()
    this.#subscribers.add(look)
    using _ = addAbortListener(signal, look)
    clearTimeout(this.#lingering)
    if (this.#stop.signal.aborted || this.#failure !== undefined) this.#start()
    try {
      let reported: Observation | undefined
      for (;;) {
        const { promise, resolve } = Promise.withResolvers<void>()
        wake = resolve
        if (signal.aborted) return
        if (this.#failure !== undefined) throw this.#failure
        const latest = this.#isOutdated ? undefined : this.#latest?.observation
        if (latest !== undefined && latest !== reported) {
          reported = latest
          yield latest
        } else await promise
      }
    } finally {
      this.#subscribers.delete(look)
      this.#linger()
    }
  }

  /**
   * Reports nothing more until pods and the objects of a kind have been listed again. The replacement of a failed
   * replica runs the same revision, so an old snapshot would report the failure a second time.
   */
  renew(kind: string): void {
    for (const [key, { watched, stop }] of this.#sights) {
      if (watched.role !== 'pods' && watched.kind.kind !== kind) continue
      stop.abort()
      this.#context.informers.renew(watched.collection)
      this.#begin(key, watched)
    }
    this.#latest = undefined
  }

  /**
   * Shows an applied object as not yet observed by its controller until a watch returns the applied generation.
   * Otherwise, an object that was applied before, or twice, would look finished in a snapshot from in between.
   */
  applied({ metadata: { uid, generation } }: LiveObject): void {
    if (generation === undefined || this.#stop.signal.aborted) return
    this.#applied.set(uid, generation)
    this.#isOutdated = true
    this.#touch()
  }

  #asApplied(object: LiveObject): LiveObject {
    const { uid, generation = 0 } = object.metadata
    const applied = this.#applied.get(uid) ?? 0
    if (generation < applied) return { ...object, metadata: { ...object.metadata, generation: applied } }
    this.#applied.delete(uid)
    return object
  }

  /** Stops all watches after some time without subscribers. */
  #linger(): void {
    clearTimeout(this.#lingering)
    if (this.#subscribers.size === 0) this.#lingering = setTimeout(() => this.#end(), lingerMs).unref()
  }

  #start(): void {
    this.#end()
    this.#stop = new AbortController()
    const { signal } = this.#stop
    const { closed } = this.#context.scope.connection
    closed.addEventListener('abort', () => this.#fail(closed.reason, signal), { once: true, signal })
    this.#attend([])
    void this.#followInventory(signal).catch((error) => this.#fail(error, signal))
    const review = setInterval(() => this.#touch(), reviewMs).unref()
    signal.addEventListener('abort', () => clearInterval(review), { once: true })
  }

  #end(): void {
    this.#stop.abort()
    clearTimeout(this.#gathering)
    this.#gathering = undefined
    this.#sights.clear()
    this.#applied.clear()
    this.#latest = undefined
    this.#failure = undefined
    this.#inventoryRead = false
  }

  #fail(error: unknown, signal: AbortSignal): void {
    if (signal.aborted) return
    this.#failure = error
    this.#stop.abort()
    this.#wakeAll()
  }

  async #followInventory(signal: AbortSignal): Promise<void> {
    const { informers, scope } = this.#context
    for await (const { objects, awaySinceMs } of informers.watch(inventoryCollection(scope), signal)) {
      if (awaySinceMs !== undefined) continue
      const observed = await observedKinds(this.#context, [...objects.values()].flatMap(kindsIn), signal)
      this.#inventoryRead = true
      this.#attend(observed)
    }
  }

  /** Starts the missing watches. Kinds are never removed from the inventory. */
  #attend(kinds: Parameters<typeof watchedCollections>[1]): void {
    for (const watched of watchedCollections(this.#context.scope, kinds)) {
      const key = `${watched.role} ${watched.collection.path}`
      if (!this.#sights.has(key)) this.#begin(key, watched)
    }
    this.#touch()
  }

  #begin(key: string, watched: WatchedCollection): void {
    const stop = new AbortController()
    const sight: Sight = { watched, informed: undefined, stop }
    const signal = AbortSignal.any([this.#stop.signal, stop.signal])
    this.#sights.set(key, sight)
    void this.#follow(sight, signal).catch((error) => this.#fail(error, signal))
  }

  async #follow(sight: Sight, signal: AbortSignal): Promise<void> {
    for await (const informed of this.#context.informers.watch(sight.watched.collection, signal)) {
      sight.informed = informed
      this.#touch()
    }
  }

  /** Schedules a new observation. */
  #touch(): void {
    if (this.#gathering !== undefined || this.#stop.signal.aborted) return
    this.#gathering = setTimeout(() => {
      this.#gathering = undefined
      const startedMs = performance.now()
      this.#look()
      this.#pauseMs = Math.max(gatherMs, (performance.now() - startedMs) / busyShare)
    }, this.#pauseMs)
  }

  #look(): void {
    const sights = [...this.#sights.values()].flatMap(({ watched, informed }) =>
      informed ? [{ watched, ...informed }] : [],
    )
    if (!this.#inventoryRead || sights.length < this.#sights.size) return
    const { scope, explainer, now } = this.#context
    const nowMs = now()
    const looked = sights.map(({ watched, objects, isHidden }) => ({
      watched,
      isHidden,
      objects: [...objects.values()].map((object) => this.#asApplied(object)),
    }))
    const { explanations } = explainer
    const { limits = {} } = this.#context
    const seen = seenThrough(looked, { explanations, memoryBytes: new Map(), nowMs, limits })
    void explainer.ask(seen).then((asked) => asked && this.#touch())
    const observation = observationOf(scope, seen)
    const sinceMs = Math.min(...sights.map(({ awaySinceMs = Number.POSITIVE_INFINITY }) => awaySinceMs))
    const judged = nowMs - sinceMs < unknownAfterMs ? observation : unknown(observation, sinceMs)
    const text = JSON.stringify({ ...judged, atMs: 0 })
    if (text === this.#latest?.text && !this.#isOutdated) return
    if (text !== this.#latest?.text) this.#latest = { observation: judged, text }
    this.#isOutdated = false
    this.#wakeAll()
  }

  #wakeAll(): void {
    for (const look of this.#subscribers) look()
  }
}

/** The last observation, with the state of everything unknown because the API server does not answer. */
function unknown(observation: Observation, sinceMs: number): Observation {
  const detail = `the API server has not answered since ${new Date(sinceMs).toISOString()}`
  const readiness = withCondition({ state: 'unknown', reason: 'ApiUnreachable', detail, sinceMs })
  return {
    ...observation,
    warnings: [...observation.warnings, `This state may be out of date: ${detail}.`],
    resources: observation.resources.map((resource) => ({
      ...resource,
      readiness,
      replicas: resource.replicas.map((replica) => ({ ...replica, readiness })),
    })),
  }
}
