import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { MemoryApi } from '../../../testing/memory-api.ts'
import { findExistingKeys } from './find-secret-keys.ts'

const releasedAtMs = Date.parse('2026-01-01T00:00:00.500Z')

function resource(apiVersion: string, kind: string, name: string, spec: object): Resource {
  const body = { apiVersion, kind, metadata: { name }, spec }
  return { id: `${apiVersion}/${kind}/${name}`, component: 'auth', phase: 'core', needs: [], digest: 'a', body }
}

const env = [{ name: 'WALLET', valueFrom: { secretKeyRef: { name: 'keys', key: 'wallet' } } }]
const deployment = resource('apps/v1', 'Deployment', 'auth', {
  template: { spec: { containers: [{ name: 'auth', env }] } },
})
const writers = {
  'its ExternalSecret': [deployment, resource('external-secrets.io/v1', 'ExternalSecret', 'keys', {})],
  'a user': [deployment],
}

test.each([
  ['a user', -5, true],
  ['a user', 2, false],
  ['its ExternalSecret', 0, true],
  ['its ExternalSecret', 2, false],
] as const)('a key that %s wrote %i s after a release is live: %s', async (writer, seconds, isLive) => {
  const api = new MemoryApi()
  const time = new Date(releasedAtMs + seconds * 1_000).toISOString().replace('.500', '')
  const managedFields = [{ manager: 'other', time, fieldsV1: { 'f:data': { 'f:wallet': {} } } }]
  const secret = {
    metadata: { name: 'keys', uid: 'a', resourceVersion: '1', managedFields },
    data: { wallet: btoa('change-me') },
  }
  api.objects.set('/api/v1/namespaces/xai/secrets/keys', secret)
  const resources = writers[writer]
  const found = await findExistingKeys(
    { connection: api.connect(), namespace: 'xai', stack: 'xai' },
    {
      resources,
      deployed: { resources, atMs: releasedAtMs },
      matches: (value) => value === 'change-me',
      signal: new AbortController().signal,
    },
  )
  expect(found).toEqual([{ holder: 'auth', key: 'wallet', source: 'the Secret keys', isLive }])
})
