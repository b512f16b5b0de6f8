import { randomBytes } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import type { FoundSecretKey, SecretQuery } from '@windlass/target/release-queries'
import { type AppliedResource, setValuesSuffix, storedValuesAnnotation } from '@windlass/target/resource'
import type { ISecret } from 'kubernetes-models/v1'
import { listObjects } from '../../api/live/collection.ts'
import type { Live } from '../../api/live/live-object.ts'
import { keysSetByOthers, type NamespaceScope } from '../../api/ownership.ts'
import { secretsApi } from '../secrets-api.ts'
import { keptLabel } from './secret-keeper.ts'

/** The `data` of a Secret: values in base64. */
type EncodedData = Readonly<Record<string, string>>

const storeType = 'windlass.dev/values'
const longestBaseName = 200

/**
 * The values of Secrets that come from the files of users. Such a Secret keeps its name, since pods refer to it. A release
 * names another, immutable Secret with its values, which is kept as long as a release in the history does.
 */
export class StoredValues {
  readonly #scope: NamespaceScope
  #stored: Promise<Map<string, EncodedData>> | undefined
  /** Those that were in no Secret when they got their name. */
  readonly #unwritten = new Map<string, EncodedData>()
  readonly #written = new Set<string>()

  constructor(scope: NamespaceScope) {
    this.#scope = scope
  }

  /** The name under which these values are stored, or will be. It is random, so it reveals nothing about them. */
  async nameOf(secret: string, data: EncodedData, signal: AbortSignal): Promise<string> {
    const prefix = `${secret.slice(0, longestBaseName)}-values-`
    const known = [...(await this.#read(signal)), ...this.#unwritten]
    const same = known.find(([name, other]) => name.startsWith(prefix) && isDeepStrictEqual(data, other))
    if (same !== undefined) return same[0]
    const name = prefix + randomBytes(5).toString('hex')
    this.#unwritten.set(name, data)
    return name
  }

  /** A Secret of a release with its values. Anything else is returned as it is, and so is one whose values are lost. */
  async filled<Body>(body: Body, signal: AbortSignal): Promise<Body> {
    const name = storeOf(body)
    const data = name && (this.#unwritten.get(name) ?? (await this.#read(signal)).get(name))
    return data ? { ...body, data } : body
  }

  /** The values in a Secret of the cluster that another tool has set, as with `kubectl patch`. No release may have them. */
  async setByOthers(secret: string, signal: AbortSignal): Promise<EncodedData> {
    const live = (await secretsApi(this.#scope).get(secret, signal, 'application/json')) as Live<ISecret> | undefined
    const keys = live ? keysSetByOthers(live.metadata) : []
    return Object.fromEntries(Object.entries(live?.data ?? {}).filter(([key]) => keys.includes(key)))
  }

  /** Finds the keys whose values match, and compares those with the Secrets in the cluster. */
  async findKeys({ resources, matches, signal }: SecretQuery): Promise<readonly FoundSecretKey[]> {
    const found: FoundSecretKey[] = []
    const decode = (value: string | undefined) => Buffer.from(value ?? '', 'base64').toString()
    for (const { body } of resources.filter((one) => storeOf(one.body))) {
      const { metadata, data = {} } = await this.filled(body as Live<ISecret>, signal)
      const keys = Object.keys(data).filter((key) => matches(decode(data[key])))
      if (keys.length === 0) continue
      const live = (await secretsApi(this.#scope).get(metadata.name, signal, 'application/json')) as ISecret | undefined
      for (const key of keys) {
        const liveValue = live?.data?.[key]
        found.push({
          holder: `The Secret ${metadata.name}`,
          key,
          isLive: liveValue === data[key],
          isEmpty: decode(data[key]).trim() === '',
          replacesValue: liveValue !== undefined && !matches(decode(liveValue)),
        })
      }
    }
    return found
  }

  /**
   * Stores the values of a Secret that is about to be applied, and returns it with them. Those of `--set` are stored before any
   * resource, because the next deploy needs them if this one is killed. Throws `CLUSTER_SECRET_GONE`.
   */
  async write<One extends AppliedResource>(resource: One, signal: AbortSignal): Promise<One> {
    const ofSet = [...this.#unwritten.keys()].filter((store) => store.includes(`${setValuesSuffix}-values-`))
    for (const store of ofSet) if (!this.#written.has(store)) await this.#store(store, signal)
    const name = storeOf(resource.body)
    if (name === undefined) return resource
    const body = await this.filled(resource.body, signal)
    if (body === resource.body)
      throw new CodedError('CLUSTER_SECRET_GONE', `The Secret ${name} with the values of ${resource.id} is missing.`, {
        hint: 'Deploy the stack file again, which reads the values from their files.',
        details: { secret: name },
      })
    await this.#store(name, signal)
    return { ...resource, body }
  }

  async #store(name: string, signal: AbortSignal): Promise<void> {
    const data = this.#unwritten.get(name)
    if (data === undefined) return
    const metadata = { name, labels: { [keptLabel]: this.#scope.stack } }
    const content = { apiVersion: 'v1', kind: 'Secret', metadata, type: storeType, immutable: true, data }
    await secretsApi(this.#scope).create(content, signal)
    this.#written.add(name)
  }

  #read(signal: AbortSignal): Promise<Map<string, EncodedData>> {
    const { connection, namespace, stack } = this.#scope
    const path = `/api/v1/namespaces/${namespace}/secrets`
    const selectors = { labelSelector: `${keptLabel}=${stack}`, fieldSelector: `type=${storeType}` }
    this.#stored ??= listObjects<Live<ISecret>>({ connection, path, ...selectors, signal }).then(
      (secrets) => new Map(secrets.map(({ metadata, data = {} }) => [metadata.name, data])),
      (error: unknown) => {
        this.#stored = undefined
        throw error
      },
    )
    return this.#stored
  }
}

function storeOf(body: unknown): string | undefined {
  const { kind, metadata } = (body ?? {}) as Partial<ISecret>
  return kind === 'Secret' ? metadata?.annotations?.[storedValuesAnnotation] : undefined
}

/** A resource that was read from the cluster, without the values that are stored apart. */
export function withoutStoredValues(resource: AppliedResource): AppliedResource {
  if (storeOf(resource.body) === undefined) return resource
  const { data: _, ...body } = resource.body as ISecret
  return { ...resource, body }
}
