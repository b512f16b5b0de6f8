import { signersOf } from '@windlass/facts/clique-signers'
import type { Rendered } from '@windlass/target/resource'
import type { Situation } from './situation.ts'

/** Warns of each withdrawn vote that has not passed, because Clique goes on counting it. Pure. */
export function standingVotes(
  { workloads }: Rendered,
  { chains, ownChains }: Pick<Situation, 'chains' | 'ownChains'>,
): readonly string[] {
  return workloads.flatMap(({ resource, component }) => {
    const withdrawn = ownChains?.get(resource)?.withdrawnVotes ?? []
    const chain = chains.get(resource)
    const signers = withdrawn.length > 0 && chain ? signersOf(chain) : undefined
    // The votes of a node that is no signer do not count.
    if (!signers?.some(({ replicas }) => replicas.length > 0)) return []
    return withdrawn
      .filter(([address, isFor]) => signers.some((signer) => signer.address === address) !== isFor)
      .map(
        ([address, isFor]) =>
          `If ${component} has cast its vote to ${isFor ? 'add' : 'remove'} ${address}, that vote counts until the epoch ends, also without the setting. To cancel it, run \`windlass set config ${component} signerVotes.${address}=${!isFor}\`, and keep that until each of its signers has signed a block.`,
      )
  })
}
