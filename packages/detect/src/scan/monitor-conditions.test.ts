import * as AbiFunction from 'ox/AbiFunction'
import * as Hash from 'ox/Hash'
import * as Hex from 'ox/Hex'
import { expect, test } from 'vitest'
import { hex } from '../../testing/rpc-blocks.ts'
import { call, shop, stranger, word } from '../../testing/small-chain.ts'
import { VaultChain, withdrawn } from '../../testing/vault-chain.ts'
import { MonitorSight } from '../analyse/monitors/monitor-sight.ts'
import { loadWatches } from '../analyse/monitors/watches.ts'
import { openNode } from '../read/sources/node-access.ts'
import type { Monitor } from '../schemas/monitor-config.ts'
import { scan } from './scan.ts'

const { signal } = new AbortController()
const view = 'price() returns (uint256)'
const revert = { error: { code: 3, message: 'execution reverted' } }

function alertsOn(chain: VaultChain, monitor: Partial<Monitor>) {
  const settings = { forest: { trees: 2 }, accounts: 1_024, monitors: [{ name: 'vault', address: shop, ...monitor }] }
  return Array.fromAsync(
    scan({ input: { kind: 'range', from: 101 }, node: chain.access, settings, monitorsOnly: true, signal }),
  )
}

/** Creates a chain whose views and balances have these answers from block 100 on. Each block has a bystander's call. */
function answering(...answers: readonly (number | object)[]): VaultChain {
  const chain = new VaultChain()
  for (const _ of answers.slice(1)) chain.mine({ to: stranger('3') })
  chain.fault = ({ method, params }) => {
    const answer = /call|Balance/.test(method) ? (answers[Number(params[1]) - 100] ?? answers.at(-1)) : undefined
    return typeof answer === 'number' ? { result: `0x${word(hex(answer))}` } : answer
  }
  return chain
}

test('a change in percent without a known cause names its block and no person', async () => {
  const alerts = await alertsOn(answering(100, 109, 100, 90, 99), { view, when: { result: { changePercent: 10 } } })
  expect(alerts.map(({ blockNumber }) => blockNumber)).toEqual(['103', '104'])
  expect(alerts[0]).toMatchObject({
    isBlock: true,
    explanation: expect.stringContaining('before result 100 (down 10 %)'),
    from: stranger('0'),
    link: 'https://basescan.org/block/103',
    addresses: [{ role: 'contract' }],
    nextStep: expect.not.stringContaining('key'),
    matches: [{ kind: 'view', signature: 'price()', arguments: { result: '90' } }],
  })
})

test('a loss of coins that either of two calls may have caused blames neither', async () => {
  const chain = new VaultChain()
  chain.mine({ to: shop })
  const other = `0x${'c'.repeat(64)}`
  chain.fault = ({ method, params }, result) => {
    const [call] = Object(result).transactions ?? []
    if (call)
      return { result: { ...Object(result), transactions: [call, { ...call, hash: other, transactionIndex: '0x1' }] } }
    if (method === 'eth_getBlockReceipts') return { result: [...Object(result), { transactionHash: other, logs: [] }] }
    return method === 'eth_getBalance' && params[1] === hex(100) ? { result: hex(10n ** 19n) } : undefined
  }
  expect(await alertsOn(chain, {})).toMatchObject([
    { isBlock: true, severity: 'critical', addresses: [{ role: 'contract' }], amounts: [{ amount: '10' }] },
  ])
})

test.each([undefined, stranger('9')])('a balance of the token %s alerts each time it becomes low', async (token) => {
  const alerts = await alertsOn(answering(9, 5, 4, 3, 8, 0), { balance: { below: 5, token } })
  expect(alerts.map(({ blockNumber }) => blockNumber)).toEqual(['102', '105'])
})

test("a view that keeps reverting is reported once, unlike one revert or a provider's errors", async () => {
  expect(await alertsOn(answering(1, revert, 1, ...Array(8).fill(revert)), { view })).toMatchObject([
    { blockNumber: '105', matches: [{ kind: 'revert' }] },
  ])
  const failure = { error: { code: -32000, message: 'upstream timed out' } }
  expect(await alertsOn(answering(1, 1, ...Array(5).fill(failure)), { view })).toEqual([])
})

test('each silence is reported once, and a block that was not read starts it again', async () => {
  const chain = new VaultChain()
  chain.head = 199
  chain.withdraw(shop, stranger('5'))
  chain.head = 300
  const monitor = { event: [withdrawn, 'Other()'], silentSeconds: 10 }
  const heights = async () => (await alertsOn(chain, monitor)).map(({ blockNumber }) => blockNumber)
  expect(await heights()).toEqual(['140', '240'])
  chain.fault = ({ params: [height] }) => (height === hex(227) ? { result: null } : undefined)
  expect((await heights()).map(Number).filter((height) => height > 200)).toEqual([268])
})

test.each([
  [10_000, 50],
  [500, 500],
])('with searches of %i blocks, 100,000 quiet blocks take fewer than %i calls', async (width, limit) => {
  const chain = new VaultChain()
  chain.head = 54_321
  const hash = chain.withdraw(shop, stranger('5'))
  chain.head = 100_100
  let calls = 0
  chain.fault = ({ params: [filter] }) => {
    calls++
    const { fromBlock, toBlock } = Object(filter)
    return toBlock - fromBlock >= width ? { error: { code: -32005, message: 'block range is too wide' } } : undefined
  }
  expect(await alertsOn(chain, { address: [stranger('1'), shop], event: withdrawn })).toMatchObject([{ hash }])
  expect(calls).toBeLessThan(limit)
})

test('the status has one entry for each address, and names missing traces and a missing chain', async () => {
  const chain = new VaultChain()
  chain.withdraw(shop, stranger('5'))
  const watches = await loadWatches([
    { name: 'calls', address: shop, chainId: 8453, function: ['open()', 'close()'] },
    { name: 'elsewhere', address: shop, chainId: 1 },
    { name: 'typo', address: shop, event: [withdrawn, 'Puased()'] },
    { name: 'all', address: shop, abi: [`event ${withdrawn}`, 'event Inherited()'] },
  ])
  const sight = new MonitorSight(watches, ['node'], {})
  using node = await openNode(chain.access, signal)
  await sight.check('node', node, signal)
  sight.observe('node', [{ transaction: { input: '0x', logs: [] } }] as never, [])
  expect(sight.statuses).toMatchObject([
    { warning: expect.stringContaining('inner calls'), problem: undefined },
    { problem: expect.stringContaining('no source serves Ethereum') },
    { warning: expect.stringContaining('no event Puased') },
    { warning: undefined, recent: { matches: 1 } },
  ])
})

test('the status names a contract that a reset of the chain has removed', async () => {
  const chain = new VaultChain()
  chain.withdraw(shop, stranger('5'))
  const sight = new MonitorSight(await loadWatches([{ name: 'vault', address: shop, event: withdrawn }]), ['node'], {})
  using node = await openNode(chain.access, signal)
  await sight.check('node', node, signal)
  expect(sight.statuses).toMatchObject([{ hasCode: true, problem: undefined }])

  const emptyResults: Record<string, object> = { eth_getCode: { result: '0x' }, eth_getLogs: { result: [] } }
  chain.fault = ({ method }) => emptyResults[method]
  sight.forgetChain('node')
  await sight.check('node', node, signal)
  expect(sight.statuses).toMatchObject([{ hasCode: false, problem: expect.stringContaining('has no code') }])
})

const setFee = 'setFee(uint256 fee)'
const calldata = (signature: string, ...values: unknown[]) =>
  AbiFunction.encodeData(AbiFunction.from(`function ${signature}` as string) as AbiFunction.AbiFunction, values)

async function feeAlerts(fees: readonly number[], when?: Monitor['when']) {
  const chain = new VaultChain()
  for (const fee of fees) chain.mine({ from: stranger('4'), to: shop, input: calldata(setFee, fee) })
  const alerts = await alertsOn(chain, { function: setFee, when })
  return alerts
    .map(({ summary, matches }) => `${summary ? 'summary ' : ''}${matches?.[0]?.arguments?.['fee']}`)
    .slice(3)
}

test('a much worse number never waits, and a summary links the worst of the others', async () => {
  const fees = [100, 100, 100, 60, 200, 50, 390, 30, 0, 110]
  expect(await feeAlerts(fees)).toEqual(['200', '50', '0', 'summary 390'])
  expect(await feeAlerts(fees, { fee: { below: 1_000 } })).toEqual(['50', '0', 'summary 30'])
  expect(await feeAlerts(fees, { fee: { above: 10 } })).toEqual(['200', 'summary 390'])
})

test('the crash of a price does not wait behind small changes', async () => {
  const prices = answering(10_000, 10_600, 10_000, 10_600, 10_000, 8_000, 1)
  const alerts = await alertsOn(prices, { view, when: { result: { changePercent: 5 } } })
  expect(alerts.slice(3)).toMatchObject([
    { blockNumber: '105', isWorse: true },
    { blockNumber: '106', isWorse: true },
    { blockNumber: '104', summary: { matches: 1 } },
  ])
})

test.each([
  [calldata('Error(string)', 'see https://example.com'), '"see https[:]//example[.]com"'],
  [calldata('Panic(uint256)', 0x12), 'a division by zero'],
  [calldata('TooHigh(uint256)', 5), 'TooHigh(most 5)'],
  ['0x12345678', 'the unknown error 0x12345678'],
  ['0x', 'a revert without a reason'],
])('a failed call is named with its reason, case %#', async (data, reason) => {
  const chain = new VaultChain()
  const transactionHash = chain.mine({ to: shop, input: calldata(setFee, 7) })
  chain.fault = ({ method }) => {
    if (method === 'eth_getBlockReceipts') return { result: [{ transactionHash, logs: [], status: '0x0' }] }
    return method === 'eth_call' ? { error: { ...revert.error, data } } : undefined
  }
  const [alert] = await alertsOn(chain, { failed: true, abi: [`function ${setFee}`, 'error TooHigh(uint256 most)'] })
  expect(alert?.explanation).toContain(`had a failed call of setFee(fee 7); the reason: ${reason}, when replayed`)
})

test('an alert names roles, and the calls that a timelock schedules', async () => {
  const schedule = 'scheduleBatch(address[] targets, bytes[] payloads)'
  const role = Hash.keccak256(Hex.fromString('HARVESTER_ROLE'))
  const payloads = [
    calldata('upgradeToAndCall(address, bytes)', stranger('3'), calldata(setFee, 7)),
    call('2f2ff15d', role, shop),
  ]
  const chain = new VaultChain()
  chain.mine({ to: shop, input: calldata(schedule, [shop, shop], payloads) })
  const decodeWith = [`function ${setFee}`, 'function HARVESTER_ROLE() view returns (bytes32)']
  const [alert] = await alertsOn(chain, { function: schedule, decodeWith })
  expect(alert?.explanation).toContain(
    `upgradeToAndCall(implementation ${stranger('3')}, data setFee(fee 7)) on ${shop} and grantRole(role HARVESTER_ROLE,`,
  )
})

test("only Safe's published contracts and the listed ones count as a batch", async () => {
  const execute = 'execTransaction(address, uint256, bytes, uint8, uint256, uint256, uint256, address, address, bytes)'
  const alertsFor = (target: string, multiSend?: string[]) => {
    const chain = new VaultChain()
    chain.mine({
      to: shop,
      input: calldata(execute, target, 0, calldata('multiSend(bytes)', '0x'), 1, 0, 0, 0, shop, shop, '0x'),
    })
    return alertsOn(chain, { multiSend })
  }
  expect(await alertsFor(stranger('c'))).toMatchObject([{ severity: 'high', matches: [{ kind: 'delegatecall' }] }])
  expect(await alertsFor(stranger('c'), [stranger('C')])).toEqual([])
  expect(await alertsFor('0x40a2accbd92bca938b02010e17a5b8929b49130d')).toEqual([])
})

test('a change in percent can be limited to one direction', async () => {
  const blocksOf = async (monitor: Partial<Monitor>) =>
    (await alertsOn(answering(100, 120, 119, 90, 130), monitor)).map(({ blockNumber }) => blockNumber)
  expect(await blocksOf({ view, when: { result: { changePercent: 10, direction: 'down' } } })).toEqual(['103'])
  expect(await blocksOf({ balance: { changePercent: 10, direction: 'up' } })).toEqual(['101', '104'])
  const alone = { below: 5, direction: 'down' } as const
  for (const monitor of [{ balance: alone }, { view, when: { result: alone } }])
    await expect(blocksOf(monitor)).rejects.toThrow('`direction` needs `changePercent`')
})

test('an owner that changes in a block without a sign of it is reported at the next call, which is not blamed', async () => {
  const chain = answering(1, 1, 2, 2)
  chain.mine({ to: shop })
  expect(await alertsOn(chain, {})).toMatchObject([
    {
      blockNumber: '104',
      isBlock: true,
      explanation: expect.stringMatching(/owner from 0x0+1 to 0x0+2 after block 101/),
    },
  ])
})

test('a new owner that a known event names is one match', async () => {
  const chain = answering(1)
  chain.fault = answering(1, 2).fault
  const topics = [Hash.keccak256(Hex.fromString('SetOwner(address)')), `0x${word('0x2')}`]
  chain.mine({ to: shop }, { address: shop, topics, data: '0x' })
  expect(await alertsOn(chain, {})).toMatchObject([{ matches: [{ signature: 'SetOwner(address)' }] }])
})
