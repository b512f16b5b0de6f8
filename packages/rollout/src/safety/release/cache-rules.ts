import { secretNamesOf } from '@windlass/target/object-traits'
import type { Rendered } from '@windlass/target/resource'
import { serves } from '../../plan/replica-state.ts'
import type { StackRule } from './release-facts.ts'

/**
 * Warns before a deploy gives a replicated cache another password. The Secrets that Windlass writes are named after their values, so
 * the running pods never see the new one.
 */
export const cachePasswordRule: StackRule = {
  riskOf({ stack, rendered, current, observation }) {
    const warnings = Object.entries(stack.components).flatMap(([name, cache]) => {
      if (cache.kind !== 'cache' || cache.replicas < 2 || current === undefined) return []
      if (!observation.resources.some(({ component, replicas }) => component === name && replicas.some(serves)))
        return []
      const [before, desired] = [passwordSecret(current.rendered, name), passwordSecret(rendered, name)]
      if (before === undefined || desired === undefined || before === desired) return []
      return (
        `The Secret with the password of ${name} changes. A replica with another password cannot follow its master, and never ` +
        'becomes ready. To rotate it, deploy the running password with `from: existing`, and then change it in that Secret.'
      )
    })
    return { unverified: [], warnings }
  },
}

/** Warns before a cache gains or loses its Sentinels, which replaces its first server without a handover. */
export const cacheModeRule: StackRule = {
  riskOf({ stack, current }) {
    const warnings = Object.entries(stack.components).flatMap(([name, cache]) => {
      const before = current?.rendered.workloads.find(({ component }) => component === name)?.replicas
      if (cache.kind !== 'cache' || !before || (before === 1) === (cache.replicas === 1)) return []
      return `${name} changes between a single server and replicas with Sentinels, and is unavailable meanwhile.`
    })
    return { unverified: [], warnings }
  },
}

/** Returns the id of the Secret into which Windlass writes the password of a cache. */
function passwordSecret({ resources }: Rendered, cache: string): string | undefined {
  return resources.find(({ component, body }) => component === cache && secretNamesOf(body)?.includes('password'))?.id
}
