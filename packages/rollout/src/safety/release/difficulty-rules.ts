import { CodedError } from '@windlass/errors/coded-error'
import { blockSecondsUnder, describeDifficulty, secondsUntil, slowdownUnder } from '@windlass/facts/block-pace'
import { newestDetails, newestStatus } from '@windlass/facts/chain-facts'
import { type ConsensusRules, rulesAt } from '@windlass/interfaces/consensus-rules'
import { spanText } from '@windlass/interfaces/duration-text'
import { hashRateLimitOf } from '@windlass/stack/chain'
import { outsidePeersOf } from '@windlass/stack/peers'
import { ownChainsOf } from './own-node-rules.ts'
import type { StackRule } from './release-facts.ts'

/** A block time of more than this many times the target needs consent. */
const maxSlowdown = 10

/** States the block time that each newly scheduled difficulty means. */
export const difficultyForecast: StackRule = {
  exempts: ['rollback', 'halt'],
  riskOf: async (facts) => ({ unverified: [], warnings: (await forecasts(facts)).map(({ sentence }) => sentence) }),
}

/** Refuses a minimum difficulty at which the present miners would all but halt the chain. */
export const difficultyRule: StackRule = {
  exempts: ['rollback', 'halt'],
  consent: 'consensus-risk',
  async riskOf(facts) {
    const found = (await forecasts(facts)).find(({ isTooSlow }) => isTooSlow)
    if (found === undefined) return undefined
    const { component, height, sentence, fittingDigits } = found
    return new CodedError('ROLLOUT_DIFFICULTY_TOO_HIGH', sentence, {
      hint: `The miners keep the target up to a difficulty of about ${fittingDigits}. Schedule less, raise mining.maxHashesPerSecond first, or pass --accept-consensus-risk.`,
      details: { component, height },
    })
  },
}

interface Forecast {
  readonly component: string
  readonly height: number
  readonly sentence: string
  readonly isTooSlow: boolean
  /** The highest minimum difficulty that keeps the target block time. */
  readonly fittingDigits: number
}

async function forecasts({ stack, current, chains }: Parameters<StackRule['riskOf']>[0]): Promise<readonly Forecast[]> {
  const found: Forecast[] = []
  for (const [component, chain] of ownChainsOf(stack)) {
    const previous = current?.description?.components[component]
    if (previous?.kind !== 'chain' || chain.genesis !== undefined) continue
    const rules = chain.consensus
    const heights = newDifficultyHeights(previous.consensus, rules)
    if (heights.length === 0) continue
    const facts = (await chains()).find((one) => one.component === component)?.facts
    const head = facts && newestStatus(facts)?.height
    const pace = facts && newestDetails(facts)?.pace
    const hasAllMiners = outsidePeersOf(chain).length === 0 && !stack.elsewhere?.[component]?.length
    // A young chain has no measured rate.
    const rate = pace?.hashesPerSecond ?? (hasAllMiners ? hashRateLimitOf(chain) : 0)
    if (head === undefined || rate === 0) continue
    for (const height of heights) {
      const active = rulesAt(rules, height)
      const when =
        height > head ? `, in about ${spanText(1_000 * secondsUntil({ head, rules, pace }, height - 1))}` : ''
      const isSlower = blockSecondsUnder(active, rate) > blockSecondsUnder(rulesAt(previous.consensus, height), rate)
      found.push({
        component,
        height,
        sentence: `From height ${height} of ${component}${when}, ${describeDifficulty(active, rate)}.`,
        isTooSlow: isSlower && slowdownUnder(active, rate) > maxSlowdown,
        fittingDigits: Math.floor((10 * Math.log(rate * active.blockTimeSeconds)) / Math.log(16)) / 10,
      })
    }
  }
  return found
}

/** Lists the heights from which the minimum difficulty differs, also because an upgrade was removed. */
function newDifficultyHeights(before: ConsensusRules, after: ConsensusRules): readonly number[] {
  const digitsAt = (rules: ConsensusRules, height: number) => rulesAt(rules, height).minimumDifficultyHexDigits
  const heights = [...before.upgrades, ...after.upgrades]
    .filter((upgrade) => upgrade.minimumDifficultyHexDigits !== undefined)
    .map(({ height }) => height)
  return [...new Set(heights)].filter((height) => digitsAt(before, height) !== digitsAt(after, height))
}
