import { readFileSync } from 'node:fs'
import { isAtLeast } from '@windlass/interfaces/alert-choice'
import { evidenceLines } from '@windlass/interfaces/alert-text'
import { limitsText } from '@windlass/interfaces/limit-text'
import { describe, expect, test } from 'vitest'
import { scoredJson } from '../../../testing/scored-json.ts'
import {
  type alertsOf,
  call,
  coin,
  smallPipeline,
  subjectsOfChain,
  token,
  transferLog,
} from '../../../testing/small-chain.ts'
import { addressFrom } from '../../../testing/wallet-chain.ts'
import type { Label } from '../../store/label.ts'
import type { OwnEntry } from '../own-addresses.ts'

type Chain = Parameters<typeof alertsOf>[0]

const day = 86_400
const [unpriced, fake] = [addressFrom('token without a price'), addressFrom('fake token')]
const tokens = [
  { address: token, name: 'USDX', decimals: 0, usd: 1 },
  { address: unpriced, name: 'EXT', decimals: 0 },
]
const pay = (to: string, amount: number, after = 12, from = 'hot') => ({
  from: addressFrom(from),
  to: token,
  input: call('a9059cbb', addressFrom(to), amount),
  after,
})
const payCoins = (to: string, coins: bigint) => ({
  from: addressFrom('hot'),
  to: addressFrom(to),
  wei: coins * coin,
  after: 12,
})
const logOf = (from: string, to: string, amount: number, asset = token) =>
  transferLog(asset, addressFrom(from), addressFrom(to), amount)
const callWith = (contract: string, logs: ReturnType<typeof logOf>[], after = 12) => ({
  from: addressFrom('hot'),
  to: addressFrom(contract),
  input: '0x12345678',
  logs,
  after,
})
const batch = (via: string, amounts: Record<string, number>, after = 12) => {
  const total = Object.values(amounts).reduce((sum, amount) => sum + amount)
  return callWith(
    via,
    [logOf('hot', via, total), ...Object.entries(amounts).map(([to, amount]) => logOf(via, to, amount))],
    after,
  )
}
const times = <Item>(count: number, itemAt: (index: number) => Item) =>
  Array.from({ length: count }, (_, index) => itemAt(index))

/** Twelve days, each with 24,000 dollars for customers and a sweep of 200,000. The limits are 48,000 dollars, and 20,000 for one. */
const past = times(12, (index) => [
  pay('custodian', 200_000, day - 6 * 600),
  ...times(6, (customer) => pay(`customer ${index} ${customer}`, 4_000, 600)),
]).flat()

const forOne = { amount: 20_000, unit: 'dollars', origin: 'recipient' }

/** Starts a detector that has read a past, and to which later transactions and labels can be added. */
function watch(earlier: Chain = past, dailyLimit?: OwnEntry['dailyLimit']) {
  let labels: readonly Label[] = []
  const ownAddresses = ['hot', 'cold', 'own batch'].map((name) => ({
    name,
    address: addressFrom(name),
    dailyLimit: name === 'hot' ? dailyLimit : undefined,
  }))
  const pipeline = smallPipeline({ alertsPerDay: 50, accounts: 8_192, ownAddresses, tokens, labels: () => labels })
  // The later transactions begin on a quiet day.
  const sent = [...earlier, pay('stranger', 1, 2 * day, 'bystander')]
  pipeline.analyze(subjectsOfChain(sent))
  const pagesOf = (later: Chain) => {
    const subjects = subjectsOfChain([...sent, ...later]).slice(sent.length)
    sent.push(...later)
    return pipeline.analyze(subjects).flatMap((analysis, index) => {
      const alert = analysis?.alert
      return analysis && alert?.own && isAtLeast(alert.severity, 'high')
        ? { ...alert, index, subject: analysis.subject }
        : []
    })
  }
  return {
    pipeline,
    pagesOf,
    pages: (later: Chain) => pagesOf(later).map(({ index }) => index),
    predict: (next: Chain[number]) =>
      subjectsOfChain([...sent, next])
        .slice(-1)
        .map((one) => pipeline.preview(one).alert)[0],
    limits: () =>
      pipeline.limitsAt(Number(subjectsOfChain(sent).at(-1)?.transaction.timestampSeconds), undefined)[0]?.limits,
    label(label: Label['label'], pages: ReturnType<typeof pagesOf>) {
      const transactions = pages.map(({ subject, index, ...alert }) => ({ ...scoredJson(subject, index), ...alert }))
      labels = [
        ...labels,
        ...transactions.map((transaction) => ({ hash: transaction.hash, label, labelledAtMs: 0, transaction })),
      ]
    },
  }
}

describe('the own addresses as one party', () => {
  test.each(['batch', 'own batch'])('a theft through the %s names its recipient, and the wallet that lost', (via) => {
    const payouts = times(12, (index) => batch(via, { [`one ${index}`]: 9_000, [`other ${index}`]: 9_000 }, day))
    const theft = batch(via, { customer: 1_000, thief: 40_000 })
    const { pagesOf, predict } = watch(payouts)
    expect(predict(theft)).toMatchObject({ severity: 'high' })
    const [page] = pagesOf([theft])
    expect(page?.addresses).toContainEqual({ role: 'thief', address: addressFrom('thief') })
    expect(page?.payments).toMatchObject([
      { from: addressFrom('hot'), to: addressFrom('thief'), amount: '40000' },
      { from: addressFrom('hot'), to: addressFrom('customer'), amount: '1000' },
    ])
  })

  test('a contract that is paid coins without a trace earns no allowance', () => {
    const payout = (coins: bigint) => ({ ...payCoins('batch', coins), input: '0x12345678', after: day })
    expect(watch(times(12, () => payout(10n))).pages([payout(19n), payout(21n)])).toEqual([1])
  })

  test('a label does not cover the next payment of coins through a contract without a trace', () => {
    const payout = (coins: bigint) => ({ ...payCoins('batch', coins), input: '0x12345678' })
    const { pagesOf, pages, label } = watch()
    const first = pagesOf([payout(10n)])
    expect(first).toMatchObject([
      { explanation: expect.stringContaining('unknown without callTraces'), payments: [{ to: `0x${'0'.repeat(40)}` }] },
    ])
    label('benign', first)
    expect(pages([payout(9n)])).toEqual([0])
  })

  test.each<[string, Chain[number], string | undefined]>([
    ['a refill', pay('cold', 9e6), undefined],
    ['a refill through a contract', batch('batch', { cold: 9e6 }), undefined],
    ['a transfer of nothing', pay('thief', 0), undefined],
    ['a fair trade', { ...callWith('pool', [logOf('pool', 'hot', 250_000)]), wei: 100n * coin }, undefined],
    ['a trade that returns 60 %', { ...callWith('pool', [logOf('pool', 'hot', 150_000)]), wei: 100n * coin }, '40'],
    [
      'a return without a price',
      callWith('pool', [logOf('hot', 'pool', 90_000), logOf('pool', 'hot', 1e9, fake)]),
      '90000',
    ],
    ['a burn', callWith('issuer', [transferLog(token, addressFrom('hot'), `0x${'0'.repeat(40)}`, 90_000)]), '90000'],
  ])('%s', (_, transaction, amount) => {
    expect(watch([], 0).pagesOf([transaction])[0]?.payments?.[0]?.amount).toBe(amount)
  })

  test('forged transfers in an export do not page, teach nothing, and are named as not judged', () => {
    const custodian = addressFrom('custodian')
    const lookAlike = (digit: number) => `${custodian.slice(0, 6)}${`${digit}`.repeat(32)}${custodian.slice(-4)}`
    const forged = (digit: number) => ({
      ...callWith('fake token', [transferLog(fake, addressFrom('hot'), lookAlike(digit), 200_000)], day),
      isSenderAssumed: true,
    })
    const { pages, predict, pipeline } = watch(past, 0)
    expect(pages([forged(1), forged(1), forged(2), forged(3)])).toEqual([])
    expect(pipeline.wallets.unjudged.note).toContain(fake)
    expect(predict({ ...pay('', 5_000), input: call('a9059cbb', lookAlike(1), 5_000) })).toMatchObject({
      detector: 'poisoned-payment',
      addresses: expect.arrayContaining([{ role: 'original', address: custodian }]),
    })
  })
})

describe('the learned limit', () => {
  const split = (parts: number, amount: number) => times(parts, (part) => pay(`thief ${part}`, amount))

  test.each<[string, Chain, number[]]>([
    ['one recipient', [pay('large customer', 19_000), pay('thief', 20_000)], [1]],
    ['a theft in parts, at each doubling', split(50, 4_000), [11, 23, 47]],
    ['a smaller theft after a large sweep', [pay('vault', 5e6), pay('customer', 500), pay('thief', 50_000)], [0, 2]],
    ['a theft after dust', [pay('thief', 10), pay('thief', 50_000, 2 * day)], [1]],
    ['a new partner, for a week', times(20, () => pay('partner', 60_000, day)), [0, 1, 2, 3, 4, 5, 6]],
    ['twice the usual sweep, and more customers', [pay('custodian', 400_000), ...split(11, 4_000)], []],
    [
      'a wallet without a history, from the floor',
      [pay('thief', 9_000, 12, 'cold'), pay('other', 1_000, 12, 'cold')],
      [1],
    ],
  ])('%s', (_, later, expected) => {
    expect(watch().pages(later)).toEqual(expected)
  })

  test('marks the page for a doubled total as worse', () => {
    expect(
      watch()
        .pagesOf(split(24, 4_000))
        .map(({ isWorse }) => isWorse),
    ).toEqual([undefined, true])
  })

  test('is not raised by one large sweep', () => {
    const withoutSweeps = past
      .filter((_, index) => index % 7 > 0)
      .map((one, index) => ({ ...one, after: index % 6 ? 60 : day }))
    expect(watch(withoutSweeps).pages([pay('vault', 5e6), pay('thief', 50_000, 2 * day)])).toEqual([0, 1])
  })

  test('is named in the alert and the status, and is forgotten after a year', () => {
    const { pagesOf, limits } = watch()
    const limit = { amount: 48_000, unit: 'dollars', origin: 'record' }
    expect(limits()).toEqual([forOne, limit].map((one) => ({ ...one, recordDate: '2023-11-16' })))
    expect(limitsText({ limits: limits() ?? [] })).toContain('(twice its second highest day, 2023-11-16)')
    expect(pagesOf([...split(12, 4_000), pay('thief', 9e6)])).toMatchObject([
      { limit, explanation: expect.stringContaining('48,000 dollars (twice its second highest day)') },
      { limit: forOne, detector: 'drained-wallet', explanation: expect.stringContaining('limit is 20,000 dollars') },
    ])
    pagesOf([pay('customer', 1, 366 * day)])
    expect(limits()).toEqual([{ amount: 10_000, unit: 'dollars', origin: 'floor' }])
  })

  test.each(['attack', 'benign'] as const)('is raised by two large payments, until they are labelled %s', (verdict) => {
    const { pagesOf, pages, label, limits } = watch()
    const large = pagesOf([pay('first', 1e6), pay('second', 1e6, day), pay('customer', 1, 7 * day)])
    expect(limits()).toMatchObject([{ amount: 2e6 }])
    label(verdict, large)
    expect(limits()).toMatchObject([forOne, { amount: 48_000 }])
    expect(pages([pay('first', 1e6)])).toEqual(verdict === 'attack' ? [0] : [])
  })

  test('is not used up by a sweep that is labelled benign', () => {
    const { pagesOf, pages, label } = watch()
    label('benign', pagesOf([pay('vault', 1e6)]))
    expect(pages(split(12, 4_000))).toEqual([11])
  })

  test('of a token without a price needs a record or a balance', () => {
    const payTokens = (to: string, amount: number) => ({ ...pay(to, amount, day), to: unpriced })
    const { pages, pipeline } = watch([])
    expect(
      pages([payTokens('one', 20), payTokens('other', 20), payTokens('third', 30), payTokens('thief', 500_000)]),
    ).toEqual([3])
    expect(pipeline.wallets.unjudged.note).toContain('not judged: EXT;')
  })
})

describe('a set limit', () => {
  test.each<[OwnEntry['dailyLimit'], Chain, number[]]>([
    [5_000, times(12, () => pay('custodian', 1_000)), [5, 11]],
    [5_000, times(6, () => pay('custodian', 5_000, day)), []],
    [100_000, times(25, (index) => pay(`new ${index}`, 4_000)), []],
    [
      0,
      [pay('cold', 1e6), pay('custodian', 9), pay('custodian', 2), { ...pay('custodian', 1), to: unpriced }],
      [1, 2, 3],
    ],
    [{ ETH: 20 }, [pay('custodian', 200_000), payCoins('custodian', 20n), payCoins('custodian', 1n)], [2]],
    [{ usd: 1e6, EXT: 100 }, [{ ...pay('custodian', 101), to: unpriced }], [0]],
  ])('of %j pages when it is crossed, and when it is crossed again (%#)', (dailyLimit, later, expected) => {
    expect(watch(past, dailyLimit).pages(later)).toEqual(expected)
  })

  test('is not lifted by a label, and holds back each further prediction', () => {
    const { pagesOf, label, predict } = watch(past, 100_000)
    label('benign', pagesOf([pay('vault', 150_000)]))
    expect(pagesOf([pay('vault', 150_000, day)])).toMatchObject([{ limit: { amount: 100_000, origin: 'set' } }])
    expect(predict(pay('customer', 5))).toMatchObject({ severity: 'high', limit: { origin: 'set' } })
  })
})

test('a chance resemblance to one of many earlier customers does not page', () => {
  const original = addressFrom('customer 398')
  const similar = (end: number) => `${original.slice(0, 5)}${'0'.repeat(37 - end)}${original.slice(-end)}`
  const payTo = (to: string) => ({ ...pay('', 100), input: call('a9059cbb', to, 100) })
  const { pages } = watch(times(400, (index) => pay(`customer ${index}`, 100, day / 2)))
  expect(pages([payTo(similar(3)), payTo(similar(5))])).toEqual([1])
})

test('an alert of a limit does not call the recipient a thief', () => {
  const [page] = watch([]).pagesOf([pay('partner', 20_000)])
  const lines = page && evidenceLines({ ...page, hash: page.subject.transaction.hash })
  expect(lines).toContain(`recipient: ${addressFrom('partner')}`)
})

test('a history of 0.5.0 keeps its limit and its recipients', () => {
  // That version has read the same past.
  const { pipeline, pages, limits } = watch()
  pipeline.restore(readFileSync(new URL('../fixtures/outflows-0.5.0.bin', import.meta.url)))
  expect(limits()).toMatchObject([forOne, { amount: 48_000, unit: 'dollars', origin: 'record' }])
  expect(pages([...past.slice(0, 7), pay('thief', 20_000, day)])).toEqual([7])
})
