import type { ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import { type Fields, withoutDefaults } from '../defaults.ts'

const commonNodeDefaults = {
  maxPeers: 50,
  mining: { enabled: true, maxHashesPerSecond: 50_000 },
  readiness: { minPeers: 1, maxLagBlocks: 5 },
  maxPoolTransactions: 50_000,
  rateLimitLoopback: false,
  allowedOrigins: [],
  logLevel: 'info',
}

const commonDetectorDefaults = {
  training: { source: 'first', minTransactions: 256 },
  buffer: { maxSize: 10_000, ttlSeconds: 3600 },
  logLevel: 'info',
}

/**
 * Formats 1 and 2 stored every setting of a node and a detector, with these defaults, the latest first.
 * Whether a description has changed since can only be decided without them.
 */
const storedDefaults: { readonly [K in 'chain' | 'detector']: readonly Fields[] } = {
  chain: [
    { ...commonNodeDefaults, rateLimitPerSecond: 1000, maxPoolBytes: 2 ** 26, poolLifetimeSeconds: 10_800 },
    { ...commonNodeDefaults, rateLimitPerSecond: 100 },
  ],
  detector: [
    { ...commonDetectorDefaults, forest: { trees: 800, sampleSize: 256, seed: 1 }, alertsPerDay: 50 },
    { ...commonDetectorDefaults, forest: { trees: 100, sampleSize: 256, seed: 1 }, anomalyThreshold: 0.6 },
  ],
}

/** Two descriptions, the first as format 1 or 2 may have stored it, without the defaults that it stored. */
export function withoutStoredDefaults(stored: Stack, stack: Stack): readonly [Stack, Stack] {
  const pairs = Object.entries(stored.components).flatMap(([name, before]) => {
    const after = stack.components[name]
    if (after === undefined || (before.kind !== 'chain' && before.kind !== 'detector')) return []
    const defaults = storedDefaults[before.kind].find((all) => Object.keys(all).every((key) => key in before.config))
    if (defaults === undefined || after.kind !== before.kind) return []
    return [[name, withoutSettings(before, defaults), withoutSettings(after, defaults)] as const]
  })
  if (pairs.length === 0) return [stored, stack]
  const without = (whole: Stack, side: 1 | 2): Stack => ({
    ...whole,
    components: { ...whole.components, ...Object.fromEntries(pairs.map((pair) => [pair[0], pair[side]])) },
  })
  return [without(stored, 1), without(stack, 2)]
}

function withoutSettings<C extends ComponentOf<'chain' | 'detector'>>(component: C, defaults: Fields): C {
  return { ...component, config: withoutDefaults(component.config, defaults) }
}
