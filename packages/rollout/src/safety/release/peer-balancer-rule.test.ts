import { loadStack } from '@windlass/stack/load-stack'
import { expect, test } from 'vitest'
import { applyRule } from '../../../testing/apply-rule.ts'
import { peerBalancerRule } from './peer-balancer-rule.ts'

async function stackOf(components: object) {
  const test = { target: { kubernetes: { context: 'c', namespace: 'shop' } }, registry: 'registry.example.com/shop' }
  const text = JSON.stringify({ name: 'shop', components, environments: { test } })
  const loaded = await loadStack({ path: 'windlass.yaml', readFile: async () => text, environment: 'test' })
  return loaded.ok ? loaded.stack : expect.fail(JSON.stringify(loaded.problems))
}

async function deploy(components: object, service = 'shop-node-p2p') {
  const current = { description: await stackOf({ node: { kind: 'chain', loadBalancers: { p2p: true } } }) }
  const observation = { resources: [{ id: `v1/Service/${service}`, component: 'node' }] }
  return applyRule(peerBalancerRule, { stack: await stackOf(components), current, observation } as never)
}

test.each([{ node: { kind: 'chain' } }, { renamed: { kind: 'chain', formerName: 'node' } }])(
  'a load balancer is not deleted by the silence of %j',
  async (components) => {
    await expect(deploy(components)).rejects.toMatchObject({ code: 'ROLLOUT_BALANCER_UNDECIDED' })
    await deploy(components, 'shop-node-rpc')
  },
)

test.each([
  { loadBalancers: { p2p: true } },
  { loadBalancers: { p2p: false } },
  { peers: ['/ip4/192.0.2.1/tcp/30303'] },
])('%j decides about it', (settings) => deploy({ node: { kind: 'chain', ...settings } }))
