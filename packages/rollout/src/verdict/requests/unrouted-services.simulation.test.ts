import { readFile } from 'node:fs/promises'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { loadStack } from '@windlass/stack/load-stack'
import { describe, expect, test } from 'vitest'
import { type Call, simulatedPlatform } from '../../../testing/simulated-platform.ts'

const service = { kind: 'service', image: 'app', ports: { api: 8080 }, healthPath: '/health' }
const gateway = {
  gateway: { ...service, needs: ['auth'] },
  entry: { kind: 'ingress', host: 'shop.test', routes: [{ path: '/', component: 'gateway', port: 'api' }] },
}
const becomes =
  (status: number | Error, before = 200) =>
  (call: Call) =>
    call.version === 1 ? before : status
const rolledBack = (component: string) => ({ state: 'rolled-back', verdict: { cause: { component } } })

describe('Lucid', async () => {
  const path = new URL('../../../../../stacks/lucid.yaml', import.meta.url).pathname
  const loaded = await loadStack({ path, readFile: (file) => readFile(file, 'utf8'), environment: 'test' })
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems))
  // No program calls another one here, and no check helps.
  const programs = Object.entries(loaded.stack.components).filter(([, { kind }]) => kind !== 'watcher')
  const components = Object.fromEntries(
    programs.map(([name, one]) => [name, omitEmpty({ ...one, checks: undefined, backup: undefined })]),
  )
  const services = programs.flatMap(([name, one]) => (one.kind === 'service' && one.healthPath ? name : []))

  test('has 24 HTTP services, and a good release leaves only the other one untested', async () => {
    expect(services).toHaveLength(24)
    const { deploy } = await simulatedPlatform(components, () => 200)
    expect(await deploy(2)).toMatchObject({ verdict: { unverified: [], untestedServices: ['rdp-xrdp'] } })
  })

  test.each(services)('a release in which %s answers 500 behind a green probe is rolled back', async (broken) => {
    const respond = ({ component, version }: Call) => (component === broken && version === 2 ? 500 : 200)
    const { deploy } = await simulatedPlatform(components, respond)
    expect(await deploy(2, [broken])).toMatchObject(rolledBack(broken))
  })
})

test.each([
  [200, 500],
  [200, 502],
  [404, 504],
])('a service without a route that turns %i into %i is rolled back', async (before, after) => {
  const { deploy } = await simulatedPlatform({ auth: service }, becomes(after, before))
  expect(await deploy(2)).toMatchObject(rolledBack('auth'))
})

test.each([
  [500, 500],
  [404, 404],
  [200, 404],
  [200, 503],
  [200, new Error('forbidden')],
])('a service without a route that turns %i into %s is verified, and named', async (before, after) => {
  const { deploy, health } = await simulatedPlatform({ auth: service }, becomes(after, before))
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'verified', untestedServices: ['auth'] } })
  expect(await health()).toMatchObject({ state: 'healthy' })
})

test('an error that began before the release is not held against it', async () => {
  let status = 200
  const { deploy } = await simulatedPlatform({ auth: service }, () => status)
  status = 500
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'verified' } })
})

test('an error that ends within the patience fails nothing', async () => {
  let requests = 0
  const respond = ({ version }: Call) => (version === 2 && requests++ < 15 ? 500 : 200)
  expect(await (await simulatedPlatform({ auth: service }, respond)).deploy(2)).toMatchObject({ state: 'deployed' })
})

test('only a changed service gets requests, one before and one after the change', async () => {
  const components = { auth: service, idle: service, off: { ...service, checks: false } }
  const { deploy, calls, health } = await simulatedPlatform(components, () => 200)
  expect(await deploy(2, ['auth', 'off'])).toMatchObject({ verdict: { untestedServices: ['off'] } })
  await health()
  expect(calls).toEqual([1, 2].map((version) => ({ component: 'auth', version, path: '/' })))
})

test('a check of the health path does not replace the default request', async () => {
  const respond = ({ version, path }: Call) => (version === 2 && path === '/' ? 500 : 200)
  const { deploy } = await simulatedPlatform({ auth: { ...service, checks: [{ get: '/health' }] } }, respond)
  expect(await deploy(2)).toMatchObject(rolledBack('auth'))
})

test('a failure that a gateway passes on is blamed on its origin, and lasts no longer for that', async () => {
  const downSeconds = async (auth: object) => {
    const platform = await simulatedPlatform({ ...gateway, auth }, (_, versionOf) =>
      versionOf('auth') === 2 ? 500 : 200,
    )
    const result = await platform.deploy(2)
    expect(result).toMatchObject(rolledBack('auth'))
    return result.verdict.testRequests?.outages.find(({ route }) => route === 'http://shop.test/')?.seconds ?? NaN
  }
  const withoutRequest = await downSeconds({ ...service, checks: false })
  expect(await downSeconds(service)).toBeLessThanOrEqual(withoutRequest + 3)
})

test('a failure that is kept stands until the service works again', async () => {
  let status = 500
  const migrating = { auth: { ...service, migrates: true } }
  const { deploy, health, verify } = await simulatedPlatform(migrating, (call) => becomes(status)(call))
  expect(await deploy(2)).toMatchObject({ state: 'deployed', verdict: { outcome: 'failed' } })
  expect(await health()).toMatchObject({ state: 'unhealthy' })
  expect(await deploy(2)).toMatchObject({ state: 'unchanged', verdict: { outcome: 'failed' } })
  status = 200
  expect(await verify()).toMatchObject({ verdict: { outcome: 'verified' } })
  expect(await health()).toMatchObject({ state: 'healthy' })
})
