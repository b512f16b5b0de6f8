import { expect, test } from 'vitest'
import { renderKubernetes } from '../render-kubernetes.ts'
import { stackOf } from '../testing/stack-of.ts'

const image = 'ghcr.io/example/node:1'
const genesis = {
  config: { chainId: 4242, clique: { period: 5, epoch: 30_000 } },
  ...{ difficulty: 1, gasLimit: 30_000_000, alloc: {} },
  extraData: `0x${'00'.repeat(32)}${'ab'.repeat(20)}${'00'.repeat(65)}`,
}

function rendered(chain: object): string {
  return JSON.stringify(renderKubernetes({ stack: stackOf({ node: { kind: 'chain', image, ...chain } }) }))
}

test('the nodes of a Clique chain get its genesis file, and each its own signer key', () => {
  const text = rendered({ genesis, signers: { from: 'existing', name: 'signers', key: 'signers' } })
  expect(text).toContain('clique')
  expect(text).toContain('"WINDLASS_SIGNER_KEY_FILE","value":"/run/secrets/windlass-keys/signer"')
  expect(text).toContain('"subPathExpr":"$(WINDLASS_NAME)"')
  expect(rendered({})).not.toContain('SIGNER')
})

test('the backup of a chain knows where a node streams its snapshot', () => {
  const text = rendered({ backup: { method: 'archive', image, args: ['node', 'backup'], size: '1Gi' } })
  expect(text).toContain('"BACKUP_SOURCE","value":"http://shop-node-metrics:9090"')
})

test('outside peers join the siblings in the configuration, and the network policy lets the nodes dial them', () => {
  const env = { WINDLASS_BOOTSTRAP_PEERS: '["/dns4/partner.example.org/tcp/30305"]' }
  const text = rendered({ peers: ['/ip4/10.0.0.2/tcp/30304'], env })
  expect(text).toMatch(/svc\/tcp\/8545[^\]]+10\.0\.0\.2\/tcp\/30304[^\]]+partner\.example\.org/)
  expect(text).not.toContain('WINDLASS_BOOTSTRAP_PEERS')
  for (const port of [30304, 30305]) expect(text).toContain(`"port":${port}`)
})

test.each(['10.0.0.2:30303', '/ip4/10.0.0.256/tcp/1', '/ip4/10.0.0.2/tcp/70000', '/ip4/10.0.0.2/tcp/1/p2p/x'])(
  'the peer %s is refused',
  (peer) => expect(() => rendered({ peers: [peer] })).toThrow('/ip4/ADDRESS/tcp/PORT'),
)
