import { setTimeout as delay } from 'node:timers/promises'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { z } from 'zod'
import { orAborted } from '../connection/exchange.ts'
import type { Connection } from '../connection.ts'

/** A kind as the API server serves it. */
export interface ServedKind {
  readonly apiVersion: string
  readonly kind: string
  /** `statefulsets` */
  readonly plural: string
  readonly namespaced: boolean
  /** Whether its objects have a `status` subresource, which is written separately from their spec. */
  readonly hasStatus: boolean
}

const discoverySchema = z.looseObject({
  items: z.array(
    z.looseObject({
      metadata: z.looseObject({ name: z.string().default('') }).prefault({}),
      versions: z.array(
        z.looseObject({
          version: z.string(),
          resources: z
            .array(
              z.looseObject({
                resource: z.string(),
                responseKind: z.looseObject({ kind: z.string() }),
                scope: z.enum(['Namespaced', 'Cluster']),
                subresources: z.array(z.looseObject({ subresource: z.string() })).default([]),
              }),
            )
            .default([]),
        }),
      ),
    }),
  ),
})

const discoveryType = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'

/** How long an API server may take to announce a kind that it already serves. */
const announcementMs = 5_000
const askAgainMs = 500

type KindRequest = Pick<ServedKind, 'apiVersion' | 'kind'> & { readonly signal: AbortSignal }

/** The kinds of a cluster. They are requested once, and again if a kind is missing: its definition may be new. */
export class ServedKinds {
  readonly #connection: Connection
  #known: Promise<ReadonlyMap<string, ServedKind>> | undefined

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** Returns `undefined` if the cluster has no such kind. */
  async find(wanted: KindRequest): Promise<ServedKind | undefined> {
    const key = `${wanted.apiVersion}/${wanted.kind}`
    const before = this.#known
    const found = (await this.#load(wanted.signal)).get(key)
    if (found !== undefined || before === undefined) return found
    if (this.#known === before) this.#known = undefined
    return (await this.#load(wanted.signal)).get(key)
  }

  /**
   * Throws `CLUSTER_KIND_UNKNOWN` if the cluster has no such kind. Retries for a few seconds first, since a kind whose
   * definition was just established may not be announced yet.
   */
  async require(wanted: KindRequest): Promise<ServedKind> {
    const startedMs = performance.now()
    do {
      const found = await this.find(wanted)
      if (found !== undefined) return found
      await delay(askAgainMs, undefined, { signal: wanted.signal }).catch(mayFail({ signal: wanted.signal }))
    } while (performance.now() - startedMs < announcementMs)
    throw new CodedError('CLUSTER_KIND_UNKNOWN', `The cluster does not support ${wanted.apiVersion}/${wanted.kind}.`, {
      hint: 'Install the CustomResourceDefinition of this kind, or remove the components that need it.',
      details: { apiVersion: wanted.apiVersion, kind: wanted.kind },
    })
  }

  async all(signal: AbortSignal): Promise<readonly ServedKind[]> {
    return [...(await this.#load(signal)).values()]
  }

  async #load(signal: AbortSignal): Promise<ReadonlyMap<string, ServedKind>> {
    this.#known ??= this.#discover(this.#connection.closed).catch((error) => {
      this.#known = undefined
      throw error
    })
    return orAborted(this.#known, signal)
  }

  async #discover(signal: AbortSignal): Promise<ReadonlyMap<string, ServedKind>> {
    const replies = await Promise.all(
      ['/api', '/apis'].map((path) => this.#connection.request({ method: 'GET', path, accept: discoveryType, signal })),
    )
    const groups = replies.flatMap(({ body }) => discoverySchema.parse(body).items)
    const kinds = groups.flatMap(({ metadata, versions }) =>
      versions.flatMap(({ version, resources }) =>
        resources.map(
          ({ resource, responseKind, scope, subresources }): ServedKind => ({
            apiVersion: metadata.name === '' ? version : `${metadata.name}/${version}`,
            kind: responseKind.kind,
            plural: resource,
            namespaced: scope === 'Namespaced',
            hasStatus: subresources.some(({ subresource }) => subresource === 'status'),
          }),
        ),
      ),
    )
    return new Map(kinds.map((kind) => [`${kind.apiVersion}/${kind.kind}`, kind]))
  }
}

/** The API group in an `apiVersion`: `apps` in `apps/v1`, and nothing in `v1`. */
export function groupOf(apiVersion: string): string {
  return apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))
}

/** Path of all objects of a kind; if the kind is namespaced, of those in one namespace. */
export function collectionPath(kind: ServedKind, namespace: string): string {
  const { apiVersion, plural, namespaced } = kind
  const group = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`
  return `${group}${namespaced ? `/namespaces/${namespace}` : ''}/${plural}`
}

export function objectPath(kind: ServedKind, namespace: string, name: string): string {
  return `${collectionPath(kind, namespace)}/${encodeURIComponent(name)}`
}
