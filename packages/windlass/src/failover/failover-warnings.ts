import { copiesOf, moves } from '@windlass/stack/failover'
import type { Stack } from '@windlass/stack/stack'

interface Move {
  /** The cluster that was active. */
  readonly from: string
  /** The clusters that a person has declared off. Windlass has not seen them stop. */
  readonly lost: readonly string[]
}

/** Lists what a failover leaves to the user, because it happens outside the clusters or the programs that Windlass controls. */
export function failoverWarnings(stack: Stack, { from, lost }: Move): readonly string[] {
  const isGuarded = (name: string) => stack.failover?.guard && copiesOf(stack.components[name]) !== undefined
  const unguarded = Object.keys(stack.components).filter((name) => moves(stack, name) && !isGuarded(name))
  const warnings = Object.keys(stack.failover?.replicated ?? {}).map(
    (name) =>
      `${name} stays a primary in ${from}. Make it a replica there, and keep clients from writing to it until then.`,
  )
  if (!lost.includes(from)) return warnings
  warnings.push(
    `If ${from} still runs, both clusters write, and what ${from} writes is lost. Turn it off at its provider.`,
  )
  if (unguarded.length > 0)
    warnings.push(
      `If ${from} returns, it runs ${unguarded.join(', ')} again, until you repeat this command without --lost.`,
    )
  return warnings
}
