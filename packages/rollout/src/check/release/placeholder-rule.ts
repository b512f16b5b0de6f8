import { CodedError } from '@windlass/errors/coded-error'
import { containsPlaceholder } from '@windlass/stack/placeholder'
import type { Stack } from '@windlass/stack/stack'
import type { ReleaseQueries } from '@windlass/target/release-queries'
import type { Rendered } from '@windlass/target/resource'
import { flagOf } from '../../store/consent.ts'
import type { StackRule } from './release-facts.ts'

export const placeholderHint = `Replace the value in your manifests or in the values of the chart. If it is no placeholder, deploy with ${flagOf('placeholders')}.`

/** Refuses a new placeholder in a Secret of manifests or charts in production. Warns in other tiers, and of one that already runs. */
export const placeholderRule: StackRule = {
  exempts: ['rollback', 'halt'],
  consent: 'placeholders',
  warnsInDryRun: true,
  async riskOf({ stack: { tier }, rendered, changeContext: { target, signal } }) {
    const found = await findPlaceholders({ tier, rendered, target, signal })
    const refused = found.filter(({ isRefused }) => isRefused).map(({ text }) => text)
    if (refused.length > 0)
      return new CodedError('CLUSTER_SECRET_UNRESOLVED', refused.join(' '), { hint: placeholderHint })
    return { unverified: [], warnings: found.map(({ text }) => text) }
  },
}

/**
 * Describes the placeholders in the Secrets of manifests and charts. An empty value counts only if it would erase a real one,
 * because charts leave unused options empty.
 */
export async function findPlaceholders(query: {
  readonly tier: Stack['tier']
  readonly rendered: Rendered
  readonly target: ReleaseQueries
  readonly signal: AbortSignal
}): Promise<readonly { readonly text: string; readonly isRefused: boolean }[]> {
  const { tier, rendered, target, signal } = query
  const keys = (await target.findSecretKeys?.(rendered.resources, containsPlaceholder, signal)) ?? []
  return keys
    .filter(({ isEmpty, replacesValue }) => !isEmpty || replacesValue)
    .map(({ secret, key, isLive, isEmpty }) => ({
      text: `The Secret ${secret} ${isLive ? 'already has' : 'would get'} ${isEmpty ? 'an empty value' : 'a placeholder'} under ${key}.`,
      isRefused: tier === 'production' && !isLive,
    }))
}
