import { nodeStatusPath, nodeStatusSchema } from '@windlass/interfaces/node-status'
import { expect, test } from 'vitest'
import { askEntryUntilThere } from './harness/clients/ask-ingress.ts'
import { askPod } from './harness/clients/forwarded-port.ts'
import { stranger } from './harness/clients/stranger.ts'
import { expectReady, podsOf } from './harness/pods.ts'
import { deployStack } from './harness/stacks/deployed-stack.ts'

test('a chain that is applied all at once starts, produces blocks, and is only reachable for its peers and through its ingress', async () => {
  await using stack = await deployStack('test/cluster/fixtures/small-chain.yaml')
  const { namespace } = stack
  const nodes = [0, 1, 2].map((ordinal) => `xai-blockchain-node-${ordinal}`)
  await expectReady(namespace, nodes)
  const statusOf = async (pod: string) =>
    nodeStatusSchema.parse(await askPod({ namespace, pod, port: 9090, path: nodeStatusPath }))
  const chain = async () =>
    (await Promise.all(nodes.map(statusOf))).map(({ peers, height }) => [peers.length, height > 0])
  await expect.poll(chain).toEqual(nodes.map(() => [2, true]))

  const call = { jsonrpc: '2.0', id: 1, method: 'eth_chainId' }
  expect(await askEntryUntilThere({ ...stack, path: '/', body: call })).toEqual({
    jsonrpc: '2.0',
    id: 1,
    result: '0x16763',
  })

  await using outside = await stranger()
  const [node] = await podsOf(namespace)
  expect(await outside.connect(node?.ip, 8545)).toBe('connected')
  expect(await outside.connect(node?.ip, 8546)).toBe('timeout')
  expect(await outside.connect(node?.ip, 9090)).toBe('timeout')
})
