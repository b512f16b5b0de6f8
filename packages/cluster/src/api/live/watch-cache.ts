import type { Connection } from '../connection.ts'
import type { NamespaceScope } from '../ownership.ts'
import { type Collection, type CollectionRequest, type Listing, listCollection } from './collection.ts'
import type { LiveObject } from './live-object.ts'
import { keyOf, type SharedInformers } from './shared-informers.ts'

export interface CachedScope extends NamespaceScope {
  /** Without a cache, every read is a request. */
  readonly cache?: WatchCache | undefined
}

/**
 * Answers reads from the watches that run anyway. A caller always sees its own writes: after one, the collection is listed until its
 * watch has caught up.
 */
export class WatchCache {
  readonly #informers: SharedInformers
  /** The number of writes to each path. */
  readonly #writes = new Map<string, number>()
  /** For each collection, the number of writes that its watch is known to include. */
  readonly #included = new Map<string, number>()

  constructor(informers: SharedInformers) {
    this.#informers = informers
  }

  /** Wraps a connection so that this cache learns of its writes. */
  trackWrites(connection: Connection): Connection {
    return {
      ...connection,
      get requests() {
        return connection.requests
      },
      request: (request) => {
        const { method, path, query } = request
        const sent = connection.request(request)
        if (method === 'GET' || query?.['dryRun'] !== undefined) return sent
        return sent.finally(() => this.#writes.set(path, (this.#writes.get(path) ?? 0) + 1))
      },
    }
  }

  isWatched(collection: Collection): boolean {
    return this.#informers.current(collection) !== undefined
  }

  /** Returns the objects of a collection if that takes no request. */
  peek<Kind extends LiveObject>(collection: Collection): readonly Kind[] | undefined {
    const watched = this.#informers.current(collection)
    if (!watched || this.#writesTo(collection) !== (this.#included.get(keyOf(collection)) ?? 0)) return undefined
    // The API server returns the kind that the path names, in this order.
    return [...watched.values()].toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1)) as Kind[]
  }

  async list(request: CollectionRequest): Promise<Listing> {
    const { collection } = request
    const objects = this.peek(collection)
    if (objects) return { objects }
    const writes = this.#writesTo(collection)
    const listing = await listCollection(request)
    const watched = this.#informers.current(collection)
    const isIncluded = ({ metadata }: LiveObject) =>
      watched?.get(metadata.name)?.metadata.resourceVersion === metadata.resourceVersion
    if (watched?.size === listing.objects.length && listing.objects.every(isIncluded))
      this.#included.set(keyOf(collection), writes)
    return listing
  }

  #writesTo({ path, name }: Collection): number {
    const concerns = (written: string) =>
      name === undefined ? written.startsWith(path) : [path, `${path}/${name}`].includes(written)
    return [...this.#writes].reduce((sum, [written, count]) => sum + (concerns(written) ? count : 0), 0)
  }
}
