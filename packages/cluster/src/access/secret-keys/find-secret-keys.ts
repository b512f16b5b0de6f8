import type { FoundSecretKey, SecretQuery } from '@windlass/target/release-queries'
import type { Resource } from '@windlass/target/resource'
import type { IPod, ISecret } from 'kubernetes-models/v1'
import { listObjects } from '../../api/live/collection.ts'
import type { Live } from '../../api/live/live-object.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import { podGroups } from '../../checks/preflight/rendered-pods.ts'
import { createdSecrets, secretKeysOfObjects } from '../../checks/preflight/secrets-of-objects.ts'
import { podsPath } from '../../pods/component-pods.ts'
import { secretKeysOfPods, type WantedSecretKey } from '../../pods/referenced.ts'
import { readSecret, valuesOf } from '../../state/secrets/read-secret.ts'
import { lastWriteMs, startedAtMs } from '../changed-secrets.ts'

type SecretRead = WantedSecretKey & { readonly component: string }

/** Kubernetes records times in whole seconds. */
const timeResolutionMs = 1_000

/** Finds the matching keys in the Secrets that a release reads but does not write. Skips those that the user may not read. */
export async function findExistingKeys(scope: NamespaceScope, query: SecretQuery): Promise<readonly FoundSecretKey[]> {
  const written = new Set(
    query.resources
      .filter((resource) => resource.id.startsWith('v1/Secret/') || isChangedStoreReader(resource, query))
      .flatMap(({ body }) => createdSecrets(body)),
  )
  const reads = secretReads(query.resources).filter(({ secret }) => !written.has(secret))
  const found = [...Map.groupBy(reads, ({ secret }) => secret)].map(async ([name, readers]) => {
    const secret = await readSecret(scope, name, query.signal)
    if (secret === undefined) return []
    const keys = Object.entries(valuesOf(secret)).flatMap(([key, value]) => {
      const components = new Set(readers.filter((read) => covers(read, name, key)).map(({ component }) => component))
      return components.size > 0 && value.trim() !== '' && query.matches(value) ? { key, components } : []
    })
    return Promise.all(
      keys.map(async ({ key, components }) => ({
        holder: [...components].join(', '),
        key,
        source: `the Secret ${name}`,
        isLive: await isInUse(scope, { secret, key }, query),
      })),
    )
  })
  return (await Promise.all(found)).flat()
}

/** Whether a resource is an ExternalSecret that is new or edited, so that its present Secret says nothing about it. */
export function isChangedStoreReader(resource: Resource, { deployed }: SecretQuery): boolean {
  const { id, digest } = resource
  return isStoreReader(resource) && !deployed?.resources.some((one) => one.id === id && one.digest === digest)
}

export function isStoreReader({ id }: Resource): boolean {
  return /^external-secrets\.io\/\w+\/ExternalSecret\//.test(id)
}

/** Whether the last release has fetched a key, or it or any running pod has begun to read the key after its last write. */
async function isInUse(
  scope: NamespaceScope,
  { secret, key }: { readonly secret: Live<ISecret>; readonly key: string },
  { deployed, signal }: SecretQuery,
): Promise<boolean> {
  const writtenAtMs = lastWriteMs(secret, key)
  const isMeant = (read: WantedSecretKey) => covers(read, secret.metadata.name, key)
  if (deployed && secretReads(deployed.resources).some(isMeant)) {
    // A release waits for its ExternalSecrets, and may end in the second in which they are synced.
    const fetched = deployed.resources.filter(isStoreReader).flatMap(({ body }) => createdSecrets(body))
    const marginMs = fetched.includes(secret.metadata.name) ? 0 : timeResolutionMs
    if (writtenAtMs + marginMs <= deployed.atMs) return true
  }
  const { connection } = scope
  const pods = await listObjects<Live<IPod>>({ connection, path: podsPath(scope), ifAllowed: true, signal })
  return pods
    .filter((pod) => secretKeysOfPods([pod]).some(isMeant))
    .map(startedAtMs)
    .some((atMs) => Number.isFinite(atMs) && atMs >= writtenAtMs)
}

function secretReads(resources: readonly Resource[]): readonly SecretRead[] {
  return resources.flatMap((resource) => {
    const one = { resources: [resource] }
    const reads = [...secretKeysOfPods(podGroups(one).map(({ template }) => template)), ...secretKeysOfObjects(one)]
    return reads.map((read) => ({ ...read, component: resource.component }))
  })
}

function covers(read: WantedSecretKey, secret: string, key: string): boolean {
  return read.secret === secret && (read.key ?? key) === key
}
