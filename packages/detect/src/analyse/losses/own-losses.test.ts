import { describe, expect, test } from 'vitest'
import { scoredJson } from '../../../testing/scored-json.ts'
import { alertsOf, call, coin, shop, stranger, token, transferLog, wallet } from '../../../testing/small-chain.ts'
import type { Label } from '../../store/label.ts'
import { chainEventOf } from '../history/chain-event.ts'
import { beneficiaryOf, lessonsOf } from '../lessons.ts'
import { loadWatches } from '../monitors/watches.ts'
import type { PipelineOptions } from '../pipeline.ts'

type Chain = Parameters<typeof alertsOf>[0]

const [cold, thief, fake] = [stranger('c'), stranger('b'), stranger('f')]
const hot = { address: wallet, name: 'hot wallet' }
const own = { alertsPerDay: 1, ownAddresses: [hot], tokens: [{ address: token, name: 'USDX', decimals: 0, usd: 1 }] }
const lookAlike = (digit: string) => `0xabcd${digit.repeat(32)}ef12`
const pay = (to: string, amount: number, from = wallet) => ({
  from,
  to: token,
  input: call('a9059cbb', to, amount),
  after: 60,
})
const forged = (from: string, to: string) => ({
  from: stranger('9'),
  to: fake,
  input: '0x12345678',
  logs: [transferLog(fake, from, to, 1e12)],
  after: 60,
})
const routine = [pay(wallet, 9e6, stranger('5')), ...Array.from({ length: 25 }, () => pay(shop, 500))]

/** Returns the alerts of rules and monitors on the transactions that follow the routine. */
function alertsAfter(chain: Chain, options: Partial<PipelineOptions> = {}) {
  return alertsOf([...routine, ...chain], { ...own, ...options })
    .map((alert) => ({ ...alert, index: alert.index - routine.length }))
    .filter(({ index, detector }) => index >= 0 && !detector.startsWith('model'))
}

const indexesAfter = (chain: Chain, options?: Partial<PipelineOptions>) =>
  alertsAfter(chain, options).map(({ index }) => index)

/** The first transaction after the routine, as a row of a table of transfers. */
const row = {
  hash: `0x${`${routine.length}`.padStart(64, '0')}`,
  from: wallet,
  to: token,
  valueWei: 0n,
  gas: 0n,
  gasPriceWei: 0n,
  blockNumber: 1n,
  timestampSeconds: 1n,
  logs: [transferLog(token, wallet, thief, 9_500)],
}

function labelled(label: Label['label'], fields: Partial<Label['transaction']> | undefined) {
  const all = [
    { hash: row.hash, label, labelledAtMs: 0, transaction: { ...scoredJson({ transaction: row }, 0), ...fields } },
  ]
  return { labels: () => all }
}

describe('a dismissed sweep', () => {
  const chain = [pay(cold, 200_000), pay(thief, 8_780_000)]
  const [sweep] = alertsAfter(chain)

  test.each([
    ['a new label', sweep],
    ['a label of 0.4.0', { ...sweep, payments: undefined }],
  ])('with %s hides neither a theft nor a far larger sweep', (_, alert) => {
    const options = labelled('benign', alert)
    expect(alertsAfter(chain, options)).toMatchObject([{ index: 1, severity: 'critical' }])
    expect(indexesAfter([pay(cold, 600_000)], options)).toEqual([])
    expect(indexesAfter([pay(cold, 600_001)], options)).toEqual([0])
    expect(lessonsOf(options.labels())[0]?.text).toContain(`${wallet} pays ${cold} up to 600,000 USDX a day`)
  })

  test('whose label names no payment mutes nothing for an own address', () => {
    const options = labelled('benign', { detector: 'drained-wallet' })
    expect(indexesAfter(chain, options)).toEqual([0, 1])
    expect(indexesAfter(chain, { ...options, ownAddresses: [] })).toEqual([])
  })
})

test('a theft after dismissed sweeps of coins states what the thief got', () => {
  const send = (to: string, coins: bigint) => ({ from: wallet, to, wei: coins * coin, chainId: 1, after: 60 })
  const usual = Array.from({ length: 25 }, (_, index) => send(`0x${`${index + 30}`.repeat(20)}`, 1n))
  const chain = [...usual, send(cold, 500n), send(cold, 500n), send(thief, 400n)]
  const sweep = alertsAfter(chain).find(({ index }) => index === usual.length)
  const alerts = alertsAfter(chain, labelled('benign', sweep)).filter(({ index }) => index >= usual.length)
  expect(alerts).toMatchObject([
    {
      detector: 'drained-wallet',
      explanation: expect.stringMatching(/sent 400 ETH to 0xbbbb.* after 1,000 ETH to 0xcccc/),
      amounts: [{ amount: '400' }],
    },
  ])
})

test('funds that move between own addresses are no loss, unless they only pass through', async () => {
  const watches = await loadWatches([hot])
  const both = { ownAddresses: [hot, { address: cold, name: 'cold wallet' }], watches }
  expect(alertsAfter([pay(cold, 8e6)], { watches })).toMatchObject([
    { index: 0, nextStep: expect.stringContaining('`expectedRecipients`') },
  ])
  expect(indexesAfter([pay(cold, 8e6)], both)).toEqual([])
  expect(
    indexesAfter([pay(cold, 8e6)], { watches: await loadWatches([{ ...hot, expectedRecipients: [cold] }]) }),
  ).toEqual([])
  const logs = [transferLog(token, wallet, cold, 8e6), transferLog(token, cold, thief, 8e6)]
  expect(alertsAfter([{ from: wallet, to: cold, input: '0x12345678', logs }], both)).toMatchObject([
    { monitors: [hot.name] },
  ])
})

test('each look-alike raises an alert, also one that has sent transactions before', () => {
  const attempts = ['1', '2', '3'].map((digit) => ({ ...pay(wallet, 0, lookAlike(digit)), nonce: 3n }))
  const alerts = alertsAfter([
    ...attempts,
    pay(lookAlike('1'), 3_000),
    pay(lookAlike('2'), 600_000),
    pay(lookAlike('3'), 3_000),
  ])
  expect(alerts.slice(-3)).toMatchObject([{ index: 3 }, { index: 4, isWorse: true }, { index: 5 }])
})

test('a flood raises an alert whenever its total doubles, and the original can still be paid', () => {
  const flood = Array.from({ length: 100 }, () => pay(lookAlike('1'), 2_000))
  // The fifth payment crosses the daily limit.
  expect(indexesAfter([...flood, pay(shop, 9_000)])).toEqual([0, 1, 3, 4, 9, 19, 39, 79])
})

test('a dismissed fan-out stays silent for new customers, but not for far larger payments', () => {
  const payouts = (amount: number) =>
    Array.from({ length: 40 }, (_, index) => pay(`0x${`${index + 10}`.repeat(20)}`, amount))
  const fanOuts = (amount: number, options = {}) =>
    alertsAfter(payouts(amount), { ...options, ownAddresses: [{ ...hot, dailyLimit: 1e6 }] }).filter(
      ({ detector }) => detector === 'fan-out',
    )
  const options = labelled('benign', fanOuts(600)[0])
  expect([1_200, 4_000].map((amount) => fanOuts(amount, options).length)).toEqual([0, 1])
})

test('forged losses to ever new addresses raise few alerts', () => {
  const flood = Array.from({ length: 50 }, (_, index) => forged(wallet, `0x${`${index + 20}`.repeat(20)}`))
  expect(alertsAfter(flood).length).toBeLessThan(3)
})

describe.each([
  ['an incoming transfer', [pay(wallet, 5_000, thief)]],
  ['a small test payment', [pay(thief, 10), pay(shop, 10, thief)]],
  ["a fake token's logs", [forged(wallet, thief), forged(thief, wallet)]],
])('%s', (_, before) => {
  test('hides no theft with the key', () => {
    expect(alertsAfter([...before, pay(thief, 8e6)]).at(-1)).toMatchObject({
      index: before.length,
      severity: 'critical',
    })
  })

  test('hides no theft through an approval', () => {
    const approval = { from: wallet, to: token, input: call('095ea7b3', thief, 8e6) }
    const theft = { from: thief, to: token, input: call('23b872dd', wallet, thief, 8e6) }
    expect(alertsAfter([...before, approval, theft]).at(-1)).toMatchObject({
      detector: 'token-drain',
      severity: 'critical',
    })
  })
})

test('a recipient in use that was paid comparable amounts is trusted', () => {
  expect(indexesAfter([pay(thief, 1, shop), pay(shop, 5_000)])).toEqual([])
  expect(indexesAfter([pay(thief, 1, cold), pay(cold, 5_000)])).toEqual([1])
})

test('the amount of a labelled attack does not become usual', () => {
  const chain = [pay(thief, 200_000), pay(cold, 200_000)]
  expect(indexesAfter(chain, labelled('attack', { beneficiary: thief }))).toEqual([0, 1])
})

test('an attack label on a row of a ledger tracks the recipient, and never the token or an own address', () => {
  const options = labelled('attack', { beneficiary: beneficiaryOf(chainEventOf({ transaction: row })) })
  expect(alertsAfter([pay(thief, 500)], options)).toMatchObject([{ detector: 'known-attacker' }])
  expect(lessonsOf(labelled('attack', {}).labels())[0]?.text).not.toContain(token)
  expect(indexesAfter([pay(shop, 500)], labelled('attack', { beneficiary: wallet }))).toEqual([])
})

test('a dismissed payment to an attacker hides no larger one of the user', () => {
  const attack = labelled('attack', { beneficiary: thief })
  const labels = [...attack.labels(), ...labelled('benign', alertsAfter([pay(thief, 5)], attack)[0]).labels()]
  expect(indexesAfter([pay(thief, 5), pay(thief, 900, shop), pay(thief, 900)], { labels: () => labels })).toEqual([2])
})

test('after a flood, a monitor still reports a loss to a new recipient, and folds its repeat and dust', async () => {
  const flood = Array.from({ length: 30 }, (_, index) => pay(`0x${`${index + 20}`.repeat(20)}`, 5))
  const chain = [pay(cold, 3e6), ...flood, pay(thief, 2_000), pay(thief, 2_000)].map((one) => ({ ...one, after: 1 }))
  const indexes = indexesAfter(chain, { ownAddresses: [], watches: await loadWatches([hot]) })
  expect(indexes.filter((index) => index >= 25)).toEqual([31])
})
