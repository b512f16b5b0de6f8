import { type ConsensusRules, consensusRulesSchema } from '@windlass/interfaces/consensus-rules'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type DifficultyParent, difficultyOfHexDigits, nextDifficulty } from './engine.ts'

function rulesWith(changed: Partial<ConsensusRules>): ConsensusRules {
  return consensusRulesSchema.parse(changed)
}

/** Returns the difficulty after a parent whose block time was `gapSeconds`. */
function after(options: { rules: ConsensusRules; difficulty: bigint; gapSeconds: bigint; height?: bigint }): bigint {
  const parent = {
    number: options.height ?? 100n,
    difficulty: options.difficulty,
    timestamp: 1000n + options.gapSeconds,
  }
  return nextDifficulty(options.rules, parent, 1000n)
}

interface SimulatedBlock extends DifficultyParent {
  /** Exact time, which the header rounds down. */
  readonly foundAtSeconds: number
}

/** Simulates mining with a variable hash rate and random block times. Headers contain whole seconds, as in reality. */
function simulate(options: {
  readonly rules: ConsensusRules
  readonly blocks: number
  readonly hashesPerSecond: (seconds: number) => number
}): readonly SimulatedBlock[] {
  const { rules, hashesPerSecond } = options
  const random = seededRandom(7)
  const chain: SimulatedBlock[] = [
    {
      number: 0n,
      difficulty: difficultyOfHexDigits(rules.initialDifficultyHexDigits),
      timestamp: 0n,
      foundAtSeconds: 1e6,
    },
  ]
  while (chain.length <= options.blocks) {
    const parent = chain.at(-1)
    if (!parent) break
    const difficulty = nextDifficulty(rules, parent, chain.at(-2)?.timestamp)
    const seconds = (-Math.log(random()) * Number(difficulty)) / hashesPerSecond(parent.foundAtSeconds)
    const foundAtSeconds = parent.foundAtSeconds + seconds
    chain.push({
      number: parent.number + 1n,
      difficulty,
      timestamp: BigInt(Math.floor(foundAtSeconds)),
      foundAtSeconds,
    })
  }
  return chain
}

function meanBlockTime(blocks: readonly SimulatedBlock[]): number {
  return ((blocks.at(-1)?.foundAtSeconds ?? 0) - (blocks[0]?.foundAtSeconds ?? 0)) / (blocks.length - 1)
}

function seededRandom(seed: number): () => number {
  let state = seed
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return (state + 0.5) / 2 ** 32
  }
}

describe('the difficulty adjustment', () => {
  const rules = rulesWith({ blockTimeSeconds: 2 })

  test('keeps the difficulty after a block that took exactly the block time', () => {
    expect(after({ rules, difficulty: 300_000n, gapSeconds: 2n })).toBe(300_000n)
  })

  test('halves or doubles it after 24 blocks that are together 24 block times late or early', () => {
    let late = 1_000_000n
    let early = 1_000_000n
    for (let i = 0; i < 24; i++) {
      late = after({ rules, difficulty: late, gapSeconds: 4n })
      early = after({ rules, difficulty: early, gapSeconds: 0n })
    }
    expect(Number(late) / 500_000).toBeCloseTo(1, 2)
    expect(Number(early) / 2_000_000).toBeCloseTo(1, 2)
  })

  test('counts a pause as at most ten block times', () => {
    const tenBlockTimes = after({ rules, difficulty: 300_000n, gapSeconds: 20n })
    expect(after({ rules, difficulty: 300_000n, gapSeconds: 86_400n })).toBe(tenBlockTimes)
    expect(Number(tenBlockTimes)).toBeGreaterThan(300_000 * 0.75)
  })

  test('never falls below the minimum, and rises from it by at least one', () => {
    const low = rulesWith({ blockTimeSeconds: 2, minimumDifficultyHexDigits: 1 })
    expect(after({ rules: low, difficulty: 16n, gapSeconds: 60n })).toBe(16n)
    expect(after({ rules: low, difficulty: 16n, gapSeconds: 1n })).toBe(17n)
  })

  test('starts with the initial difficulty regardless of the age of genesis', () => {
    const genesis = { number: 0n, difficulty: 65_536n, timestamp: 0n }
    const first = { number: 1n, difficulty: 65_536n, timestamp: 1_000_000_000n }
    expect(nextDifficulty(rules, genesis, undefined)).toBe(65_536n)
    expect(nextDifficulty(rules, first, 0n)).toBe(65_536n)
  })

  test('applies an upgrade from its height on', () => {
    const upgraded = rulesWith({
      blockTimeSeconds: 2,
      upgrades: [{ height: 50, minimumDifficultyHexDigits: 5, blockTimeSeconds: 4 }],
    })
    expect(after({ rules: upgraded, difficulty: 65_536n, gapSeconds: 2n, height: 48n })).toBe(65_536n)
    expect(after({ rules: upgraded, difficulty: 65_536n, gapSeconds: 2n, height: 49n })).toBe(16n ** 5n)
    expect(after({ rules: upgraded, difficulty: 2_000_000n, gapSeconds: 4n, height: 49n })).toBe(2_000_000n)
  })

  test('corrects every error, by at most a quarter per block', () => {
    const difficulties = fc.bigInt({ min: 1000n, max: 2n ** 80n })
    fc.assert(
      fc.property(difficulties, fc.bigInt({ min: 0n, max: 10n ** 6n }), (difficulty, gapSeconds) => {
        const next = after({ rules, difficulty, gapSeconds })
        if (gapSeconds < 2n) expect(next).toBeGreaterThan(difficulty)
        if (gapSeconds > 2n) expect(next).toBeLessThan(difficulty)
        expect(next * 4n).toBeGreaterThanOrEqual(difficulty * 3n)
        expect(next * 4n).toBeLessThanOrEqual(difficulty * 5n)
      }),
    )
  })
})

describe('a simulated network', () => {
  test('keeps a block time of 2 s with timestamps in whole seconds', () => {
    const rules = rulesWith({ blockTimeSeconds: 2 })
    const chain = simulate({ rules, blocks: 6000, hashesPerSecond: () => 150_000 })
    expect(meanBlockTime(chain.slice(500))).toBeCloseTo(2, 1)
  })

  test('keeps a block time of 0.5 s', () => {
    const rules = rulesWith({ blockTimeSeconds: 0.5 })
    const chain = simulate({ rules, blocks: 6000, hashesPerSecond: () => 150_000 })
    expect(meanBlockTime(chain.slice(500))).toBeCloseTo(0.5, 1)
  })

  test('recovers its block time within five minutes of losing two of three nodes', () => {
    const rules = rulesWith({ blockTimeSeconds: 2 })
    const lostAtSeconds = 1e6 + 2000
    const chain = simulate({
      rules,
      blocks: 3000,
      hashesPerSecond: (seconds) => (seconds < lostAtSeconds ? 150_000 : 50_000),
    })
    const settled = chain.filter((block) => block.foundAtSeconds > lostAtSeconds + 300)
    expect(meanBlockTime(settled.slice(0, 300))).toBeGreaterThan(1.7)
    expect(meanBlockTime(settled.slice(0, 300))).toBeLessThan(2.3)
  })
})
