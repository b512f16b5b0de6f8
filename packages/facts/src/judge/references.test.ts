import { expect, test } from 'vitest'
import { systemClock as clock } from '../clock.ts'
import { compareWithReferences } from './references.ts'

const requests = {
  head: { get: '/status', height: 'result.sync_info.latest_block_height', hash: 'hash' },
  hash: { get: '/{height}', value: 'hash' },
}
const answering = (hash: string) => async () => ({
  status: 200,
  body: JSON.stringify({ hash, result: { sync_info: { latest_block_height: 24 } } }),
})

test.for([
  [0, {}],
  [5, { dispute: { height: 4, lagBlocks: 19 } }],
] as const)(
  'a node of CometBFT at height %i with another hash than its reference gets %j',
  async ([height, expected], { signal }) => {
    const spec = { kind: 'chain', maxLagBlocks: 5, reference: 'http://reference.example', custom: { requests } }
    const chain = { target: { call: answering('aa'), callReference: answering('bb') }, clock, signal, spec }
    const { byOrdinal } = await compareWithReferences(chain as never, [
      { ordinal: 0, status: { height } as never, hashes: {} },
    ])
    expect(byOrdinal?.get(0)).toEqual(expected)
  },
)
