import { expect } from 'vitest'
import { apiServer } from '../api-server.ts'
import type { KubernetesObject } from '../kubernetes-object.ts'

/** The properties of each entry, by its key. */
type Entries = Readonly<Record<string, Readonly<Record<string, string>>>>

/** Returns a store of the External Secrets Operator that holds these entries. */
export function secretStore(name: string, entries: Entries) {
  const data = Object.entries(entries).map(([key, properties]) => ({ key, value: JSON.stringify(properties) }))
  return {
    apiVersion: 'external-secrets.io/v1',
    kind: 'ClusterSecretStore',
    metadata: { name },
    spec: { provider: { fake: { data } } },
  }
}

/** Creates or changes such a store, and returns its object. */
export async function applySecretStore(name: string, entries: Entries): Promise<KubernetesObject> {
  const object = secretStore(name, entries)
  expect((await apiServer().apply({ object })).status).toBeLessThan(300)
  return object
}
