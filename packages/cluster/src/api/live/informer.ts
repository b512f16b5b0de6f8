import { setTimeout as delay } from 'node:timers/promises'
import { isCodedError } from '@windlass/errors/coded-error'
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

/**
 * Lists a collection and watches it, like an informer of client-go: yields its objects once listed, then after each
 * change, across ended watches and API outages, until an abort.
 */
export async function* informer<Kind extends LiveObject = LiveObject>(
  request: CollectionRequest & {
    /** Throw if the API server does not answer the first list. By default it is retried. */
    readonly failsEarly?: boolean
    /** Is called when a watch opens and when it ends. */
    readonly onWatching?: (isWatching: boolean) => void
  },
): AsyncGenerator<Informed<Kind>> {
  const { connection, collection, failsEarly = false, signal } = request
  // The API server returns the kind that the path names.
  const objects = new Map<string, Kind>()
  let isListed = false
  let resourceVersion: string | undefined
  let awaySinceMs: number | undefined
  for (;;) {
    let waitMs = pauseMs
    try {
      if (resourceVersion === undefined) {
        const listing = await listCollection(request)
        objects.clear()
        for (const object of listing.objects) objects.set(object.metadata.name, object as Kind)
        isListed = true
        resourceVersion = listing.resourceVersion
        if (resourceVersion === undefined) awaySinceMs = undefined
        yield { objects, awaySinceMs, isHidden: listing.isHidden ? true : undefined }
        if (resourceVersion === undefined) {
          // A single object that may only be read, such as the namespace, is as current as it can be.
          request.onWatching?.(collection.name !== undefined)
          await delay(unseenMs, undefined, { signal })
          continue
        }
      }
      const events = await watchCollection({ ...request, resourceVersion })
      request.onWatching?.(true)
      if (awaySinceMs !== undefined) {
        awaySinceMs = undefined
        yield { objects }
      }
      for await (const { type, object } of events) {
        resourceVersion = object.metadata.resourceVersion
        if (type === 'BOOKMARK') continue
        if (type === 'DELETED') objects.delete(object.metadata.name)
        else objects.set(object.metadata.name, object as Kind)
        yield { objects }
      }
    } catch (error) {
      signal.throwIfAborted()
      // A broken stream can resume at the last version; after any other error, list again.
      if (isCodedError(error)) resourceVersion = undefined
      if (collection.ifAllowed && isCodedError(error, 'CLUSTER_FORBIDDEN')) {
        // The user may list but not watch, and the list has just been read.
        waitMs = unseenMs
        if (awaySinceMs !== undefined) {
          awaySinceMs = undefined
          yield { objects }
        }
      } else if (!isCodedError(error, 'CLUSTER_WATCH_EXPIRED')) {
        if (failsEarly && !isListed) throw error
        const isNews = awaySinceMs === undefined
        awaySinceMs ??= connection.now()
        // Report it once: time limits that callers check against old objects must not run out during an outage.
        if (isListed && isNews) yield { objects, awaySinceMs }
      }
    }
    request.onWatching?.(false)
    await delay(waitMs, undefined, { signal }).catch(() => signal.throwIfAborted())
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
