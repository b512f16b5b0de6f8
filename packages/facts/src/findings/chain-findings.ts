import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { listed } from '@windlass/interfaces/wording'
import { answeringNodes, type NodeFacts } from '../judge/chain-facts.ts'
import {
  describeStall,
  findRuleConflict,
  headAgeMs,
  isLeftBehind,
  type RuleConflict,
  stallAtOneLook,
} from '../judge/chain-problems.ts'
import { describeDispute } from '../judge/disputes.ts'
import { keepingPeers, whyPowerLost } from '../judge/node-baseline.ts'
import { seesNetwork } from '../judge/sees-network.ts'
import { whyStalled } from '../judge/stall-cause.ts'
import { lackOfPower, powerOf } from '../judge/voting-power.ts'
import type { ObservedChain } from './ask-chains.ts'
import type { NodeFinding } from './node-finding.ts'
import { type NodeProblem, nodeProblem, viewOf } from './node-problem.ts'

/** A chain that produces no blocks although its nodes answer. Only valid for one that should have been running all along. */
export function stallFindings(chain: ObservedChain): readonly NodeFinding[] {
  const { component, facts, isAdvancing } = chain
  const spec = rulesOf(chain)
  // These nodes are cut off or stuck, and their network may well make blocks.
  if (isLeftBehind(facts) || (facts.nodes.length === 1 && isCutOff(chain))) return []
  const stall = isAdvancing ? undefined : stallAtOneLook(facts, spec)
  if (!seesNetwork(facts, spec)) return stall ? [{ cause: 'no-blocks', component, facts: describeStall(stall) }] : []
  const isFresh = (headAgeMs(facts) ?? Number.POSITIVE_INFINITY) < 2_000 * spec.blockTimeSeconds
  const lack = isAdvancing || isFresh || !facts.voters ? undefined : lackOfPower({ facts, spec }, [])
  const found = { cause: 'stalled-network', component } as const
  if (lack !== undefined)
    return [{ ...found, facts: `${stall ? describeStall(stall) : 'no block is made'}: ${lack}`, likely: tooFewVoters }]
  if (stall === undefined) return []
  const why = whyStalled(chain)
  if (why !== undefined) return [{ ...found, facts: `${describeStall(stall)}; ${why}` }]
  return [{ ...found, facts: describeStall(stall), likely: spec.custom ? customStall : spec.source && ethereumStall }]
}

function rulesOf({ spec, facts, before }: ObservedChain): ChainGateSpec {
  return keepingPeers(
    spec,
    facts.nodes.map(({ name }) => before?.[name]),
  )
}

function isCutOff(chain: ObservedChain): boolean {
  const { minPeers, custom } = rulesOf(chain)
  return custom !== undefined && answeringNodes(chain.facts).every(({ status }) => status.peers.length < minPeers)
}

/** A chain is down for its operator if none of its nodes gets blocks, and a validator that gets none is punished. */
function isOutage(cause: NodeFinding['cause'], node: NodeFacts, { facts }: ObservedChain): boolean {
  const isStuck = cause === 'stands-still' || (cause === 'cannot-peer' && powerOf(node))
  return Boolean(isStuck) && (facts.nodes.length === 1 || isLeftBehind(facts))
}

function powerFindings(chain: ObservedChain): readonly NodeFinding[] {
  const { component, before } = chain
  return answeringNodes(chain.facts).flatMap((node): readonly NodeFinding[] => {
    const facts = whyPowerLost(node, before?.[node.name], viewOf(node, chain))
    return facts ? [{ cause: 'power-lost', component, replica: node.name, facts }] : []
  })
}

const tooFewVoters = 'Too many validators are down or cut off. Blocks follow once enough of them are back.'
const customStall =
  'Nothing mines or proposes blocks, too few validators vote, or the program has reached a halt height.'
const ethereumStall =
  'The nodes are cut off, or no validator signs: after each start, one looks for a doppelganger for two epochs or more. After an epoch without blocks, consensus clients may refuse to assign duties, so that a private network does not recover.'

/**
 * Problems of single nodes in one snapshot, at most one for each; nodes that were just replaced (`suspects`) come first.
 */
export function nodeFindings(chain: ObservedChain, suspects: readonly number[] = []): readonly NodeFinding[] {
  const { component, facts } = chain
  const conflict = findRuleConflict(facts, suspects)
  const network = { chain, spec: rulesOf(chain), isStalled: stallFindings(chain).length > 0 }
  const problem = (node: NodeFacts): NodeProblem | undefined => {
    if (node.state === 'silent')
      return { cause: 'not-answering', facts: `${node.name} does not answer: ${node.reason}` }
    // The finding of the conflict names these nodes.
    return conflict?.minority.includes(node) ? undefined : nodeProblem(node, network)
  }
  const isSuspect = ({ ordinal }: NodeFacts) => Number(suspects.includes(ordinal))
  const unseen = facts.nodes.filter((node) => node.state === 'silent' && node.isUnseen)
  const perNode = facts.nodes
    .filter((node) => !unseen.includes(node))
    .toSorted((a, b) => isSuspect(b) - isSuspect(a))
    .flatMap((node): readonly NodeFinding[] => {
      const found = problem(node)
      const state = found && isOutage(found.cause, node, chain) ? 'unhealthy' : undefined
      return found ? [{ ...found, state, component, replica: node.name }] : []
    })
  return [
    ...(conflict ? [forkFinding(chain, conflict)] : []),
    ...referenceFindings(chain),
    ...powerFindings(chain),
    ...perNode,
    ...unseenFindings(component, unseen),
    ...finalityFindings(chain),
    ...timelessFindings(chain),
    ...(facts.uncompared
      ? [{ cause: 'not-seen', state: 'healthy', component, facts: `${component} was ${facts.uncompared}` } as const]
      : []),
    ...(chain.unknownForks ?? []).map((facts) => ({ cause: 'forked', component, facts, likely: tooOld }) as const),
  ]
}

/** Reports nodes that only their references contradict, and notes the references of a list that did not count. */
function referenceFindings({ component, facts }: ObservedChain): readonly NodeFinding[] {
  // A gate fails the release that brings a dispute, so one that is left rolls nothing back.
  const found = { cause: 'reference-differs', component, suspects: [] } as const
  const dispute = describeDispute(facts)
  if (dispute !== undefined) return [{ ...found, facts: dispute }]
  return (facts.referenceNotes ?? []).map((note) => ({ ...found, state: 'healthy', facts: `${component}: ${note}` }))
}

/** One look shows a stall only by the age of the newest block. */
function timelessFindings({ component, spec, facts }: ObservedChain): readonly NodeFinding[] {
  if (!spec.custom || answeringNodes(facts).length === 0 || headAgeMs(facts) !== undefined) return []
  const words = `not seen: whether ${component} has stalled, because its \`facts\` give no \`time\``
  return [{ cause: 'not-seen', state: 'healthy', component, facts: words }]
}

const tooOld = 'Its version is too old. Update it before that time, or the node leaves the chain.'

/** Blocks that are not final on a healthy network are those of two to three epochs of 32 slots. */
const mostUnfinalBlocks = 160

/** A network whose blocks do not become final, although there are new ones. */
function finalityFindings({ component, spec, facts }: ObservedChain): readonly NodeFinding[] {
  const statuses = answeringNodes(facts).map(({ status }) => status)
  const height = Math.max(0, ...statuses.map((status) => status.height))
  const final = Math.max(0, ...statuses.map(({ finalizedHeight = 0 }) => finalizedHeight))
  if (spec.source !== 'ethereum' || height - final <= mostUnfinalBlocks) return []
  return [
    {
      cause: 'stalled-network',
      state: 'degraded',
      component,
      facts: `no block is final since height ${final}, while the newest is ${height}`,
      likely: 'A third of the validators of the network is offline, or follows another chain.',
    },
  ]
}

/** The nodes that could not be asked, as one finding: they mostly have the same reason. */
function unseenFindings(component: string, nodes: readonly NodeFacts[]): readonly NodeFinding[] {
  const [first] = nodes
  if (first?.state !== 'silent') return []
  const facts = `${listed(nodes.map(({ name }) => name))} could not be asked: ${first.reason}`
  return [{ cause: 'not-seen', state: 'unknown', component, facts }]
}

/** Nodes whose rules differ from those of the others, recognised by the block that one side refuses. */
function forkFinding({ component, spec }: ObservedChain, conflict: RuleConflict): NodeFinding {
  const { height, minority, majority, refusal, refusedBy } = conflict
  const nodes = [...minority, ...majority]
  const isUpgrade = [...spec.upgradeHeights, ...nodes.flatMap(({ status }) => status.upgradeHeights ?? [])].includes(
    height,
  )
  const hashes = nodes.filter(({ hashes }) => hashes[height] !== undefined)
  const names = (side: typeof minority) => listed(side.map(({ name }) => name))
  const departure = `${names(minority)} ${minority.length === 1 ? 'has' : 'have'} different rules than ${names(majority) || 'most peers'} and left the chain at height ${height}${isUpgrade ? ', where rules change' : ''}`
  const rejection = `${refusedBy.name} rejects block ${refusal.hash} (${refusal.reason}: ${refusal.detail})`
  const facts = `${departure}: ${rejection}`
  const compared = hashes.map((node) => `${node.name} ${node.hashes[height]}`).join(', ')
  const [first] = minority
  return {
    cause: 'forked',
    state: majority.length === 0 ? 'unhealthy' : undefined,
    component,
    replica: first?.name,
    facts: shortHashes(hashes.length > 1 ? `${facts}. At that height: ${compared}` : facts),
    parts: { summary: `${departure}.`, quote: shortHashes(`${rejection}.`) },
  }
}

/** Shortens every hash to a form that still identifies it: `0xc55ef56f…b885`. The evidence has the full hashes. */
function shortHashes(text: string): string {
  return text.replaceAll(/0x[0-9a-f]{24,}/g, (hash) => `${hash.slice(0, 10)}…${hash.slice(-4)}`)
}
