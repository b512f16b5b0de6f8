import type { ObservedChain } from '@windlass/facts/ask-chains'
import { answeringNodes } from '@windlass/facts/chain-facts'
import { withReachedRules } from '@windlass/stack/consensus-difference'
import type { Stack } from '@windlass/stack/stack'
import type { Observation } from '@windlass/target/observation'
import type { Rendered, Workload } from '@windlass/target/resource'
import { withPossibleNeeds } from '../../plan/release/resource-order.ts'
import { withComponentsOf } from '../../records/present-release.ts'
import type { KeptChain, Release } from '../../records/release.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'
import { rolloutBlocks } from '../../safety/release/upgrade-guard.ts'

/** The state that a rollback can restore. */
export interface RestorableRelease {
  /** The requested release, except for the chains that are kept. */
  readonly release: Release
  readonly kept: readonly KeptChain[]
  /** The components that keep a program which was replaced in place. */
  readonly keptPrograms?: readonly string[]
}

/**
 * Returns a release as it still applies after later ones that did not succeed.
 *
 * If most nodes of a chain run later releases, and the chain has passed a change of rules with them or would pass it
 * before all nodes are rolled back, the later rules are those of the network: a node with the earlier rules would
 * refuse its blocks.
 */
export async function restorableRelease(options: {
  readonly current: Release
  /** The releases, oldest first; only those after `current` count. */
  readonly releases: readonly Release[]
  readonly observation: Observation
  readonly chains: () => Promise<readonly ObservedChain[]>
  /**
   * Events of the run that is rolled back: a chain that no longer answers is at least at the height that its gates saw.
   */
  readonly events?: readonly RolloutEvent[]
}): Promise<RestorableRelease> {
  const { current, releases, observation, chains, events = [] } = options
  let restorable: RestorableRelease = { release: current, kept: [] }
  // The rules of a recovered release are unknown.
  if (current.description === undefined) return restorable
  const later = releases.filter(({ number }) => number > current.number)
  let found: readonly ObservedChain[] | undefined
  for (const next of later) {
    const { rendered: from, description: earlier } = restorable.release
    const reach = new Map<string, number>()
    for (const workload of next.rendered.workloads) {
      const { component, resource, gates } = workload
      if (!gates.some(({ kind }) => kind === 'chain')) continue
      // Query the chains only if the answer matters.
      if (!mostRun({ resource, from, among: later, observation })) continue
      found ??= await chains()
      const height = reachOf(workload, found, events)
      if (height === undefined) continue
      const one = new Map([[component, height]])
      const changing = later.filter(({ description }) => keepReachedRules(earlier, description, one).kept.length > 0)
      if (mostRun({ resource, from, among: changing, observation }) === next) reach.set(component, height)
    }
    const { kept, description } = keepReachedRules(earlier, next.description, reach)
    if (kept.length === 0) continue
    const names = kept.map(({ component }) => component)
    const { resources, workloads } = withComponentsOf(next.rendered, from, names)
    const rendered = { resources: withPossibleNeeds(resources), workloads }
    restorable = {
      release: { ...restorable.release, description, rendered },
      kept: [
        ...restorable.kept.filter(({ component }) => !names.includes(component)),
        ...kept.map((chain) => ({ ...chain, release: next.number })),
      ],
    }
  }
  return restorable
}

/** Finds the chains whose later rules apply at the height that they may `reach`, and returns `earlier` with those rules. */
function keepReachedRules(earlier: Stack | undefined, later: Stack | undefined, reach: ReadonlyMap<string, number>) {
  return earlier && later ? withReachedRules(earlier, later, reach) : { kept: [], description: earlier }
}

/**
 * The release in `among` that most replicas run, the oldest if several are equal; `undefined` unless a majority of the
 * replicas runs releases in `among`. These are counted together, since they may differ in everything but their rules.
 * Replicas that are unchanged from `from` do not count.
 */
function mostRun(options: {
  readonly resource: string
  readonly from: Rendered
  readonly among: readonly Release[]
  readonly observation: Observation
}): Release | undefined {
  const { resource, from, among, observation } = options
  const digestIn = ({ resources }: Rendered) => resources.find(({ id }) => id === resource)?.digest
  const replicas = observation.resources.find(({ id }) => id === resource)?.replicas ?? []
  const moved = replicas.filter(({ digest }) => digest !== digestIn(from))
  const runs = ({ rendered }: Release) => moved.filter(({ digest }) => digest === digestIn(rendered))
  const together = new Set(among.flatMap(runs))
  if (2 * together.size <= replicas.length) return undefined
  return among.toSorted((one, other) => runs(other).length - runs(one).length)[0]
}

/** Height that a chain may have once all of its nodes are updated; `undefined` if no height was ever seen. */
function reachOf(
  workload: Workload,
  chains: readonly ObservedChain[],
  events: readonly RolloutEvent[],
): number | undefined {
  const chain = chains.find(({ component }) => component === workload.component)
  if (!chain) return undefined
  const answering = answeringNodes(chain.facts).map((node) => node.status.height)
  const heads = [...answering, seenHeight(events, workload)].filter((height) => height !== undefined)
  return heads.length > 0 ? Math.max(...heads) + rolloutBlocks(workload, chain.spec) : undefined
}

/**
 * The highest block that the gates of a run saw on a chain after the run had applied it; `undefined` if they saw none.
 * Earlier heights say nothing about the new program, which may never have started.
 */
function seenHeight(events: readonly RolloutEvent[], { component, resource }: Workload): number | undefined {
  const changed = events.findLastIndex(
    (event) => event.type === 'operation-started' && event.operation === `apply:${resource}`,
  )
  const heights = events.slice(changed + 1).flatMap((event) => {
    const facts = 'facts' in event && event.component === component ? event.facts : undefined
    return facts?.kind === 'chain' ? facts.nodes.flatMap(({ height }) => height ?? []) : []
  })
  return heights.length > 0 ? Math.max(...heights) : undefined
}
