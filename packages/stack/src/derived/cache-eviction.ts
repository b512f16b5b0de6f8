import type { ComponentOf } from '../component.ts'
import type { Draft } from '../draft.ts'
import type { Stack } from '../stack.ts'

/** These kinds look at other components, but store nothing in them. */
const observers: readonly Draft['kind'][] = ['monitoring', 'watcher']

/** Returns the names of the detectors that keep their data in a cache, and those of its other clients. */
export function usersOfCache(components: Readonly<Record<string, Draft>>, cache: string) {
  const isDetector = (one: Draft) => one.kind === 'detector' && one.cache === cache
  const calls = (one: Draft) => [...(one.needs ?? []), ...(('talksTo' in one && one.talksTo) || [])].includes(cache)
  const namesOf = (matches: (one: Draft) => boolean) =>
    Object.entries(components).flatMap(([name, one]) => (matches(one) ? name : []))
  return {
    detectors: namesOf(isDetector),
    others: namesOf((one) => calls(one) && !isDetector(one) && !observers.includes(one.kind)),
  }
}

/** Returns the policy of a cache. By default, one that detectors use evicts only their cached answers, which expire. */
export function evictionOf({ components }: Pick<Stack, 'components'>, name: string, cache: ComponentOf<'cache'>) {
  return cache.config.eviction ?? (usersOfCache(components, name).detectors.length > 0 ? 'volatile-lru' : 'allkeys-lru')
}
