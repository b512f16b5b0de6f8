import { handoverPaths } from '@windlass/interfaces/block-removal'
import { expect, test } from 'vitest'
import { extendTarget } from '../../testing/extend-target.ts'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { chainGate, deployOptions, workload } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { change } from '../change/change.ts'
import { clientResyncIntent } from './resync-client.ts'

/** Deploys three of Windlass's own nodes, which answer the question of a handover with this status. */
async function nodesAnswering(status: number) {
  const simulation = simulate()
  const { target, world } = simulation
  const node = simulatedResource({ id: 'sim/node', body: { ...goodBody, replicas: 3, node: {} } })
  const rendered = { resources: [node], workloads: [{ ...workload(node, 3), gates: [chainGate] }] }
  await simulation.deploy(rendered)
  const replicas = [0, 1, 2].map((ordinal) => ({ name: `node-${ordinal}`, ordinal, claim: `data-node-${ordinal}` }))
  Object.assign(target.volumes, { withData: () => [{ component: 'node', resource: node.id, places: [], replicas }] })
  const call = target.call.bind(target)
  const body = JSON.stringify({ height: 9, heldHeight: 9 })
  extendTarget(target, {
    call: async (question) =>
      question.request.path === handoverPaths.check ? { status, headers: {}, body } : call(question),
  })
  const context = deployOptions({ ...simulation, rendered })
  const filesIn = () => () => ({ own: [], votes: [], isListed: true })
  const resync = (isUndo: boolean, isDryRun = true) =>
    change(context, clientResyncIntent(context, { node: 'node-1', isUndo, filesIn }), { isDryRun })
  return { resync, world }
}

test('a node that cannot hand its blocks over is refused a resync, and keeps running', async () => {
  const { resync, world } = await nodesAnswering(404)
  const before = world.observe().resources
  await expect(resync(false, false)).rejects.toMatchObject({ code: 'ROLLOUT_OUTDATED_WORKLOAD' })
  expect(world.observe().resources).toEqual(before)
})

test.each([
  ['a current node may resync', 200, false],
  ['an outdated node may undo a resync', 404, true],
])('%s', async (_, status, isUndo) => {
  const { plan } = await (await nodesAnswering(status)).resync(isUndo)
  expect(plan.operations).toContainEqual(expect.objectContaining({ kind: 'reset-directory', replica: 'node-1' }))
})
