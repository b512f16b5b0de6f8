import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  business,
  ether,
  etherUsd,
  gov,
  move,
  moveUnit,
  ran,
  type Step,
  safe,
  Treasury,
  thief,
  usd,
  zero,
} from '../../../testing/treasury.ts'
import { addressFrom } from '../../../testing/wallet-chain.ts'

const daySeconds = 86_400
const runs = { numRuns: generatedInputs(100) }
const [pool, fake, router] = ['pool', 'token of the thief', 'router'].map(addressFrom) as [string, string, string]
const pair = addressFrom('pair')
const between = (min: number, max: number) => fc.noBias(fc.integer({ min, max }))

/** The ways to give a thief some dollars. */
const thefts = {
  plainly: (amount: number) => [move(safe, thief, amount)],
  'through a router': (amount: number) => [move(safe, router, amount), move(router, thief, amount), ran(router)],
  'for dust': (amount: number) => [move(safe, thief, amount), move(thief, safe, 1, addressFrom('DAI')), ran(thief)],
  'for dust of known shares': (amount: number) => [move(safe, thief, amount), move(thief, safe, 1, pool), ran(thief)],
  'for a token of its own': (amount: number) => [
    move(safe, thief, amount),
    move(thief, safe, amount, fake),
    ran(thief),
  ],
  'for a token that it mints': (amount: number) => [move(safe, thief, amount), move(zero, safe, amount, thief)],
  // The thief takes the surplus out with `skim`, in a transaction that does not name the Safe.
  'through a pair, for dust of its shares': (amount: number) => [
    move(safe, pair, amount + 2),
    move(zero, safe, 1, pair),
    ran(pair),
  ],
  'through a pair, which it skims at once': (amount: number) => [
    move(safe, pair, amount + 2),
    move(zero, safe, 1, pair),
    move(pair, thief, amount),
    ran(pair),
  ],
  'as the beneficiary of a deposit': (amount: number) => [
    move(safe, pool, amount),
    move(zero, thief, amount, pool),
    ran(pool),
  ],
  'as the main beneficiary': (amount: number) => [
    move(safe, pool, amount + 1),
    move(zero, thief, amount, pool),
    move(zero, safe, 1, pool),
    move(pool, safe, amount, fake),
    ran(pool),
  ],
}

function actionFrom<Name extends string>(
  actions: Record<Name, (amount: number) => Step['logs']>,
  amounts: fc.Arbitrary<number>,
) {
  const names = Object.keys(actions) as Name[]
  // Failures print only the name and the amount.
  return fc
    .record({ name: fc.constantFrom(...names), amount: amounts })
    .map((one) => ({ ...one, logs: () => actions[one.name](one.amount) }))
}

const anyTheft = actionFrom(thefts, between(10_000, 600_000))
const anyBusiness = actionFrom(business, between(1_000, 900_000))
const anyBalances = fc.option(fc.record({ [usd]: between(3e6, 6e6), [gov]: between(1e6, 1e7) }), { nil: undefined })
const anyPayrolls = fc
  .array(between(1_000, 20_000), { maxLength: 4 })
  .map((wages) =>
    wages.map(
      (wage, day): Step => ({ logs: [1, 2, 3].map((one) => move(safe, addressFrom(`staff ${day} ${one}`), wage)) }),
    ),
  )

async function lastPage(options: ConstructorParameters<typeof Treasury>[0], steps: readonly Step[]) {
  return (await new Treasury(options).pages(steps)).at(-1)
}

test('a theft that pages alone also pages in one batch with any ordinary business, and the page lists it', async () => {
  const batch = fc.array(anyBusiness, { maxLength: 2 })
  const anyLimit = fc.constantFrom(undefined, undefined, 0, 50_000)
  const inputs = fc.record({
    payrolls: anyPayrolls,
    balances: anyBalances,
    dailyLimit: anyLimit,
    theft: anyTheft,
    before: batch,
    after: batch,
  })
  const property = fc.asyncProperty(inputs, async ({ payrolls, theft, before, after, ...options }) => {
    // The business is as usual as it can be: it has been done before, in the same size.
    const past = [...payrolls, ...[...before, ...after].map(({ logs }) => ({ logs: logs() }))]
    fc.pre((await lastPage(options, [...past, { logs: theft.logs() }])) !== undefined)
    const logs = [...before, theft, ...after].flatMap((one) => one.logs())
    const page = await lastPage(options, [...past, { logs }])
    expect(page?.payments?.map(({ to }) => to)).toContain(
      theft.name === 'through a pair, for dust of its shares' ? pair : thief,
    )
  })
  await fc.assert(property, runs)
})

test('ordinary exchanges in the history never raise what a stranger may get for nothing', async () => {
  const { deposit, depositForSeparateShares, swapThroughUnpriced } = business
  const dearSwap = (amount: number) => business.swap(amount, addressFrom(`pool ${amount}`), 5_000)
  const otherDeposit = (amount: number) => deposit(amount, addressFrom(`vault ${amount}`))
  const depositIntoPair = (amount: number) => deposit(amount, pair)
  const exchanges = { deposit, depositForSeparateShares, swapThroughUnpriced, dearSwap, otherDeposit, depositIntoPair }
  const anyExchanges = fc.array(fc.tuple(actionFrom(exchanges, between(100_000, 500_000)), fc.boolean()), {
    minLength: 2,
    maxLength: 5,
  })
  const inputs = fc.record({ payrolls: anyPayrolls, balances: anyBalances, exchanges: anyExchanges, theft: anyTheft })
  const property = fc.asyncProperty(inputs, async ({ payrolls, balances, exchanges, theft }) => {
    const stolen = { logs: theft.logs() }
    fc.pre((await lastPage({ balances }, [...payrolls, stolen])) !== undefined)
    const trades = exchanges.map(([{ logs }, isBySolver]) =>
      isBySolver ? { logs: logs(), sender: addressFrom('solver') } : { logs: logs() },
    )
    expect(await lastPage({ balances }, [...payrolls, ...trades, stolen])).toBeDefined()
  })
  await fc.assert(property, runs)
})

test('deposits at a drifting share price are quiet, and neither they nor small ones for dust hide a later theft', async () => {
  const deposit = (amount: number, price: number, etherShare: number): Step => ({
    logs: [
      move(safe, pair, Math.round(amount * (1 - etherShare))),
      move(safe, pair, Math.round((amount * etherShare) / etherUsd), ether),
      move(zero, safe, Math.round(amount / price), pair),
      ran(pair),
    ],
  })
  const anyDeposit = fc.record({
    amount: between(200_000, 300_000),
    risePercent: between(-10, 7),
    etherShare: fc.constantFrom(0, 0.5, 1),
  })
  const inputs = fc.record({
    deposits: fc.array(anyDeposit, { minLength: 2, maxLength: 12 }),
    decoys: fc.array(between(100, 9_000), { maxLength: 5 }),
    stolen: between(10_100, 400_000),
  })
  const property = fc.asyncProperty(inputs, async ({ deposits, decoys, stolen }) => {
    const treasury = new Treasury()
    let price = 1
    const steps = deposits.map(({ amount, risePercent, etherShare }) => {
      price *= 1 + risePercent / 100
      return deposit(amount, price, etherShare)
    })
    expect((await treasury.pages(steps)).slice(1).filter(Boolean)).toEqual([])
    await treasury.pages(decoys.map((amount) => deposit(amount, amount / 100, 0)))
    const logs = thefts['through a pair, for dust of its shares'](stolen)
    expect((await treasury.pages([{ logs }]))[0]).toBeDefined()
  })
  await fc.assert(property, runs)
})

test('the loss of an asset that the party asked for pages, even if more of it came unasked', async () => {
  const arrivals = {
    deposit: (amount: number): Step => ({ logs: business.deposit(amount) }),
    'purchase through a solver': (amount: number): Step => ({
      logs: business.deposit(amount),
      sender: addressFrom('solver'),
    }),
    claim: (amount: number): Step => ({ logs: [move(addressFrom('farm'), safe, amount, pool)] }),
  }
  const inputs = fc.record({
    arrival: fc.constantFrom(...(Object.keys(arrivals) as (keyof typeof arrivals)[])),
    amount: between(20_000, 900_000),
    unasked: fc.constantFrom(0, 1, 5e6),
    dailyLimit: fc.constantFrom(undefined, 0),
    disguise: fc.constantFrom([], [move(thief, safe, 1)], [move(thief, safe, 1e6, fake)]),
  })
  const property = fc.asyncProperty(inputs, async ({ arrival, amount, unasked, dailyLimit, disguise }) => {
    const past = [{ logs: [move(thief, safe, unasked, pool)], sender: thief }, arrivals[arrival](amount)]
    const theft = {
      logs: [move(safe, thief, amount + unasked, pool), ...disguise],
      sender: addressFrom('used address'),
    }
    const options = { dailyLimit, balances: { [usd]: 3e6 } }
    expect(await lastPage(options, [...past, theft])).toBeDefined()
  })
  await fc.assert(property, runs)
})

test('with a set limit, any 24 hours whose payments exceed it contain a page', async () => {
  const position = addressFrom('positions')
  const ways = {
    ...thefts,
    // It returns a dollar, which would blur the sum.
    'for dust': (amount: number) => thefts['for dust'](amount + 1),
    'after unstaking': (amount: number) => [...business.unstake(amount), move(safe, thief, amount)],
    'for a position': (amount: number) => [move(safe, pool, amount), moveUnit(zero, safe, amount, position)],
    deposit: business.deposit,
  }
  const anyPayment = fc.record({
    action: actionFrom(ways, fc.oneof({ arbitrary: between(1_000, 9_000), weight: 8 }, between(10_000, 1e6))),
    afterSeconds: fc.oneof(between(12, 3_600), between(12, daySeconds), between(daySeconds - 3_600, daySeconds)),
  })
  const anyLimit = fc.constantFrom<number | Record<string, number>>(10_000, { USD: 10_000 })
  const anyPayments = fc.array(anyPayment, { minLength: 10, maxLength: 30 })
  const property = fc.asyncProperty(anyLimit, anyPayments, async (dailyLimit, payments) => {
    const steps = payments.map(({ action, afterSeconds }) => ({ logs: action.logs(), afterSeconds }))
    const pages = await new Treasury({ dailyLimit }).pages(steps)
    for (let first = 0; first < payments.length; first++) {
      let [total, seconds] = [0, 0]
      for (const [offset, { action, afterSeconds }] of payments.slice(first).entries()) {
        seconds += offset === 0 ? 0 : afterSeconds
        if (seconds >= daySeconds || pages[first + offset] !== undefined) break
        total += action.amount
        expect(total, `payments ${first} to ${first + offset}`).toBeLessThanOrEqual(10_000)
      }
    }
  })
  await fc.assert(property, runs)
})
