import type { RecordStore } from '@windlass/target/record-store'
import type { KubernetesLock } from '../lock/lease-lock.ts'

type RequestOf<Method extends 'list' | 'read' | 'write' | 'remove'> = Parameters<RecordStore[Method]>[0]

/** Caches the records that only the holder of the lock writes, for as long as this process holds the same lease. */
export class CachedRecords implements RecordStore {
  readonly #store: RecordStore
  readonly #lock: Pick<KubernetesLock, 'lease'>
  /** The JSON of each record, with the lease under which it was read or written. */
  readonly #cached = new Map<string, { readonly lease: object; readonly json: string }>()
  /** The names under each prefix, with the lease under which they were listed. */
  readonly #listed = new Map<string, { readonly lease: object; readonly names: readonly string[] }>()
  /** The number of writes that have ended. A read that overlaps one may return the old value. */
  #writes = 0

  constructor(store: RecordStore, lock: Pick<KubernetesLock, 'lease'>) {
    this.#store = store
    this.#lock = lock
  }

  async list(request: RequestOf<'list'>): Promise<readonly string[]> {
    const { prefix, isWrittenUnderLock, signal } = request
    const { lease } = this.#lock
    if (!isWrittenUnderLock || lease === undefined) return this.#store.list(request)
    signal.throwIfAborted()
    const listed = this.#listed.get(prefix)
    if (listed?.lease === lease) return listed.names
    const writes = this.#writes
    const names = await this.#store.list(request)
    if (writes === this.#writes) this.#listed.set(prefix, { lease, names })
    return names
  }

  async read(request: RequestOf<'read'>): Promise<unknown> {
    const { name, isWrittenUnderLock, signal } = request
    const { lease } = this.#lock
    if (!isWrittenUnderLock || lease === undefined) return this.#store.read(request)
    signal.throwIfAborted()
    const cached = this.#cached.get(name)
    if (cached?.lease === lease) return JSON.parse(cached.json)
    const writes = this.#writes
    const value = await this.#store.read(request)
    if (value !== undefined && writes === this.#writes) this.#cached.set(name, { lease, json: JSON.stringify(value) })
    return value
  }

  async write(request: RequestOf<'write'>): Promise<void> {
    const { name, value } = request
    const cached = this.#cached.get(name)
    const updated = cached && { ...cached, json: JSON.stringify(value) }
    // A write that fails may still have arrived.
    await this.#store.write(request).finally(() => this.#invalidate(name, { exists: true }))
    if (updated) this.#cached.set(name, updated)
  }

  remove(request: RequestOf<'remove'>): Promise<void> {
    return this.#store.remove(request).finally(() => this.#invalidate(request.name, { exists: false }))
  }

  #invalidate(name: string, { exists }: { readonly exists: boolean }): void {
    this.#writes++
    this.#cached.delete(name)
    for (const [prefix, { names }] of this.#listed)
      if (name.startsWith(prefix) && names.includes(name) !== exists) this.#listed.delete(prefix)
  }
}
