import type { BlockSummary } from '../../chain-records.ts'
import type { Chain, ChainNode } from '../../dashboard-state.ts'
import { useLive } from '../live-state.ts'
import type { Headline } from '../parts/mark.tsx'
import { useNow } from '../parts/now.ts'
import { countText, durationText, listText, numberText } from '../words.ts'

/** Nodes may be this many blocks apart without being behind: a block takes a moment to reach all. */
const ordinaryLagBlocks = 2
/** A race between two new blocks ends with the next ones; a disagreement that is deeper is a fork. */
const ordinaryForkBlocks = 2
/** Block times vary: only a pause of this many of them is a stall. */
const stallBlocks = 15

/**
 * The problems of a chain in words, the worst first; if there are none, that its nodes agree. While a release is made,
 * its nodes start and fall behind as planned: that is no alarm.
 */
export function chainFindings(
  chain: Chain,
  { nowMs, isChanging }: { readonly nowMs: number; readonly isChanging: boolean },
): Headline {
  const { nodes, advancedAtMs, blockTimeSeconds } = chain
  const heights = nodes.flatMap(({ height }) => height ?? [])
  if (heights.length === 0)
    return isChanging
      ? { tone: 'busy', sentence: 'No node answers yet.' }
      : { tone: 'bad', sentence: 'No node answers.' }
  const top = Math.max(...heights)
  // The time of the first block is part of the rules: it may be years ago.
  if (top === 0) return { tone: 'busy', sentence: 'The chain has not begun: no node has made a block yet.' }
  const silent = nodes.filter(({ height }) => height === undefined).map(({ name }) => name)
  const behind = nodes.filter(({ height }) => height !== undefined && top - height > ordinaryLagBlocks)
  const fork = forkOf(chain)
  const pauseMs = nowMs - advancedAtMs
  const isStalled = pauseMs > stallBlocks * blockTimeSeconds * 1_000
  const isForked = fork.depth > ordinaryForkBlocks
  const found = [
    isForked &&
      `The nodes disagree since height ${numberText(fork.height)}: ${listText(fork.others)} ${fork.others.length === 1 ? 'follows' : 'follow'} another chain.`,
    isStalled && `No new block for ${durationText(pauseMs)}, expected every ${blockTimeSeconds} s.`,
    silent.length > 0 && `${listText(silent)} ${silent.length === 1 ? 'does' : 'do'} not answer.`,
    ...behind.map(({ name, height = 0 }) => `${name} is ${countText(top - height, 'block')} behind.`),
  ].filter(Boolean)
  if (found.length > 0)
    return { tone: isForked || isStalled ? 'bad' : isChanging ? 'busy' : 'warn', sentence: found.join(' ') }
  const race = fork.depth > 0 ? ' Two new blocks compete, which the next one decides.' : ''
  const who = nodes.length === 1 ? 'The node is' : `All ${nodes.length} nodes agree,`
  return { tone: 'good', sentence: `${who} at height ${numberText(top)}.${race}` }
}

interface Fork {
  /** Blocks in which the nodes differ; 0 if there are none. */
  readonly depth: number
  /** The lowest of them. */
  readonly height: number
  /** Nodes that do not follow the chain of the most. */
  readonly others: readonly string[]
}

function forkOf(chain: Chain): Fork {
  const branches = branchesOf(chain)
  const heights = new Map(chain.blocks.map(({ hash, height }) => [hash, height]))
  const aside = [...branches].filter(([, branch]) => branch > 0).map(([hash]) => hash)
  const forked = new Set(aside.map((hash) => heights.get(hash) ?? 0))
  return {
    depth: forked.size,
    height: Math.min(...forked),
    others: chain.nodes.filter(({ hashes }) => hashes.some((hash) => aside.includes(hash))).map(({ name }) => name),
  }
}

/** Block hash → 0 for the chain that most nodes hold, 1 and up for others at the same height. */
export function branchesOf({ nodes }: Pick<Chain, 'nodes'>): ReadonlyMap<string, number> {
  const holders = new Map<number, Map<string, number>>()
  for (const { height = 0, hashes } of nodes)
    for (const [below, hash] of hashes.entries()) {
      const atHeight = holders.get(height - below) ?? new Map<string, number>()
      holders.set(height - below, atHeight.set(hash, (atHeight.get(hash) ?? 0) + 1))
    }
  return new Map(
    [...holders.values()].flatMap((hashes) =>
      // With equal numbers the first node decides, at every height alike.
      [...hashes].toSorted(([, one], [, other]) => other - one).map(([hash], branch) => [hash, branch] as const),
    ),
  )
}

/** Hash of a node's block at a height; `undefined` if it has none there or it is too far below its head. */
export function hashAt({ height = -1, hashes }: ChainNode, wanted: number): string | undefined {
  return hashes[height - wanted]
}

/** Changes with every new block: what the nodes know of transactions and addresses may have changed too. */
export function newestBlocks(chains: readonly Chain[]): string | undefined {
  return chains.length === 0 ? undefined : chains.map(({ blocks }) => blocks[0]?.hash).join(' ')
}

/** The block that most nodes hold at the height of this one, if it is another. */
export function replacementOf(
  chain: Chain | undefined,
  { height, hash }: Pick<BlockSummary, 'height' | 'hash'>,
): string | undefined {
  if (chain === undefined) return undefined
  const branches = branchesOf(chain)
  const other = chain.blocks.find((block) => block.height === height && branches.get(block.hash) === 0)
  return other === undefined || other.hash === hash ? undefined : other.hash
}

/** Follows the findings about a chain as time passes. Without a connection, it stands still. */
export function useChainFindings(chain: Chain): Headline {
  const { state, lostAtMs } = useLive()
  const nowMs = useNow()
  return chainFindings(chain, { nowMs: lostAtMs ?? nowMs, isChanging: state.rollout?.state === 'running' })
}
