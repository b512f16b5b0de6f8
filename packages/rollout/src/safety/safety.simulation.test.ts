import { testSeed } from '@windlass/interfaces/testing/generated-inputs'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { mistakes, type RiskKind } from '../../testing/simulated-mistakes.ts'
import { SimulatedOperator } from '../../testing/simulated-operator.ts'
import { ClearedRun } from '../run/cleared-run.ts'
import { quorumRecheck } from '../run/replacement-decision.ts'
import { failoverRule } from './failover-rule.ts'
import { rules } from './rules.ts'
import { stopRules } from './stop-rules.ts'

const seeds = Number(process.env['SIMULATION_SEEDS'] ?? 200)
const seedsPerTest = 200
const firstSeed = (testSeed() - 1) * seeds + 1
const firstSeeds = Array.from({ length: Math.ceil(seeds / seedsPerTest) }, (_, part) => firstSeed + part * seedsPerTest)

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

describe.each(Object.keys(mistakes) as RiskKind[])('the mistake that risks %s', (kind) => {
  async function commit(seed: number, hasFaults: boolean) {
    const operator = new SimulatedOperator(seed)
    const [violation] = await operator.commit(mistakes[kind], { hasFaults })
    return violation && { seed, violation, log: operator.log }
  }

  // Without faults, the course of a seed does not depend on the number of calls that a command makes.
  test('does damage only if that rule is switched off', async () => {
    expect(await commit(1, false)).toBeUndefined()
    const table: Record<string, (...values: never[]) => unknown> = kind in rules ? rules : stopRules
    vi.spyOn(table, kind).mockReturnValue([])
    // The runner asks for the quorum a second time.
    if (kind === 'lost-quorum') vi.spyOn(quorumRecheck, 'needOf').mockResolvedValue(undefined)
    expect(await commit(1, false)).toBeDefined()
  })

  test('does no damage if commands fail or are killed', async () => {
    const plays = kind in rules ? 4 : 20
    for (let seed = 1; seed <= plays; seed++) expect(await commit(seed, true)).toBeUndefined()
  })
})

test('the runner keeps the quorum even if the checker has seen no risk', async () => {
  vi.spyOn(stopRules, 'lost-quorum').mockReturnValue([])
  for (let seed = 1; seed <= 5; seed++)
    expect(await new SimulatedOperator(seed).commit(mistakes['lost-quorum'], { hasFaults: false })).toEqual([])
})

test('the simulation finds a violation if an expired or failed removal counts as an end', async () => {
  vi.spyOn(ClearedRun.prototype, 'whyHeld').mockReturnValue(undefined)
  vi.spyOn(ClearedRun.prototype, 'isRequired').mockReturnValue(false)
  expect(await firstViolation(1)).toMatchObject({ violation: expect.stringContaining('runs twice') })
})

test('the simulation finds a violation without the rule for failovers', async () => {
  vi.spyOn(failoverRule, 'riskOf').mockReturnValue(undefined)
  expect((await firstViolation(1))?.log.at(-1)).toMatch(/^failover/)
})
