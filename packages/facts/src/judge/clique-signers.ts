import { leastQuorum } from '@windlass/interfaces/chain-requests'
import type { CliqueSigner } from '@windlass/interfaces/node-status'
import { type AnsweringNode, answeringNodes, type ChainFacts, newestDetails } from './chain-facts.ts'
import { type AskedChain, isBlockOverdue } from './voting-power.ts'

export interface SignerState extends CliqueSigner {
  /** The nodes of this stack that report its key. */
  readonly replicas: readonly string[]
  /** `unproven`: it has missed its last turn, or has not had one yet. */
  readonly state: 'signing' | 'unproven' | 'absent'
}

/** A restart or a slow moment costs a signer fewer turns. */
const absentTurns = 3

/** Lists the signers of a Clique chain; `undefined` for other chains, and for nodes that do not report them. */
export function signersOf(chain: AskedChain): readonly SignerState[] | undefined {
  const nodes = answeringNodes(chain.facts)
  // The genesis block may be of any age.
  const isOverdue = isBlockOverdue(chain) && nodes.some(({ status }) => status.height > 0)
  return newestDetails(chain.facts)?.signers?.map((signer): SignerState => {
    const { address, lastHeight, missedTurns, maySignNext } = signer
    const replicas = nodes.filter(({ status }) => status.details?.signer === address).map(({ name }) => name)
    if (missedTurns >= absentTurns || (isOverdue && maySignNext)) return { ...signer, replicas, state: 'absent' }
    return { ...signer, replicas, state: lastHeight !== undefined && missedTurns === 0 ? 'signing' : 'unproven' }
  })
}

/** Returns how many signers must run for the chain to grow, which is also how many votes change the signers. */
export function majorityOf(signers: readonly unknown[]): number {
  return leastQuorum('majority', signers.length)
}

/** Returns the address of a signer, followed by its nodes in this stack. */
export function signerName({ address, replicas }: SignerState): string {
  return replicas.length === 0 ? address : `${address} (${replicas.join(', ')})`
}

/** Says which signers a stalled Clique chain waits for; `undefined` for other chains. */
export function describeAwaitedSigners(chain: AskedChain): string | undefined {
  const signers = signersOf(chain)
  if (signers === undefined) return undefined
  const awaited = signers.filter(({ maySignNext }) => maySignNext).map(signerName)
  return `the chain needs ${majorityOf(signers)} of its ${signers.length} signers, and waits for ${awaited.join(' or ')}`
}

/** Lists the nodes that have a key with which the chain does not let them sign. */
export function candidatesOf(facts: ChainFacts): readonly { readonly replica: string; readonly address: string }[] {
  const { signers = [] } = newestDetails(facts) ?? {}
  return answeringNodes(facts).flatMap(({ name, status }) => {
    const address = status.details?.signer
    return address === undefined || signers.some((one) => one.address === address) ? [] : { replica: name, address }
  })
}

/** Says that a node which signed as `before` now has no key of a signer. A vote against an unchanged key does not count. */
export function whyNoLongerSigner(
  { name, status }: AnsweringNode,
  before: string | undefined,
  facts: ChainFacts,
): string | undefined {
  const now = status.details?.signer
  if (before === undefined || status.details === undefined || now === before) return undefined
  if (newestDetails(facts)?.signers?.some(({ address }) => address === now)) return undefined
  const key = now === undefined ? 'it has no key' : `its key is ${now}, which is not a signer`
  return `${name} was the signer ${before} before this change, and signs nothing now: ${key}`
}
