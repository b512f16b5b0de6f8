import { Block, createBlockHeader } from '@ethereumjs/block'
import { bytesToHex, hexToBytes, type PrefixedHexString } from '@ethereumjs/util'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { z } from 'zod'
import { blockOn, extend, openTestLedger, type TestLedger, transfer } from '../../testing/test-ledger.ts'
import { createTestRpc } from '../../testing/test-rpc.ts'
import { keccak256 } from '../crypto/keccak256.ts'
import { developmentAccount } from '../development-account.ts'
import { TransactionPool } from '../pool/transaction-pool.ts'
import type { JsonRpc } from './server/json-rpc.ts'

const disposables = new AsyncDisposableStack()
const [rich, poor] = [developmentAccount(0).address, `0x${'aa'.repeat(20)}`]
const transferTopic = '0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef'
let rpc: JsonRpc
let transferHash: string
let ledger: TestLedger

beforeAll(async () => {
  ledger = disposables.use(await openTestLedger())
  const pool = disposables.use(new TransactionPool({ ledger, maxTransactions: 10 }))
  const sent = transfer(ledger, { from: 0, nonce: 0n, to: poor as `0x${string}`, valueWei: 7n })
  transferHash = `0x${Buffer.from(sent.hash()).toString('hex')}`
  await extend(ledger, ledger.genesis, { transactions: [sent] })
  await pool.add(transfer(ledger, { from: 0, nonce: 1n }))
  await pool.add(transfer(ledger, { from: 0, nonce: 3n }))
  rpc = createTestRpc({ ledger, pool })
})
afterAll(() => disposables.disposeAsync())

const answerSchema = z.object({ result: z.unknown().optional(), error: z.unknown().optional() })

async function call(method: string, ...params: unknown[]) {
  const answer = await rpc.read(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })).answer()
  return answerSchema.parse(JSON.parse(String(answer)))
}

test('returns a signed transaction in its original encoding', async () => {
  const { result } = await call('eth_getRawTransactionByHash', transferHash)
  expect(bytesToHex(keccak256(hexToBytes(result as PrefixedHexString)))).toBe(transferHash)
  const block = z.object({ hash: z.string() }).parse((await call('eth_getBlockByNumber', '0x1', false)).result)
  expect(await call('debug_getRawTransaction', transferHash)).toEqual({ result })
  expect(await call('eth_getRawTransactionByBlockNumberAndIndex', '0x1', '0x0')).toEqual({ result })
  expect(await call('eth_getRawTransactionByBlockHashAndIndex', block.hash, '0x0')).toEqual({ result })
  expect(await call('eth_getRawTransactionByBlockNumberAndIndex', '0x1', '0x1')).toEqual({ result: '0x' })
})

test('clients that ask for the pending transactions of the accounts of the node get none', async () => {
  expect(await call('eth_pendingTransactions')).toEqual({ result: [] })
})

test('a block that is not there has no bytes under its height, and is an error under its hash', async () => {
  const hash = `0x${'ab'.repeat(32)}`
  for (const [method, kind] of Object.entries({ debug_getRawBlock: 'block', debug_getRawHeader: 'header' })) {
    expect(await call(method, '0x99')).toEqual({ result: '0x' })
    const message = `${kind} #[${Array(32).fill(0xab).join(' ')}] not found`
    expect(await call(method, hash)).toEqual({ error: { code: -32000, message } })
  }
})

test('logs from the head to a later block are an invalid range', async () => {
  const error = { code: -32602, message: 'invalid block range params' }
  expect(await call('eth_getLogs', { toBlock: '0x99' })).toEqual({ error })
  expect(await call('eth_getLogs', { fromBlock: '0x98', toBlock: '0x99' })).toEqual({
    error: { ...error, message: 'block range extends beyond current head block' },
  })
})

test('the gas price is the base fee of the head with the suggested tip', async () => {
  const { baseFeePerGas = 0n } = ledger.head.header
  const { result: tip } = await call('eth_maxPriorityFeePerGas')
  expect(await call('eth_gasPrice')).toEqual({ result: `0x${(baseFeePerGas + BigInt(String(tip))).toString(16)}` })
})

test('a precompiled contract that fails has not reverted', async () => {
  // The curve has no point (1, 1).
  const input = `0x${`${'0'.repeat(63)}1`.repeat(2)}`
  expect(await call('eth_call', { to: `0x${'0'.repeat(39)}6`, input })).toEqual({
    error: { code: -32000, message: 'point is not on curve' },
  })
})

test('a gas estimate includes the access list', async () => {
  const accessList = [{ address: poor, storageKeys: [`0x${'00'.repeat(32)}`] }]
  expect(await call('eth_estimateGas', { to: poor })).toEqual({ result: '0x5208' })
  expect(await call('eth_estimateGas', { to: poor, accessList })).toEqual({ result: '0x6429' })
})

test('an access list contains the declared entries, except the recipient, and the accessed slots', async () => {
  // SLOAD of slot 1.
  const state = { [poor]: { code: '0x60015400' } }
  const slot = (number: number) => `0x${String(number).padStart(64, '0')}`
  const other = { address: rich.toLowerCase(), storageKeys: [slot(8)] }
  const declared = { to: poor, accessList: [{ address: poor, storageKeys: [slot(7)] }, other] }
  expect(await call('eth_createAccessList', declared, 'latest', state)).toMatchObject({
    result: { accessList: [other, { address: poor, storageKeys: [slot(1)] }] },
  })
  expect(await call('eth_createAccessList', { to: poor, gas: '0x1' }, 'latest')).toMatchObject({
    error: {
      code: -32000,
      message: expect.stringMatching(/^failed to apply transaction: 0x\w+ err: intrinsic gas too low/),
    },
  })
})

test('creates an access list even if the list changes the accesses of the call', async () => {
  // Reads slot 0 only if more than 76000 gas is left, which is no longer the case once the slot is declared.
  const state = { [poor]: { code: '0x620128e05a11600a57005b60005400' } }
  expect(await call('eth_createAccessList', { to: poor, gas: '0x186a0' }, 'latest', state)).toMatchObject({
    result: { gasUsed: expect.any(String) },
  })
})

test('a traced call that reverts with more memory than its gas covers runs out of gas', async () => {
  // PUSH4 4294967295, PUSH0, REVERT.
  const state = { [poor]: { code: '0x63ffffffff5ffd' } }
  expect(await call('eth_createAccessList', { to: poor, gas: '0x186a0' }, 'latest', state)).toEqual({
    result: { accessList: [], error: 'out of gas', gasUsed: '0x186a0' },
  })
  const blockStateCalls = [{ stateOverrides: state, calls: [{ to: poor, gas: '0x186a0' }] }]
  expect(await call('eth_simulateV1', { blockStateCalls })).toMatchObject({
    result: [{ calls: [{ status: '0x0', error: { message: 'out of gas' } }] }],
  })
})

test.each([
  ['return data out of bounds', '0x60015f5f3e', 'Out of bounds'],
  ['out of gas', '0x60205f60205f60045afa60205f63ffffffff3e', 'Out of gas'],
  ['invalid jump destination', '0x600456605b', 'Bad jump destination'],
  ['stack limit reached 1024 (1023)', `0x${'5f'.repeat(1025)}`, 'Out of stack'],
])('the interpreter and the library report "%s" as go-ethereum does', async (message, code, parityMessage) => {
  const [request, stateOverrides] = [{ to: poor, gas: '0x186a0' }, { [poor]: { code } }]
  expect(await call('eth_call', request, 'latest', stateOverrides)).toMatchObject({ error: { message } })
  expect(await call('eth_estimateGas', request, 'latest', stateOverrides)).toMatchObject({
    error: { message: message === 'out of gas' ? 'gas required exceeds allowance (100000)' : message },
  })
  const options = { tracer: 'flatCallTracer', tracerConfig: { convertParityErrors: true }, stateOverrides }
  expect(await call('debug_traceCall', request, 'latest', options)).toMatchObject({
    result: [{ error: parityMessage }],
  })
  // The library makes access lists.
  expect(await call('eth_createAccessList', request, 'latest', stateOverrides)).toMatchObject({
    result: { error: message },
  })
})

test('the proof of a missing account contains zero hashes', async () => {
  const zeros = `0x${'00'.repeat(32)}`
  expect(await call('eth_getProof', `0x${'bb'.repeat(20)}`, ['0x5'], 'latest')).toMatchObject({
    result: {
      balance: '0x0',
      codeHash: zeros,
      storageHash: zeros,
      storageProof: [{ key: '0x5', value: '0x0', proof: [] }],
    },
  })
})

test.each([
  ['eth_getBalance', ['0x1'], 'json: cannot unmarshal hex string of odd length into Go value of type common.Address'],
  ['eth_getBalance', ['0x'], 'hex string has length 0, want 40 for common.Address'],
  ['eth_getBlockByNumber', [`0x${'ab'.repeat(32)}`, false], 'hex number > 64 bits'],
  [
    'eth_call',
    [{ to: 5 }],
    'json: cannot unmarshal non-string into Go struct field TransactionArgs.to of type common.Address',
  ],
  ['eth_getLogs', [{ address: ['0xzz'] }], 'invalid address at index 0: invalid hex string'],
  ['eth_getLogs', [{ topics: ['0x12'] }], 'hex has invalid length 1 after decoding; expected 32 for topic'],
  ['eth_getFilterChanges', [5], 'json: cannot unmarshal number into Go value of type rpc.ID'],
  [
    'eth_getStorageValues',
    [{ foo: 1 }],
    'json: cannot unmarshal hex string without 0x prefix into Go value of type common.Address',
  ],
  ['eth_getLogs', ['latest'], 'json: cannot unmarshal string into Go value of type filters.input'],
  ['eth_call', [{ accessList: [{ storageKeys: [] }] }], "missing required field 'address' for AccessTuple"],
  ['eth_feeHistory', [{}, 'latest'], 'invalid hex or decimal integer "{}"'],
  [
    'eth_simulateV1',
    [{ blockStateCalls: [{ calls: [{ gas: 5 }] }] }],
    'json: cannot unmarshal non-string into Go struct field simOpts.BlockStateCalls.Calls.gas of type hexutil.Uint64',
  ],
  [
    'eth_simulateV1',
    [{ blockStateCalls: [{ blockOverrides: { time: 5 } }] }],
    'json: cannot unmarshal non-string into Go struct field simOpts.BlockStateCalls.Time of type hexutil.Uint64',
  ],
  [
    'eth_simulateV1',
    [{ blockStateCalls: [{ blockOverrides: { baseFee: '0x1' } }] }],
    'unknown field "baseFee" in block override',
  ],
  [
    'eth_simulateV1',
    [{ blockStateCalls: [{ stateOverrides: { [`0x${'aa'.repeat(20)}`]: { balances: '0x1' } } }] }],
    'unknown field "balances" in state override for 0xaAaAaAaaAaAaAaaAaAAAAAAAAaaaAaAaAaaAaaAa',
  ],
])('%s of %j is refused with the error of go-ethereum', async (method, params, problem) => {
  expect(await call(method, ...params)).toEqual({ error: { code: -32602, message: `invalid argument 0: ${problem}` } })
})

test.each([
  [[{ foo: {} }], 'json: cannot unmarshal hex string without 0x prefix into Go value of type common.Address'],
  [
    [{ [`0x${'aa'.repeat(20)}`]: { balance: 5 } }],
    'json: cannot unmarshal non-string into Go struct field OverrideAccount.balance of type *hexutil.Big',
  ],
  [
    [{}, { baseFeePerGas: 5 }],
    'json: cannot unmarshal non-string into Go struct field BlockOverrides.BaseFeePerGas of type *hexutil.Big',
  ],
])('a call with the overrides %j is refused with the field that is wrong', async (overrides, problem) => {
  expect(await call('eth_call', { to: poor }, 'latest', ...overrides)).toEqual({
    error: { code: -32602, message: `invalid argument ${overrides.length + 1}: ${problem}` },
  })
})

test('a call uses the overrides of accounts and block', async () => {
  // Returns SELFBALANCE + NUMBER as a word.
  const state = { [poor]: { balance: '0x10', code: '0x4743015f5260205ff3' } }
  const result = `0x${'0'.repeat(62)}15`
  expect(await call('eth_call', { to: poor }, 'latest', state, { number: '0x5' })).toEqual({ result })
  expect(await call('eth_call', { to: poor }, 'latest')).toEqual({ result: '0x' })
})

test('simulated blocks are consecutive and report transfers as logs', async () => {
  const calls = [{ from: rich, to: poor, value: '0x3' }]
  const blocks = await call('eth_simulateV1', { blockStateCalls: [{ calls }, { calls }], traceTransfers: true })
  const logs = [{ topics: [transferTopic, expect.any(String), expect.stringContaining(poor.slice(2))] }]
  expect(blocks.result).toMatchObject([
    { number: '0x2', calls: [{ status: '0x1', logs }] },
    { number: '0x3', calls: [{ status: '0x1', logs }] },
  ])
  const [first, second] = z.array(z.object({ hash: z.string(), parentHash: z.string() })).parse(blocks.result)
  expect(second?.parentHash).toBe(first?.hash)
})

test('traces a transaction on the state before it', async () => {
  expect(await call('debug_traceTransaction', transferHash, { tracer: 'callTracer' })).toEqual({
    result: {
      ...{ type: 'CALL', from: rich.toLowerCase(), to: poor, value: '0x7' },
      ...{ gas: '0x5208', gasUsed: '0x5208', input: '0x' },
    },
  })
  const options = { tracer: 'prestateTracer', tracerConfig: { diffMode: true } }
  expect(await call('debug_traceTransaction', transferHash, options)).toMatchObject({
    result: { post: { [poor]: { balance: '0x7' }, [rich.toLowerCase()]: { nonce: 1 } } },
  })
  for (const [tracer, reason] of [
    ['missing', 'tracer missing not found: use one of callTracer'],
    ['{ step() {}, fault() {}, result() {} }', 'written in JavaScript are not supported: use one of callTracer'],
  ])
    expect(await call('debug_traceTransaction', transferHash, { tracer })).toMatchObject({
      error: { code: -32000, message: expect.stringContaining(reason ?? '') },
    })
})

test('traces what the rules for user operations restrict, under the name that bundlers use', async () => {
  const other = `0x${'cc'.repeat(20)}`
  // Checks that there is code at the other address, reads its hash, calls it with all gas, and uses TIMESTAMP.
  const code = `0x73${other.slice(2)}3b1550 73${other.slice(2)}3f50 600060006000600073${other.slice(2)}5afa50 4250`
  const stateOverrides = {
    [poor]: { code: code.replaceAll(' ', '') },
    // Reads slot 0 and writes slot 1, which a static call may not.
    [other]: {
      code: '0x60005460015560206000205000',
      state: { [`0x${'00'.repeat(32)}`]: `0x${'07'.padStart(64, '0')}` },
    },
  }
  const options = { tracer: 'erc7562Tracer', stateOverrides }
  const { result } = await call('debug_traceCall', { to: poor, gas: '0x186a0' }, 'latest', options)
  const slot = (number: number) => `0x${String(number).padStart(64, '0')}`
  expect(result).toMatchObject({
    ...{
      to: poor,
      outOfGas: false,
      extCodeAccessInfo: [other],
      contractSize: { [other]: { contractSize: 13, opcode: 59 } },
    },
    usedOpcodes: { '0x3b': 1, '0x3f': 1, '0x42': 1, '0xfa': 1, '0x0': 1 },
    calls: [{ to: other, error: 'write protection', accessedSlots: { reads: { [slot(0)]: [slot(7)] } } }],
  })
})

test('calls are found by their addresses, in the format of Parity', async () => {
  const found = {
    ...{ type: 'call', blockNumber: 1, transactionHash: transferHash, transactionPosition: 0 },
    ...{ subtraces: 0, traceAddress: [], result: { gasUsed: '0x5208', output: '0x' } },
    action: { callType: 'call', from: rich.toLowerCase(), to: poor, gas: '0x5208', value: '0x7', input: '0x' },
  }
  expect(await call('trace_transaction', transferHash)).toMatchObject({ result: [found] })
  expect(await call('trace_block', '0x1')).toMatchObject({ result: [found] })
  const range = { fromBlock: '0x0', toBlock: 'latest' }
  const filter = async (criteria: object) => (await call('trace_filter', { ...range, ...criteria })).result
  expect(await filter({ toAddress: [poor] })).toMatchObject([found])
  expect(await filter({ fromAddress: [poor], toAddress: [poor] })).toMatchObject([found])
  expect(await filter({ fromAddress: [poor], toAddress: [poor], mode: 'intersection' })).toEqual([])
  expect(await filter({ fromAddress: [poor] })).toEqual([])
  expect(await filter({ after: 1 })).toEqual([])
  expect(await call('trace_filter', { fromBlock: 'latest', toBlock: '0x0' })).toMatchObject({ error: { code: -32602 } })
})

test('a trace contains an inner call that exceeds the balance, and the implicit STOP', async () => {
  // Calls address 9 with a value of 1 and 255 gas.
  const stateOverrides = { [poor]: { balance: '0x0', code: '0x60006000600060006001600960fff1' } }
  const trace = async (options: object) =>
    (await call('debug_traceCall', { to: poor }, 'latest', { ...options, stateOverrides })).result
  const inner = { from: poor, to: `0x${'09'.padStart(40, '0')}`, gas: '0x9fb', value: '0x1', input: '0x' }
  const error = 'insufficient balance for transfer'
  expect(await trace({ tracer: 'callTracer' })).toMatchObject({
    calls: [{ type: 'CALL', ...inner, gasUsed: '0x0', error }],
  })
  const options = { includePrecompiles: true }
  expect(await trace({ tracer: 'flatCallTracer', tracerConfig: options })).toMatchObject([
    { type: 'call', subtraces: 1, traceAddress: [], result: { output: '0x' } },
    { type: 'call', subtraces: 0, traceAddress: [0], action: { callType: 'call', ...inner }, error },
  ])
  const { structLogs } = z.object({ structLogs: z.array(z.object({ op: z.string() })) }).parse(await trace({}))
  expect(structLogs.slice(-2).map(({ op }) => op)).toEqual(['CALL', 'STOP'])
})

test('the pending block contains the executable transactions, and calls can use its state', async () => {
  const { result } = await call('eth_getBlockByNumber', 'pending', true)
  expect(result).toMatchObject({ number: '0x2', hash: null, nonce: null, transactions: [{ nonce: '0x1' }] })
  expect(await call('eth_getBlockReceipts', 'pending')).toMatchObject({ result: [{ status: '0x1' }] })
  const receiver = developmentAccount(9).address
  const wei = async (block: string) => BigInt(String((await call('eth_getBalance', receiver, block)).result))
  expect((await wei('pending')) - (await wei('latest'))).toBe(1n)
  // Returns the balance of the receiver as a word.
  const state = { [poor]: { code: `0x73${receiver.slice(2)}315f5260205ff3` } }
  const seen = await call('eth_call', { to: poor }, 'pending', state)
  expect(BigInt(String(seen.result))).toBe(await wei('pending'))
})

test('txpool_content and txpool_contentFrom list the transactions of a sender by their nonce', async () => {
  const own = { pending: { 1: { from: rich, nonce: '0x1' } }, queued: { 3: { from: rich, nonce: '0x3' } } }
  expect(await call('txpool_contentFrom', rich)).toMatchObject({ result: own })
  const { result } = await call('txpool_content')
  const groups = Object.values(z.record(z.string(), z.record(z.string(), z.unknown())).parse(result))
  expect(groups.flatMap((senders) => Object.values(senders))).toMatchObject([own.pending, own.queued])
})

test('txpool_status distinguishes executable transactions from those after a missing nonce', async () => {
  expect(await call('txpool_status')).toEqual({ result: { pending: '0x1', queued: '0x1' } })
})

test('fills a transaction like a wallet, with the nonce after the pending ones', async () => {
  const { result } = await call('eth_fillTransaction', { from: rich, to: poor, value: '0x1' })
  expect(result).toMatchObject({
    raw: expect.stringMatching(/^0x02/),
    tx: { type: '0x2', chainId: '0x539', nonce: '0x2', gas: '0x5208', to: poor, value: '0x1', gasPrice: null },
  })
  const { tx } = z.object({ tx: z.record(z.string(), z.unknown()) }).parse(result)
  expect(BigInt(String(tx['maxFeePerGas']))).toBeGreaterThan(BigInt(String(tx['maxPriorityFeePerGas'])))
  expect(await call('eth_fillTransaction', { from: rich })).toEqual({
    error: { code: -32000, message: 'contract creation without any data provided' },
  })
})

test('a chain without Clique has no signers', async () => {
  expect(await call('clique_getSigners')).toMatchObject({ error: { code: -32601 } })
})

test('returns refused blocks', async () => {
  const { header, common } = await blockOn(ledger, ledger.head)
  const block = new Block(createBlockHeader({ ...header, gasLimit: 5_000n }, { common }), [], [], undefined, { common })
  expect(await ledger.importBlock({ block, source: 'gossip' })).toMatchObject({ state: 'refused' })
  expect(await call('debug_getBadBlocks')).toMatchObject({
    result: [{ hash: bytesToHex(block.hash()), block: { gasLimit: '0x1388' }, rlp: bytesToHex(block.serialize()) }],
  })
})
