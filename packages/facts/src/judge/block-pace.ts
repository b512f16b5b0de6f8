import { type ActiveRules, type ConsensusRules, rulesAt } from '@windlass/interfaces/consensus-rules'
import { spanText } from '@windlass/interfaces/duration-text'
import type { MiningPace } from '@windlass/interfaces/node-status'
import { type ChainFacts, newestDetails, newestStatus } from './chain-facts.ts'

type PaceRules = Pick<ActiveRules, 'blockTimeSeconds' | 'minimumDifficultyHexDigits'>

/** Returns the mean block time under these rules: their target, unless the minimum difficulty takes longer. */
export function blockSecondsUnder(rules: PaceRules, hashesPerSecond: number): number {
  return Math.max(rules.blockTimeSeconds, 16 ** rules.minimumDifficultyHexDigits / hashesPerSecond)
}

/** Returns how many times its target a block takes under these rules. */
export function slowdownUnder(rules: PaceRules, hashesPerSecond: number): number {
  return blockSecondsUnder(rules, hashesPerSecond) / rules.blockTimeSeconds
}

/** `difficulty 5 means a block every 3 minutes at 6,000 hashes a second, and the target is 2 s` */
export function describeDifficulty(rules: PaceRules, hashesPerSecond: number): string {
  const time = spanText(blockSecondsUnder(rules, hashesPerSecond) * 1_000)
  const rate = Math.round(hashesPerSecond).toLocaleString('en')
  return `difficulty ${rules.minimumDifficultyHexDigits} means a block every ${time} at ${rate} hashes a second, and the target is ${rules.blockTimeSeconds} s`
}

/** From this slowdown on, the ordinary gaps between blocks are often long enough to count as a stall. */
export const stallingSlowdown = 3

/** Says that the present minimum difficulty explains a stall; `undefined` if it does not, or the hash rate is unknown. */
export function whyTooDifficult(facts: ChainFacts): string | undefined {
  const rules = newestStatus(facts)?.rules
  const pace = newestDetails(facts)?.pace
  if (!rules || !pace || slowdownUnder(rules, pace.hashesPerSecond) < stallingSlowdown) return undefined
  return describeDifficulty(rules, pace.hashesPerSecond)
}

/** A running chain with its scheduled rules. Without a `pace`, blocks are assumed to take their target time. */
export interface Schedule {
  readonly head: number
  readonly rules: ConsensusRules
  readonly pace: MiningPace | undefined
}

/** Estimates the time until the chain reaches a height. */
export function secondsUntil(schedule: Schedule, height: number): number {
  return stretchesOf(schedule).reduce(
    (sum, { after, last, blockSeconds }) => sum + Math.max(0, Math.min(last, height) - after) * blockSeconds,
    0,
  )
}

/** Estimates the first height that is at least `seconds` away. */
export function heightAfter(schedule: Schedule, seconds: number): number {
  const reached = stretchesOf(schedule).findLast(({ after }) => secondsUntil(schedule, after) <= seconds)
  if (reached === undefined) return schedule.head
  return reached.after + Math.ceil((seconds - secondsUntil(schedule, reached.after)) / reached.blockSeconds)
}

/** Divides the future blocks into stretches with the same rules. */
function stretchesOf({ head, rules, pace }: Schedule) {
  const starts = [head, ...rules.upgrades.map(({ height }) => height - 1).filter((height) => height > head)]
  return starts.map((after, index) => {
    const active = rulesAt(rules, after + 1)
    const expected = pace ? blockSecondsUnder(active, pace.hashesPerSecond) : active.blockTimeSeconds
    // The recent blocks may precede a minimum difficulty that now slows the chain.
    const keepsPace = pace && index === 0 && expected === active.blockTimeSeconds
    const last = starts[index + 1] ?? Number.POSITIVE_INFINITY
    return { after, last, blockSeconds: keepsPace ? pace.blockSeconds : expected }
  })
}
