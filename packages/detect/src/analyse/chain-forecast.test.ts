import { expect, test } from 'vitest'
import { seededRandom } from '../models/random.ts'
import { readSnapshot } from '../store/snapshot.ts'
import { State } from '../store/state.ts'
import { ChainForecast } from './chain-forecast.ts'
import { chainEventOf } from './history/chain-event.ts'

const hour = 3_600
const day = 24 * hour
const startSeconds = Date.UTC(2026, 0, 5, 3) / 1000

interface SimulatedBlock {
  readonly number: number
  readonly atSeconds: number
  readonly transactions: number
  readonly gwei: number
  readonly isBlockAssumed?: boolean
}

interface Conditions {
  /**
   * Mean block time. Intervals are exponentially distributed, as with proof of work, or constant on a regular chain.
   */
  readonly blockSeconds?: number
  readonly perSecond?: number
  readonly gwei?: number
}

/** Simulates a chain whose volume and fees have a daily cycle. */
function* simulateChain(options: {
  readonly seed: number
  readonly seconds: number
  readonly isRegular?: boolean
  readonly conditionsAt?: (seconds: number) => Conditions
}): Generator<SimulatedBlock> {
  const { seed, seconds, isRegular = false, conditionsAt = (): Conditions => ({}) } = options
  const random = seededRandom({ seed, stream: 0 })
  const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random())
  let elapsed = 0
  let pressure = 0
  for (let number = 1; elapsed < seconds; number++) {
    const { blockSeconds = 12, perSecond = 1, gwei = 20 } = conditionsAt(elapsed)
    const interval = isRegular ? blockSeconds : -blockSeconds * Math.log(1 - random())
    elapsed += interval
    // Demand drifts away from its daily cycle for hours.
    pressure = 0.995 * pressure + 0.03 * normal()
    const course = 1 + 0.3 * Math.sin((2 * Math.PI * elapsed) / day)
    const expected = perSecond * interval * course
    const transactions = Math.max(0, Math.round(expected + Math.sqrt(expected) * normal()))
    yield {
      number,
      atSeconds: startSeconds + Math.round(elapsed),
      transactions,
      gwei: gwei * course * Math.exp(pressure + 0.1 * normal()),
    }
  }
}

function eventOf({ number, atSeconds, gwei, isBlockAssumed }: SimulatedBlock) {
  return chainEventOf({
    transaction: {
      hash: '0x1',
      from: `0x${'1'.repeat(40)}`,
      to: `0x${'2'.repeat(40)}`,
      valueWei: 1n,
      gas: 21_000n,
      gasPriceWei: BigInt(Math.round(gwei * 1e9)),
      blockNumber: BigInt(number),
      isBlockAssumed,
      timestampSeconds: BigInt(atSeconds),
    },
  })
}

interface Episode {
  readonly afterSeconds: number
  readonly explanation: string
}

class Watch {
  readonly state = new State()
  readonly #forecast = new ChainForecast({ state: this.state, alertsPerDay: 50 })
  readonly #episodes = new Map<string, Episode>()

  /** Adds blocks. Returns the episodes detected in them, each with the time since the start of the chain. */
  add(blocks: Iterable<SimulatedBlock>): Episode[] {
    const before = this.#episodes.size
    for (const block of blocks) {
      this.state.enter(block.number)
      const event = eventOf(block)
      for (let count = 0; count < block.transactions; count++) {
        const deviation = this.#forecast.add(event)
        const episode = `${deviation?.detector} ${deviation?.actor.head}`
        if (deviation === undefined || this.#episodes.has(episode)) continue
        this.#episodes.set(episode, {
          afterSeconds: block.atSeconds - startSeconds,
          explanation: deviation.explain(String),
        })
      }
    }
    return [...this.#episodes.values()].slice(before)
  }
}

test.each([
  ['irregular', false],
  ['regular', true],
])('an ordinary chain with %s block times raises no alert on most days', (_, isRegular) => {
  const days = 4
  const chain = simulateChain({ seed: 1, seconds: days * day, isRegular, conditionsAt: () => ({ perSecond: 0.3 }) })
  expect(new Watch().add(chain).length).toBeLessThan(days / 2)
})

test.each<[string, Conditions, RegExp]>([
  ['slow blocks', { blockSeconds: 41 }, /^Blocks take 4\d(\.\d)? s since 15:\d\d UTC, expected 1\S+ to 1\S+ s\.$/],
  ['a flood of transactions', { perSecond: 4 }, /^\d+ transactions a minute since 15:\d\d UTC, /],
  ['high fees', { gwei: 400 }, /^The typical gas price is \d+ gwei since 15:\d\d UTC, /],
])('detects %s within eleven minutes, as one episode', (_, changed, explanation) => {
  const startsAt = 12 * hour
  const conditionsAt = (seconds: number) => (seconds > startsAt && seconds < startsAt + 1.5 * hour ? changed : {})
  const chain = simulateChain({ seed: 2, seconds: 18 * hour, isRegular: true, conditionsAt })
  const [episode, ...others] = new Watch().add(chain)
  expect(episode?.explanation).toMatch(explanation)
  expect((episode?.afterSeconds ?? 0) - startsAt).toBeLessThan(660)
  expect(others).toEqual([])
})

test('an export without block numbers has no block time', () => {
  const conditionsAt = (seconds: number) => (seconds > 12 * hour ? { blockSeconds: 41 } : {})
  const chain = simulateChain({ seed: 2, seconds: 13 * hour, isRegular: true, conditionsAt })
  expect(new Watch().add(Array.from(chain, (block) => ({ ...block, isBlockAssumed: true })))).toEqual([])
})

test('missing blocks and wrong timestamps are not deviations', () => {
  const blocks = [...simulateChain({ seed: 3, seconds: 18 * hour })]
  const middle = blocks.length >> 1
  const missing = blocks.toSpliced(middle, 200)
  expect(new Watch().add(missing)).toEqual([])
  for (const wrongBy of [-5 * hour, 5 * hour]) {
    const wrong = blocks.map((block, index) =>
      index === middle ? { ...block, transactions: 1, atSeconds: block.atSeconds + wrongBy } : block,
    )
    expect(new Watch().add(wrong)).toEqual([])
  }
})

test('gives the same results after a reorganisation and a restart', () => {
  const conditionsAt = (seconds: number) => (seconds > 12 * hour ? { blockSeconds: 60 } : {})
  const blocks = [...simulateChain({ seed: 4, seconds: 13 * hour, conditionsAt })]
  const expected = new Watch().add(blocks)
  expect(expected).not.toEqual([])
  const split = blocks.findIndex(({ atSeconds }) => atSeconds > startSeconds + 11.9 * hour)
  const before = new Watch()
  before.add(blocks.slice(0, split))
  const fork = blocks
    .slice(split, split + 60)
    .map((block, index) => ({ ...block, atSeconds: block.atSeconds + 90 * index }))
  expect(before.add(fork)).not.toEqual([])
  before.state.revertTo((blocks[split]?.number ?? 0) - 1)
  const after = new Watch()
  after.state.restore(readSnapshot(before.state.snapshot()))
  expect(after.add(blocks.slice(split))).toEqual(expected)
})
