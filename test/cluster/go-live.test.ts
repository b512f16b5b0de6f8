import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { apiServer } from './harness/api-server.ts'
import { CommandPlace } from './harness/command-place.ts'
import { goLiveChecks } from './harness/go-live-checks.ts'
import { registryImage } from './harness/registry-image.ts'
import { standInService, standInStore } from './harness/stacks/stand-in-components.ts'

const components = {
  store: standInStore,
  api: { ...standInService, phase: 'core', needs: ['store'], replicas: 2 },
  page: {
    ...standInService,
    phase: 'application',
    needs: ['api'],
    pod: { rights: [{ resources: ['services'], verbs: ['get', 'list'] }] },
  },
}

interface Capacity {
  readonly window: { readonly samples: number }
  readonly containers: readonly {
    readonly component: string
    readonly replicas: number
    readonly memory?: { readonly peak: number }
  }[]
  readonly volumes: readonly { readonly claim: string }[]
  readonly fit: { readonly present: { readonly state: string } }
}

describe('the go-live checks of a release', () => {
  let place: CommandPlace
  /** An image that contains `node`. */
  let probeImage: string

  beforeAll(async () => {
    probeImage = await registryImage('stand-in')
    place = await CommandPlace.make({ stack: { components }, images: { 'stand-in:1': probeImage } })
    await place.ends(0, 'deploy')
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  const checks = (...words: readonly string[]) => goLiveChecks(place, { words })

  test('never pass without a test', async () => {
    const { stdout } = await place.ends(1, 'go-live')
    expect(stdout).toMatch(/^confirm +api can connect to port 9000 of store: not tested/m)
    expect(stdout).toMatch(/^pass +tested-api answers on port 8080: tested-api-\S+ answers \/health with status 200$/m)
    expect(stdout).toMatch(
      /^pass +page has exactly the granted permissions .*: 2 permissions are granted, 7 dangerous ones are not/m,
    )
    expect(stdout).not.toMatch(/^fail/m)
    const word = 'connection-allowed/store/api/store/9000'
    expect((await checks('--confirmed', word)).get(word)).toMatchObject({ state: 'confirmed' })
  })

  test('test connections from temporary pods', async () => {
    const { stdout } = await place.ends(0, 'go-live', '--probe', probeImage)
    expect(stdout).toMatch(/^pass +api can connect to port 9000 of store: .*: connected$/m)
    expect(stdout).toMatch(/^pass +page cannot connect to port 9000 of store: .*: timeout, although the port is open$/m)
    expect((await place.names('/api/v1', 'pods')).filter((name) => name.includes('probe'))).toEqual([])
  })

  test('fail for an undeclared connection that works, and for an additional permission', async () => {
    const api = apiServer()
    const metadata = { name: 'rogue', namespace: place.namespace }
    await api.apply({
      object: {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata,
        spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'], ingress: [{}], egress: [{}] },
      },
    })
    await api.apply({
      object: {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'RoleBinding',
        metadata,
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'admin' },
        subjects: [{ kind: 'ServiceAccount', name: 'tested-api', namespace: place.namespace }],
      },
    })
    const found = await checks('--probe', probeImage)
    expect(found.get('connection-refused/store/page/store/9000')).toMatchObject({
      state: 'fail',
      detail: expect.stringContaining('connected, although the stack does not allow it'),
    })
    expect(found.get('rights-exact/api/tested-api')).toMatchObject({
      state: 'fail',
      detail: expect.stringContaining('get secrets'),
    })
    expect(found.get('connection-allowed/store/api/store/9000')).toMatchObject({ state: 'pass' })
  })

  test('are followed by a capacity report: recommended requests, and whether they fit', async () => {
    // The metrics server only covers a new pod after some seconds.
    await expect
      .poll(async () => (await place.run('capacity', '--json')).exitCode, { timeout: 90_000, interval: 3_000 })
      .toBe(0)
    const { window, containers, volumes, fit } = await place.json<Capacity>('capacity', '--for', '15s')
    expect(window.samples).toBeGreaterThan(1)
    expect(containers.map(({ component, replicas }) => [component, replicas])).toEqual([
      ['api', 2],
      ['page', 1],
      ['store', 1],
    ])
    expect(containers.every(({ memory }) => (memory?.peak ?? 0) > 2 ** 20)).toBe(true)
    expect(volumes.map(({ claim }) => claim)).toEqual(['data-tested-store-0'])
    expect(fit.present.state).toBe('fits')
  })
})

test('go-live names the safeguards that the running release lacks, whatever the files say', async () => {
  await using place = await CommandPlace.make({
    stack: { components: { app: { kind: 'manifests', path: 'app.yaml' } } },
    tier: 'production',
  })
  const write = (object: object) =>
    writeFileSync(join(place.directory, 'app.yaml'), JSON.stringify({ ...object, metadata: { name: 'app' } }))
  const ids = async () => [...(await goLiveChecks(place)).keys()]
  const missing = ['monitoring', 'alerts', 'network-policies'].map((name) => `safeguard-waived/tested/${name}`)
  write({ apiVersion: 'v1', kind: 'ConfigMap' })
  await place.ends(0, 'deploy')
  write({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', spec: { podSelector: {} } })
  expect(await ids()).toEqual(missing)
  await place.ends(0, 'deploy')
  expect(await ids()).toEqual(missing.slice(0, 2))
  await place.ends(1, 'go-live')
  await place.ends(0, 'go-live', ...missing.slice(0, 2).flatMap((id) => ['--confirmed', id]))
})
