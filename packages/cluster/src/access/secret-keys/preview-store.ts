import { createHash } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type { FoundSecretKey, SecretPreview, SecretQuery } from '@windlass/target/release-queries'
import type { Resource } from '@windlass/target/resource'
import { z } from 'zod'
import { cleanUpMs, createObject, readObject, requestDeletion } from '../../api/live/collection.ts'
import { conditionOf, type LiveObject, parseResourceId } from '../../api/live/live-object.ts'
import { type NamespaceScope, temporaryLabel } from '../../api/ownership.ts'
import { readSecret, valuesOf } from '../../state/secrets/read-secret.ts'
import { secretsApi } from '../../state/secrets-api.ts'
import { isChangedStoreReader, isStoreReader } from './find-secret-keys.ts'

const pauseMs = 500
/** Time that the operator may take to fetch the entries of a copy. */
const syncMs = 30_000

const externalSecretSchema = z.looseObject({
  metadata: z.looseObject({ name: z.string() }),
  spec: z.looseObject({ target: z.looseObject({ name: z.string().optional() }).optional() }),
})

type Synced = LiveObject & {
  readonly status?: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] }
}

/**
 * Finds the matching keys that the ExternalSecrets of a release would fetch, unless their Secrets have them already. Temporary
 * copies fetch the values, so that no pod gets them. A generator is never asked, because it may create credentials.
 */
export async function previewStoreKeys(scope: NamespaceScope, query: SecretQuery): Promise<SecretPreview> {
  const unread: string[] = []
  const readers = query.resources.filter(
    (resource) => isStoreReader(resource) && !JSON.stringify(resource.body).includes('"generatorRef"'),
  )
  const found = readers.map(async (resource): Promise<readonly FoundSecretKey[]> => {
    const { metadata, spec } = externalSecretSchema.parse(resource.body)
    const present = await readSecret(scope, spec.target?.name ?? metadata.name, query.signal)
    if (present && !isChangedStoreReader(resource, query)) return []
    const values = await fetchThroughCopy(scope, resource, query.signal)
    if (values === undefined) unread.push(metadata.name)
    return Object.entries(values ?? {})
      .filter(([, value]) => value.trim() !== '' && query.matches(value))
      .map(([key, value]) => ({
        holder: resource.component,
        key,
        source: 'the secret store',
        isLive: valuesOf(present)[key] === value,
      }))
  })
  return { keys: (await Promise.all(found)).flat(), unread: unread.toSorted() }
}

/** Returns `undefined` if the operator is missing or slow, or if the store refuses. */
async function fetchThroughCopy(scope: NamespaceScope, { id, body }: Resource, signal: AbortSignal) {
  const { connection, namespace, stack } = scope
  const { apiVersion, kind } = parseResourceId(id)
  const { spec } = externalSecretSchema.parse(body)
  // The name is constant, so that the next deploy removes what a killed one has left.
  const name = `windlass-preview-${createHash('sha256').update(`${stack}/${id}`).digest('hex').slice(0, 10)}`
  const collection = `/apis/${apiVersion}/namespaces/${namespace}/externalsecrets`
  const path = `${collection}/${name}`
  const remove = async (until: AbortSignal) => {
    await requestDeletion(connection, path, {}, { answers: [403, 404, 409], signal: until })
    await requestDeletion(connection, secretsApi(scope).pathOf(name), {}, { answers: [403, 404, 409], signal: until })
  }
  const metadata = { name, labels: { [temporaryLabel]: 'preview' } }
  const copy = {
    apiVersion,
    kind,
    metadata,
    spec: { ...spec, target: { ...spec.target, name, creationPolicy: 'Owner' } },
  }
  await remove(signal)
  try {
    const { status } = await createObject(connection, collection, copy, { answers: [400, 403, 404, 409, 422], signal })
    for (let waitedMs = 0; status < 400 && waitedMs < syncMs; waitedMs += pauseMs) {
      await delay(pauseMs, undefined, { signal })
      const ready = conditionOf((await readObject<Synced>({ connection, path, signal })) ?? {}, 'Ready')
      if (ready === undefined) continue
      return ready.status === 'True' ? valuesOf(await readSecret(scope, name, signal)) : undefined
    }
    return undefined
  } finally {
    await remove(AbortSignal.timeout(cleanUpMs))
  }
}
