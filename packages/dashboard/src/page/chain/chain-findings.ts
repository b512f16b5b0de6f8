import type { BlockSummary } from '../../chain-records.ts'
import type { Chain, ChainNode, Overview } from '../../dashboard-state.ts'
import type { Headline } from '../parts/mark.tsx'
import { toneOf } from '../parts/reason.ts'
import { numberText, stoppedText } from '../words.ts'

/** Returns the findings of `status` about a chain. If there are none, it describes the nodes without judging them. */
export function chainFindings(
  chain: Chain,
  overview: Pick<Overview, 'state' | 'reasons' | 'isChanging'> | undefined,
): Headline {
  if (overview === undefined || overview.state === 'reading' || overview.state === 'checking')
    return { tone: 'busy', sentence: 'Checking the nodes …' }
  const own = overview.reasons.filter(({ component }) => component === chain.component)
  const [worst] = own
  if (worst === undefined) return describeNodes(chain)
  const sentence = own.map(({ reason }) => reason).join(' ')
  return { tone: overview.isChanging ? 'busy' : toneOf(worst.state), sentence }
}

function describeNodes({ nodes }: Chain): Headline {
  const heights = nodes.flatMap(({ height }) => height ?? [])
  const stopped = nodes.filter(({ absence }) => absence === 'stopped').map(({ name }) => name)
  if (stopped.length > 0) {
    const others = stopped.length < nodes.length ? `; ${heights.length} of ${nodes.length} nodes answer` : ''
    return { tone: 'warn', sentence: `${stoppedText(stopped)}${others}.` }
  }
  if (heights.length === 0) return { tone: 'busy', sentence: 'No node answers yet.' }
  if (Math.max(...heights) === 0)
    return { tone: 'busy', sentence: 'The chain has not begun: no node has made a block yet.' }
  if ([...branchesOf({ nodes }).values()].some((branch) => branch > 0))
    return { tone: 'busy', sentence: 'The nodes have different blocks at the same height.' }
  if (heights.length < nodes.length)
    return { tone: 'busy', sentence: `${heights.length} of ${nodes.length} nodes answer.` }
  const who = nodes.length === 1 ? 'The node is' : `All ${nodes.length} nodes agree,`
  return { tone: 'good', sentence: `${who} at height ${numberText(Math.min(...heights))}.` }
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
