import type { Workload } from '@windlass/target/resource'
import { chainGateOf } from '../../plan/chain-gate.ts'
import { latestRelease, unfinishedReleases } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import type { ReleaseFacts } from './release-facts.ts'
import { rolloutBlocks } from './upgrade-guard.ts'

/* A rollout that replaces node by node splits a chain if the old and the new nodes judge one block by different rules. */

interface RuleChange {
  readonly component: string
  /** The first block that the old and the new rule would judge differently. */
  readonly fromHeight: number
}

type Chain = Awaited<ReturnType<ReleaseFacts['chains']>>[number]

/**
 * Finds a change of rules that applies to existing blocks. `head` is undefined if that is possible, but no node answers.
 * `changesFrom` compares the wanted rules with those of a release that has a description.
 *
 * The last release counts even if it is stopped, because its blocks still exist. While a chain does not answer, it is
 * unknown which rules its blocks followed, so releases that were started and interrupted count too.
 */
export async function retroactiveChange<Change extends RuleChange>(
  { releases, chains, current }: ReleaseFacts,
  changesFrom: (release: Release) => readonly Change[],
): Promise<{ readonly change: Change; readonly head: number | undefined } | undefined> {
  const previous = current ?? latestRelease(releases)
  // The rules of a release that was recovered after the loss of the history are unknown.
  if (previous?.description === undefined) return undefined
  const changes = changesFrom(previous)
  const sinceBegun = unfinishedReleases(releases)
    .filter(({ intent, description }) => intent.kind !== 'remove' && description !== undefined)
    .flatMap(changesFrom)
  if (changes.length + sinceBegun.length === 0) return undefined
  const seen = await chains()
  const withHead = (change: Change) => ({
    change,
    head: headOf(seen.find(({ component }) => component === change.component)),
  })
  // The blocks outlast a removal. If no release has ever completed, there may be no chain yet.
  const hasRun = releases.some(({ status }) => status === 'deployed' || status === 'applied')
  const unknown = [...changes, ...sinceBegun].map(withHead).find(({ head }) => head === undefined)
  if (hasRun && unknown) return unknown
  return changes.map(withHead).find(({ change, head }) => head !== undefined && change.fromHeight <= head)
}

/**
 * Estimates where a chain will be once all its nodes are replaced. A fork must lie beyond that. Returns undefined for a chain
 * that is stopped or has no blocks, because it must be able to get a corrected genesis.
 */
export async function rolloutEndOf(workload: Workload, chains: ReleaseFacts['chains'], nowMs: number) {
  const spec = chainGateOf(workload)
  const head = headOf((await chains()).find(({ resource }) => resource === workload.resource))
  if (spec === undefined || head === undefined || head === 0) return undefined
  const blocks = rolloutBlocks(workload, spec)
  return { head, height: head + blocks, timeSeconds: Math.ceil(nowMs / 1_000 + blocks * spec.blockTimeSeconds) }
}

function headOf(chain: Chain | undefined): number | undefined {
  const heights = (chain?.facts.nodes ?? []).flatMap((node) => (node.state === 'answers' ? [node.status.height] : []))
  return heights.length === 0 ? undefined : Math.max(...heights)
}
