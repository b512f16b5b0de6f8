import { countsPower, externalNodes, type NamedNode } from '../ask/chain-spec.ts'
import { signedBlocks } from '../ask/described-node.ts'
import { callTimeoutMs } from '../ask/replica-call.ts'
import { withDeadline } from '../clock.ts'
import type { ObservedChain } from '../findings/ask-chains.ts'
import { askValidatorKeys } from '../findings/ask-keys.ts'
import { nodeFindings, stallFindings } from '../findings/chain-findings.ts'
import { withKeyFindings } from '../findings/key-findings.ts'
import type { NodeFinding } from '../findings/node-finding.ts'
import { observeRunningChains } from '../findings/running-chains.ts'
import { sharedKeyFindings } from '../findings/shared-key-findings.ts'
import { answeringNodes, type ChainFacts, type ChainProgress, collectChainFacts } from '../judge/chain-facts.ts'
import { whyNotServing } from '../judge/chain-problems.ts'
import { chainSpanMs, sampleIntervalMs } from '../judge/chain-times.ts'
import { describeDispute } from '../judge/disputes.ts'
import { followChain } from '../judge/follow-chain.ts'
import { keepingPeers, type NodeBaseline } from '../judge/node-baseline.ts'
import { networkHeightOf } from '../judge/node-phase.ts'
import { type Need, needInWords, whyNeeded } from '../judge/quorum.ts'
import { type AskedChain, powerOf } from '../judge/voting-power.ts'
import type { ValidatorKey } from '../keys/validator-key.ts'
import type { ExternalChain } from './external-chain.ts'
import { judgeReturn } from './judge-return.ts'
import { isSplit } from './readiness.ts'

export interface Answer {
  readonly answer: 'yes' | 'no' | 'cannot-tell'
  readonly reasons: readonly string[]
  readonly facts: ChainFacts
  readonly keys?: readonly ValidatorKey[] | undefined
  /** Whether waiting longer cannot change the answer. */
  readonly isFinal?: boolean
}

/** Asks the nodes once. A question may remember what it has seen before. */
export type Question = (chain: ExternalChain) => Promise<Answer>

/** Are all nodes well? These are the findings of `health`. */
export const areAllWell: Question = async (chain) => {
  const observed = await observe(chain)
  const { facts } = observed
  const ofNodes = [...stallFindings(observed), ...sharedKeyFindings([observed]), ...nodeFindings(observed)]
  const validators = await askValidatorKeys({ ...chain, chains: [observed] })
  const { keys } = validators
  const findings = withKeyFindings(ofNodes, { validators })
  const isFault = ({ state, cause }: NodeFinding) =>
    cause !== 'reference-differs' && state !== 'healthy' && state !== 'unknown'
  const reasons = findings.map((finding) => finding.facts)
  if (answeringNodes(facts).length === 0) return { answer: 'cannot-tell', reasons, facts }
  if (findings.some(isFault)) return { answer: 'no', reasons, facts, keys }
  const isOpen = describeDispute(facts) !== undefined || findings.some(({ cause }) => cause === 'not-seen')
  return { answer: isOpen ? 'cannot-tell' : 'yes', reasons, facts, keys }
}

/** Does the chain go on without a node? This is what a rolling update asks before each replacement. */
export function mayStop(node: NamedNode): Question {
  return async (chain) => {
    let observed = await observe(chain)
    const following = await followingWithoutPeers(chain, observed.facts)
    // A validator that is not named shows only in later blocks that it has just stopped.
    const provenHeight = networkHeightOf(observed.facts) + signedBlocks + 2
    const endMs = observed.facts.atMs + chainSpanMs('stall', chain.spec)
    for (;;) {
      const found = judgeStop(observed, node, following)
      const isProven = networkHeightOf(observed.facts) >= provenHeight || !dependsOnUnnamed(observed, node)
      if (found.answer !== 'yes' || found.reasons.length > 0 || isProven) return found
      if (observed.facts.atMs > endMs)
        return { ...found, answer: 'cannot-tell', reasons: ['too few blocks have shown who votes'] }
      await chain.clock.sleep({ ms: sampleIntervalMs(chain.spec), signal: chain.signal })
      observed = await observe(chain)
    }
  }
}

const longestBlockWaitMs = 30_000

/** Finds the nodes whose only fault is a lack of peers, and that add blocks nevertheless, as through the Engine API. */
async function followingWithoutPeers(chain: ExternalChain, first: ChainFacts): Promise<readonly number[]> {
  const { spec, clock, signal } = chain
  const lonely = answeringNodes(first).filter(
    (node) => whyNotServing(node, first, spec) && !whyNotServing(node, first, { ...spec, minPeers: 0 }),
  )
  const endMs = clock.nowMs() + Math.min(longestBlockWaitMs, 3_000 * spec.blockTimeSeconds)
  let following: readonly number[] = []
  while (following.length < lonely.length && clock.nowMs() < endMs) {
    await clock.sleep({ ms: sampleIntervalMs(spec), signal })
    following = answeringNodes(await collectChainFacts({ ...chain, replicas: externalNodes(spec) }))
      .filter((now) =>
        lonely.some(({ ordinal, status }) => ordinal === now.ordinal && status.height < now.status.height),
      )
      .map(({ ordinal }) => ordinal)
  }
  return following
}

function judgeStop(observed: ObservedChain, node: NamedNode, following: readonly number[]): Answer {
  const { facts, spec } = observed
  if (answeringNodes(facts).length === 0 || isSplit(facts))
    return {
      answer: 'cannot-tell',
      reasons: facts.nodes.flatMap((one) => whyNotServing(one, facts, spec) ?? []),
      facts,
    }
  const own = facts.nodes[node.ordinal]
  // A node that does not serve may be the cause of a stall, and replacing it the remedy.
  const problem = own && !following.includes(own.ordinal) ? whyNotServing(own, facts, spec) : undefined
  if (own?.state === 'silent' && own.isUnseen) return { answer: 'cannot-tell', reasons: [problem ?? own.reason], facts }
  // The same holds for a node without blocks whose chain is known to have enough other validators.
  const blocking = stallFindings(observed).filter(({ cause }) => cause !== 'no-blocks' || facts.voters === undefined)
  const stalls = problem === undefined ? blocking.map((finding) => finding.facts) : []
  const need = needOf(observed, node, following)
  const reasons = [...stalls, ...(need ? [needInWords(need, node.name)] : [])]
  if (need?.of === 'replicas' && spec.quorum > 1 && spec.quorum >= facts.nodes.length)
    reasons.push(`the quorum needs all ${facts.nodes.length} nodes; if they only serve clients, pass --quorum none`)
  if (reasons.length === 0) return { answer: 'yes', reasons: problem === undefined ? [] : [problem], facts }
  const isBlind = hasUnseen(facts) || (countsPower(spec) && facts.voters === undefined)
  return { answer: isBlind ? 'cannot-tell' : 'no', reasons, facts }
}

/** No target knows the readiness of external nodes, so only their answers count. */
function needOf(chain: AskedChain, { ordinal }: NamedNode, following: readonly number[] = []): Need | undefined {
  const members = externalNodes(chain.spec).map((node) => ({
    ...node,
    state: 'unknown' as const,
    addsBlocks: following.includes(node.ordinal),
  }))
  const group = { members, quorum: chain.spec.quorum, chain }
  // Windlass does not know whether the node comes back, so both cases must be safe.
  return (
    whyNeeded(group, { ordinals: [ordinal], outcome: 'stay-stopped' }) ??
    whyNeeded(group, { ordinals: [ordinal], outcome: 'updated' })
  )
}

/** Whether the chain would halt if, besides this node, the strongest validator that is not among the nodes were gone. */
function dependsOnUnnamed({ facts, spec }: ObservedChain, node: NamedNode): boolean {
  const named = answeringNodes(facts).map(({ status }) => status.custom?.id)
  const unnamed = facts.voters?.filter(({ id, isSigning }) => isSigning !== false && !named.includes(id)) ?? []
  const [strongest] = unnamed.toSorted((one, other) => other.power - one.power)
  const voters = facts.voters?.map((voter) => (voter === strongest ? { ...voter, isSigning: false } : voter))
  return needOf({ facts: { ...facts, voters }, spec }, node) !== undefined
}

/** Is a node back after a change? `before` is what it had then. */
export function isBack({ name, ordinal }: NamedNode, before: NodeBaseline | undefined): Question {
  let progress: ChainProgress | undefined
  return async (chain) => {
    const spec = keepingPeers(chain.spec, [before])
    const facts = await collectChainFacts({ ...chain, replicas: externalNodes(spec) })
    progress = followChain({ before: progress, facts, spec })
    const { state, reason } = judgeReturn({ progress, spec, ordinal, before })
    if (state === 'fail') return { answer: 'no', reasons: [reason], facts, isFinal: true }
    const isBlind = answeringNodes(facts).length === 0 || (state === 'unknown' && hasUnseen(facts))
    if (state !== 'pass') return { answer: isBlind ? 'cannot-tell' : 'no', reasons: [reason], facts }
    const gap = whyUnproven(facts, ordinal, spec.custom?.requests.signers !== undefined)
    return gap === undefined
      ? { answer: 'yes', reasons: [], facts }
      : { answer: 'cannot-tell', reasons: [`${name} adds blocks, but ${gap}`], facts }
  }
}

/** Says what the gate could not check of a node that has passed it. */
function whyUnproven(facts: ChainFacts, ordinal: number, showsVotes: boolean): string | undefined {
  const nodes = answeringNodes(facts)
  const node = nodes.find((one) => one.ordinal === ordinal)
  if (facts.uncompared !== undefined) return `was ${facts.uncompared}`
  if (node?.dispute) return describeDispute(facts)
  if (facts.nodes.length > 1 && nodes.length === 1 && !node?.reference) return 'no other node answers to compare them'
  const hasVoted = facts.voters?.some(({ id, isSigning }) => isSigning && id === node?.status.custom?.id)
  return showsVotes && node && powerOf(node) && !hasVoted ? 'its votes cannot be read' : undefined
}

/** Repeats a question until the answer is yes or final. At the time limit, the last answer counts; there may be none. */
export async function awaitAnswer(
  chain: ExternalChain,
  question: Question,
  { timeoutMs, onWait }: { readonly timeoutMs: number; readonly onWait: (answer: Answer) => void },
): Promise<Answer | undefined> {
  let last: Answer | undefined
  const task = async (signal: AbortSignal) => {
    for (;;) {
      last = await question({ ...chain, signal })
      if (last.answer === 'yes' || last.isFinal) return
      onWait(last)
      await chain.clock.sleep({ ms: sampleIntervalMs(chain.spec), signal })
    }
  }
  await withDeadline({ ...chain, ms: timeoutMs, task })
  return last
}

function hasUnseen({ nodes }: ChainFacts): boolean {
  return nodes.some((node) => node.state === 'silent' && node.isUnseen)
}

async function observe({ component, spec, ...context }: ExternalChain): Promise<ObservedChain> {
  const chain = { component, resource: component, spec, nodes: externalNodes(spec) }
  const [observed] = await observeRunningChains({ ...context, chains: [chain], callMs: callTimeoutMs })
  return observed ?? { ...chain, facts: { atMs: context.clock.nowMs(), nodes: [] } }
}
