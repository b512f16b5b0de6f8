import { setTimeout as delay } from 'node:timers/promises'
import { isCodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { type CollectionRequest, listCollection, watchCollection } from './collection.ts'
import type { LiveObject } from './live-object.ts'

/** The objects of a collection as last reported by the API server. */
export interface Informed<Kind extends LiveObject = LiveObject> {
  /** By name. The next change updates this map. */
  readonly objects: ReadonlyMap<string, Kind>
  /** Since when the API server has not answered, by its own clock. The objects may be out of date. */
  readonly awaySinceMs?: number | undefined
  /** Whether the user may not list the collection. */
  readonly isHidden?: true | undefined
}

/** Delay between two watches. */
const pauseMs = 500
/** Delay before the next attempt if the collection does not exist, or may not be listed or watched. */
const unseenMs = 30_000

interface InformerRequest extends CollectionRequest {
  /** Throw if the API server does not answer the first list. By default it is retried. */
  readonly failsEarly?: boolean
  /** Is called when a watch opens and when it ends. */
  readonly onWatching?: (isWatching: boolean) => void
}

/**
 * Lists a collection and watches it, like an informer of client-go: yields its objects once listed, then after each
 * change, across ended watches and API outages, until an abort.
 */
export async function* informer<Kind extends LiveObject = LiveObject>(
  request: InformerRequest,
): AsyncGenerator<Informed<Kind>> {
  const { signal } = request
  const cache = new CollectionCache<Kind>(request)
  for (;;) {
    const waitMs = yield* cache.follow()
    await delay(waitMs, undefined, { signal }).catch(mayFail({ signal }))
  }
}

/** The objects of a collection, and the version from which the next watch continues. */
class CollectionCache<Kind extends LiveObject> {
  readonly #request: InformerRequest
  // The API server returns the kind that the path names.
  readonly #objects = new Map<string, Kind>()
  #isListed = false
  #resourceVersion: string | undefined
  #awaySinceMs: number | undefined

  constructor(request: InformerRequest) {
    this.#request = request
  }

  /** Lists if necessary, and yields the changes until one watch ends. Returns the milliseconds to wait before the next. */
  async *follow(): AsyncGenerator<Informed<Kind>, number> {
    const { collection, onWatching, signal } = this.#request
    let waitMs = pauseMs
    try {
      if (this.#resourceVersion === undefined) yield await this.#list()
      if (this.#resourceVersion === undefined) {
        // A single object that may only be read, such as the namespace, is as current as it can be.
        onWatching?.(collection.name !== undefined)
        return unseenMs
      }
      yield* this.#watch(this.#resourceVersion)
    } catch (error) {
      signal.throwIfAborted()
      // A broken stream can resume at the last version; after any other error, list again.
      if (isCodedError(error)) this.#resourceVersion = undefined
      if (collection.ifAllowed && isCodedError(error, 'CLUSTER_FORBIDDEN')) {
        // The user may list but not watch, and the list has just been read.
        waitMs = unseenMs
        yield* this.#endOutage()
      } else if (!isCodedError(error, 'CLUSTER_WATCH_EXPIRED')) yield* this.#beginOutage(error)
    }
    onWatching?.(false)
    return waitMs
  }

  async #list(): Promise<Informed<Kind>> {
    const { objects, resourceVersion, isHidden } = await listCollection(this.#request)
    this.#objects.clear()
    for (const object of objects) this.#objects.set(object.metadata.name, object as Kind)
    this.#isListed = true
    this.#resourceVersion = resourceVersion
    // Otherwise the outage ends when the watch opens.
    if (resourceVersion === undefined) this.#awaySinceMs = undefined
    return { objects: this.#objects, awaySinceMs: this.#awaySinceMs, isHidden: isHidden ? true : undefined }
  }

  async *#watch(resourceVersion: string): AsyncGenerator<Informed<Kind>> {
    const events = await watchCollection({ ...this.#request, resourceVersion })
    this.#request.onWatching?.(true)
    yield* this.#endOutage()
    for await (const { type, object } of events) {
      this.#resourceVersion = object.metadata.resourceVersion
      if (type === 'BOOKMARK') continue
      if (type === 'DELETED') this.#objects.delete(object.metadata.name)
      else this.#objects.set(object.metadata.name, object as Kind)
      yield { objects: this.#objects }
    }
  }

  /** Reports an outage once: time limits that callers check against old objects must not run out during it. */
  *#beginOutage(error: unknown): Generator<Informed<Kind>> {
    if (this.#request.failsEarly && !this.#isListed) throw error
    if (this.#awaySinceMs !== undefined) return
    this.#awaySinceMs = this.#request.connection.now()
    if (this.#isListed) yield { objects: this.#objects, awaySinceMs: this.#awaySinceMs }
  }

  *#endOutage(): Generator<Informed<Kind>> {
    if (this.#awaySinceMs === undefined) return
    this.#awaySinceMs = undefined
    yield { objects: this.#objects }
  }
}

/** Waits until `is` accepts an object, or `undefined` if it does not exist, and returns what it accepted. */
export async function untilObject<Kind extends LiveObject>(options: {
  readonly connection: CollectionRequest['connection']
  /** Path of the collection it is in. */
  readonly path: string
  readonly name: string
  readonly is: (object: Kind | undefined) => boolean
  readonly signal: AbortSignal
}): Promise<Kind | undefined> {
  const { connection, path, name, is, signal } = options
  const collection = { path, name, detail: 'whole' } as const
  for await (const { objects } of informer<Kind>({ connection, collection, signal })) {
    const object = objects.get(name)
    if (is(object)) return object
  }
  throw signal.reason
}

/** Waits until this object is gone or another object has its name. */
export async function untilGone(
  options: Omit<Parameters<typeof untilObject>[0], 'is'> & { readonly uid: string },
): Promise<void> {
  const { uid, ...where } = options
  await untilObject({ ...where, is: (found) => found?.metadata.uid !== uid })
}
