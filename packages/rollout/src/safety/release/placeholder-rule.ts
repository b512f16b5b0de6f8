import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { containsPlaceholder } from '@windlass/stack/placeholder'
import type { Stack } from '@windlass/stack/stack'
import type { FoundSecretKey, SecretQuery } from '@windlass/target/release-queries'
import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import { lastDeployed } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { type Consents, flagOf } from '../../store/consent.ts'
import type { ChangeFacts, Rule } from '../apply-rules.ts'
import type { ReleaseFacts, StackRule } from './release-facts.ts'

export const placeholderHint = `Put the real value into its source. If it is no placeholder, deploy with ${flagOf('placeholders')}.`

interface Placeholder {
  readonly text: string
  readonly isRefused: boolean
}

interface PlaceholderSearch {
  readonly rendered: Rendered
  /** The recent history, oldest first. */
  readonly releases: readonly Release[]
  readonly target: Pick<Target, 'findSecretKeys'>
  readonly signal: AbortSignal
}

/** Refuses a secret in production that would get a placeholder. Warns in other tiers, and of one that already runs. */
export const placeholderRule: StackRule = {
  exempts: ['rollback', 'halt'],
  consent: 'placeholders',
  warnsInDryRun: true,
  warnsIfAccepted: true,
  async riskOf({ stack, rendered, releases, changeContext }) {
    const found = await findPlaceholders(stack.tier, { ...changeContext, rendered, releases })
    return refusalOf(found, stack) ?? { unverified: [], warnings: found.map(({ text }) => text) }
  },
}

/** Warns of placeholders before a rollback, a restart, a start or a restore. Nothing that it finds or misses holds these back. */
export const placeholderWarnings: Rule<ChangeFacts> = {
  async riskOf({ plan: { intent, operations, rendered }, situation: { releases = [] }, changeContext }) {
    const startsReplicas = operations.some(({ kind }) =>
      ['restart-replica', 'start-replicas', 'exchange-volumes'].includes(kind),
    )
    if (intent?.kind !== 'rollback' && !startsReplicas) return undefined
    const query = queryOf({ ...changeContext, rendered, releases })
    const deployed = startsReplicas ? { resources: rendered.resources, atMs: Number.POSITIVE_INFINITY } : query.deployed
    const keys = await changeContext.target.findSecretKeys({ ...query, deployed }).catch(mayFail({ fallback: [] }))
    return { unverified: [], warnings: (keys ?? []).filter(counts).map(textOf) }
  },
}

/**
 * Applies {@link placeholderRule} to the entries of secret stores that a release would fetch first. This is no rule itself,
 * because only an object in the cluster can read them.
 */
export async function checkStoresFirst(
  facts: ReleaseFacts & { readonly consents: Consents; readonly isDryRun?: boolean; say(line: string): void },
): Promise<void> {
  const { changeContext, plan, consents, isDryRun } = facts
  const { target } = changeContext
  if (!target.cluster || isDryRun || plan.intent.kind === 'rollback' || consents.has('placeholders')) return
  const stack = facts.description
  if (stack?.tier !== 'production') return
  const { keys, unread } = await target.cluster.previewSecretKeys(queryOf({ ...facts, ...changeContext }))
  const found = judged(keys, stack.tier)
  const refusal = refusalOf(found, stack)
  if (refusal) throw refusal
  for (const { text } of found) facts.say(`warning: ${text}`)
  if (unread.length > 0)
    facts.say(`warning: The store did not deliver ${unread.join(', ')}, so Windlass could not look for placeholders.`)
}

/** Describes the placeholders among the secret values of a release that can be read without a change. */
export async function findPlaceholders(
  tier: Stack['tier'],
  search: PlaceholderSearch,
): Promise<readonly Placeholder[]> {
  return judged(await search.target.findSecretKeys(queryOf(search)), tier)
}

function queryOf({ rendered: { resources }, releases, signal }: PlaceholderSearch): SecretQuery {
  const last = lastDeployed(releases)
  const deployed = last && { resources: last.rendered.resources, atMs: last.finishedAtMs ?? last.createdAtMs }
  return { resources, deployed, matches: containsPlaceholder, signal }
}

function judged(keys: readonly FoundSecretKey[], tier: Stack['tier']): readonly Placeholder[] {
  return keys.filter(counts).map((key) => ({ text: textOf(key), isRefused: tier === 'production' && !key.isLive }))
}

/** An empty value counts only if it would erase a real one, because charts leave unused options empty. */
function counts({ isEmpty, replacesValue }: FoundSecretKey): boolean {
  return !isEmpty || replacesValue === true
}

function textOf({ holder, key, source, isLive, isEmpty }: FoundSecretKey): string {
  const value = isEmpty ? 'an empty value' : 'a placeholder'
  return `${holder} ${isLive ? 'already has' : 'would get'} ${value} under ${key}${source ? `, from ${source}` : ''}.`
}

function refusalOf(found: readonly Placeholder[], { target }: Stack): CodedError | undefined {
  const refused = found.filter(({ isRefused }) => isRefused).map(({ text }) => text)
  if (refused.length === 0) return undefined
  const code = target === 'local' ? 'LOCAL_SECRET_MISSING' : 'CLUSTER_SECRET_UNRESOLVED'
  const hint = `${placeholderHint} If this environment is not for production, give it \`tier: test\`.`
  return new CodedError(code, refused.join(' '), { hint, details: { consent: 'placeholders' } })
}
