import { isAtLeast } from '@windlass/interfaces/alert-choice'
import * as AbiEvent from 'ox/AbiEvent'
import { describe, expect, test } from 'vitest'
import { alertsOf, coin, smallPipeline, subjectsOfChain, transferLog, word } from '../../../testing/small-chain.ts'
import { addressFrom, hashFrom, usdc } from '../../../testing/wallet-chain.ts'
import type { AskNode } from '../../read/sources/block-reader.ts'
import { wrappedEther } from '../../read/transactions/public-chains.ts'
import { transferTopics } from '../../read/transactions/transfer-topics.ts'
import { assetsByChain } from '../history/assets.ts'
import { execTransaction } from '../history/calls.ts'
import { ChainReadings } from './chain-readings.ts'
import { loadWatches } from './watches.ts'

type Sent = Parameters<typeof subjectsOfChain>[0][number]
/** Balances before and after a block by `OWNER` or `OWNER TOKEN`, in wei or the smallest units. */
type Balances = Record<string, readonly [bigint, bigint]>

const [hot, safe, batch, cold, thief, pool, link] = ['hot', 'safe', 'batch', 'cold', 'thief', 'pool', 'link'].map(
  addressFrom,
) as [string, string, string, string, string, string, string]
const fee = 21_000n * 10n ** 9n
const calling = (to: string, more: Partial<Sent> = {}): Sent => ({
  from: hot,
  to,
  input: '0x12345678',
  logs: [],
  ...more,
})
const bySigner = calling(safe, { from: addressFrom('signer') })

/** Returns a function that reads a block from a node with given balances, and returns its pages. */
function watch(dailyLimit?: number, minSeverity: 'medium' | 'high' = 'high') {
  const ownAddresses = Object.entries({ hot, safe, batch, cold }).map(([name, address]) => ({
    name,
    address,
    dailyLimit,
  }))
  const pipeline = smallPipeline({ ownAddresses })
  const readings = new ChainReadings([], assetsByChain(undefined), ownAddresses)
  const all: Sent[] = []
  const reads: string[] = []
  const mine = async (sent: readonly Sent[], balances: Balances) => {
    all.push(...sent.map((one, index) => ({ ...one, after: index === 0 ? 12 : 0 })))
    const transactions = subjectsOfChain(all)
      .slice(-sent.length)
      .map(({ transaction }) => transaction)
    const { blockNumber: number = 0n, timestampSeconds = 0n } = transactions[0] ?? {}
    const ask: AskNode = async (calls) =>
      calls.map(({ method, params: [first, height] }) => {
        const { to, data = '' } = Object(first)
        reads.push(method)
        if (method === 'eth_getCode') return { result: first === safe || first === batch ? '0x60' : '0x' }
        const [before, after] = balances[
          method === 'eth_getBalance' ? String(first) : `0x${data.slice(-40)} ${to}`
        ] ?? [0n, 0n]
        return { result: `0x${(Number(height) < number ? before : after).toString(16)}` }
      })
    const block = {
      number,
      timestampSeconds,
      transactions,
      hash: hashFrom(`${number}`),
      parentHash: hashFrom('parent'),
    }
    const read = await readings.read(block, ask, { mayApproximate: false, isLast: false })
    read.accept()
    const alerts = pipeline.analyze(read.subjects).flatMap((analysis) => analysis?.alert ?? [])
    return alerts.filter(({ own, severity }) => own && isAtLeast(severity, minSeverity))
  }
  return { mine, reads, pipeline }
}

describe('with a limit of 0', () => {
  test.each<[string, Sent[], Balances, object[]]>([
    [
      'coins that leave a Safe unseen',
      [bySigner],
      { [safe]: [1_000n * coin, 10n * coin] },
      [{ from: safe, amount: '990' }],
    ],
    [
      'coins that two calls of a batch contract pass on',
      [calling(batch, { wei: 7n * coin }), calling(batch, { wei: 5n * coin })],
      { [hot]: [100n * coin, 88n * coin - 2n * fee] },
      [
        { from: hot, amount: '7' },
        { from: hot, amount: '5' },
      ],
    ],
    ['a sweep to a wallet that nothing names', [bySigner], { [safe]: [90n * coin, 0n], [cold]: [0n, 90n * coin] }, []],
    [
      'a top-up that its recipient sends',
      [calling(safe)],
      { [safe]: [90n * coin, 0n], [hot]: [coin, 91n * coin - fee / 2n] },
      [],
    ],
    [
      'a deposit',
      [calling(batch, { wei: 7n * coin })],
      { [hot]: [9n * coin, 2n * coin - fee], [batch]: [0n, 7n * coin] },
      [],
    ],
    ['the fees of a rollup', [calling(pool)], { [hot]: [coin, coin - 50n * fee] }, []],
    [
      'a sale for coins that no trace shows',
      [calling(pool, { logs: [transferLog(usdc, hot, pool, 24_000e6)] })],
      { [hot]: [coin, 11n * coin - fee], [`${hot} ${usdc}`]: [24_000_000_000n, 0n] },
      [],
    ],
  ])('%s', async (_, sent, balances, payments) => {
    const pages = await watch(0).mine(sent, balances)
    expect(pages.map((page) => page.payments?.[0])).toMatchObject(payments)
  })
})

describe('without a trace, a call of a Safe', () => {
  type Logs = NonNullable<Sent['logs']>
  const [router, farm] = ['router', 'farm'].map(addressFrom) as [string, string]
  const coinsWord = (coins: bigint) => (coins * coin).toString(16).padStart(64, '0')
  const data = `0x${coinsWord(80n)}`
  const executing = (to: string, logs: Logs, coins = 0n): Sent => ({
    ...bySigner,
    input: `${execTransaction}${word(to)}${coinsWord(coins)}${coinsWord(0n).repeat(8)}`,
    logs: [...logs, { address: safe, topics: [hashFrom('ExecutionSuccess')], data: '0x' }],
  })
  const receivedFrom = (sender: string) => ({
    address: safe,
    topics: [AbiEvent.getSelector('event SafeReceived(address indexed sender, uint256 value)'), `0x${word(sender)}`],
    data,
  })
  const paying = (to: string) => transferLog(usdc, safe, to, 200_000e6)
  const swap = [
    paying(pool),
    { ...transferLog(wrappedEther, pool, router, 0), data },
    { address: wrappedEther, topics: [transferTopics.withdrawal, `0x${word(router)}`], data },
  ]
  const unstaking = executing(farm, [receivedFrom(farm)])

  test.each<[string, Sent[]]>([
    ['that a router unwraps', [executing(router, [...swap, receivedFrom(router)])]],
    ['that it does not log', [executing(router, swap)]],
    ['that a pool pays', [executing(pool, [paying(pool), receivedFrom(pool)])]],
    ['before another call', [executing(router, [...swap, receivedFrom(router)]), executing(link, [])]],
  ])('is quiet if it swaps for ether %s', async (_, sent) => {
    expect(await watch().mine(sent, { [safe]: [1_000n * coin, 1_080n * coin] })).toEqual([])
  })

  test.each<[string, Sent[], bigint]>([
    ['swaps for the thief', [executing(router, swap)], 0n],
    ['swaps for the thief after unstaking', [unstaking, executing(router, swap)], 80n],
    ['swaps for itself and for the thief', [executing(router, [...swap, receivedFrom(router), ...swap])], 80n],
    ['pays the thief what it has unstaked', [unstaking, executing(thief, [], 80n)], 0n],
    ['pays a contract of the thief while it unstakes', [executing(thief, [paying(thief), receivedFrom(farm)])], 80n],
  ])('pages if it %s', async (_, sent, gain) => {
    expect(await watch().mine(sent, { [safe]: [1_000n * coin, (1_000n + gain) * coin] })).toHaveLength(1)
  })
})

describe('a token without a price', () => {
  const taken = (amount: number) => calling(pool, { from: pool, logs: [transferLog(link, cold, thief, amount)] })

  test.each([
    [9_000, []],
    [10_000, [{ limit: { amount: 10_000, origin: 'floor' } }]],
  ])('pages from a hundredth of the real balance: %i', async (amount, pages) => {
    const sent = { ...taken(amount), from: cold }
    expect(await watch().mine([sent], { [`${cold} ${link}`]: [1_000_000n, BigInt(1e6 - amount)] })).toMatchObject(pages)
  })

  test('is no payment if the wallet never used it, whatever its balance does', async () => {
    const { mine } = watch(0)
    expect(await mine([taken(500)], { [`${cold} ${link}`]: [1_000n, 500n] })).toEqual([])
    await mine([calling(pool, { from: pool, logs: [transferLog(link, pool, cold, 500)] })], {})
    expect(await mine([taken(500)], { [`${cold} ${link}`]: [500n, 0n] })).toEqual([])
  })
})

test('nine tenths of the real balance page below a higher limit, but not below the floor', async () => {
  const send = (coins: bigint, held: bigint) =>
    watch(1e9).mine([{ from: hot, to: thief, wei: coins * coin }], {
      [hot]: [held * coin, (held - coins) * coin - fee],
    })
  expect(await send(90n, 100n)).toMatchObject([{ limit: { amount: 90, unit: 'ETH', origin: 'balance' } }])
  expect([await send(89n, 100n), await send(3n, 3n)]).toEqual([[], []])
})

test('sales of a token without a price page once they reach a twentieth of the balance', async () => {
  const { mine } = watch(undefined, 'medium')
  const sell = (held: bigint) =>
    mine([calling(pool, { logs: [transferLog(link, hot, pool, 40_000), transferLog(usdc, pool, hot, 7_000e6)] })], {
      [`${hot} ${link}`]: [held, held - 40_000n],
    })
  expect(await sell(1_000_000n)).toMatchObject([{ severity: 'medium' }])
  expect(await sell(960_000n)).toMatchObject([
    { severity: 'high', explanation: expect.stringContaining('returned 7,000 USDC') },
  ])
})

describe('a trade above the limit', () => {
  const zero = `0x${'0'.repeat(40)}`
  const held = { [`${hot} ${usdc}`]: [5_000_000_000_000n, 4_760_000_000_000n] } as const
  const swap = (to: string, from = hot, giver = pool) =>
    calling(pool, { from, logs: [transferLog(usdc, hot, to, 240_000e6), transferLog(link, giver, hot, 1)] })

  test.each([
    ['a swap', swap(pool)],
    ['a deposit that a vault passes on', swap(addressFrom('strategy'), hot, zero)],
    ['a swap that a stranger pulls', swap(pool, thief)],
  ])('pages, and names its return without a price: %s', async (_, sent) => {
    expect(await watch().mine([sent], held)).toMatchObject([
      { explanation: expect.stringContaining('returned 1 unit') },
    ])
  })

  test('is a plain payment if a stranger gets the money', async () => {
    expect(await watch().mine([swap(thief)], held)).toMatchObject([
      { explanation: expect.stringContaining('sent 240,000 USDC to') },
    ])
  })

  test('is named by a later page', async () => {
    const { mine } = watch()
    await mine([swap(pool)], held)
    expect(await mine([swap(pool)], held)).toMatchObject([
      { explanation: expect.stringContaining('earlier trades within that day took 240,000 USDC') },
    ])
  })

  test.each([
    ['a redemption', zero, 200_000, 0, 0],
    ['a small redemption', zero, 50, 0, 0],
    ['a sale', pool, 200_000, 0, 1],
    ['a sale for dust', pool, 5, 0, 1],
    ['a redemption for a thief', zero, 2_000, 198_000, 1],
  ])(
    'of a whole token without a price pages unless it is redeemed for the party: %s',
    async (_, to, back, stolen, pages) => {
      const logs = [
        transferLog(link, hot, to, 200_000),
        transferLog(usdc, pool, hot, back * 1e6),
        transferLog(usdc, pool, thief, stolen * 1e6),
      ]
      expect(await watch().mine([calling(pool, { logs })], { [`${hot} ${link}`]: [200_000n, 0n] })).toHaveLength(pages)
    },
  )
})

test('a new owner of a Safe pages once, also if a monitor watches it too', async () => {
  const topics = [AbiEvent.getSelector('event AddedOwner(address)'), `0x${word(thief)}`]
  const takeover = { ...bySigner, logs: [{ address: safe, topics, data: '0x' }] }
  const expected = [
    { own: ['safe'], matches: [{ address: safe }], explanation: expect.stringContaining('changed its owners') },
  ]
  expect(await watch().mine([takeover], {})).toMatchObject(expected)
  const ownAddresses = [{ name: 'safe', address: safe }]
  expect(alertsOf([takeover], { ownAddresses, watches: await loadWatches(ownAddresses) })).toMatchObject(expected)
})

test('a block that touches no own address is not read, and made-up tokens cannot multiply the reads', async () => {
  const { mine, reads } = watch()
  await mine([{ from: thief, to: pool, wei: coin }], {})
  expect(reads).toEqual([])
  const logs = Array.from({ length: 500 }, (_, index) => transferLog(addressFrom(`spam ${index}`), cold, thief, 5))
  await mine([calling(pool, { from: thief, logs })], {})
  expect(reads.length).toBeLessThan(2 * 64 + 20)
})
