import type { Draft } from '../draft.ts'
import { mostReplicas } from '../replicas.ts'
import { eachComponent, type System } from './system.ts'

type DetectorDraft = Extract<Draft, { kind: 'detector' }>

/** Reports wallets whose announcements anyone could make, or that would not reach the replica that reads their transactions. */
export const checkAnnouncements = eachComponent(({ draft, system }) => {
  if (draft.kind !== 'detector') return []
  const index = draft.config?.ownAddresses?.findIndex(({ announces }) => announces) ?? -1
  const problem = index < 0 ? undefined : problemOf(draft, system)
  return problem ? { path: ['config', 'ownAddresses', index, 'announces'], ...problem } : []
})

function problemOf(detector: DetectorDraft, { target }: System): { message: string; hint: string } | undefined {
  const { role, apiKeys = [], cache, redis, storage, config } = detector
  if (role !== 'consumer' && !apiKeys.some((key) => key.role === 'announcer' || key.role === 'admin'))
    return {
      message: 'needs an API key that may announce, or a thief could announce its own transactions',
      hint: 'Add a key with `role: announcer` to `apiKeys`.',
    }
  if (config?.rules === false)
    return { message: 'is checked with the rules, which are switched off', hint: 'Remove `rules: false`.' }
  if (cache !== undefined || redis !== undefined) return undefined
  if (role === 'api' || mostReplicas(detector) > 1)
    return {
      message: 'needs a Redis, because another replica may read the transaction',
      hint: 'Set `cache` or `redis`.',
    }
  if (typeof target === 'object' && storage === undefined)
    return { message: 'would lose its announcements at each restart', hint: 'Set `storage`, `cache` or `redis`.' }
  return undefined
}
