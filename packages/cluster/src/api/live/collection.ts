import { CodedError } from '@windlass/errors/coded-error'
import { linesOf } from '../connection/exchange.ts'
import { apiStatus, refusal } from '../connection/refusal.ts'
import type { ApiReply, ApiRequest, Connection } from '../connection.ts'
import { fieldManager } from '../ownership.ts'
import type { LiveObject } from './live-object.ts'

/** Objects of one kind that are listed and watched together. */
export interface Collection {
  /** `/apis/apps/v1/namespaces/xai/statefulsets` */
  readonly path: string
  readonly labelSelector?: string | undefined
  readonly fieldSelector?: string
  /** Only the object of this name. With `ifAllowed` it is read by itself if the user may not list the collection. */
  readonly name?: string
  /** `metadata` omits everything else if it is not needed, including the data of Secrets. */
  readonly detail: 'whole' | 'metadata'
  /** Treat the collection as empty if the user may not list it. */
  readonly ifAllowed?: boolean | undefined
}

export interface CollectionRequest {
  readonly connection: Connection
  readonly collection: Collection
  readonly signal: AbortSignal
}

export interface Listing {
  readonly objects: readonly LiveObject[]
  /** Version to start a watch from; undefined if there is nothing to watch. */
  readonly resourceVersion?: string
  /** Whether the user may not list the collection, so that its objects are unknown. */
  readonly isHidden?: true
}

/** `BOOKMARK`: there are no changes up to the version of its object. */
export type WatchEvent = { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK'; readonly object: LiveObject }

const pageSize = 500

/** Lists all present objects of a collection. A kind or namespace that does not exist counts as empty. */
export async function listCollection({ connection, collection, signal }: CollectionRequest): Promise<Listing> {
  const objects: LiveObject[] = []
  let next: string | undefined
  for (;;) {
    const { status, body } = await connection.request({
      method: 'GET',
      path: collection.path,
      query: { ...selectors(collection), limit: pageSize, continue: next },
      accept: acceptOf(collection, 'PartialObjectMetadataList'),
      answers: [404, ...(collection.ifAllowed ? [403] : []), ...(next === undefined ? [] : [410])],
      signal,
    })
    if (status === 403 && collection.name !== undefined) return readNamed({ connection, collection, signal })
    if (status === 404) return { objects: [] }
    if (status === 403) return { objects: [], isHidden: true }
    if (status === 410) return listCollection({ connection, collection, signal })
    const { items, metadata } = body as ListBody
    objects.push(...(items ?? []))
    next = metadata.continue
    if (!next) return { objects, resourceVersion: metadata.resourceVersion }
  }
}

/** The objects of a collection, whole unless `detail` says otherwise. */
export async function listObjects<Kind extends LiveObject = LiveObject>(
  request: PathRequest & Partial<Collection>,
): Promise<readonly Kind[]> {
  const { connection, signal, detail = 'whole', ...selected } = request
  // The API server returns the kind that the path names.
  return (await listCollection({ connection, collection: { ...selected, detail }, signal })).objects as readonly Kind[]
}

export interface PathRequest {
  readonly connection: Connection
  readonly path: string
  readonly signal: AbortSignal
}

/** An object by its path; `undefined` if it does not exist. */
export async function readObject<Kind extends LiveObject = LiveObject>(
  options: PathRequest & { readonly accept?: string },
): Promise<Kind | undefined> {
  const { connection, ...request } = options
  const { status, body } = await connection.request({ method: 'GET', ...request, answers: [404] })
  return status === 404 ? undefined : (body as Kind)
}

/** Reads an object that the user may not be allowed to read. */
export async function readIfAllowed<Kind extends LiveObject = LiveObject>(
  options: PathRequest,
): Promise<Kind | 'missing' | 'forbidden'> {
  const { connection, ...request } = options
  const { status, body } = await connection.request({ method: 'GET', ...request, answers: [403, 404] })
  if (status === 404) return 'missing'
  return status === 403 ? 'forbidden' : (body as Kind)
}

/** The signal of a request, and whatever it needs besides the usual. */
type RequestRest = Pick<ApiRequest, 'signal'> & Partial<ApiRequest>

/** Creates an object. With `answers: [409]`, one of this name may exist. */
export function createObject(connection: Connection, path: string, content: unknown, rest: RequestRest) {
  const body = { type: 'application/json', content }
  return connection.request({ method: 'POST', path, body, repeatable: true, ...rest })
}

/** Changes these fields of an object. */
export function patchObject(connection: Connection, path: string, content: unknown, rest: RequestRest) {
  const body = { type: 'application/merge-patch+json', content }
  return connection.request({ method: 'PATCH', path, query: { fieldManager }, body, ...rest })
}

/** Time to delete what an interrupted command has created. */
export const cleanUpMs = 10_000

/** Deletes an object, or with `preconditions` exactly this one. It may be gone, or be another one by now. */
export function requestDeletion(
  connection: Connection,
  path: string,
  content: {
    readonly preconditions?: { readonly uid: string; readonly resourceVersion?: string | undefined }
    /** `Foreground`: dependents are deleted first. `Orphan`: dependents are kept. */
    readonly propagationPolicy?: 'Foreground' | 'Orphan' | undefined
    /** If omitted, the object's own grace period. */
    readonly gracePeriodSeconds?: number | undefined
  },
  rest: RequestRest,
): Promise<ApiReply> {
  const body = { type: 'application/json', content }
  return connection.request({ method: 'DELETE', path, body, answers: [404, 409], ...rest })
}

/** Reads the single object of a collection, for which a Role in its namespace may suffice. */
async function readNamed({ connection, collection, signal }: CollectionRequest): Promise<Listing> {
  const object = await readIfAllowed({ connection, path: `${collection.path}/${collection.name}`, signal })
  if (typeof object === 'string') return { objects: [] }
  const [label = '', value] = collection.labelSelector?.split('=') ?? []
  const isSelected = label === '' || object.metadata.labels?.[label] === value
  return { objects: isSelected ? [object] : [] }
}

interface ListBody {
  readonly items: readonly LiveObject[] | null
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string }
}

/** The server closes a watch after this time and sends a bookmark every minute: longer silence is a dead connection. */
const timeoutSeconds = 290
const silenceMs = 100_000

/** Watches the changes of a collection since a version, until the server ends the watch. */
export async function watchCollection(
  request: CollectionRequest & { readonly resourceVersion: string },
): Promise<AsyncIterable<WatchEvent>> {
  const { connection, collection, resourceVersion, signal } = request
  const { path } = collection
  const chunks = await connection.stream({
    method: 'GET',
    path,
    query: { ...selectors(collection), watch: true, allowWatchBookmarks: true, timeoutSeconds, resourceVersion },
    accept: acceptOf(collection, 'PartialObjectMetadata'),
    silenceMs,
    signal,
  })
  return watchEvents(chunks, path)
}

/** Throws `CLUSTER_WATCH_EXPIRED` if the server no longer has the changes since the requested version. */
async function* watchEvents(chunks: AsyncIterable<Uint8Array>, path: string): AsyncGenerator<WatchEvent> {
  for await (const line of linesOf(chunks)) {
    if (line === '') continue
    const event = JSON.parse(line) as WatchEvent | { readonly type: 'ERROR'; readonly object: unknown }
    if (event.type !== 'ERROR') {
      yield event
      continue
    }
    const { message, ...fields } = apiStatus(event.object)
    const code = Number(fields['code'])
    if (code !== 410) throw refusal({ status: code, body: event.object, what: `the watch of ${path}` })
    throw new CodedError('CLUSTER_WATCH_EXPIRED', `The watch of ${path} has missed changes: ${message}.`, {
      hint: 'It restarts automatically.',
    })
  }
}

function selectors({ labelSelector, name, fieldSelector = name && `metadata.name=${name}` }: Collection) {
  return { labelSelector, fieldSelector }
}

function acceptOf({ detail }: Collection, kind: string): string {
  return detail === 'whole' ? 'application/json' : metadataAs(kind)
}

function metadataAs(kind: string): string {
  return `application/json;as=${kind};g=meta.k8s.io;v=v1`
}

/** Accepts the metadata of an object instead of the whole object. */
export const metadataOnly = metadataAs('PartialObjectMetadata')
