import type { ResourceDifference } from '@windlass/target/difference'
import { expect, test } from 'vitest'
import { resourceDifference } from '../../../testing/resource-difference.ts'
import { goodBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { chainRelease } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'

const policy = simulatedResource({ id: 'sim/policy', body: { ...goodBody, replicas: 0 } })

function withPolicy(bodies: Parameters<typeof chainRelease>[0]) {
  const { resources, workloads } = chainRelease(bodies)
  return { resources: [policy, ...resources], workloads }
}

/** Returns the report of a release whose rollback fails too, and during which others change the policy. */
async function reportWith(change: Partial<ResourceDifference>): Promise<string | undefined> {
  const { deploy, target } = simulate()
  await deploy(withPolicy({ app: { behaviour: 'crash' } }), { until: 'applied' })
  const difference = resourceDifference({ id: policy.id, from: { port: 9 }, to: { port: 8545 }, ...change })
  let isRollingBack = false
  const observe = target.observe.bind(target)
  target.observe = async (options) => {
    const seen = await observe(options)
    return isRollingBack ? { ...seen, differences: [difference] } : seen
  }
  const result = await deploy(withPolicy({ node: { behaviour: 'crash' }, app: { version: 2 } }), {
    emit: ({ type }) => {
      isRollingBack ||= type === 'rollback-started'
    },
  })
  if (result.state !== 'rollback-failed') throw new Error(`The release has ended as ${result.state}.`)
  return result.release.paragraph
}

test.each([
  ['by hand', { changedBy: [{ owner: 'kubectl-edit', field: '.port' }] }],
  ['by a controller', { owners: [{ owner: 'policy-controller', field: '.port' }] }],
])('a failed rollback names an object that was changed %s', async (_, change) => {
  expect(await reportWith(change)).toMatch(/It has left what others changed in .*policy, which may be the cause\./)
})

test('a failed rollback does not blame the writers of an object that could not be compared', async () => {
  const report = await reportWith({ owners: [{ owner: 'policy-controller', field: '' }], refused: 'forbidden' })
  expect(report).toContain('Rolling back to release 1 failed too')
  expect(report).not.toContain('what others changed')
})
