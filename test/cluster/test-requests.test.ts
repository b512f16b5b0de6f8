import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { shopClient } from '../support/fixtures/shop-site.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { api, deploy, impatient } from './harness/stacks/shop-api.ts'
import { gatewayTo, traefikAddress } from './harness/stacks/versioned-api.ts'

test('behind Traefik, an outage is not verified, and a lasting 500 is rolled back', async () => {
  const host = 'outage.requests.test'
  const entry = { ...gatewayTo(host), form: 'ingress' }
  await using place = await CommandPlace.make({ stack: { components: { api, entry } } })
  const client = shopClient(`http://${await traefikAddress()}`, host)
  await place.ends(0, 'deploy')
  await expect.poll(client.status).toBe(200)

  place.write({ api: { env: { GAP_MS: '25000' } } })
  const { result, downSeconds } = await client.during(() => deploy(place))
  expect(result).toMatchObject({ outcome: 'not-verified', unverified: [{ kind: 'outage' }] })
  expect(result.testRequests.outages[0].seconds / downSeconds).toBeCloseTo(1, 0)

  place.write({ api: { env: { STATUS: '500' } } })
  // The rollback needs its whole patience, because the restored version begins with its gap again.
  expect(await deploy(place)).toMatchObject({ left: 'rolled-back', cause: { component: 'api' } })
  expect(await client.status()).toBe(200)
})

test('behind an allow list, the checks of manifests go to a pod, and a release that fails one is rolled back', async () => {
  const host = 'allowed.requests.test'
  const checks = { shop: [{ get: '/shop/items', expect: { text: 'shop' } }, { get: '/internal' }] }
  const edge = { kind: 'manifests', path: 'edge.yaml', needs: ['api'], phase: 'edge', checks }
  const entry = { ...gatewayTo('open.requests.test'), form: 'ingress' }
  await using place = await CommandPlace.make({ stack: { components: { api, entry, edge } } })
  const metadata = { name: 'shop' }
  const annotations = { 'traefik.ingress.kubernetes.io/router.middlewares': `${place.namespace}-shop@kubernetescrd` }
  const paths = [{ path: '/shop', pathType: 'Prefix', backend: { service: { name: 'shop', port: { number: 80 } } } }]
  const objects = [
    {
      apiVersion: 'traefik.io/v1alpha1',
      kind: 'Middleware',
      metadata,
      spec: { ipAllowList: { sourceRange: ['192.0.2.0/24'] } },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector: { 'app.kubernetes.io/name': 'api' }, ports: [{ port: 80, targetPort: 'http' }] },
    },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { ...metadata, annotations },
      spec: { ingressClassName: 'traefik', rules: [{ host, http: { paths } }] },
    },
  ]
  writeFileSync(join(place.directory, 'edge.yaml'), objects.map((one) => JSON.stringify(one)).join('\n---\n'))
  const notes = expect.arrayContaining([expect.stringContaining('with 403, so a replica was queried directly')])
  expect(await deploy(place)).toMatchObject({ outcome: 'verified' })
  await expect.poll(shopClient(`http://${await traefikAddress()}/shop`, host).status).toBe(403)
  await place.ends(0, 'health')

  place.write({ api: { env: { BROKEN_PATH: '/shop/items' } } })
  const cause = { what: expect.stringContaining('/shop/items fails its check: it answers 500') }
  expect(await deploy(place, impatient)).toMatchObject({ left: 'rolled-back', cause, testRequests: { notes } })
})

test('without a test pod, a version that answers 500 gets one pod, and a killed command leaves nothing that blocks kubectl or outlasts a deploy', async () => {
  const entry = { ...gatewayTo('first.requests.test'), form: 'ingress' }
  await using place = await CommandPlace.make({
    stack: { components: { api: { ...api, replicas: 3, testPod: false }, entry } },
  })
  const read = (...words: string[]) => kubectl(place.namespace, 'get', ...words)
  await place.ends(0, 'deploy')

  place.write({ api: { env: { STATUS: '500' } } })
  expect(await deploy(place, impatient)).toMatchObject({ left: 'rolled-back', cause: { component: 'api' } })
  const created = await read('events', '--field-selector=reason=SuccessfulCreate', '--output=name')
  expect(created.trim().split('\n')).toHaveLength(4)

  const command = place.start(['deploy'])
  await command.line(/before another one is replaced/)
  command.signal('SIGKILL')
  await command.ended
  expect((await place.run('status')).stdout).toContain('tested-api is held,')
  await kubectl(place.namespace, 'rollout', 'undo', 'deployment/tested-api')

  place.write()
  expect(await deploy(place)).toMatchObject({ outcome: 'verified' })
  expect(await read('deployment', 'tested-api', '--output=jsonpath={.spec.minReadySeconds}')).toBe('5')
})

test('a service without a route that answers 500 behind a green probe is rolled back', async () => {
  await using place = await CommandPlace.make({ stack: { components: { api } } })
  expect(await deploy(place)).not.toHaveProperty('untestedServices')
  place.write({ api: { env: { STATUS: '500' } } })
  const cause = { component: 'api', what: expect.stringMatching(/on the test pod .* \/ of api answers 500/) }
  expect(await deploy(place, impatient)).toMatchObject({ left: 'rolled-back', cause })
})
