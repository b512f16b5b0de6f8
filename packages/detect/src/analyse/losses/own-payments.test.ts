import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { scoredJson } from '../../../testing/scored-json.ts'
import { coin, word } from '../../../testing/small-chain.ts'
import {
  business,
  dai,
  ether,
  gov,
  move,
  moveUnit,
  ran,
  type Step,
  safe,
  Treasury,
  thief,
  treasuryTokens,
  usd,
  zero,
} from '../../../testing/treasury.ts'
import { addressFrom } from '../../../testing/wallet-chain.ts'
import { wrappedEther } from '../../read/transactions/public-chains.ts'
import { transferTopics } from '../../read/transactions/transfer-topics.ts'
import type { Label } from '../../store/label.ts'
import { lessonsOf } from '../lessons.ts'
import { noReadings } from '../monitors/state-request.ts'

type Logs = Step['logs']

const [pool, other, farm, fake, positions, spam] = ['pool', 'other pool', 'farm', 'fake', 'positions', 'spam'].map(
  addressFrom,
) as [string, string, string, string, string, string]
const stepsOf = (...all: Logs[]): Step[] => all.map((logs) => ({ logs }))
const payroll = stepsOf(
  ...[1, 2, 3].map(() => [1, 2, 3, 4].map((one) => move(safe, addressFrom(`staff ${one}`), 5_000))),
)
const pagedOf = async (treasury: Treasury, ...all: Logs[]) => (await treasury.pages(stepsOf(...all))).map(Boolean)
const router = addressFrom('router')
/** A swap of dollars for ether, which the router unwraps and pays to an address that no log names. */
const swapForCoins = (amount: number): Logs => {
  const data = `0x${((BigInt(amount) * coin) / 2_500n).toString(16).padStart(64, '0')}`
  return [
    move(safe, pool, amount),
    { ...move(pool, router, 0, wrappedEther), data },
    ran(pool),
    { address: wrappedEther, topics: [transferTopics.withdrawal, `0x${word(router)}`], data },
  ]
}

describe('with a limit of 0', () => {
  test.each<[string, Logs]>([
    ['a swap through a router', business.swap(500_000)],
    ['a swap through a token without a price', business.swapThroughUnpriced(500_000)],
    [
      'a swap through an asset whose price is too low',
      [move(safe, pool, 5e5), move(pool, other, 100, ether), move(other, safe, 5e5, dai)],
    ],
    [
      'a swap with change',
      [move(safe, other, 6e5), move(other, pool, 5e5), move(pool, safe, 5e5, dai), move(other, safe, 1e5)],
    ],
    [
      'a swap with another user of a solver',
      [move(safe, pool, 5e5), move(other, pool, 200, ether), move(pool, other, 5e5), move(pool, safe, 200, ether)],
    ],
    ['staking for a token with a price', [move(safe, pool, 5e5), move(zero, safe, 5e5, dai), ran(pool)]],
    ['a conversion by burning', [move(safe, zero, 5e5), move(zero, safe, 5e5, dai)]],
    ['a flash loan', business.flashLoan(5e6)],
    ['a repayment that frees the collateral', [...business.repay(400_000), move(other, safe, 200, ether)]],
    ['a repayment with unstaked money', [...business.unstake(400_000), ...business.repay(400_000)]],
  ])('%s is quiet', async (_, logs) => {
    expect(await pagedOf(new Treasury({ dailyLimit: 0 }), business.borrow(400_000), logs)).toEqual([false, false])
  })

  test.each<[string, Logs, object[]]>([
    ['unstaked money', [...business.unstake(8e5), move(safe, thief, 8e5)], [{ to: thief, amount: '800000' }]],
    [
      'newly minted tokens',
      [move(zero, safe, 5e6, gov), move(safe, thief, 5e6, gov)],
      [{ to: thief, amount: '5000000' }],
    ],
    [
      'a redeemed position',
      [...business.redeem(8e5), move(safe, thief, 8e5)],
      [{ to: thief, amount: '800000' }, { token: pool }],
    ],
    [
      'a redemption for another',
      [move(safe, zero, 8e5, pool), move(pool, thief, 8e5)],
      [{ to: thief, token: pool, via: zero }],
    ],
    [
      'a swap for another',
      [move(safe, pool, 8e5), move(pool, thief, 320, ether)],
      [{ to: thief, amount: '800000', via: pool }],
    ],
    [
      'a fee',
      [move(safe, other, 10_030), move(other, thief, 30), move(other, pool, 1e4), move(pool, safe, 1e4, dai)],
      [{ to: thief, amount: '30' }],
    ],
    [
      'a withdrawal that the thief only relays',
      [move(farm, thief, 8e5, dai), move(thief, safe, 8e5, dai), move(safe, thief, 8e5)],
      [{ to: thief }],
    ],
    [
      'a forged link to a withdrawal',
      [move(safe, thief, 8e5), move(thief, farm, 1, fake), move(farm, safe, 8e5)],
      [{ to: thief }],
    ],
    ['a theft just before a loan', [move(safe, thief, 8e5), ...business.borrowNewCoins(8e5)], [{ to: thief }]],
    [
      'a forged debt',
      [...business.unstake(8e5), move(safe, zero, 8e5, fake), move(safe, thief, 8e5), ran(thief)],
      [{ to: thief }, {}],
    ],
  ])('the page for %s names the final recipient', async (_, logs, payments) => {
    const [page] = await new Treasury({ dailyLimit: 0 }).pages([{ logs }])
    expect(page?.payments).toMatchObject(payments)
    expect(page?.addresses).toContainEqual({ role: 'thief', address: thief })
  })

  test('a long chain of transfers hides no payment', async () => {
    const hop = (index: number) => addressFrom(`hop ${index}`)
    const chain = Array.from({ length: 200 }, (_, index) => move(hop(index), hop(index + 1), 8e5))
    const [page] = await new Treasury({ dailyLimit: 0 }).pages([{ logs: [move(safe, hop(0), 8e5), ...chain] }])
    expect(page?.payments).toMatchObject([{ amount: '800000' }])
  })

  test("an account's export lacks the hops of a swap, but hides no money that is only forwarded", () => {
    const treasury = new Treasury({ dailyLimit: 0 })
    const paymentsIn = (logs: Logs) => {
      const transaction = { ...treasury.execute({ logs }), logs, hasOnlyTransferLogs: true }
      return treasury.pipeline.analyze([{ transaction }])[0]?.alert?.payments
    }
    const swap = [move(safe, pool, 5e5), move(other, safe, 5e5, dai)]
    expect(paymentsIn(swap)).toBeUndefined()
    expect(paymentsIn([move(safe, thief, 9e4), ...swap])).toMatchObject([{ to: thief, amount: '90000' }])
    expect(paymentsIn([move(farm, safe, 8e5), move(safe, thief, 8e5)])).toMatchObject([{ to: thief }])
  })
})

test('own tokens that are minted and forwarded are judged by the balance, although that has not changed', async () => {
  const treasury = new Treasury({ balances: { [gov]: 0 } })
  expect(await pagedOf(treasury, [move(zero, safe, 5e6, gov), move(safe, thief, 5e6, gov)])).toEqual([true])
})

test('wages that are withdrawn in the same batch do not count as half of a small balance', async () => {
  const treasury = new Treasury({ dailyLimit: 100_000, balances: { [usd]: 1_000 } })
  expect(await pagedOf(treasury, [...business.unstake(2e5), move(safe, addressFrom('staff'), 3e4)])).toEqual([false])
})

describe('exchanges', () => {
  test('earn an allowance for the same counterparty and returned asset, and for the share that the party gets', async () => {
    const after = async (logs: Logs) =>
      (await new Treasury().pages([...payroll, ...stepsOf(business.deposit(4e5), logs)])).at(-1)
    expect(await after(business.deposit(7e5))).toBeUndefined()
    expect(await after([move(safe, pool, 7e5), move(pool, safe, 7e5, fake)])).toBeDefined()
    expect(await after([move(safe, pool, 7e5)])).toBeDefined()
    const shared = await after([move(safe, pool, 7e5), move(zero, safe, 3.5e5, pool), move(zero, thief, 3.5e5, pool)])
    expect(shared?.payments).toContainEqual(expect.objectContaining({ to: thief, amount: '350000' }))
  })

  test.each([
    ['a price for the shares', { tokens: [...treasuryTokens, { address: pool, name: 'POOL', decimals: 0, usd: 1 }] }],
    ['a set limit', { dailyLimit: 350_000 }],
  ])('hide no gift to a known pool beside a small deposit, given %s', async (_, options) => {
    const gift = [...business.deposit(1), move(safe, pool, 4e5)]
    const paged = await pagedOf(new Treasury(options), business.deposit(3e5), business.deposit(3e5), gift)
    expect(paged).toEqual([false, false, true])
  })

  test.each<[string, Logs, Logs]>([
    ['dollars for shares', business.deposit(3e5), [move(safe, pool, 4e5), move(zero, safe, 1, pool)]],
    [
      'dollars for shares and a token of the thief',
      business.deposit(3e5),
      [move(safe, pool, 4e5), move(zero, safe, 1, pool), move(pool, safe, 4e5, fake)],
    ],
    [
      'a token without a price for shares',
      [move(safe, pool, 3e5, gov), move(zero, safe, 3e5, pool)],
      [move(safe, pool, 4e5, gov), move(zero, safe, 1, pool)],
    ],
    ['a small sale', business.sell(3e5, pool), [move(safe, pool, 4e5, gov), move(pool, safe, 1)]],
    ['a small sale of bought shares', business.deposit(3e5), [move(safe, other, 4e5, pool), move(other, safe, 1)]],
  ])('page if they return far less than at the earlier rate: %s', async (_, usual, theft) => {
    const treasury = new Treasury({ balances: { [usd]: 5e6, [gov]: 1e7, [pool]: 1e7 } })
    const [, repeated, page] = await treasury.pages(stepsOf(usual, usual, theft))
    expect(repeated).toBeUndefined()
    expect(page?.explanation).toContain('less than at its earlier rate')
  })

  test('that are overpaid add up within a day, and raise no limit', async () => {
    const forDust = (amount: number) => [move(safe, pool, amount), move(zero, safe, 1, pool)]
    const treasury = new Treasury()
    await pagedOf(treasury, business.deposit(3e5))
    const parts = [86_400, 60, 60].map((afterSeconds) => ({ logs: forDust(4_000), afterSeconds }))
    expect((await treasury.pages(parts)).map(Boolean)).toEqual([false, false, true])
    const later = await treasury.pages(stepsOf(forDust(1e5), forDust(1e5), forDust(1e5), [move(safe, thief, 2e4)]))
    expect(later.map((page) => page?.limit?.amount)).toEqual([10_000, 10_000, 10_000, 10_000])
  })

  test('have no rate for positions, and need none to redeem or to sell shares at their cost', async () => {
    const buy = (id: number, cost: number) => [move(safe, other, cost), moveUnit(zero, safe, id, positions)]
    const treasury = new Treasury({ balances: { [usd]: 5e6, [pool]: 1e7 } })
    await pagedOf(treasury, buy(1, 2e5), business.deposit(3e5))
    const sale = [move(safe, farm, 4e5, pool), move(farm, safe, 3.9e5)]
    const loss = [move(safe, zero, 4e5, pool), move(pool, safe, 1e5)]
    expect(await pagedOf(treasury, buy(2, 3.9e5), sale, loss)).toEqual([false, false, false])
  })

  test('with a price on both sides have a record of their own, which holds for any pool', async () => {
    const swap = (name: string) => business.swap(4e5, addressFrom(name), 4_000)
    const paged = await pagedOf(new Treasury(), swap('a'), swap('b'), swap('c'), [move(safe, thief, 1e5)])
    expect(paged).toEqual([true, true, false, true])
  })

  test('may be as large as plain payments', async () => {
    const pay = (name: string) => [move(safe, addressFrom(name), 1e5)]
    expect((await pagedOf(new Treasury(), pay('a'), pay('b'), business.deposit(1.5e5))).at(-1)).toBe(false)
  })

  test.each([
    [400_000, false],
    [9_000_000, true],
  ])('that sell a token without a price are quiet only below a twentieth of the balance: %i', async (amount, pages) => {
    const sale = [move(safe, thief, amount, gov), move(thief, safe, 1_100)]
    expect(await pagedOf(new Treasury({ balances: { [gov]: 1e7 } }), sale)).toEqual([pages])
  })

  test.each<[string, Logs]>([
    ['a unit of an unknown token', [move(safe, thief, 4e5), move(thief, safe, 1, fake)]],
    ['shares of a new vault', business.deposit(4e5, thief)],
    ['an eighth of the value', [move(safe, thief, 4e5), move(thief, safe, 20, ether)]],
    ['an unknown token for one without a price', [move(safe, thief, 4e5, gov), move(thief, safe, 1, fake)]],
  ])('that return %s page, however large the balance is', async (_, logs) => {
    expect(await pagedOf(new Treasury({ balances: { [usd]: 8.7e6, [gov]: 1e7 } }), logs)).toEqual([true])
  })

  test('whose proceeds are unwrapped for an unknown recipient earn no allowance and set no record', async () => {
    const pages = await new Treasury().pages(stepsOf(...[3e5, 3e5, 4e5, 8e5].map(swapForCoins)))
    expect(pages.map((page) => page?.limit?.amount)).toEqual([10_000, 10_000, 10_000, 10_000])
    expect(pages[3]?.explanation).toContain('callTraces')
  })

  test('whose unwrapped proceeds show in the real balance are quiet', () => {
    const treasury = new Treasury({ dailyLimit: 0 })
    const transaction = treasury.execute({ logs: swapForCoins(4e5) })
    const readings = { ...noReadings(), unseenOwnCoins: [{ owner: safe, amount: 160 }] }
    expect(treasury.pipeline.analyze([{ transaction, readings }])[0]).toMatchObject({ payments: undefined })
  })

  test.each<[string, string, Logs | undefined]>([
    ['wrapping', wrappedEther, undefined],
    ['liquidity', router, [move(safe, pool, 150_000), move(zero, safe, 7, pool)]],
  ])('of coins in an export raise no limit: %s', async (_, to, logs) => {
    const treasury = new Treasury()
    for (const times of [1n, 3n, 9n]) {
      const internalTransfers = [{ from: safe, to, value: times * 60n * coin }]
      const row = { ...treasury.execute({ logs: [] }), logs, hasOnlyTransferLogs: logs && true, internalTransfers }
      treasury.pipeline.seed(row, false)
    }
    expect((await treasury.pages(stepsOf([move(safe, thief, 1e5)])))[0]?.limit).toMatchObject({ amount: 10_000 })
  })

  test('cannot borrow the allowance of a known recipient by logging a transfer to it', async () => {
    const sweep = [move(safe, other, 4e5)]
    const forged = [move(safe, thief, 4e5), move(thief, other, 1, fake)]
    expect(await pagedOf(new Treasury(), sweep, sweep, forged)).toEqual([true, false, true])
  })
})

test('a single unit counts at its own cost, and one that was not bought is exempt', async () => {
  const buy = (id: number, cost: number) => [move(safe, pool, cost), moveUnit(zero, safe, id, positions), ran(pool)]
  const send = (id: number, to = thief) => [moveUnit(safe, to, id, positions)]
  const treasury = new Treasury({ dailyLimit: 50_000 })
  await pagedOf(treasury, buy(1, 6e5), buy(2, 900), buy(3, 6e5), buy(4, 6e5), [moveUnit(farm, safe, 5, positions)])
  const sale = [...send(4, other), move(other, safe, 5.9e5)]
  expect(await pagedOf(treasury, send(2), send(5), send(3, zero), sale, send(1))).toEqual([
    false,
    false,
    false,
    false,
    true,
  ])
})

describe('a label', () => {
  /** Returns a treasury, and a function that executes a step and labels it as the API does. */
  function labelling() {
    let labels: readonly Label[] = []
    const treasury = new Treasury({ labels: () => labels })
    const label = async (verdict: Label['label'], step: Step, stored: Partial<Label['transaction']> = {}) => {
      const { subject, alert, payments, beneficiary } = (await treasury.analyze(step)) ?? expect.unreachable()
      const transaction = { ...scoredJson(subject, 0), payments, beneficiary, ...alert, ...stored }
      labels = [...labels, { hash: transaction.hash, label: verdict, labelledAtMs: 0, transaction }]
      return { alert, lesson: lessonsOf(labels).at(-1)?.text }
    }
    return { treasury, label }
  }

  test.each([
    ['of a signer', {}, {}],
    ['of a module', { sender: addressFrom('keeper') }, {}],
    ['that 0.6.0 stored without its payments', {}, { payments: undefined }],
  ])('`attack` on a quiet payment %s keeps it out of the record', async (_, call, stored) => {
    const { treasury, label } = labelling()
    const pay = (name: string, amount: number) => [move(safe, addressFrom(name), amount)]
    await pagedOf(treasury, pay('a', 280_000), pay('b', 280_000))
    for (const name of ['c', 'd']) {
      const { alert } = await label('attack', { logs: pay(name, 504_000), ...call }, stored)
      expect(alert?.limit).toBeUndefined()
    }
    expect((await treasury.pages(stepsOf(pay('e', 950_000))))[0]?.limit).toMatchObject({ amount: 560_000 })
  })

  test.each<[string, Logs, string[]]>([
    ['a deposit for the thief', [move(safe, pool, 4e5), move(zero, thief, 4e5, other), ran(pool)], [thief]],
    ['a theft beside a deposit', [...business.depositForSeparateShares(8e5, pool), move(safe, thief, 4e5)], [thief]],
    ['a swap for an unknown recipient', swapForCoins(4e5), []],
  ])('`attack` on %s tracks neither pool nor router', async (_, logs, tracked) => {
    const { lesson } = await labelling().label('attack', { logs })
    expect(lesson?.match(/0x[0-9a-f]{40}/g) ?? []).toEqual(tracked)
  })

  test('`attack` on many days leaves the record of the ordinary ones', async () => {
    const { treasury, label } = labelling()
    await pagedOf(treasury, [move(safe, pool, 5e4)], [move(safe, other, 5e4)])
    for (let day = 0; day < 20; day++) await label('attack', { logs: [move(safe, addressFrom(`thief ${day}`), 4e5)] })
    expect((await treasury.pages(stepsOf([move(safe, thief, 4e5)])))[0]?.limit).toMatchObject({ amount: 100_000 })
  })

  test('`benign` on a deposit covers further deposits, and no gift to the pool', async () => {
    const { treasury, label } = labelling()
    const { lesson } = await label('benign', { logs: business.deposit(2e5) })
    expect(lesson).toContain(`up to 600,000 USD a day in exchange for ${pool}`)
    expect(await pagedOf(treasury, business.deposit(5.5e5), [move(safe, pool, 5.5e5)])).toEqual([false, true])
  })
})

test('on a chain that is ahead of the clock, the status and predictions use the time of the chain', async () => {
  const treasury = new Treasury()
  const pay = (name: string) => [move(safe, addressFrom(name), 1e5)]
  const { timestampSeconds } = treasury.execute({ logs: [] })
  await pagedOf(treasury, pay('a'), pay('b'), business.unstake(1))
  expect(treasury.pipeline.limitsAt(Number(timestampSeconds), undefined)[0]?.limits).toMatchObject([{ amount: 2e5 }])
  const transaction = { ...treasury.execute({ logs: pay('c') }), timestampSeconds }
  expect(treasury.pipeline.preview({ transaction })).toMatchObject({ alert: undefined, lacksRecord: false })
})

test('until a wallet has a record, a prediction compares each payment alone with the floor', async () => {
  const treasury = new Treasury()
  const withdrawal = (index: number, amount = 3_000) => ({
    logs: [move(safe, addressFrom(`customer ${index}`), amount)],
    afterSeconds: 60,
  })
  const predict = (amount: number) =>
    treasury.pipeline.preview({ transaction: treasury.execute(withdrawal(-1, amount)) })
  for (let index = 0; index < 100; index++) treasury.pipeline.seed(treasury.execute(withdrawal(index)), false)
  expect(predict(3_000)).toMatchObject({ alert: undefined, lacksRecord: true })
  expect(predict(10_000).alert).toMatchObject({
    severity: 'high',
    explanation: expect.stringContaining('no record yet'),
  })
  await treasury.pages([1, 2].map((day) => ({ ...withdrawal(100 + day), afterSeconds: 86_400 })))
  expect(predict(3_000).lacksRecord).toBe(false)
})

test('a history of 0.6.0 keeps its limit and its counterparties, and tells a position from spam', async () => {
  // That version has read the same past.
  const past = [...payroll, ...stepsOf(business.deposit(7e5)), { logs: [move(thief, safe, 5e5, spam)], sender: thief }]
  const treasury = new Treasury({ balances: { [usd]: 3e6 } })
  for (const step of past) treasury.execute(step)
  treasury.pipeline.restore(readFileSync(new URL('../fixtures/treasury-0.6.0.bin', import.meta.url)))
  const take = (token: string, amount: number) => ({
    logs: [move(safe, thief, amount, token)],
    sender: addressFrom('used address'),
  })
  const later = [
    take(spam, 5e5),
    take(pool, 7e5),
    ...payroll.slice(0, 1),
    ...stepsOf(business.deposit(7e5), [move(safe, other, 5e4)]),
  ]
  const pages = await treasury.pages(later)
  expect(pages.map((page) => page?.limit !== undefined)).toEqual([false, true, false, false, true])
})
