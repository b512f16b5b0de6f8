import { type AnsweringNode, answeringNodes } from '../judge/chain-facts.ts'
import { chainSpanMs } from '../judge/chain-times.ts'
import { syncStepMs } from '../judge/follow-chain.ts'
import { networkHeightOf, phaseOf } from '../judge/node-phase.ts'
import { isBlockOverdue } from '../judge/voting-power.ts'
import { askChains, type ChainQuery, type ObservedChain } from './ask-chains.ts'
import { stallFindings } from './chain-findings.ts'

/**
 * Queries the nodes of chains that should be running. If a chain seems to stand still, it looks twice: the clock of this
 * machine may differ from those of the nodes. The same holds for a node of a custom chain that is behind.
 *
 * A sync adds its blocks in bursts, so a syncing node is watched until it adds one, for at most `syncMs`.
 */
export async function observeRunningChains(
  options: ChainQuery & { readonly callMs: number; readonly syncMs?: number },
): Promise<readonly ObservedChain[]> {
  const { clock, signal, callMs, syncMs = 0 } = options
  const startMs = clock.nowMs()
  const first = await askChains(options)
  const lookMs = clock.nowMs() - startMs
  const syncWaitMs = (chain: ObservedChain) => {
    const isUndecided = syncingNodes(chain).some(({ ordinal }) => !chain.advancing?.includes(ordinal))
    const watchedMs = chain.facts.atMs - sameChain(first, chain).facts.atMs
    return isUndecided ? Math.min(syncMs, chainSpanMs('standstill', chain.spec)) - watchedMs : 0
  }
  // A second look says something about an overdue block only if the next one can arrive before it.
  const seemsStalled = (chain: ObservedChain) =>
    stallFindings(chain).length > 0 || (isBlockOverdue(chain) && chain.spec.blockTimeSeconds * 1_000 <= callMs)
  const doubtful = first.filter((chain) => seemsStalled(chain) || idleNodes(chain).length > 0 || syncWaitMs(chain) > 0)
  if (doubtful.length === 0) return first
  const threeBlocksMs = 3_000 * Math.max(...doubtful.map(({ spec }) => spec.blockTimeSeconds))
  let pauseMs = Math.min(threeBlocksMs, callMs)
  for (;;) {
    await clock.sleep({ ms: pauseMs, signal })
    const chains = (await askChains(options)).map((chain) => withMotion(chain, sameChain(first, chain)))
    const leftMs = Math.max(...chains.map(syncWaitMs))
    if (leftMs <= 0) return chains
    pauseMs = Math.max(shortestPauseMs, Math.min(pauseMs, leftMs - lookMs))
  }
}

const shortestPauseMs = 250

function sameChain(chains: readonly ObservedChain[], chain: ObservedChain): ObservedChain {
  return chains.find(({ resource }) => resource === chain.resource) ?? chain
}

/** Adds to a chain what has moved since an earlier look. */
function withMotion(chain: ObservedChain, earlier: ObservedChain): ObservedChain {
  const heightOf = ({ facts }: ObservedChain) => Math.max(...answeringNodes(facts).map(({ status }) => status.height))
  const addedBlocks = ({ name, status }: AnsweringNode, before: readonly AnsweringNode[]) =>
    status.height - (before.find((was) => was.name === name)?.status.height ?? Number.NaN)
  const isSyncDue = chain.facts.atMs - earlier.facts.atMs >= syncStepMs
  const dueNodes = (one: ObservedChain) => [...new Set([...idleNodes(one), ...(isSyncDue ? syncingNodes(one) : [])])]
  const standing = dueNodes(chain).filter((node) => addedBlocks(node, dueNodes(earlier)) === 0)
  const advancing = syncingNodes(chain).filter((node) => addedBlocks(node, answeringNodes(earlier.facts)) > 0)
  return {
    ...chain,
    isAdvancing: heightOf(chain) > heightOf(earlier),
    standing: standing.map(({ ordinal }) => ordinal),
    advancing: advancing.map(({ ordinal }) => ordinal),
  }
}

/** Nodes of a custom chain that are behind, and know of no block to fetch. */
function idleNodes({ facts, spec }: ObservedChain): readonly AnsweringNode[] {
  const nodes = answeringNodes(facts)
  const best = networkHeightOf(facts)
  return nodes.filter(({ status }) => status.custom?.missingBlocks === 0 && best - status.height > spec.maxLagBlocks)
}

/** Nodes in a long sync whose height shows its progress. During a state sync, the height stays 0. */
export function syncingNodes({ facts, spec }: ObservedChain): readonly AnsweringNode[] {
  return answeringNodes(facts).filter(
    (node) => node.status.height > 0 && phaseOf(node, { facts, spec }) === 'first-sync',
  )
}
