import { answeringNodes } from '@windlass/facts/chain-facts'
import { crashOf } from '@windlass/target/condition'
import type { ReleaseSnapshot } from '../findings/snapshot.ts'
import type { WatchState } from './watch-state.ts'

/** The nodes have this long to return from an upgrade that another tool performs. */
const returnMs = 10 * 60_000
/** A margin for nodes that exit between two polls, shortly before the estimated upgrade time. */
const earlyMs = 30_000

/**
 * Tracks upgrades performed by other tools, updating `followed` in place. Returns the components that are upgrading and still within
 * their grace period, whose problems raise no alarm.
 */
export function followForeignUpgrades(
  followed: WatchState['foreignUpgrades'],
  { atMs, chains = [], upgrades }: ReleaseSnapshot,
): readonly string[] {
  for (const { component, facts } of chains) {
    const planned = upgrades?.foreign?.find((one) => one.component === component)
    if (planned && followed[component]?.haltedAtMs === undefined)
      followed[component] = { height: planned.height, dueAtMs: planned.dueAtMs }
    const upgrade = followed[component]
    if (upgrade === undefined) continue
    const heights = answeringNodes(facts).map(({ status }) => status.height)
    const isDue = heights.length === 0 ? atMs >= upgrade.dueAtMs - earlyMs : Math.max(...heights) >= upgrade.height - 1
    if (isDue) upgrade.haltedAtMs ??= atMs
    else if (heights.length > 0 && upgrades && !planned) delete followed[component]
  }
  return Object.entries(followed).flatMap(([component, { haltedAtMs }]) =>
    haltedAtMs !== undefined && atMs - haltedAtMs < returnMs ? component : [],
  )
}

/** Lists the components whose upgrade by another tool has failed: a node keeps crashing, and the network has passed the height. */
export function failedForeignUpgrades(
  followed: WatchState['foreignUpgrades'],
  { observation, validators }: ReleaseSnapshot,
): readonly string[] {
  return Object.entries(followed).flatMap(([component, { height }]) => {
    const replicas = observation?.resources.filter((one) => one.component === component).flatMap((one) => one.replicas)
    const keepsCrashing = replicas?.some((one) => crashOf(one)?.phase === 'looping')
    return keepsCrashing && (validators?.networkHeights?.[component] ?? 0) > height ? component : []
  })
}
