import { blocksInWords, formerBlocksInWords, type Removal } from '@windlass/interfaces/block-removal'
import { type AnsweringNode, answeringNodes } from '../judge/chain-facts.ts'
import type { ObservedChain } from './ask-chains.ts'

/** Counts the blocks that each of Windlass's own nodes has lost, for as long as it keeps their copy. */
export function lostBlockNotes(chains: readonly Pick<ObservedChain, 'facts'>[]): readonly string[] {
  return chains
    .flatMap(({ facts }) => answeringNodes(facts))
    .filter((node) => !mayRegainBlocks(node))
    .flatMap((node) =>
      (node.status.details?.removals ?? []).flatMap((removal) => {
        const loss = describeLoss(node, removal)
        return loss
          ? `${loss}. This note stays until you delete ${removal.hasVanished ? 'that file' : 'the copy'}.`
          : []
      }),
    )
}

/** Says which blocks of a removal a node lacks; `undefined` if the network had a chain in their place. */
export function describeLoss(node: AnsweringNode, { from, lostFrom, to, returnedTo, copy, hasVanished }: Removal) {
  if (lostFrom === undefined) return undefined
  const { name } = node
  const blocks = blocksInWords(lostFrom, to)
  const kept = `${hasVanished ? 'they vanished with its ledger, as recorded in' : 'the copy is'} ${copy} in its data directory`
  if (returnedTo !== undefined)
    return `${name} has taken ${formerBlocksInWords(from, returnedTo)} back, and in exchange has lost ${blocks} with their transactions; ${kept}`
  if (mayRegainBlocks(node)) return `${name} still lacks ${blocks}; ${kept}`
  return `${name} has lost ${blocks} with their transactions, because no peer had a chain in their place; ${kept}`
}

function mayRegainBlocks({ status }: AnsweringNode): boolean {
  return status.details?.awaitedHeight !== undefined || Boolean(status.syncing)
}
