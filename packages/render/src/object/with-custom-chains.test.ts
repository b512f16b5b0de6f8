import { loadEveryStack } from '@windlass/stack/load-stack'
import { invalidStack } from '@windlass/stack/problem'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import { expect, it } from 'vitest'
import { renderKubernetes } from '../kubernetes/render-kubernetes.ts'

async function rendered(fields: string) {
  const text = `name: shop
components:
  node: { kind: chain, client: custom, image: 'chain:1', replicas: 6, ${fields} }
  watch: { kind: monitoring }
environments:
  test: { target: { kubernetes: { context: test, namespace: shop } } }
`
  const loaded = await loadEveryStack({ path: '/srv/shop.yaml', readFile: async () => text })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  const { resources = [], workloads = [] } = loaded.stacks.map((stack) => renderKubernetes({ stack }))[0] ?? {}
  const set = resources.find(({ id }) => id.includes('StatefulSet'))?.body as IStatefulSet | undefined
  return { container: set?.spec?.template.spec?.containers[0], workload: workloads[0] }
}

it('runs the image of an upgrade with the ports of the description, and knows its peers', async () => {
  const { container } = await rendered(
    "facts: cometbft, ports: { grpc: 9090 }, upgrade: { height: 9, image: 'chain:2' }",
  )
  expect(container?.image).toBe('chain:2')
  expect(container?.ports?.map(({ containerPort }) => containerPort)).toEqual([26657, 26656, 9090])
  expect(container?.env).toContainEqual({
    name: 'WINDLASS_PEERS',
    value: expect.stringMatching(/,shop-node-5\.shop-node-headless:26656$/),
  })
  expect(container?.env?.map(({ name }) => name)).toContain('WINDLASS_NAME')
})

it.each([
  ['facts: evm', 4, 3],
  ['facts: evm, quorum: two-thirds', 5, 3],
  ['facts: bitcoin', 1, 0],
])('with %s, %i nodes must serve and %i blocks are waited for', async (fields, quorum, observeBlocks) => {
  const { workload } = await rendered(fields)
  expect(workload).toMatchObject({ rolling: { kind: 'one-at-a-time', quorum }, gates: [{}, { observeBlocks }] })
})
