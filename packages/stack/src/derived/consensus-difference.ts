import { isDeepStrictEqual } from 'node:util'
import { type ConsensusRules, rulesAt } from '@windlass/interfaces/consensus-rules'
import { nameIn } from '../former-name.ts'
import type { Stack } from '../stack.ts'

/** A consensus key on which nodes of two descriptions would disagree. */
export interface ConsensusDifference {
  readonly component: string
  /** Key of the consensus rules: `blockTimeSeconds`, `chainId`, … */
  readonly key: string
  /** First block that they would judge differently; 0 if they would not even share a genesis block. */
  readonly fromHeight: number
  readonly previous: unknown
  readonly next: unknown
}

/**
 * Differences between the consensus rules of the chains that both descriptions contain, each key with the first height
 * at which it differs.
 *
 * A rolling update from one to the other is safe only while every node's head is below all these heights.
 */
export function consensusDifference(previous: Stack, next: Stack): readonly ConsensusDifference[] {
  return Object.entries(next.components).flatMap(([component, wanted]) => {
    const present = previous.components[nameIn(previous, next, component) ?? component]
    if (wanted.kind !== 'chain' || present?.kind !== 'chain') return []
    return rulesDifference(present.consensus, wanted.consensus).map((difference) => ({ component, ...difference }))
  })
}

function rulesDifference(
  previous: ConsensusRules,
  next: ConsensusRules,
): readonly Omit<ConsensusDifference, 'component'>[] {
  const { upgrades: previousUpgrades, ...previousBase } = previous
  const { upgrades: nextUpgrades, ...nextBase } = next
  const scheduled = [...previousUpgrades, ...nextUpgrades].map((upgrade) => upgrade.height)
  const parted = new Map<string, Omit<ConsensusDifference, 'component'>>()
  for (const height of [0, ...new Set(scheduled)].toSorted((a, b) => a - b)) {
    const before: Readonly<Record<string, unknown>> = height === 0 ? previousBase : rulesAt(previous, height)
    const after: Readonly<Record<string, unknown>> = height === 0 ? nextBase : rulesAt(next, height)
    for (const key of Object.keys(after))
      if (!parted.has(key) && !isDeepStrictEqual(before[key], after[key]))
        parted.set(key, { key, fromHeight: height, previous: before[key], next: after[key] })
  }
  return [...parted.values()]
}

/**
 * Returns `before` with those chains of `after` whose changed rules already apply to blocks, and names them. `reach` has the
 * highest block that each chain may have.
 */
export function withReachedRules(before: Stack, after: Stack, reach: ReadonlyMap<string, number>) {
  const heights = new Map<string, number>()
  for (const { component, fromHeight } of consensusDifference(before, after))
    if (fromHeight <= (reach.get(component) ?? -1))
      heights.set(component, Math.min(fromHeight, heights.get(component) ?? fromHeight))
  const kept = Object.entries(after.components).filter(([name]) => heights.has(name))
  const description: Stack = { ...before, components: { ...before.components, ...Object.fromEntries(kept) } }
  return { kept: [...heights].map(([component, fromHeight]) => ({ component, fromHeight })), description }
}
