import { nodeStatusPath, nodeStatusSchema } from '@windlass/interfaces/node-status'
import { expect, test } from 'vitest'
import { handWrittenChain } from '../fixtures/hand-written-chain.ts'
import { apiServer } from '../harness/api-server.ts'
import { askPod } from '../harness/clients/forwarded-port.ts'
import { applyAll, expectReady, podsOf } from '../harness/pods.ts'
import { registryImage } from '../harness/registry-image.ts'
import { temporaryNamespace } from '../harness/temporary-namespace.ts'

const nodes = ['node-0', 'node-1', 'node-2']

/** Waits until all nodes are connected to each other and have a block above `height`. Returns the highest head. */
async function expectOneChainAbove(namespace: string, height: number): Promise<number> {
  const statusOf = async (pod: string) =>
    nodeStatusSchema.parse(await askPod({ namespace, pod, port: 9090, path: nodeStatusPath }))
  const chain = () => Promise.all(nodes.map(statusOf))
  const above = async () => (await chain()).map((node) => [node.peers.length, node.height > height])
  await expect.poll(above).toEqual(nodes.map(() => [2, true]))
  return Math.max(...(await chain()).map((node) => node.height))
}

test('nodes find each other by name and produce blocks, also after all got new addresses', async () => {
  await using namespace = await temporaryNamespace()
  const { name } = namespace
  await applyAll(handWrittenChain({ namespace: name, image: await registryImage('node'), replicas: 3 }))
  const before = await expectReady(name, nodes)
  const height = await expectOneChainAbove(name, 0)

  const api = apiServer()
  for (const pod of before)
    await api.remove({ apiVersion: 'v1', kind: 'Pod', metadata: { name: pod.name, namespace: name } })
  const left = async () => {
    const uids = new Set((await podsOf(name)).map(({ uid }) => uid))
    return before.filter(({ uid }) => uids.has(uid))
  }
  // A process that ignored the signal would be killed after 30 seconds.
  await expect.poll(left, { timeout: 20_000 }).toEqual([])
  await expectReady(name, nodes)
  await expectOneChainAbove(name, height)
})
