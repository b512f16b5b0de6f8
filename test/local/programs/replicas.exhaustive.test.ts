import { expect, test } from 'vitest'
import { replicaProcesses } from '../../support/harness/home-processes.ts'
import { Place } from '../../support/harness/place.ts'
import { programProject, serverAnswering } from '../../support/harness/program-project.ts'
import { statusesDuring } from '../../support/harness/steady-client.ts'

test('two replicas behind the entry answer every request during a good and a crashing release', async () => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  const url = `http://localhost:${place.ports.rpc}/`
  const listen = { address: '127.0.0.1', http: place.ports.rpc }
  const entry = { kind: 'ingress', host: 'localhost', listen, routes: [{ component: 'api', port: 'http' }] }
  const deploy = (program: string) => {
    place.write('api/main.js', program)
    return windlass('deploy')
  }
  describe({ prepare: [], replicas: 2 }, { entry })
  expect(await deploy(serverAnswering('1'))).toContain(`entry: ${url}`)
  const statuses = await statusesDuring(url, async () => {
    expect(await deploy(serverAnswering('2'))).toMatch(/^0 .*updated in/s)
    const untouched = replicaProcesses(place.home)['api-0']
    expect(await deploy('typo')).toMatch(/^3 /)
    expect(replicaProcesses(place.home)['api-0']).toBe(untouched)
  })
  expect([statuses, await get(), await get('/', place.ports.api + 10)]).toEqual([[200], '2', '2'])

  // A service has no quorum, so its last replica may be replaced and stopped.
  expect(await windlass('stop api-1')).toMatch(/^0 /)
  expect(await deploy(serverAnswering('3'))).toMatch(/^0 /)
  expect(await windlass('stop api-0')).toMatch(/^0 /)
})

test('the plan says when a service will be down', async () => {
  await using place = await Place.make()
  const { describe, windlass } = programProject(place)
  place.write('api/main.js', serverAnswering('1'))
  describe()
  await windlass('deploy')
  describe({ env: { A: 'a' } })
  expect(await windlass('plan')).toContain('api has one replica, so it will be down')
  describe({ replicas: 2, replace: 'together' })
  expect(await windlass('deploy')).not.toContain('down for')
  for (const [settings, isDown] of [
    [{}, false],
    [{ migrates: true }, true],
    [{ migrates: true, replace: 'one-at-a-time' }, false],
    [{ replace: 'together' }, true],
  ] as const) {
    describe({ replicas: 2, env: { A: 'a' }, ...settings })
    expect((await windlass('plan')).includes('will be down'), JSON.stringify(settings)).toBe(isDown)
  }
  expect(await windlass('deploy')).toContain('down for up to')
})
