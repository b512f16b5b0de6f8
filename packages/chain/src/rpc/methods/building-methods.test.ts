import { bytesToHex } from '@ethereumjs/util'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../../testing/start-test-node.ts'
import { createTestRpc } from '../../../testing/test-rpc.ts'
import { openLedger } from '../../ledger/open-ledger.ts'
import { TransactionPool } from '../../pool/transaction-pool.ts'

const withdrawalRequests = '0x00000961ef480eb55e80d19ad83579a64c007002'
const blobs = { target: 3, max: 6, baseFeeUpdateFraction: 3_338_477 }
const genesis = {
  config: {
    ...{ chainId: 1337, homesteadBlock: 0, eip150Block: 0, eip155Block: 0, eip158Block: 0, byzantiumBlock: 0 },
    ...{ constantinopleBlock: 0, petersburgBlock: 0, istanbulBlock: 0, berlinBlock: 0, londonBlock: 0 },
    ...{ terminalTotalDifficulty: 0, shanghaiTime: 0, cancunTime: 0, pragueTime: 0 },
    blobSchedule: { cancun: blobs, prague: blobs },
  },
  ...{ timestamp: 1_700_000_000, difficulty: '0', gasLimit: '30000000', extraData: '0x' },
  // Returns one request of 76 zeros: PUSH1 76, PUSH0, RETURN.
  alloc: { [withdrawalRequests]: { balance: '0', nonce: '1', code: '0x604c5ff3' } },
}

/** The JSON-RPC of a chain with proof of stake from the first block on. */
async function openChain({ allowTestBlocks = false } = {}) {
  await using opened = new AsyncDisposableStack()
  const { path: dataDir } = opened.use(await temporaryDirectory())
  const ledger = opened.use(await openLedger({ dataDir, genesisText: JSON.stringify(genesis), clock: Date.now }))
  const pool = opened.use(new TransactionPool({ ledger, maxTransactions: 10 }))
  const rpc = createTestRpc({ ledger, pool, allowTestBlocks })
  const call = async (method: string, ...params: unknown[]) =>
    JSON.parse(String(await rpc.read(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })).answer()))
  const running = opened.move()
  return { ledger, call, [Symbol.asyncDispose]: () => running.disposeAsync() }
}

const zeros = `0x${'00'.repeat(32)}`
const attributes = {
  ...{ timestamp: '0x6553f110', prevRandao: zeros, parentBeaconBlockRoot: zeros, withdrawals: [] },
  suggestedFeeRecipient: `0x${'00'.repeat(20)}`,
}

test('a built block includes its execution-layer requests', async () => {
  await using chain = await openChain()
  const parentHash = bytesToHex(chain.ledger.head.hash())
  expect(await chain.call('testing_buildBlockV1', parentHash, attributes, [])).toMatchObject({
    result: { executionPayload: { blockNumber: '0x1' }, executionRequests: [`0x01${'00'.repeat(76)}`] },
  })
  expect(chain.ledger.head.header.number).toBe(0n)
})

test('a test adds blocks to an imported chain if the node allows it', async () => {
  await using chain = await openChain({ allowTestBlocks: true })
  const { result } = await chain.call('testing_commitBlockV1', attributes, [], '0x07')
  expect(await chain.call('eth_getBlockByNumber', 'latest', false)).toMatchObject({
    result: { hash: result, number: '0x1', extraData: '0x07' },
  })
  expect(await chain.call('testing_commitBlockV1', attributes, [])).toMatchObject({
    error: { code: -32000, message: 'invalid timestamp, parent 1700000016 given 1700000016' },
  })
  await using other = await openChain()
  expect(await other.call('testing_commitBlockV1', attributes, [])).toEqual({
    ...{ jsonrpc: '2.0', id: 1 },
    error: { code: -32601, message: 'the setting allowTestBlocks of this node is off' },
  })
})
