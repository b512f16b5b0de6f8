import { afterEach, expect, test, vi } from 'vitest'
import { SimulatedOperator } from '../../testing/simulated-operator.ts'
import { ClearedRun } from '../run/cleared-run.ts'
import { failoverRule } from './failover-rule.ts'
import { rules } from './rules.ts'

const seeds = Number(process.env['SIMULATION_SEEDS'] ?? 200)
const seedsPerTest = 200
const firstSeeds = Array.from({ length: Math.ceil(seeds / seedsPerTest) }, (_, part) => part * seedsPerTest + 1)

/** Plays seeds until one breaks a promise. */
async function firstViolation(first: number, logs: string[] = []) {
  for (let seed = first; seed < first + seedsPerTest; seed++) {
    const operator = new SimulatedOperator(seed)
    const [violation] = await operator.play(6)
    if (violation !== undefined) return { seed, violation, log: operator.log }
    logs.push(...operator.log.slice(1))
  }
  return undefined
}

afterEach(() => vi.restoreAllMocks())

test.each(firstSeeds)(
  'from seed %i on, no key runs twice, no vote is older, and no only copy is gone',
  async (first) => {
    const logs: string[] = []
    expect(await firstViolation(first, logs)).toBeUndefined()
    // A checker that refuses everything would keep these promises too.
    const ends = Map.groupBy(logs, (line) => line.replace(/[ :].*: |: /, ' '))
    expect(ends.get('deploy deployed')?.length).toBeGreaterThan(seedsPerTest / 4)
    const usual = [
      'deploy rolled-back',
      'deploy killed',
      'rollback deployed',
      'restart done',
      'stop done',
      'restore done',
      'failover deployed',
    ]
    expect([...ends.keys()]).toEqual(expect.arrayContaining(usual))
  },
)

test.each(['still-running', 'shared-key', 'stopped-key', 'older-votes'] as const)(
  'the simulation finds a violation without the rule %s',
  async (name) => {
    vi.spyOn(rules, name).mockReturnValue([])
    expect(await firstViolation(1)).toBeDefined()
  },
)

test('the simulation finds a violation if an expired or failed removal counts as an end', async () => {
  vi.spyOn(ClearedRun.prototype, 'whyHeld').mockReturnValue(undefined)
  vi.spyOn(ClearedRun.prototype, 'isRequired').mockReturnValue(false)
  expect(await firstViolation(1)).toMatchObject({ violation: expect.stringContaining('runs twice') })
})

test('the simulation finds a violation without the rule for failovers', async () => {
  vi.spyOn(failoverRule, 'riskOf').mockReturnValue(undefined)
  expect((await firstViolation(1))?.log.at(-1)).toMatch(/^failover/)
})
