import { createHash } from 'node:crypto'
import { promisify } from 'node:util'
import { brotliCompress, brotliDecompress, constants } from 'node:zlib'
import { CodedError } from '@windlass/errors/coded-error'
import { z } from 'zod'

/** Type of the Secrets that hold records: `kubectl get secrets --field-selector type=windlass.dev/record`. */
const recordType = 'windlass.dev/record'
/** Label: the stack of the record. Applied objects have another label, by which they are listed. */
const recordOfLabel = 'windlass.dev/record-of'
/** Label: `head` or `chunk`. */
const recordLabel = 'windlass.dev/record'
/** Label: a hash of the record's name, which may contain any characters. */
const recordIdLabel = 'windlass.dev/record-id'
const nameAnnotation = 'windlass.dev/record-name'
/** Annotation of a head: the id of the write that created it; empty until the first write is complete. */
const writeAnnotation = 'windlass.dev/record-write'
/** Annotation of a head: the number of chunks that hold the content; 0 if the head holds it. */
const chunksAnnotation = 'windlass.dev/record-chunks'
const digestAnnotation = 'windlass.dev/record-digest'

/** Key of the content in the data of a Secret. */
const contentKey = 'content'

const metadataSchema = z.looseObject({
  name: z.string(),
  uid: z.string(),
  resourceVersion: z.string(),
  annotations: z.looseObject({
    [nameAnnotation]: z.string(),
    [writeAnnotation]: z.string(),
    [chunksAnnotation]: z.coerce.number(),
    [digestAnnotation]: z.string(),
  }),
})

const headSchema = z.looseObject({
  metadata: metadataSchema,
  data: z.looseObject({ [contentKey]: z.string() }).optional(),
})

/** The head of a record, which names its content. Each record has exactly one. */
export interface Head {
  readonly record: string
  readonly uid: string
  readonly resourceVersion: string
  /** The id of its write; empty while the first write is incomplete. */
  readonly write: string
  readonly chunks: number
  readonly digest: string
  /** The content, if the head holds it and was read with its data. */
  readonly content?: Buffer | undefined
}

/** Reads a head, or only its metadata. Throws `CLUSTER_RECORD_DAMAGED`. */
export function parseHead(body: unknown): Head {
  const { metadata, data } = parsed(headSchema, body)
  const { annotations, uid, resourceVersion } = metadata
  const content = data?.[contentKey]
  return {
    record: annotations[nameAnnotation],
    uid,
    resourceVersion,
    write: annotations[writeAnnotation],
    chunks: annotations[chunksAnnotation],
    digest: annotations[digestAnnotation],
    content: content !== undefined ? Buffer.from(content, 'base64') : undefined,
  }
}

/** Names and labels of a record's Secrets. No two records share a name. */
export class RecordNames {
  readonly head: string
  readonly id: string
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>

  constructor(stack: string, record: string) {
    this.id = createHash('sha256').update(record).digest('hex').slice(0, 16)
    this.labels = { 'app.kubernetes.io/managed-by': 'windlass', [recordOfLabel]: stack, [recordIdLabel]: this.id }
    this.annotations = { [nameAnnotation]: record }
    // The parts of a name are separated by dots, which no stack name contains.
    const plain = record.length <= 100 && /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(record)
    this.head = `windlass.${stack}.${plain ? record : `record.${this.id}`}`
  }

  chunk(write: string, index: number): string {
    return `${this.head}.${write}.${index}`
  }
}

/**
 * The head of a record whose content is `bytes`, stored in the head or in `chunks` other Secrets. With an empty
 * `write`, it has no content yet.
 */
export function headSecret(options: {
  readonly names: RecordNames
  readonly write: string
  readonly bytes: Buffer
  readonly chunks: number
  /** The only head that this one may replace. */
  readonly replaces?: Pick<Head, 'uid' | 'resourceVersion'> | undefined
}) {
  const { names, write, bytes, chunks, replaces } = options
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name: names.head,
      labels: { ...names.labels, [recordLabel]: 'head' },
      annotations: {
        ...names.annotations,
        [writeAnnotation]: write,
        [chunksAnnotation]: String(chunks),
        [digestAnnotation]: digestOfRecord(bytes),
      },
      uid: replaces?.uid,
      resourceVersion: replaces?.resourceVersion,
    },
    type: recordType,
    data: chunks === 0 && write !== '' ? { [contentKey]: bytes.toString('base64') } : undefined,
  }
}

/** One chunk of a content. Its head owns it, so they are deleted together. */
export function chunkSecret(options: {
  readonly names: RecordNames
  readonly write: string
  readonly index: number
  readonly bytes: Buffer
  readonly head: Pick<Head, 'uid'>
}) {
  const { names, write, index, bytes, head } = options
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name: names.chunk(write, index),
      labels: { ...names.labels, [recordLabel]: 'chunk' },
      annotations: names.annotations,
      ownerReferences: [{ apiVersion: 'v1', kind: 'Secret', name: names.head, uid: head.uid }],
    },
    type: recordType,
    immutable: true,
    data: { [contentKey]: bytes.toString('base64') },
  }
}

const chunkSchema = z.looseObject({ data: z.looseObject({ [contentKey]: z.string() }) })

export function chunkContent(body: unknown): Buffer {
  return Buffer.from(parsed(chunkSchema, body).data[contentKey], 'base64')
}

/** Selects the heads of all records of a stack. */
export function headsSelector(stack: string): string {
  return `${recordOfLabel}=${stack},${recordLabel}=head`
}

/** Selects the chunks of one record, of any write. */
export function chunksSelector(stack: string, names: RecordNames): string {
  return `${recordOfLabel}=${stack},${recordIdLabel}=${names.id},${recordLabel}=chunk`
}

function parsed<T>(schema: z.ZodType<T>, body: unknown): T {
  const result = schema.safeParse(body)
  if (result.success) return result.data
  const { name } = z.looseObject({ metadata: z.looseObject({ name: z.string() }) }).parse(body).metadata
  throw damagedRecord(name, z.prettifyError(result.error))
}

export function damagedRecord(secret: string, why: string): CodedError {
  return new CodedError('CLUSTER_RECORD_DAMAGED', `Cannot read the record in Secret ${secret}: ${why}.`, {
    hint: 'Part of it was changed or deleted. Restore it from a backup, or delete the Secret and lose the record.',
    details: { secret },
  })
}

const compress = promisify(brotliCompress)
const decompress = promisify(brotliDecompress)

/**
 * Encodes a JSON value for storage. Objects of one stack resemble each other over distances that only a large
 * compression window spans: 1,000 of them, planned and rendered, take 40 KB instead of 3.6 MB; gzip needs 250 KB.
 */
export async function encodeRecord(value: unknown): Promise<Buffer> {
  const text = JSON.stringify(value)
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: 4,
    [constants.BROTLI_PARAM_LGWIN]: 24,
    [constants.BROTLI_PARAM_SIZE_HINT]: text.length,
  }
  return compress(text, { params })
}

export async function decodeRecord(bytes: Uint8Array): Promise<unknown> {
  return JSON.parse((await decompress(bytes)).toString('utf8'))
}

export function digestOfRecord(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}
