import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { MemoryApi } from '../../../../testing/memory-api.ts'
import { ClusterFacts } from '../preflight-check.ts'
import { checkControllers } from './controllers.ts'

/** Runs the check for a release with these objects, on a cluster that has the `present` ones, given by path. */
function look(bodies: readonly object[], present: Readonly<Record<string, object>> = {}) {
  const api = new MemoryApi()
  for (const [path, object] of Object.entries(present))
    api.objects.set(path, { metadata: { name: path, uid: path, resourceVersion: '1' }, ...object })
  const resources = bodies.map((body, index): Resource => {
    const { apiVersion, kind, metadata } = { apiVersion: 'v1', metadata: { name: String(index) }, ...body } as {
      readonly apiVersion: string
      readonly kind: string
      readonly metadata: { readonly name: string }
    }
    const id = `${apiVersion}/${kind}/${metadata.name}`
    return { id, component: 'web', phase: 'support', needs: [], digest: '', body: { apiVersion, metadata, ...body } }
  })
  const scope = { connection: api.connect(), namespace: 'shop', stack: 'shop' }
  const rendered = { resources } as unknown as Parameters<typeof checkControllers>[1]
  return checkControllers(new ClusterFacts(scope, new AbortController().signal), rendered)
}

const autoscaler = (...types: readonly string[]) => ({
  kind: 'HorizontalPodAutoscaler',
  spec: { metrics: types.map((type) => ({ type })) },
})

test('autoscalers need the API of each of their metrics', async () => {
  const resource = { '/apis/metrics.k8s.io/v1beta1': {} }
  expect(await look([autoscaler('Resource')], resource)).toMatchObject({ state: 'pass' })
  expect(await look([autoscaler('Resource', 'Pods')], resource)).toMatchObject({
    state: 'warn',
    detail: expect.stringContaining('custom.metrics.k8s.io'),
  })
  const custom = { '/apis/custom.metrics.k8s.io/v1beta1': {} }
  expect(await look([autoscaler('Pods')], custom)).toMatchObject({ state: 'pass' })
  expect(await look([autoscaler('External')], custom)).toMatchObject({ state: 'warn' })
})

const externalSecret = {
  apiVersion: 'external-secrets.io/v1',
  kind: 'ExternalSecret',
  spec: { secretStoreRef: { kind: 'ClusterSecretStore', name: 'vault' } },
}
const certificate = { kind: 'Certificate', spec: { issuerRef: { kind: 'ClusterIssuer', name: 'letsencrypt' } } }
const ingress = {
  kind: 'Ingress',
  metadata: { name: 'web', annotations: { 'cert-manager.io/issuer': 'own' } },
  spec: { ingressClassName: 'traefik' },
}
const readiness = (status: string) => ({
  status: { conditions: [{ type: 'Ready', status, message: 'vault is sealed' }] },
})

test('a check that the user may not make hides no other', async () => {
  const allowed = new MemoryApi().connect()
  const request: typeof allowed.request = async (asked) =>
    asked.path.includes('ingressclasses')
      ? { status: 403, body: undefined, warnings: [], serverTimeMs: 0 }
      : allowed.request(asked)
  const scope = { connection: { ...allowed, request }, namespace: 'shop', stack: 'shop' }
  const resources = [ingress, externalSecret].map((body) => ({ id: body.kind, body }))
  const rendered = { resources } as unknown as Parameters<typeof checkControllers>[1]
  const { state, detail } = await checkControllers(new ClusterFacts(scope, new AbortController().signal), rendered)
  expect({ state, detail }).toEqual({
    state: 'fail',
    detail: expect.stringMatching(/Cannot check whether the ingress class exists.*ClusterSecretStore vault/s),
  })
})

test('secret stores and issuers of a release must exist and be ready', async () => {
  const bodies = [externalSecret, certificate, ingress]
  const missing = await look(bodies, { '/apis/networking.k8s.io/v1/ingressclasses/traefik': {} })
  expect(missing.state).toBe('fail')
  for (const name of ['ClusterSecretStore vault', 'ClusterIssuer letsencrypt', 'Issuer own'])
    expect(missing.detail).toContain(`no ${name}`)
  const store = '/apis/external-secrets.io/v1/clustersecretstores/vault'
  expect(await look([externalSecret], { [store]: readiness('True') })).toMatchObject({ state: 'pass' })
  expect(await look([externalSecret], { [store]: readiness('False') })).toMatchObject({
    state: 'fail',
    detail: expect.stringContaining('vault is sealed'),
  })
  // Entries may name a store of their own, as the rendered ones do.
  const { secretStoreRef: storeRef } = externalSecret.spec
  const ofEntry = { ...externalSecret, spec: { data: [{ secretKey: 'key', sourceRef: { storeRef } }] } }
  expect((await look([ofEntry])).detail).toContain('no ClusterSecretStore vault')
  // A store that is part of the release does not exist yet.
  const own = { apiVersion: 'external-secrets.io/v1', kind: 'ClusterSecretStore', metadata: { name: 'vault' } }
  expect(await look([externalSecret, own])).toMatchObject({ state: 'pass' })
})

test.each([
  ['v1.4.1', 'standard', 'fail'],
  ['v1.2.1', 'experimental', 'fail'],
  ['v1.3.0', 'experimental', 'pass'],
  ['v1.5.0', 'standard', 'pass'],
  ['v1.10.0', 'standard', 'pass'],
])('the Gateway API %s of the channel %s supports the CORS filter: %s', async (version, channel, state) => {
  const prefix = 'gateway.networking.k8s.io'
  const annotations = { [`${prefix}/bundle-version`]: version, [`${prefix}/channel`]: channel }
  const metadata = { name: 'httproutes', uid: 'a', resourceVersion: '1', annotations }
  const route = { kind: 'HTTPRoute', spec: { rules: [{ filters: [{ type: 'CORS' }] }] } }
  const path = `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/httproutes.${prefix}`
  expect(await look([route], { [path]: { metadata } })).toMatchObject({ state })
})

test('only a missing class in the spec of an Ingress fails, because controllers may serve the others', async () => {
  const stateOf = async (fields: object) => (await look([{ kind: 'Ingress', ...fields }])).state
  const annotated = (name: string) => ({ metadata: { name, annotations: { 'kubernetes.io/ingress.class': name } } })
  expect(await stateOf(annotated('gce'))).toBe('pass')
  expect(await stateOf(annotated('other'))).toBe('warn')
  expect(await stateOf({})).toBe('warn')
  expect(await stateOf({ spec: { ingressClassName: 'other' } })).toBe('fail')
})
