import type { ObservedChain } from '@windlass/facts/ask-chains'
import { slowdownUnder, stallingSlowdown, whyTooDifficult } from '@windlass/facts/block-pace'
import { answeringNodes, newestDetails, newestStatus } from '@windlass/facts/chain-facts'
import { signersOf } from '@windlass/facts/clique-signers'
import { hasOutsidePeer, whyNotJoined } from '@windlass/facts/outside-peers'
import { powerOf } from '@windlass/facts/voting-power'
import { consensusRulesSchema, rulesAt } from '@windlass/interfaces/consensus-rules'
import { listed } from '@windlass/interfaces/wording'
import { componentsIn } from '@windlass/stack/stored-stack'
import { lastWorking } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { commandOf } from '../../store/command.ts'
import type { Step } from '../cause-row.ts'
import type { Finding } from '../finding.ts'
import type { ReleaseSnapshot } from '../snapshot.ts'

type Remedy = Pick<Finding, 'likely' | 'remedy'>
type Surroundings = Pick<ReleaseSnapshot, 'chains' | 'observation' | 'allReleases'>

/** Replaces the general advice for a chain or node that gets no blocks, if the snapshot shows the cause. */
export function withStallRemedy(
  finding: Finding,
  { chains = [], observation, allReleases = [] }: Surroundings,
): Finding {
  const chain = chains.find(({ component }) => component === finding.component)
  if (chain === undefined || chain.spec.external) return finding
  const { stopped = [] } = observation?.resources.find(({ id }) => id === chain.resource) ?? {}
  const stoppedNames = stopped.map(({ name }) => name)
  switch (finding.cause) {
    case 'stalled-network':
      return { ...finding, ...(signerRemedy(chain, stoppedNames) ?? difficultyRemedy(chain, allReleases)) }
    case 'forked':
      return signersOf(chain) ? { ...finding, ...missedForkRemedy } : finding
    case 'signer-absent':
    case 'cannot-peer':
      return stopped.length > 0 ? { ...finding, ...signerRemedy(chain, stoppedNames) } : finding
    case 'stands-still':
    case 'no-blocks':
      return { ...finding, ...sentryRemedy(chain, chains) }
    default:
      return finding
  }
}

const missedForkRemedy: Remedy = {
  likely: 'It has missed a fork, or its `genesis` differs from that of the other members in another way.',
  remedy: [
    {
      what: 'Copy `genesis` from a member whose chain advances, and deploy it. The node sets its blocks since the fork aside, and syncs again.',
      command: { ...commandOf('deploy'), consents: ['consensus-risk'] },
    },
  ],
}

function signerRemedy(chain: ObservedChain, stopped: readonly string[]): Remedy | undefined {
  if (signersOf(chain) === undefined) return undefined
  if (stopped.length > 0)
    return {
      likely: `${listed(stopped)} ${stopped.length === 1 ? 'is' : 'are'} stopped.`,
      remedy: [{ what: 'Start what is stopped.', command: commandOf('start', ...stopped) }],
    }
  const what = whyNotJoined(chain)
    ? 'Check that the other stacks run, and that they match `peers` and `genesis`.'
    : 'Have one of the awaited signers started. The chain then continues by itself.'
  return {
    likely: 'Too few signers run, or this stack is cut off from them.',
    remedy: [
      { what },
      { what: 'If the fault is here, deploy the fix.', command: commandOf('deploy', '--accept-stalled-network') },
    ],
  }
}

/** The highest hash rate limit to suggest. A node is unlikely to reach more, and would only saturate its CPU. */
const maxAdvisedHashesPerSecond = 200_000

function difficultyRemedy({ component, facts, spec }: ObservedChain, releases: readonly Release[]): Remedy | undefined {
  const { height = 0, rules } = newestStatus(facts) ?? {}
  const pace = newestDetails(facts)?.pace
  if (!rules || !pace || whyTooDifficult(facts) === undefined) return undefined
  const isMinable = ({ description }: Release) => {
    const consensus = consensusRulesSchema.safeParse(componentsIn(description)[component]?.consensus).data
    if (consensus === undefined) return false
    return slowdownUnder(rulesAt(consensus, height + 1), pace.hashesPerSecond) < stallingSlowdown
  }
  const earlier = lastWorking(releases.filter(isMinable))
  const cost = 'This discards any blocks that were mined at that difficulty, with their transactions.'
  // The chain cannot fork if this stack has all its nodes, because they are replaced together.
  const isWholeChain = !spec.outsidePeers?.length && !hasOutsidePeer(facts)
  const withdrawal: Step =
    earlier && isWholeChain
      ? {
          what: `Return to the release before that rule. ${cost}`,
          command: { ...commandOf('rollback', earlier.number), consents: ['consensus-risk'] },
        }
      : {
          what: `Remove that upgrade in every stack of the network, and deploy each with --accept-stalled-network --accept-consensus-risk. ${cost}`,
        }
  const rate = Math.ceil(16 ** rules.minimumDifficultyHexDigits / rules.blockTimeSeconds / facts.nodes.length)
  const speedUp = commandOf('set', 'config', component, `mining.maxHashesPerSecond=${rate}`, '--accept-stalled-network')
  const faster = { what: 'Or keep the rule and mine faster, if the CPUs allow it.', command: speedUp }
  return {
    likely: 'The minimum difficulty is too high for the miners.',
    remedy: [withdrawal, ...(rate <= maxAdvisedHashesPerSecond ? [faster] : [])],
  }
}

/**
 * Names the sentries of a chain's network if they seem to have lost all outside peers. Nodes report only the number of their
 * peers, so this is assumed if no sentry has more peers than the stack has validators, and all nodes are at the same height.
 */
function isolatedSentries(chain: ObservedChain, chains: readonly ObservedChain[]): readonly string[] {
  const { network, height = 0 } = newestStatus(chain.facts) ?? {}
  if (network === undefined) return []
  const nodes = chains
    .filter(({ spec }) => spec.custom?.requests.peers && !spec.external)
    .flatMap(({ facts }) => answeringNodes(facts))
    .filter(({ status }) => status.network === network)
  const sentries = nodes.filter((node) => powerOf(node) === 0)
  const validators = nodes.length - sentries.length
  const isLevel = nodes.every(({ status }) => Math.abs(status.height - height) <= 1)
  const isClosed = sentries.every(({ status }) => status.peers.length <= validators)
  return validators > 0 && isLevel && isClosed ? sentries.map(({ name }) => name) : []
}

function sentryRemedy(chain: ObservedChain, chains: readonly ObservedChain[]): Remedy | undefined {
  const sentries = isolatedSentries(chain, chains)
  const [first] = sentries
  if (first === undefined) return undefined
  return {
    likely: `By their number, all peers of ${listed(sentries)} belong to this stack, so no block arrives from outside.`,
    remedy: [
      { what: `Restart ${first}, so that it dials its outside peers again.`, command: commandOf('restart', first) },
      { what: 'If that does not help, check its configured peers and its log.', command: commandOf('logs', first) },
    ],
  }
}
