import { expect, test } from 'vitest'
import { component, route, type Site, systemAt } from '../support/edits/system.ts'
import { cloudRunner, grantAdmin } from './harness/cloud-runner.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'

const site: Site = { target: 'cluster', host: 'cloud.example.test', firstPort: 8080 }

test('a release of five components takes few requests, also if it fails its check', async () => {
  const { db = {}, migrate = {}, worker = {}, entry } = systemAt(site)
  const api = { ...component(site, 'api1', 4), replicas: 2, needs: ['db'], checks: [{ get: '/orders' }] }
  const components = { db, migrate, worker, api, entry: { ...entry, routes: [route('/', 'api')] } }
  await using place = await CommandPlace.make({ stack: { components } })
  await grantAdmin(place)
  using runner = await cloudRunner(place)
  const deploy = async (env: object) => {
    place.write({ api: { env } })
    const { stdout } = await runner.start('deploy', '--json').ended
    process.stderr.write(`${JSON.stringify(env)}: ${runner.requests.length} requests\n`)
    return { ...JSON.parse(stdout), stdout }
  }
  const first = await deploy({ VERSION: 'api1' })
  expect(first.verdict, first.stdout).toMatchObject({ outcome: 'verified' })
  expect(first.stdout).toContain('permission to change Namespace')

  const good = await deploy({ VERSION: 'api2' })
  expect(good.verdict).toMatchObject({ outcome: 'verified' })
  expect(good.stdout).toContain('cannot be reached from here')
  expect(good.stdout).not.toContain('permission')
  expect.soft(runner.requests.length).toBeLessThanOrEqual(200)

  expect((await deploy({ DROPS: '/orders' })).verdict).toMatchObject({ left: 'rolled-back' })
  expect(runner.requests.filter((request) => request.includes('/ingressclasses'))).toHaveLength(1)
  expect(runner.requests.length).toBeLessThanOrEqual(300)
})

test('a plan that would be refused exits with 1, except for an account that only reads', async () => {
  await using place = await CommandPlace.make({ stack: { components: { api: component(site, 'api1', 4) } } })
  await grantAdmin(place)
  await kubectl(place.namespace, 'create', 'role', 'reader', '--verb=get,list,watch', '--resource=*.*')
  await kubectl(place.namespace, 'create', 'rolebinding', 'reader', '--role=reader', '--user=reader')
  using admin = await cloudRunner(place)
  using reader = await cloudRunner(place, 'reader')
  const exitCodes = async (...words: string[]) => [
    (await admin.start(...words).ended).exitCode,
    (await reader.start(...words).ended).exitCode,
  ]
  expect(await exitCodes('plan')).toEqual([0, 0])
  expect(await exitCodes('preflight')).toEqual([0, 1])
  expect(await exitCodes('preflight', '--read-only')).toEqual([0, 0])

  const forbidden = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'more' } }
  const unknown = { apiVersion: 'nowhere.example.com/v1', kind: 'Widget', metadata: { name: 'one' } }
  for (const object of [forbidden, unknown]) {
    place.write({ more: { kind: 'manifests', objects: [object] } })
    expect(await exitCodes('plan'), object.kind).toEqual([1, 0])
  }
})
