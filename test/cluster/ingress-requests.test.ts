import { hash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ordersCheck, shopClient, shopProgram } from '../support/fixtures/shop-site.ts'
import { writeCertificate } from './harness/certificate.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { podsOf } from './harness/pods.ts'
import { api, deploy, impatient } from './harness/stacks/shop-api.ts'
import { askVersion, gatewayTo, traefikAddress } from './harness/stacks/versioned-api.ts'

async function createCertificateSecret(place: CommandPlace, host: string) {
  const path = (name: string) => join(place.directory, name)
  writeFileSync(path('key'), await writeCertificate({ host, days: 90, file: path('cert') }))
  await kubectl(place.namespace, 'create', 'namespace', place.namespace)
  await kubectl(place.namespace, 'create', 'secret', 'tls', 'certificate', '--cert', path('cert'), '--key', path('key'))
}

test('a check goes to a replica if the entry is not trusted with its secret, or asks for a password', async () => {
  const host = 'secret.requests.test'
  const basicAuth = { from: 'file', path: 'users' }
  const entry = { ...gatewayTo(host), form: 'ingress', tls: { secret: 'certificate' }, basicAuth }
  await using place = await CommandPlace.make({
    stack: { components: { api: { ...api, checks: [ordersCheck] }, entry } },
  })
  const path = (name: string) => join(place.directory, name)
  writeFileSync(path('token'), 'sesame')
  writeFileSync(path('users'), `user:{SHA}${hash('sha1', 'password', 'base64')}`)
  await createCertificateSecret(place, host)
  await place.ends(0, 'deploy')

  const health = async (environment = {}) => (await place.start(['health'], { environment }).ended).stdout
  await expect.poll(() => health()).toContain('is not trusted with a secret, so a replica was queried')
  await expect.poll(() => health({ NODE_EXTRA_CA_CERTS: path('cert') })).toContain('asks for a password, so a replica')
  writeFileSync(path('token'), 'wrong')
  expect(await health()).toContain('it answers 403 instead of 2xx')
})

test('a canary gets no test request while its traffic is counted', async () => {
  const host = 'canary.requests.test'
  const rollout = { strategy: 'canary', steps: [90] }
  await using place = await CommandPlace.make({
    stack: { components: { api: { ...api, rollout }, entry: gatewayTo(host) } },
  })
  const origin = `http://${await traefikAddress()}`
  await place.ends(0, 'deploy')
  await expect.poll(shopClient(origin, host).status).toBe(200)

  place.write({ api: { env: { ORDERS: '4' } } })
  const command = place.start(['deploy'])
  await command.line(/90 % of requests go to release 2/)
  for (let count = 0; count < 3; count++) await place.run('health')
  expect(await askVersion(`${origin}/count`, { host, 'x-release': 'new' })).toMatchObject({ version: '0' })
  await place.run('abort')
  expect((await command.ended).stdout).toContain('none went to api while its canary counted')
})

test('the Ingress of adopted manifests is tested, and a release that breaks it is rolled back', async () => {
  const host = 'adopted.requests.test'
  const entry = { ...gatewayTo('own.requests.test'), form: 'ingress' }
  await using place = await CommandPlace.make({
    stack: {
      components: { api, entry, edge: { kind: 'manifests', path: 'edge.yaml', needs: ['api'], phase: 'edge' } },
    },
  })
  const routeTo = (port: string, secretName: string | null = 'certificate') => {
    const backend = { service: { name: 'tested-api', port: { name: port } } }
    const rules = [{ host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }]
    const spec = { ingressClassName: 'traefik', rules, tls: secretName ? [{ hosts: [host], secretName }] : undefined }
    const ingress = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'edge' }, spec }
    writeFileSync(join(place.directory, 'edge.yaml'), JSON.stringify(ingress))
  }
  const client = shopClient(`http://${await traefikAddress()}`, host)
  await createCertificateSecret(place, host)
  routeTo('http')
  await place.ends(0, 'deploy')
  await expect.poll(client.status).toBe(200)

  routeTo('htp')
  const verdict = await deploy(place, impatient)
  expect(verdict).toMatchObject({ left: 'rolled-back', cause: { component: 'edge' } })
  expect(JSON.stringify(verdict)).toContain('has no port htp')
  expect(await client.status()).toBe(200)

  routeTo('http', 'misspelt')
  expect(await deploy(place, impatient)).toMatchObject({ left: 'rolled-back', cause: { component: 'edge' } })

  routeTo('http', null)
  const lost = { what: expect.stringContaining(`https://${host}/ no longer works`) }
  expect(await deploy(place)).toMatchObject({ outcome: 'failed', unverified: [lost] })
  routeTo('http')
  expect(await deploy(place)).toMatchObject({ outcome: 'verified' })
})

test('a release that deletes the Ingress with the certificate of another one fails', async () => {
  const host = 'shared.requests.test'
  const entry = { ...gatewayTo('other.requests.test'), form: 'ingress' }
  const edge = { kind: 'manifests', path: 'edge.yaml', needs: ['api'], phase: 'edge' }
  await using place = await CommandPlace.make({ stack: { components: { api, entry, edge } } })
  const ingress = (name: string, path: string, secretName?: string) => {
    const backend = { service: { name: 'tested-api', port: { name: 'http' } } }
    const rules = [{ host, http: { paths: [{ path, pathType: 'Prefix', backend }] } }]
    const spec = { ingressClassName: 'traefik', rules, tls: secretName && [{ hosts: [host], secretName }] }
    return JSON.stringify({ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name }, spec })
  }
  const deployEdge = (...objects: string[]) => {
    writeFileSync(join(place.directory, 'edge.yaml'), objects.join('\n---\n'))
    return deploy(place)
  }
  await createCertificateSecret(place, host)
  const other = ingress('other', '/other', 'certificate')
  await deployEdge(other, ingress('shop', '/'))
  await expect.poll(shopClient(`http://${await traefikAddress()}`, host).status).toBe(200)

  const lost = { what: expect.stringContaining(`https://${host}/ no longer works`) }
  expect(await deployEdge(ingress('shop', '/'))).toMatchObject({ outcome: 'failed', unverified: [lost] })
  expect(await deployEdge(ingress('shop', '/', 'certificate'))).toMatchObject({ outcome: 'verified' })
  expect(await deployEdge(other, ingress('shop', '/'))).toMatchObject({ outcome: 'verified' })
})

test('a deleted Service is noticed although a broader route answers in its place', async () => {
  const host = 'misrouted.requests.test'
  const entry = { ...gatewayTo(host), form: 'ingress' }
  const edge = { kind: 'manifests', path: 'edge.yaml', needs: ['api'], phase: 'edge' }
  await using place = await CommandPlace.make({ stack: { components: { api, entry, edge } } })
  const metadata = { name: 'count' }
  const backend = { service: { name: 'count', port: { number: 80 } } }
  const rules = [{ host, http: { paths: [{ path: '/count', pathType: 'Prefix', backend }] } }]
  const ingress = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata,
    spec: { ingressClassName: 'traefik', rules },
  }
  const spec = { selector: { 'app.kubernetes.io/name': 'api' }, ports: [{ port: 80, targetPort: 'http' }] }
  const service = { apiVersion: 'v1', kind: 'Service', metadata, spec }
  const deployEdge = (...objects: object[]) => {
    writeFileSync(join(place.directory, 'edge.yaml'), objects.map((one) => JSON.stringify(one)).join('\n---\n'))
    return deploy(place)
  }
  expect(await deployEdge(ingress, service)).toMatchObject({ outcome: 'verified' })
  await expect.poll(shopClient(`http://${await traefikAddress()}`, host).status).toBe(200)

  const lost = {
    what: expect.stringContaining('answers 200, but not from its backend, because there is no Service count'),
  }
  expect(await deployEdge(ingress)).toMatchObject({ outcome: 'failed', cause: lost })
  await place.ends(2, 'health')
  expect(await deployEdge(ingress, service)).toMatchObject({ outcome: 'verified' })
})

test('a release whose route the controller drops is rolled back, although a broader route answers', async () => {
  const host = 'dropped.requests.test'
  const routes = [
    { path: '/', component: 'web', port: 'http' },
    { path: '/api', component: 'api', port: 'http' },
  ]
  const entry = { ...gatewayTo('both.requests.test'), form: 'ingress', routes }
  const web = { ...api, args: ['node', '--eval', shopProgram.replace("end('shop')", "end('frontend')")] }
  const edge = { kind: 'manifests', path: 'edge.yaml', needs: ['api', 'web'], phase: 'edge' }
  await using place = await CommandPlace.make({ stack: { components: { api, web, entry, edge } } })
  const ingress = (name: string, path: string, annotations = {}) => {
    const backend = { service: { name: `tested-${name}`, port: { name: 'http' } } }
    const spec = {
      ingressClassName: 'traefik',
      rules: [{ host, http: { paths: [{ path, pathType: 'Prefix', backend }] } }],
    }
    return JSON.stringify({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name, annotations },
      spec,
    })
  }
  const deployApi = (path: string, annotations = {}) => {
    writeFileSync(
      join(place.directory, 'edge.yaml'),
      `${ingress('web', '/')}\n---\n${ingress('api', path, annotations)}`,
    )
    return deploy(place)
  }
  const askApi = async () => askVersion(`http://${await traefikAddress()}/api`, { host })
  expect(await deployApi('/api')).toMatchObject({ outcome: 'verified' })
  await expect.poll(askApi).toMatchObject({ version: 'shop' })

  const verdict = await deployApi('/api', {
    'traefik.ingress.kubernetes.io/router.middlewares': 'absent@kubernetescrd',
  })
  expect(verdict).toMatchObject({
    left: 'rolled-back',
    cause: { what: expect.stringContaining('answers in its place') },
  })
  expect(await askApi()).toMatchObject({ version: 'shop' })

  expect((await deployApi('/apii')).testRequests.notes).toContain(`no longer routed: http://${host}/api`)
})

test('both forms of an ingress strip the prefix of a route', async () => {
  const routes = [{ path: '/v1', component: 'api', port: 'http', stripPrefix: true }]
  const gateway = { ...gatewayTo('gateway.stripped.test'), routes }
  const entry = { ...gatewayTo('ingress.stripped.test'), form: 'ingress', routes }
  await using place = await CommandPlace.make({ stack: { components: { api, gateway, entry } } })
  await place.ends(0, 'deploy')
  const url = `http://${await traefikAddress()}/v1/echo`
  for (const { host } of [gateway, entry])
    await expect.poll(() => askVersion(url, { host })).toMatchObject({ version: 'path=/echo' })
})

test('a rollback ends only when no pod of the failed version serves, although an old pod was unready', async () => {
  const host = 'unready.requests.test'
  const entry = { ...gatewayTo(host), form: 'ingress' }
  await using place = await CommandPlace.make({ stack: { components: { api: { ...api, replicas: 3 }, entry } } })
  const client = shopClient(`http://${await traefikAddress()}`, host)
  const readyPods = async () => (await podsOf(place.namespace)).filter(({ ready }) => ready)
  const read = (path: string) => kubectl(place.namespace, 'get', 'deployment/tested-api', `--output=jsonpath={${path}}`)
  await place.ends(0, 'deploy')
  const strategy = await read('.spec.strategy')
  const [pod] = await readyPods()
  await kubectl(
    place.namespace,
    'exec',
    pod?.name ?? '',
    '--',
    'node',
    '--eval',
    "fetch('http://127.0.0.1:8080/unready')",
  )
  await expect.poll(readyPods).toHaveLength(2)

  place.write({ api: { env: { STATUS: '500' } } })
  expect(await deploy(place, impatient)).toMatchObject({ left: 'rolled-back', cause: { component: 'api' } })
  for (let count = 0; count < 20; count++) expect(await client.status()).toBe(200)
  expect(await read('.spec.strategy')).toBe(strategy)
})
