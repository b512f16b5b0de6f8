import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import {
  type AnsweringNode,
  answeringNodes,
  type ChainFacts,
  type ChainProgress,
  comparedDepthBlocks,
} from './chain-facts.ts'
import { chainSpanMs } from './chain-times.ts'
import type { GateState } from './gate-state.ts'

/**
 * The highest height at which all answering nodes have the same block, with its hash. Only the few heights below the
 * lowest head are compared.
 */
export function agreement(facts: ChainFacts): { readonly height: number; readonly hash: string } | undefined {
  const nodes = answeringNodes(facts)
  const { commonHeight } = facts
  if (commonHeight === undefined) return undefined
  for (let height = commonHeight; height >= Math.max(0, commonHeight - comparedDepthBlocks); height--) {
    const hashes = new Set(nodes.map((node) => node.hashes[height]))
    const [hash] = hashes
    if (hashes.size === 1 && hash !== undefined) return { height, hash }
  }
  return undefined
}

/** Depth to which nodes of one chain may differ for a moment. On Ethereum, competing blocks hardly get successors. */
function forkDepthBlocks({ status }: AnsweringNode): number {
  return status.custom?.forkBlocks ?? (status.beacon === undefined ? comparedDepthBlocks : 1)
}

/**
 * Whether a node is on the same chain as the others. The verdict of the references counts more, if they have one.
 *
 * Compares the highest few heights at which at least half of the others have a block too. `diverges` means different
 * blocks at all of them: deeper than nodes differ while two blocks of the same height compete.
 */
export function compareChains(
  node: AnsweringNode,
  nodes: readonly AnsweringNode[],
): 'agrees' | 'diverges' | 'undecided' {
  if (node.reference) return node.reference.isSameChain ? 'agrees' : 'diverges'
  const others = nodes.filter((other) => other.ordinal !== node.ordinal)
  if (others.length === 0) return 'agrees'
  // A node without blocks contradicts no other.
  if (node.status.custom && [[node], others].some((side) => side.every(({ status }) => status.height === 0)))
    return 'agrees'
  const depth = forkDepthBlocks(node)
  const hashesOfOthers = (height: number) => others.flatMap((other) => other.hashes[height] ?? [])
  const comparable = Object.keys(node.hashes)
    .map(Number)
    .filter((height) => hashesOfOthers(height).length * 2 >= others.length)
    .toSorted((a, b) => b - a)
    .slice(0, depth + 1)
  const agrees = comparable.some((height) => {
    const counts = Map.groupBy(hashesOfOthers(height), (hash) => hash)
    const mine = counts.get(node.hashes[height] ?? '')?.length ?? 0
    return [...counts.values()].every((holders) => holders.length <= mine)
  })
  if (agrees) return 'agrees'
  // Custom chains are compared from block 1 on.
  const isFromStart = comparable.includes(node.status.custom ? 1 : 0)
  return comparable.length > depth || isFromStart ? 'diverges' : 'undecided'
}

/** The highest head. On a custom chain, a node on a branch of its own does not put the others behind. */
export function bestHeightOf(nodes: readonly AnsweringNode[]): number {
  const highest = nodes.toSorted((one, other) => other.status.height - one.status.height)
  const best = highest.find((node) => !node.status.custom || compareChains(node, nodes) !== 'diverges') ?? highest[0]
  return best?.status.height ?? 0
}

/**
 * Passes if each node of `subjects` is on the same chain as the others.
 *
 * Fails for a node that has peers and still keeps different blocks, several deep and for longer than a reorganisation
 * takes; `suspects` are checked first. A node without peers cannot know better: `judgePeers` covers it.
 */
export function judgeSameHash(options: {
  readonly progress: ChainProgress
  readonly spec: ChainGateSpec
  readonly subjects: readonly number[]
  readonly suspects: readonly number[]
}): GateState {
  const { progress, spec, subjects, suspects } = options
  const { latest } = progress
  const nodes = answeringNodes(latest)
  const judged = nodes
    .filter((node) => subjects.includes(node.ordinal))
    .toSorted((a, b) => Number(suspects.includes(b.ordinal)) - Number(suspects.includes(a.ordinal)))
  for (const node of judged) {
    const since = progress.nodes.get(node.ordinal)?.divergingSinceMs
    // A node that is far behind must first fetch the other branch, and stands still meanwhile.
    const isBehind = (progress.bestHeight ?? 0) - node.status.height > spec.maxLagBlocks
    const allowedMs = chainSpanMs(isBehind ? 'standstill' : 'reorganise', spec)
    if (since === undefined || progress.watchedMs - since < allowedMs) continue
    const height = Math.max(0, Math.min(...nodes.map((other) => other.status.height)) - forkDepthBlocks(node))
    const concern = node.dispute ? '. Either may be wrong; if it is the reference, change `reference`' : ''
    return {
      state: 'fail',
      reason: `${node.name} is on a different chain than ${node.reference ? 'the reference node' : 'the other nodes'}, at least from height ${height} on${concern}`,
    }
  }
  const apart = judged.filter((node) => compareChains(node, nodes) !== 'agrees')
  if (apart.length === 0) return { state: 'pass', reason: 'one chain' }
  return {
    state: 'waiting',
    reason: `${apart.map((node) => node.name).join(', ')} has different blocks than ${apart[0]?.reference ? 'the reference node' : 'the others'}`,
  }
}
