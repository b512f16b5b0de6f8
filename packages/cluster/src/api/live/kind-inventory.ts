import { mayFail } from '@windlass/errors/may-fail'
import { z } from 'zod'
import { orAborted } from '../connection/exchange.ts'
import { type Collection, createObject, patchObject, readObject } from './collection.ts'
import type { CachedScope } from './watch-cache.ts'

export interface Kind {
  readonly apiVersion: string
  readonly kind: string
}

const configMapSchema = z.looseObject({ data: z.record(z.string(), z.string()).default({}) })

/** Name of the ConfigMap that holds a stack's kinds. */
export function inventoryName(stack: string): string {
  return `windlass-${stack}-kinds`
}

export function inventoryCollection({ namespace, stack }: CachedScope): Collection {
  return { path: `/api/v1/namespaces/${namespace}/configmaps`, name: inventoryName(stack), detail: 'whole' }
}

/** The kinds listed in the inventory ConfigMap of a stack. */
export function kindsIn(configMap: unknown): readonly Kind[] {
  return Object.values(configMapSchema.parse(configMap).data).flatMap((written) => {
    const [, apiVersion, kind] = /^(.+)\/([^/]+)$/.exec(written) ?? []
    return apiVersion === undefined || kind === undefined ? [] : [{ apiVersion, kind }]
  })
}

/**
 * The kinds that a release may have objects of, stored in a ConfigMap. A cluster has hundreds of kinds, and without the
 * inventory each observation would have to list them all. A kind is entered before its first object is applied, so that
 * no object is ever lost track of.
 */
export class KindInventory {
  readonly #scope: CachedScope
  readonly #entered = new Map<string, Promise<void>>()
  /** The kinds that the next write enters. */
  #next: { readonly kinds: string[]; readonly written: Promise<void> } | undefined
  #lastRead: readonly Kind[] = []
  #lastWrite: Promise<void> = Promise.resolve()

  constructor(scope: CachedScope) {
    this.#scope = scope
  }

  async read(signal: AbortSignal): Promise<readonly Kind[]> {
    this.#lastRead = await this.#request(signal)
    return this.#lastRead
  }

  async #request(signal: AbortSignal): Promise<readonly Kind[]> {
    const { connection, cache } = this.#scope
    const collection = inventoryCollection(this.#scope)
    if (cache?.isWatched(collection))
      return (await cache.list({ connection, collection, signal })).objects.flatMap(kindsIn)
    const found = await readObject({ connection, path: this.#path(), signal })
    return found === undefined ? [] : kindsIn(found)
  }

  /** Deletes the inventory, once no object of the stack is left. */
  async remove(signal: AbortSignal): Promise<void> {
    this.#entered.clear()
    this.#lastRead = []
    await this.#scope.connection.request({ method: 'DELETE', path: this.#path(), answers: [404], signal })
  }

  async enter(kind: Kind, signal: AbortSignal): Promise<void> {
    // It applies only what a command has applied before.
    if (this.#scope.isWatcher) return
    const key = `${kind.apiVersion}/${kind.kind}`
    if (this.#lastRead.some((one) => `${one.apiVersion}/${one.kind}` === key)) return
    let entering = this.#entered.get(key)
    if (entering === undefined) {
      entering = this.#writeWithOthers(key).catch((error) => {
        this.#entered.delete(key)
        throw error
      })
      this.#entered.set(key, entering)
    }
    await orAborted(entering, signal)
  }

  /** Objects of many kinds are applied concurrently: one write enters all that arrived during the previous write. */
  #writeWithOthers(kind: string): Promise<void> {
    if (this.#next === undefined) {
      const kinds: string[] = []
      const written = this.#lastWrite.then(() => {
        this.#next = undefined
        return this.#write(kinds)
      })
      this.#next = { kinds, written }
      this.#lastWrite = written.catch(mayFail())
    }
    this.#next.kinds.push(kind)
    return this.#next.written
  }

  async #write(kinds: readonly string[]): Promise<void> {
    const { connection, namespace, stack } = this.#scope
    const signal = connection.closed
    const data = Object.fromEntries(kinds.map((kind) => [kind.replaceAll('/', '.'), kind]))
    const patch = () => patchObject(connection, this.#path(), { data }, { query: {}, answers: [404], signal })
    if ((await patch()).status !== 404) return
    const metadata = { name: inventoryName(stack), labels: { 'app.kubernetes.io/managed-by': 'windlass' } }
    const path = `/api/v1/namespaces/${namespace}/configmaps`
    const content = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data }
    const created = await createObject(connection, path, content, { answers: [409], signal })
    if (created.status === 409) await patch()
  }

  #path(): string {
    const { namespace, stack } = this.#scope
    return `/api/v1/namespaces/${namespace}/configmaps/${inventoryName(stack)}`
  }
}
