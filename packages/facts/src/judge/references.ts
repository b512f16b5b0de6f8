import type { AnyNodeStatus } from '@windlass/interfaces/node-status'
import { isCometBft } from '../ask/cosmos-upgrade.ts'
import type { AskedNode } from '../ask/node-report.ts'
import { sourceOf } from '../ask/node-source.ts'

type Chain = Omit<AskedNode, 'ordinal'>

interface ComparedNode {
  readonly ordinal: number
  readonly status: AnyNodeStatus
  readonly hashes: Readonly<Record<number, string>>
}

/** Says how a node compares with its references. It has at most one of these fields. */
export interface Comparison {
  readonly reference?: { readonly lagBlocks: number; readonly isSameChain: boolean } | undefined
  /** A reference has another block at this height, and nothing shows which of the two is right. */
  readonly dispute?: { readonly height: number; readonly lagBlocks: number } | undefined
}

export interface ReferenceFacts {
  /** Says why the nodes were not compared with their reference node, in words. */
  readonly uncompared?: string | undefined
  /** The head of the references that do not dispute a node, also if no block could be compared with them. */
  readonly referenceHeight?: number | undefined
  /** Says which references of a list did not count, and why. */
  readonly referenceNotes?: readonly string[] | undefined
}

/** Holds what one reference says about the nodes. */
interface Opinion {
  /** The head is omitted if the reference is silent, behind or on another network. */
  readonly head?: number | undefined
  readonly whyUnusable?: string
  /** Holds the compared block of each node, by ordinal. */
  readonly blocks?: ReadonlyMap<number, { readonly height: number; readonly isSame: boolean }>
}

/**
 * Compares each node with the references of its chain. The word of one stranger condemns no node: that takes the majority of a
 * list, or a sibling on the side of the reference. Any other difference is a dispute.
 */
export async function compareWithReferences(
  chain: Chain,
  nodes: readonly ComparedNode[],
): Promise<ReferenceFacts & { readonly byOrdinal?: ReadonlyMap<number, Comparison> }> {
  const references = [chain.spec.reference ?? []].flat()
  if (references.length === 0 || nodes.length === 0) return {}
  const opinions = await Promise.all(references.map((reference) => askOpinion(chain, reference, nodes)))
  if (opinions.every(({ whyUnusable }) => whyUnusable !== undefined)) {
    const reasons = [...new Set(opinions.map(({ whyUnusable }) => whyUnusable))].join('; ')
    return { uncompared: `not compared with the reference node: ${reasons}`, referenceHeight: headOf(opinions) }
  }

  const saying = (isSame: boolean, { ordinal }: ComparedNode) =>
    opinions.filter(({ blocks }) => blocks?.get(ordinal)?.isSame === isSame)
  const confirmed = nodes.filter((node) => saying(true, node).length > saying(false, node).length)
  const suspect = nodes.filter((node) => !confirmed.includes(node) && saying(false, node).length > 0)
  const isOutvoted = (node: ComparedNode) => opinions.length > 1 && saying(false, node).length * 2 > opinions.length
  const refuted = suspect.filter((node) => isOutvoted(node) || confirmed.some((other) => haveForked(node, other)))
  // The head of a reference on another branch puts no node behind.
  const suspects = new Set(nodes.flatMap((node) => (refuted.includes(node) ? [] : saying(false, node))))
  const referenceHeight = headOf(opinions.filter((opinion) => !suspects.has(opinion)))

  const comparisonOf = (node: ComparedNode): Comparison => {
    const lagBehind = (head = 0) => Math.max(0, head - node.status.height)
    if (confirmed.includes(node) || refuted.includes(node))
      return { reference: { lagBlocks: lagBehind(referenceHeight), isSameChain: confirmed.includes(node) } }
    const [opponent] = saying(false, node)
    const block = opponent?.blocks?.get(node.ordinal)
    return block ? { dispute: { height: block.height, lagBlocks: lagBehind(opponent?.head) } } : {}
  }
  const byOrdinal = new Map(nodes.map((node) => [node.ordinal, comparisonOf(node)]))
  // An address may hold a key, so a reference goes by its place in the list.
  const notes = opinions.flatMap((opinion, index) => {
    const why = suspects.has(opinion) ? 'it has other blocks' : opinion.whyUnusable
    return why && opinions.length > 1 ? `reference ${index + 1} of ${opinions.length} does not count: ${why}` : []
  })
  return { byOrdinal, referenceHeight, referenceNotes: notes.length > 0 ? notes : undefined }
}

/** Returns the height that most of the references have reached. */
function headOf(opinions: readonly Opinion[]): number | undefined {
  const heads = opinions.flatMap(({ head }) => head ?? []).toSorted((a, b) => b - a)
  return heads[Math.floor(heads.length / 2)]
}

/** A node that has not reached a fork agrees with both branches, and so proves nothing. */
function haveForked(one: ComparedNode, other: ComparedNode): boolean {
  const height = Math.min(one.status.height, other.status.height)
  const [own, theirs] = [one.hashes[height], other.hashes[height]]
  return own !== undefined && theirs !== undefined && own !== theirs
}

/** Compares each node with one reference, one block below the lower of both heads: newer ones may still compete. */
async function askOpinion(
  chain: Chain,
  reference: AskedNode['reference'],
  nodes: readonly ComparedNode[],
): Promise<Opinion> {
  const { spec } = chain
  const source = sourceOf(spec)
  const other = { ...chain, reference, ordinal: 0 }
  const answer = await source.head(other)
  if (answer.state === 'silent') return { whyUnusable: answer.reason }
  const { network, height: head } = answer
  if (nodes.every(({ status }) => (status.chainId?.toString() ?? status.network) !== network))
    return { whyUnusable: `it follows the chain ${network}` }
  const behind = Math.max(...nodes.map(({ status }) => status.height)) - head
  if (behind > spec.maxLagBlocks) return { whyUnusable: `it is ${behind} blocks behind` }
  const heightOf = ({ status: { height } }: ComparedNode) =>
    Math.max(Math.min(height, head, spec.custom ? 1 : 0), Math.min(height, head) - 1)
  const theirs = await source.hashesAt(other, [...new Set(nodes.map(heightOf))])
  if (theirs.state === 'silent') return { head, whyUnusable: theirs.reason }
  if (nodes.some((node) => !theirs.hashes[heightOf(node)])) return { head, whyUnusable: 'it lacks the compared blocks' }
  const blocks = nodes.map(async (node) => {
    const height = heightOf(node)
    // CometBFT takes the height 0 for its latest block.
    if (height === 0 && isCometBft(spec)) return []
    const own = await source.hashesAt({ ...chain, ordinal: node.ordinal }, [height])
    const hash = own.state === 'silent' ? undefined : own.hashes[height]
    return hash ? [[node.ordinal, { height, isSame: hash === theirs.hashes[height] }] as const] : []
  })
  return { head, blocks: new Map((await Promise.all(blocks)).flat()) }
}
