import { expect, test } from 'vitest'
import { externalChainSchema } from './external-chain.ts'

const url = 'https://node.example.org'

test.each([
  ['cometbft', url, 'ab'.repeat(20), 'AB'.repeat(20)],
  ['evm', { rpc: url, beacon: `${url}:5052` }, `0x${'AB'.repeat(48)}`, `0x${'ab'.repeat(48)}`],
])('a key of %s may be written in either case', (facts, node, written, reported) => {
  const chain = { kind: 'chain', client: 'external', facts, nodes: { node }, publicKeys: [written] }
  expect(externalChainSchema.parse(chain).publicKeys).toEqual([reported])
})
