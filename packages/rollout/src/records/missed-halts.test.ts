import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { chainGate, workload } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { planStart } from '../intent/plan-stop.ts'
import { forgetMissedHalts, recordMissedHalts, refuseMissedHalts, upgradesWhileDown } from './missed-halts.ts'

const { signal } = new AbortController()
const requests = { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } }
const gates = [{ ...chainGate, custom: { quorum: 'none', requests, halt: { height: 50, resumeMs: 1 } } as const }]

test('the refusal names a node that has had the upgrade', async () => {
  const { target, deploy } = simulate()
  const context = { target, signal }
  const node = simulatedResource({ id: 'sim/node', body: { ...goodBody, replicas: 3 } })
  await deploy({ resources: [node], workloads: [workload(node, 3)] })
  await target.stopReplicas({ id: node.id, ordinals: [0], signal })
  const observation = await target.observe({ signal })
  const rendered = { resources: [{ ...node, digest: 'new' }], workloads: [{ ...workload(node, 3), gates }] }
  const halted = new Map([[node.id, node.digest]])
  await recordMissedHalts(context, { rendered, halted, operations: [], warnings: [] }, observation)
  await expect(
    refuseMissedHalts(context, planStart({ rendered, observation, component: 'node' })),
  ).rejects.toMatchObject({
    hint: expect.stringContaining('`windlass resync node-0 --from node-1`'),
  })
})

test('a node that was stopped during an upgrade starts only with its old program, or with other data', async () => {
  const { target, deploy } = simulate()
  const context = { target, signal }
  const node = simulatedResource({ id: 'sim/node', body: { ...goodBody, replicas: 1 } })
  const old = { resources: [node], workloads: [workload(node, 1)] }
  const upgraded = { resources: [{ ...node, digest: 'new' }], workloads: [{ ...workload(node, 1), gates }] }
  await deploy(old)
  await target.stopReplicas({ id: node.id, ordinals: [0], signal })
  const observation = await target.observe({ signal })
  const start = (rendered: typeof old) =>
    refuseMissedHalts(context, planStart({ rendered, observation, component: 'node' }))
  const halted = new Map([[node.id, node.digest]])
  await recordMissedHalts(context, { rendered: upgraded, halted, operations: [], warnings: [] }, observation)
  expect(await target.records.read({ name: 'missed-halts', signal })).toEqual({
    version: 1,
    nodes: [{ resource: 'sim/node', replica: 'node-0', height: 50, oldDigest: node.digest }],
  })

  const hint = expect.stringContaining('a newer snapshot')
  await expect(start(upgraded)).rejects.toMatchObject({ code: 'ROLLOUT_HALT_HEIGHT', hint })
  await expect(start(old)).resolves.toBeUndefined()
  expect(await upgradesWhileDown(context, [{ rendered: upgraded }])).toEqual([
    expect.stringContaining('node-0 has missed'),
  ])
  await forgetMissedHalts(context, ['node-0'])
  await expect(start(upgraded)).resolves.toBeUndefined()
})
