import { mayFail } from '@windlass/errors/may-fail'
import type { RecordStore } from '@windlass/target/record-store'
import { createObject, metadataOnly, patchObject, readIfAllowed } from '../../api/live/collection.ts'
import type { LiveObject } from '../../api/live/live-object.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import { decodeRecord, encodeRecord } from './record-secrets.ts'

type Content = Readonly<Record<string, string>>
type Request = { readonly name: string; readonly signal: AbortSignal }

/** A list is followed by a read of each record, which need not ask again. */
const freshMs = 1_000

/**
 * Records without secrets, compressed in the ConfigMap `windlass-STACK-PURPOSE`. A Role can name it, while the right to list
 * Secrets would reveal all of them.
 */
export class SharedRecords implements RecordStore {
  readonly #scope: NamespaceScope
  readonly #name: string
  #last: { readonly atMs: number; readonly content: Content } | undefined
  readonly #decoded = new Map<string, { readonly text: string; readonly value: unknown }>()

  constructor(scope: NamespaceScope, purpose: 'summary' | 'repairs') {
    this.#scope = scope
    this.#name = `windlass-${scope.stack}-${purpose}`
  }

  async list({ prefix, signal }: { readonly prefix: string; readonly signal: AbortSignal }): Promise<string[]> {
    const names = Object.keys(await this.#load(signal))
    return names.filter((name) => name.startsWith(prefix)).toSorted()
  }

  async read({ name, signal }: Request): Promise<unknown> {
    const last = this.#last
    const text = (last && performance.now() - last.atMs < freshMs ? last.content : await this.#load(signal))[name]
    if (text === undefined) return undefined
    const known = this.#decoded.get(name)
    if (known?.text === text) return known.value
    // A record that was edited counts as missing.
    const value = await decodeRecord(Buffer.from(text, 'base64')).catch(mayFail())
    this.#decoded.set(name, { text, value })
    return value
  }

  async write({ name, value, signal }: Request & { readonly value: unknown }): Promise<void> {
    const content = { [name]: (await encodeRecord(value)).toString('base64') }
    if (await this.#patch(content, signal)) return
    await this.create(signal)
    await this.#patch(content, signal)
  }

  async remove({ name, signal }: Request): Promise<void> {
    if (name in (await this.#load(signal))) await this.#patch({ [name]: null }, signal)
  }

  /** Creates the ConfigMap unless it exists: a right to create cannot be limited to a name. */
  async create(signal: AbortSignal): Promise<void> {
    if (this.#scope.isWatcher) return
    const metadata = { name: this.#name, labels: { 'app.kubernetes.io/managed-by': 'windlass' } }
    const content = { apiVersion: 'v1', kind: 'ConfigMap', metadata }
    await createObject(this.#scope.connection, this.#collection, content, { answers: [409], signal })
  }

  async delete(signal: AbortSignal): Promise<void> {
    await this.#scope.connection.request({ method: 'DELETE', path: this.#path, answers: [404], signal })
  }

  async #load(signal: AbortSignal): Promise<Content> {
    const request = { connection: this.#scope.connection, path: this.#path, signal }
    const found = await readIfAllowed<LiveObject & { readonly binaryData?: Content }>(request)
    const content = (typeof found === 'string' ? undefined : found.binaryData) ?? {}
    for (const name of this.#decoded.keys()) if (!(name in content)) this.#decoded.delete(name)
    this.#last = { atMs: performance.now(), content }
    return content
  }

  /** Returns whether the ConfigMap exists. */
  async #patch(binaryData: Readonly<Record<string, string | null>>, signal: AbortSignal): Promise<boolean> {
    const rest = { accept: metadataOnly, answers: [404], signal }
    const { status } = await patchObject(this.#scope.connection, this.#path, { binaryData }, rest)
    this.#last = undefined
    return status !== 404
  }

  get #collection(): string {
    return `/api/v1/namespaces/${this.#scope.namespace}/configmaps`
  }

  get #path(): string {
    return `${this.#collection}/${this.#name}`
  }
}
