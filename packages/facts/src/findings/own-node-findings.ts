import { spanText } from '@windlass/interfaces/duration-text'
import { listed } from '@windlass/interfaces/wording'
import { answeringNodes, isOutvoted } from '../judge/chain-facts.ts'
import { majorityOf, signerName, signersOf } from '../judge/clique-signers.ts'
import { describeOtherChains, whyNotJoined } from '../judge/outside-peers.ts'
import { whyAwaitsHead } from '../judge/stall-cause.ts'
import type { ObservedChain } from './ask-chains.ts'
import { stallFindings } from './chain-findings.ts'
import type { NodeFinding } from './node-finding.ts'

/** Finds the problems that only Windlass's own node reports: with its history, outside peers, Clique signers and pending transactions. */
export function ownNodeFindings(chain: ObservedChain): readonly NodeFinding[] {
  return [...awaitedHeads(chain), ...peerFindings(chain), ...signerFindings(chain), ...poolFindings(chain)]
}

function awaitedHeads({ component, facts: answers }: ObservedChain): readonly NodeFinding[] {
  return answeringNodes(answers).flatMap((node): readonly NodeFinding[] => {
    const facts = whyAwaitsHead(node)
    return facts === undefined ? [] : [{ cause: 'awaits-head', component, replica: node.name, facts, suspects: [] }]
  })
}

function peerFindings(chain: ObservedChain): readonly NodeFinding[] {
  const { component } = chain
  const found = { component, suspects: [component] }
  const isolation = whyNotJoined(chain)
  const others = describeOtherChains(chain.facts)
  // While the stack has other outside peers, the mistake is that of the one peer.
  if (others) return [{ ...found, cause: 'other-chain', facts: others, state: isolation ? undefined : 'healthy' }]
  return isolation ? [{ ...found, cause: 'not-joined', facts: isolation }] : []
}

function signerFindings(chain: ObservedChain): readonly NodeFinding[] {
  const signers = signersOf(chain) ?? []
  const absent = signers.filter(({ state }) => state === 'absent')
  // The finding of a stall names them already. Nodes that have left their network do not see who signs in it.
  if (absent.length === 0 || stallFindings(chain).length > 0 || isOutvoted(chain.facts)) return []
  const names = listed(absent.map(signerName))
  const who = absent.length === 1 ? `the signer ${names} is` : `the signers ${names} are`
  const facts = `${who} absent: ${signers.length - absent.length} of ${signers.length} sign, and the chain needs ${majorityOf(signers)}`
  return [{ cause: 'signer-absent', component: chain.component, facts, suspects: [] }]
}

const minOmittedBlocks = 10
/** On a fast chain, that many blocks pass before a transaction is announced again. */
const minOmittedMs = 30_000

function poolFindings({ component, facts: answers }: ObservedChain): readonly NodeFinding[] {
  return answeringNodes(answers).flatMap(({ name, status }): readonly NodeFinding[] => {
    const { omitted } = status.details ?? {}
    if (omitted === undefined || omitted.blocks < minOmittedBlocks || omitted.ageMs < minOmittedMs) return []
    const facts = `${name} has held the transaction ${omitted.hash} for ${spanText(omitted.ageMs)}: it is executable and pays enough, but ${omitted.blocks} blocks with room have left it out`
    return [{ cause: 'transaction-omitted', component, replica: name, facts, suspects: [] }]
  })
}
