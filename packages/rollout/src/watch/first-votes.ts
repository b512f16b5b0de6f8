import type { ObservedChain } from '@windlass/facts/ask-chains'
import { answeringNodes } from '@windlass/facts/chain-facts'
import { askerOf } from '@windlass/facts/described-request'
import type { AskedNode } from '@windlass/facts/node-report'
import { sourceOf } from '@windlass/facts/node-source'
import { powerOf } from '@windlass/facts/voting-power'
import type { TargetContext } from '../store/target-context.ts'

/** A validator that has caught up gets this many block times to vote. */
const awaitedBlocks = 20

/** Finds for each node with voting power the first block above `height` that has its vote, if there is one. */
export function firstVotes(context: TargetContext, chains: readonly ObservedChain[], height: number) {
  const votes = chains.flatMap(({ component, spec, facts }) =>
    answeringNodes(facts)
      .filter((node) => powerOf(node) && spec.custom?.requests.signers)
      .map(async ({ name, ordinal, status }) => ({
        name,
        height: await firstVote({ ...context, component, spec, ordinal }, status.custom?.id, height + 1),
      })),
  )
  return Promise.all(votes)
}

export function voteInWords({ name, height }: { readonly name: string; readonly height: number | undefined }): string {
  return height === undefined ? `${name} has not voted since.` : `The first vote of ${name} is in block ${height}.`
}

async function firstVote(node: AskedNode, id: string | undefined, fromHeight: number): Promise<number | undefined> {
  const { clock, signal, spec } = node
  const signers = spec.custom?.requests.signers
  let height = fromHeight
  for (let waited = 0; signers && waited < awaitedBlocks; waited++) {
    const head = await sourceOf(spec).head(node)
    // The signatures of the newest block are not final.
    for (; head.state === 'answered' && height < head.height; height++) {
      const answer = await askerOf(node)(signers, { height })
      if (answer.state === 'silent') break
      if (answer.values(signers.value).includes(id)) return height
    }
    await clock.sleep({ ms: spec.blockTimeSeconds * 1_000, signal })
  }
  return undefined
}
