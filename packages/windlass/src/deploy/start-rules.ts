import type { StartRules } from '@windlass/local/start-rules'
import { migratorsOf } from '@windlass/rollout/may-migrate'
import { mayHoldKey } from '@windlass/rollout/unnamed-starts'
import type { StartedNeeds } from '@windlass/stack/compose-containers'
import type { Stack } from '@windlass/stack/stack'
import { holdersOf } from '@windlass/target/holders-of'
import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'

/** Derives the rules by which the supervisor starts the components of a release when no command runs. */
export function startRulesOf(
  release: { readonly rendered: Rendered; readonly description: Stack },
  startedNeeds: StartedNeeds,
  target: Target,
): StartRules {
  const holders = holdersOf(release)
  const migrators = migratorsOf(release)
  const holdersIn = (id: string) => holders.filter(({ resource }) => resource === id)
  const rules = release.rendered.resources.map(({ id, component, needs }) => {
    const described = release.description.components[component]
    const kind = described?.kind
    const own = holdersIn(id)
    const isRestartable =
      migrators.get(id)?.kind !== 'declared' &&
      own.every((holder) => !holder.isJob && !holder.isChain && !mayHoldKey({ target }, holder))
    const isOnlyStarted = (need: string) =>
      own.every(({ name }) => holdersIn(need).some((needed) => startedNeeds.get(name)?.includes(needed.name)))
    const isRead = own.some(({ name }) => startedNeeds.has(name))
    const startsFirst = kind === 'watcher' || kind === 'ingress'
    const isMigration = (kind === 'job' && migrators.get(id)?.kind === 'job') || undefined
    const leavesFiles = (described && leavesWrittenFiles(described)) || undefined
    return [
      id,
      {
        startsFirst,
        isRestartable,
        holdsNoKey: own.every((holder) => !holder.mayHavePower && !mayHoldKey({ target }, holder)),
        isMigration,
        leavesFiles,
        startedNeeds: isRead ? needs.filter(isOnlyStarted) : undefined,
      },
    ]
  })
  return Object.fromEntries(rules)
}

/** A job with outputs starts clean by default, because a tool that finds its earlier deployment would not deploy the new version. */
function leavesWrittenFiles(component: Stack['components'][string]): boolean {
  if ((component.kind !== 'service' && component.kind !== 'job') || component.prepare === undefined) return false
  const hasOutputs = component.kind === 'job' && [component.outputs, component.secretOutputs].some((one) => one?.length)
  return !(component.keepsFiles ?? !hasOutputs)
}
