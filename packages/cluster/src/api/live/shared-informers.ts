import { mayFail } from '@windlass/errors/may-fail'
import { orAborted } from '../connection/exchange.ts'
import type { Connection } from '../connection.ts'
import type { Collection, CollectionRequest } from './collection.ts'
import { type Informed, informer } from './informer.ts'
import type { LiveObject } from './live-object.ts'

/** Keep watching a collection this long after its last user leaves; the next one usually follows at once. */
const lingerMs = 5_000

export function keyOf({ path, labelSelector, fieldSelector, name, detail, ifAllowed }: Collection): string {
  return JSON.stringify([path, labelSelector, fieldSelector, name, detail, ifAllowed])
}

/**
 * Informers shared by several callers, for example while all objects of a kind are deleted: each collection is listed
 * and watched once, no matter how many callers wait for one of its objects.
 */
export class SharedInformers {
  readonly #connection: Connection
  readonly #informers = new Map<string, SharedInformer>()

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** Yields the objects of a collection once listed, then after changes, until an abort. Fails if the first list does. */
  async *watch(collection: Collection, signal: AbortSignal): AsyncGenerator<Informed> {
    using shared = this.#share(collection)
    for (;;) {
      const changed = shared.changed()
      yield await shared.latest(signal)
      await orAborted(changed, signal)
    }
  }

  /** The last known objects, by name. An object created a moment ago may be missing. */
  async list(collection: Collection, signal: AbortSignal): Promise<ReadonlyMap<string, LiveObject>> {
    using shared = this.#share(collection)
    return (await shared.latest(signal)).objects
  }

  /**
   * Waits until `is` accepts this object, and returns what it accepted. `is` receives `undefined` if the object is gone
   * or another object has its name.
   */
  async until(
    collection: Collection,
    options: {
      readonly name: string
      readonly uid: string
      readonly is: (object: LiveObject | undefined) => boolean
      readonly signal: AbortSignal
    },
  ): Promise<LiveObject | undefined> {
    const { name, uid, is, signal } = options
    for await (const { objects } of this.watch(collection, signal)) {
      const found = objects.get(name)
      const object = found?.metadata.uid === uid ? found : undefined
      if (is(object)) return object
    }
    throw signal.reason
  }

  /** Returns the objects of a collection if a watch keeps them up to date now. Starts no watch. */
  current(collection: Collection): ReadonlyMap<string, LiveObject> | undefined {
    return this.#informers.get(keyOf(collection))?.current()
  }

  /** Forgets a collection: it is listed again for its next user. */
  renew(collection: Collection): void {
    this.#informers.get(keyOf(collection))?.retire()
  }

  #share(collection: Collection): SharedInformer {
    const key = keyOf(collection)
    const known = this.#informers.get(key)
    if (known !== undefined) return known.used()
    const made = new SharedInformer(this.#connection, collection, () => {
      if (this.#informers.get(key) === made) this.#informers.delete(key)
    })
    this.#informers.set(key, made)
    return made.used()
  }
}

class SharedInformer implements Disposable {
  readonly #listed = Promise.withResolvers<void>()
  readonly #stop = new AbortController()
  readonly #onEnd: () => void
  #informed: Informed = { objects: new Map() }
  #change = Promise.withResolvers<void>()
  #isWatching = false
  #users = 0
  #lingerMs = lingerMs
  #lingering: NodeJS.Timeout | undefined

  constructor(connection: Connection, collection: Collection, onEnd: () => void) {
    this.#onEnd = onEnd
    this.#listed.promise.catch(mayFail())
    const signal = AbortSignal.any([this.#stop.signal, connection.closed])
    void this.#run({ connection, collection, signal }).catch((error) => this.#end(error))
  }

  used(): this {
    this.#users++
    clearTimeout(this.#lingering)
    return this
  }

  async latest(signal: AbortSignal): Promise<Informed> {
    await orAborted(this.#listed.promise, signal)
    return this.#informed
  }

  current(): Informed['objects'] | undefined {
    return this.#isWatching ? this.#informed.objects : undefined
  }

  /** Resolves at the next change. Call it before you read the objects, so that no change is missed. */
  changed(): Promise<void> {
    return this.#change.promise
  }

  /** Accepts no new users, and ends with the last present one. */
  retire(): void {
    this.#onEnd()
    this.#lingerMs = 0
    if (this.#users === 0) this.#end()
  }

  [Symbol.dispose](): void {
    if (--this.#users === 0) this.#lingering = setTimeout(() => this.#end(), this.#lingerMs).unref()
  }

  async #run(request: CollectionRequest): Promise<void> {
    const onWatching = (isWatching: boolean) => {
      this.#isWatching = isWatching
    }
    for await (const informed of informer({ ...request, onWatching, failsEarly: true })) {
      this.#informed = informed
      this.#listed.resolve()
      this.#change.resolve()
      this.#change = Promise.withResolvers()
    }
  }

  /** Rejects pending waits with `error`. It is undefined only after the last user has left. */
  #end(error?: unknown): void {
    if (this.#stop.signal.aborted) return
    this.#onEnd()
    this.#stop.abort()
    const reason = error ?? this.#stop.signal.reason
    this.#change.promise.catch(mayFail())
    this.#listed.reject(reason)
    this.#change.reject(reason)
  }
}
