import { CodedError } from '@windlass/errors/coded-error'
import type { RecordStore } from '@windlass/target/record-store'
import { metadataOnly } from '../../api/live/collection.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import { type SecretsApi, secretsApi } from '../secrets-api.ts'
import {
  chunkContent,
  chunkSecret,
  chunksSelector,
  damagedRecord,
  decodeRecord,
  digestOfRecord,
  encodeRecord,
  type Head,
  headSecret,
  headsSelector,
  parseHead,
  RecordNames,
} from './record-secrets.ts'

/** Number of attempts before a write gives up because other writes keep interfering. */
const maxAttempts = 10

/** The data of a Secret may be 1 MiB; the rest is reserved for an API server that encrypts what it stores. */
const defaultChunkBytes = 900 * 1024

const withData = 'application/json'

export interface SecretRecordsOptions {
  readonly randomId: () => string
  readonly chunkBytes?: number
}

/** State of a record before a write: its head, and the chunks that are obsolete once the head is replaced. */
interface Found {
  readonly head: Head | undefined
  readonly chunks: readonly string[]
}

/**
 * Stores records as compressed Secrets in the release's namespace.
 *
 * A record has a head, which holds the content or, if that is too large for one object, names the write whose chunks
 * hold it. A write first creates its chunks, under unique names, then replaces the head, but only the exact version
 * that it found, and finally deletes the chunks of earlier writes. A reader therefore gets either the old or the new
 * content, no matter when a writer is killed, and the next write deletes what a killed writer left. A record whose
 * first write was never completed does not exist.
 *
 * Reads in a missing namespace find nothing; writes throw `CLUSTER_NOT_FOUND`. Throws `CLUSTER_RECORD_DAMAGED` if a
 * part of a record was deleted or changed.
 */
export class SecretRecords implements RecordStore {
  readonly #scope: NamespaceScope
  readonly #secrets: SecretsApi
  readonly #randomId: () => string
  readonly #chunkBytes: number
  /** State after the last writes of this store, so that the next write need not request it. */
  readonly #known = new Map<string, Found>()
  /** The heads that were read last. A write that starts from an outdated one is refused, and then requests it. */
  readonly #read = new Map<string, Head | undefined>()

  constructor(scope: NamespaceScope, options: SecretRecordsOptions) {
    this.#scope = scope
    this.#secrets = secretsApi(scope)
    this.#randomId = options.randomId
    this.#chunkBytes = options.chunkBytes ?? defaultChunkBytes
  }

  async list({ prefix, signal }: { readonly prefix: string; readonly signal: AbortSignal }): Promise<string[]> {
    const heads = await this.#secrets.list(headsSelector(this.#scope.stack), signal)
    return heads
      .map(parseHead)
      .filter(({ record, write }) => write !== '' && record.startsWith(prefix))
      .map(({ record }) => record)
      .toSorted()
  }

  async read({ name, signal }: { readonly name: string; readonly signal: AbortSignal }): Promise<unknown> {
    const names = this.#names(name)
    for (let before: string | undefined; ; ) {
      const secret = await this.#secrets.get(names.head, signal, withData)
      const head = secret && parseHead(secret)
      this.#read.set(names.head, head)
      if (head === undefined || head.write === '') return undefined
      const content = head.content ?? (await this.#gather(names, head, signal))
      if (content !== undefined) {
        if (digestOfRecord(content) !== head.digest)
          throw damagedRecord(names.head, 'its contents do not match their digest')
        return decodeRecord(content)
      }
      // Chunks are deleted once their head is replaced, so there must be a new head by now.
      if (head.write === before) throw damagedRecord(names.head, `parts of it (write ${head.write}) are missing`)
      before = head.write
    }
  }

  async write(options: { readonly name: string; readonly value: unknown; readonly signal: AbortSignal }) {
    const { name, value, signal } = options
    const names = this.#names(name)
    const bytes = await encodeRecord(value)
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const found = this.#known.get(name) ?? (await this.#look(names, signal))
      this.#known.delete(name)
      const write = this.#randomId()
      const written =
        bytes.length <= this.#chunkBytes
          ? await this.#replaceHead({ names, found, write, bytes, signal })
          : await this.#writeLarge({ names, found, write, bytes, signal })
      if (written === undefined) continue
      await this.#secrets.remove(found.chunks, signal).then(
        () => this.#known.set(name, written),
        // The record is written. The next write finds no cached state, so it lists the leftover chunks and deletes
        // them.
        () => signal.throwIfAborted(),
      )
      return
    }
    throw new CodedError('CLUSTER_CONFLICT', `Other commands keep overwriting the record ${name}.`, {
      hint: 'Another command is running: check who holds the lock.',
      details: { secret: names.head },
    })
  }

  async remove({ name, signal }: { readonly name: string; readonly signal: AbortSignal }): Promise<void> {
    this.#known.delete(name)
    // The head owns its chunks, so the cluster deletes them too.
    await this.#secrets.remove([this.#names(name).head], signal)
  }

  async #look(names: RecordNames, signal: AbortSignal): Promise<Found> {
    const known = this.#read.get(names.head)
    const secret = this.#read.delete(names.head) ? undefined : await this.#secrets.get(names.head, signal)
    const head = secret ? parseHead(secret) : known
    if (head === undefined) return { head, chunks: [] }
    const chunks = await this.#secrets.list(chunksSelector(this.#scope.stack, names), signal)
    return { head, chunks: chunks.map(({ metadata }) => metadata.name) }
  }

  /** Writes chunks, then the head that names them. Returns `undefined` if another write interfered. */
  async #writeLarge(options: Writing): Promise<Found | undefined> {
    const { names, write, bytes, signal } = options
    // Chunks have an owner from the start, so that they are deleted with the head even if the writer is killed.
    const found = options.found.head ? options.found : await this.#replaceHead({ ...options, write: '' })
    if (found?.head === undefined) return undefined
    const { head } = found
    const size = this.#chunkBytes
    const count = Math.ceil(bytes.length / size)
    const chunks = Array.from({ length: count }, (_, index) =>
      chunkSecret({ names, write, index, bytes: bytes.subarray(index * size, (index + 1) * size), head }),
    )
    await Promise.all(chunks.map((chunk) => this.#secrets.create(chunk, signal)))
    const written = await this.#replaceHead({ ...options, found, chunks: count })
    return written && { ...written, chunks: chunks.map(({ metadata }) => metadata.name) }
  }

  /** Replaces the head that was found. Returns `undefined` if another write interfered. */
  async #replaceHead(options: Writing & { readonly chunks?: number }): Promise<Found | undefined> {
    const { names, found, write, bytes, chunks = 0, signal } = options
    const { head: replaces } = found
    const secret = headSecret({ names, write, bytes, chunks, replaces })
    const { status, body } = replaces
      ? await this.#scope.connection.request({
          method: 'PUT',
          path: this.#secrets.pathOf(names.head),
          body: { type: 'application/json', content: secret },
          accept: metadataOnly,
          answers: [404, 409],
          signal,
        })
      : await this.#secrets.create(secret, signal)
    return status < 300 ? { head: parseHead(body), chunks: [] } : undefined
  }

  /** The content of the chunks; `undefined` if one of them is gone. */
  async #gather(names: RecordNames, { write, chunks }: Head, signal: AbortSignal): Promise<Buffer | undefined> {
    const secrets = await Promise.all(
      Array.from({ length: chunks }, (_, index) => this.#secrets.get(names.chunk(write, index), signal, withData)),
    )
    const found = secrets.filter((secret) => secret !== undefined)
    return found.length < chunks ? undefined : Buffer.concat(found.map(chunkContent))
  }

  #names(record: string): RecordNames {
    return new RecordNames(this.#scope.stack, record)
  }
}

interface Writing {
  readonly names: RecordNames
  readonly found: Found
  readonly write: string
  readonly bytes: Buffer
  readonly signal: AbortSignal
}
