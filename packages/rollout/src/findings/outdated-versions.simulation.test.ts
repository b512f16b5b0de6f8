import { expect, test } from 'vitest'
import { SimulatedCluster } from '../../testing/simulated-cluster.ts'
import { isUncheckedRollback, nextSteps } from './advice.ts'

const cure = { name: 'rollback', arguments: ['2', '--component', 'api'] }

/** Kills a deploy while the test pod of `api` starts. From then on, only these versions of it work. */
async function killedInTest(working: readonly number[]): Promise<SimulatedCluster> {
  for (let atCall = 0; atCall < 100; atCall++) {
    let cluster: SimulatedCluster | undefined
    const isMigrated = () => cluster?.started.some((name) => name.startsWith('api'))
    cluster = await SimulatedCluster.start({
      services: { api: { checks: [{ get: '/' }] }, web: {} },
      statusOf: ({ component, version }) =>
        component === 'api' && isMigrated() && !working.includes(version) ? 500 : 200,
    })
    await cluster.deploy(2, { by: 'kill', atCall })
    if (!isMigrated()) continue
    await cluster.simulation.pause()
    return cluster
  }
  throw new Error('No test pod has started.')
}

test('the cure for a killed migration is named and works, also after the deploy of another service', async () => {
  const cluster = await killedInTest([2])
  const reason = expect.stringMatching(/running version of api fails .* release 2 passes it in the test pod api-test/)
  const reasons = expect.arrayContaining([expect.objectContaining({ reason })])
  const health = { state: 'unhealthy', reasons, next: [{ command: cure }] }
  expect(await cluster.health()).toMatchObject(health)
  const status = await cluster.status()
  const steps = status === 'killed' ? [] : status.problems.flatMap(nextSteps)
  const checked = steps.filter((step) => !isUncheckedRollback(step))
  expect(checked.map(({ command }) => command)).toContainEqual({ ...cure, consents: [] })

  await cluster.deployOnly('web', 3)
  expect(await cluster.health()).toMatchObject(health)

  expect(await cluster.rollBackOnly('api', 2)).toMatchObject({ state: 'deployed' })
  expect(['api', 'web'].map(cluster.versionOf)).toEqual([2, 3])
  expect(await cluster.health()).toMatchObject({ state: 'healthy', next: undefined })
  expect(cluster.testPods).toEqual([])
})

test.each([
  ['both versions work', [1, 2]],
  ['neither version works', []],
])('if %s, no cure is named, and the next change deletes the test pod', async (_, working) => {
  const cluster = await killedInTest(working)
  expect(await cluster.health()).toMatchObject({ next: undefined })
  await cluster.deployOnly('web', 3)
  expect(cluster.testPods).toEqual([])
  await expect(cluster.rollBackOnly('api', 2)).rejects.toThrow('Release 2 was never successful')
})
