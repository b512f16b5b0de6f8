import { readFileSync } from 'node:fs'
import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { Exchange, isPage, type Transfer, withdrawals } from '../../../testing/exchange.ts'
import { addressFrom } from '../../../testing/wallet-chain.ts'
import type { OwnEntry } from '../own-addresses.ts'

const runs = { numRuns: generatedInputs(30) }
const between = (min: number, max: number) => fc.noBias(fc.integer({ min, max }))
const entry = (name: string, keys = [name], dailyLimit?: number): OwnEntry => ({
  name,
  address: keys.map(addressFrom),
  dailyLimit,
})
const inOrder = (transfers: readonly Transfer[]) => transfers.toSorted((one, other) => one.day - other.day)

/** Twice the 23,400 dollars of an ordinary day. */
const learnedUsd = 46_800
const floorUsd = 10_000

/** Returns an exchange whose hot wallet has done ten ordinary days. */
function afterTenDays(own = [entry('hot')], more: readonly Transfer[] = []): Exchange {
  const exchange = new Exchange(own)
  exchange.fund('hot', 1e9)
  exchange.pages(inOrder([...withdrawals('hot', [0, 10]), ...more]))
  return exchange
}

/** Returns the transfers before the first page. */
function silentPart(exchange: Exchange, transfers: readonly Transfer[]): readonly Transfer[] {
  const first = transfers.findIndex((transfer) => isPage(exchange.analyze(transfer)))
  return first < 0 ? transfers : transfers.slice(0, first)
}

describe('silent days', () => {
  test('raise nothing for a week, whether the recipients got dust long before or keep changing', () => {
    const inputs = fc.record({
      recipients: between(1, 5),
      areChanging: fc.boolean(),
      dustUsd: between(0, 5),
      firstUsd: between(1_000, 9_000),
      growthPercent: between(30, 100),
    })
    const property = fc.property(inputs, ({ recipients, areChanging, dustUsd, firstUsd, growthPercent }) => {
      const thieves = Array.from({ length: recipients }, (_, index) => `thief ${index}`)
      const exchange = afterTenDays(
        undefined,
        thieves.map((to) => ({ day: 0.9, from: 'hot', to, usd: dustUsd })),
      )
      const thefts = Array.from({ length: 7 }, (_, day) =>
        thieves.map((thief) => ({
          day: 10.5 + 1.001 * day,
          from: 'hot',
          to: areChanging ? `${thief} ${day}` : thief,
          usd: Math.round(firstUsd * (1 + growthPercent / 100) ** day),
        })),
      )
      for (const day of Map.groupBy(silentPart(exchange, thefts.flat()), ({ day }) => day).values()) {
        expect(day.reduce((sum, { usd }) => sum + usd - 2 * dustUsd, 0)).toBeLessThan(learnedUsd)
        expect((day[0]?.usd ?? 0) - 2 * dustUsd).toBeLessThan(5 * 3_600)
      }
    })
    fc.assert(property, runs)
  })

  test('keep up with a business that grows by 30 % a week', () => {
    const inputs = fc.array(between(90, 110), { minLength: 42, maxLength: 42 })
    const property = fc.property(inputs, (percents) => {
      const exchange = new Exchange([entry('hot')])
      exchange.fund('hot', 1e9)
      const days = percents.flatMap((percent, day) => {
        const scale = (percent / 100) * 1.3 ** (day / 7)
        const sweep = { day: day + 0.9, from: 'hot', to: 'custodian', usd: 100_000 * scale }
        return [...withdrawals('hot', [day, day + 1], 300 * scale), sweep]
      })
      exchange.pages(days.filter(({ day }) => day < 3))
      expect(exchange.pages(days.filter(({ day }) => day >= 3))).toEqual([])
    })
    fc.assert(property, { numRuns: generatedInputs(10) })
  })

  test('count after a week, or once they are labelled', () => {
    const doubled = () => {
      const exchange = afterTenDays()
      const days = withdrawals('hot', [10, 12], 500).map((transfer) => exchange.analyze(transfer))
      return { exchange, ofEachDay: days.filter((_, index) => index % 12 === 0) }
    }
    expect([12, 17, 18].map((day) => doubled().exchange.limitsOn(day)[0])).toEqual([learnedUsd, learnedUsd, 78_000])
    const { exchange, ofEachDay } = doubled()
    exchange.label('benign', ofEachDay)
    expect(exchange.limitsOn(12)).toEqual([78_000])
  })

  test('count at once in the first week of a wallet that is listed later', () => {
    const exchange = afterTenDays()
    exchange.restart([entry('hot'), entry('second')])
    exchange.fund('second', 1e9)
    exchange.pages(withdrawals('second', [10, 12]))
    expect(exchange.limitsOn(12)).toEqual([learnedUsd, learnedUsd])
  })

  test('of a history of 0.7.0 keep what they had raised, and its payer can get a new key', () => {
    // That version has read ten ordinary days, and then two with 39,000 dollars, and 15,000 for a partner on day 10.
    const exchange = new Exchange([])
    exchange.restart(
      [entry('renamed', ['new', 'hot'])],
      readFileSync(new URL('../fixtures/limits-0.7.0.bin', import.meta.url)),
    )
    exchange.fund('new', 1e9)
    expect(exchange.limitsOn(12)).toEqual([78_000])
    const { subject } = exchange.pipeline.preview(exchange.subjectOf({ day: 12.5, from: 'new', to: 'one', usd: 500 }))
    expect(subject.payment?.habit).toBeDefined()
    const toPartner = exchange.subjectOf({ day: 12.5, from: 'new', to: 'partner', usd: 55_000 })
    expect(exchange.pipeline.preview(toPartner).alert?.detector).not.toBe('unusual-outflow')
  })
})

describe('own addresses', () => {
  const deposits = Array.from({ length: 20 }, (_, index) => `deposit ${index}`)

  test('let a thief who passes through them take no more than one floor', () => {
    const inputs = fc.record({
      areListed: fc.boolean(),
      preparedUsd: fc.constantFrom(0, 1, 400),
      hops: fc.array(fc.record({ via: fc.constantFrom(...deposits), usd: between(500, 9_500) }), {
        minLength: 5,
        maxLength: 25,
      }),
    })
    const property = fc.property(inputs, ({ areListed, preparedUsd, hops }) => {
      const own = areListed ? [entry('deposits', deposits)] : deposits.map((name) => entry(name))
      // Two small days give each address a record, which must not give it a floor of its own.
      const prepared = [1.5, 2.6].flatMap((day) =>
        deposits.map((from) => ({ day, from, to: `${from} ${day}`, usd: areListed ? preparedUsd / 2 : preparedUsd })),
      )
      const exchange = afterTenDays([entry('hot', ['hot'], 50_000), ...own], prepared)
      const thefts = hops.flatMap(({ via, usd }, index) => [
        { day: 10.5, from: 'hot', to: via, usd },
        { day: 10.5, from: via, to: `thief ${index}`, usd },
      ])
      const stolen = silentPart(exchange, thefts).filter(({ from }) => from !== 'hot')
      expect(stolen.reduce((sum, { usd }) => sum + usd, 0)).toBeLessThan(floorUsd)
    })
    fc.assert(property, runs)
  })

  test('share a total that a label of another wallet does not lower', () => {
    const exchange = afterTenDays([entry('hot'), entry('one'), entry('other')])
    exchange.label('benign', exchange.pages([{ day: 10.5, from: 'hot', to: 'vault', usd: 1e6 }]))
    const pages = exchange.pages(['one', 'other'].map((from) => ({ day: 10.5, from, to: `thief ${from}`, usd: 6_000 })))
    expect(pages.map(({ alert }) => alert?.explanation)).toEqual([expect.stringContaining('without a record share it')])
  })

  test('in a list keep their record and habits through any renaming, and any keys that come and go', () => {
    const anyEdits = fc.array(fc.constantFrom('rename', 'add', 'remove', 'replace', 'retire'), {
      minLength: 1,
      maxLength: 5,
    })
    const property = fc.property(anyEdits, (edits) => {
      const exchange = afterTenDays()
      let [name, keys] = ['hot', ['hot']]
      const retired: OwnEntry[] = []
      for (const [index, edit] of edits.entries()) {
        const [oldest = '', ...younger] = keys
        if (edit === 'rename') name = `name ${index}`
        if (edit === 'add') keys = [`key ${index}`, ...keys].reverse()
        if (edit === 'replace') keys = [`key ${index}`]
        if ((edit === 'remove' || edit === 'retire') && younger.length > 0) keys = younger
        if (edit === 'retire' && younger.length > 0) retired.push(entry(`retired ${index}`, [oldest]))
        exchange.restart([...retired, entry(name, keys)])
        expect(exchange.limitsOn(10 + index)).toEqual([...retired.map(() => floorUsd), learnedUsd])
        const from = keys.at(-1) as string
        exchange.fund(from, 1e6)
        const analyses = withdrawals(from, [10 + index, 11 + index]).map((transfer) => exchange.analyze(transfer))
        expect(analyses.filter((one) => isPage(one) || one.subject.payment?.habit === undefined)).toEqual([])
      }
    })
    fc.assert(property, { numRuns: generatedInputs(20) })
  })

  test('keep the labels of a key that is gone, also in the profiles for other replicas', () => {
    const exchange = afterTenDays()
    exchange.label(
      'attack',
      exchange.pages([10.5, 11.6].map((day) => ({ day, from: 'hot', to: `thief ${day}`, usd: 1e6 }))),
    )
    exchange.restart([entry('hot', ['new'])])
    expect(exchange.limitsOn(20)).toEqual([learnedUsd])
    exchange.restart([entry('hot', ['new'])], exchange.pipeline.extractProfiles().snapshot)
    expect(exchange.limitsOn(20)).toEqual([learnedUsd])
  })
})

describe.each([undefined, 200_000])('a wallet that is refilled, with the set limit %s', (dailyLimit) => {
  /** It holds 20,000 to 32,000 dollars, and pays 48,000 a day. */
  function lean() {
    const exchange = new Exchange([entry('hot', ['hot'], dailyLimit), entry('cold')])
    exchange.fund('hot', 20_000)
    const quarters = Array.from({ length: 40 }, (_, quarter) => [
      { day: quarter / 4, from: 'cold', to: 'hot', usd: 12_000 },
      ...[5_000, 4_000, 3_000].map((usd) => ({ day: quarter / 4 + 0.1, from: 'hot', to: `${quarter} ${usd}`, usd })),
    ]).flat()
    exchange.pages(quarters.filter(({ day }) => day < 2))
    return { exchange, pages: exchange.pages(quarters.filter(({ day }) => day >= 2)) }
  }

  test('does not page for its turnover', () => {
    expect(lean().pages).toEqual([])
  })

  test.each([[[19_000]], [Array(10).fill(1_900)]])('pages once when it is emptied to a new recipient: %j', (parts) => {
    const pages = lean().exchange.pages(parts.map((usd) => ({ day: 10, from: 'hot', to: 'thief', usd })))
    expect(pages.map(({ alert }) => alert?.limit)).toEqual([{ amount: 18_000, unit: 'USDC', origin: 'balance' }])
  })
})

test('a prediction above a learned limit is held after its page, until that is labelled benign', () => {
  const exchange = afterTenDays()
  const pages = exchange.pages([1, 2, 3].map((index) => ({ day: 11, from: 'hot', to: `large ${index}`, usd: 16_000 })))
  const predict = () =>
    exchange.pipeline.preview(exchange.subjectOf({ day: 11, from: 'hot', to: 'next', usd: 100 })).alert
  expect(predict()).toMatchObject({ severity: 'high', limit: { origin: 'record' } })
  exchange.label('benign', pages)
  expect(predict()).toBeUndefined()
})
