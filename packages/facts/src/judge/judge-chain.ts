import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import {
  type AnsweringNode,
  answeringNodes,
  type ChainFacts,
  type ChainProgress,
  type NodeFacts,
} from './chain-facts.ts'
import {
  behindNetwork,
  describeStall,
  findStall,
  headAgeMs,
  isLeftBehind,
  judgeRefusals,
  type NetworkStall,
  seeksStrangers,
  stallAtOneLook,
  whyNotServing,
  whyRejecting,
} from './chain-problems.ts'
import { chainSpanMs, judgeUpgrades } from './chain-times.ts'
import { whyNoLongerSigner } from './clique-signers.ts'
import { describeDispute } from './disputes.ts'
import { motionOf } from './follow-chain.ts'
import type { GateScope } from './gate-scope.ts'
import {
  type ChainNodeFact,
  type GateFacts,
  type GateReport,
  type GateState,
  noPeersCondition,
  stallTopic,
  standstillCondition,
  type Unverified,
  worstVerdict,
} from './gate-state.ts'
import { longSyncOf } from './long-sync.ts'
import { type EarlierNodes, type NodeBaselines, whyPowerLost } from './node-baseline.ts'
import { type NodeView, networkHeightOf, phaseOf } from './node-phase.ts'
import { whyNotJoined } from './outside-peers.ts'
import { agreement, compareChains, judgeSameHash } from './same-hash.ts'
import { whyStalled } from './stall-cause.ts'
import { lackOfPower, whyNotSigning } from './voting-power.ts'

interface ChainJudgement {
  readonly progress: ChainProgress
  readonly spec: ChainGateSpec
  readonly scope: GateScope
  /** Ordinals of the nodes that must be healthy; they are compared with the others. */
  readonly subjects: readonly number[]
  /** Ordinals of the nodes that a rollback leaves alone. It does not fail for their lag. */
  readonly bystanders?: readonly number[] | undefined
  readonly stalledNetwork: 'fail' | 'accept'
  /** Longest time that the description allows a replica to stop and start again. */
  readonly turnoverMs?: number | undefined
  /** Whether an old head proves a stall, because the nodes have not just been started on old data. */
  readonly trustsHeadAge?: boolean | undefined
  /** The nodes just before the plan changed them, and when the last release passed. */
  readonly earlier?: EarlierNodes | undefined
  readonly recorded?: NodeBaselines | undefined
}

function viewOf(node: AnsweringNode, { progress, spec, earlier }: ChainJudgement): NodeView {
  const hadBlocks = Boolean(earlier?.get(node.ordinal)?.height)
  return { facts: progress.latest, spec, motion: motionOf(node, progress, spec), hadBlocks }
}

/**
 * Names what nodes have lost. A rollback would not help a validator that its chain has jailed. The result is stored, so it may
 * be shown after the validator is back.
 */
function lossesOf(options: ChainJudgement): readonly string[] {
  const { progress, earlier, recorded, spec } = options
  return answeringNodes(progress.latest).flatMap((node) => {
    const before = [earlier?.get(node.ordinal), recorded?.[node.name]]
    const voter = spec.custom?.signs === false ? earlier?.get(node.ordinal) : before.find((one) => one?.power)
    // A full node that returns to its recorded key loses only the power of a key that was not its own.
    const { id } = node.status.custom ?? {}
    const hasOwnKeyAgain = spec.custom?.signs === false && voter?.id !== id && recorded?.[node.name]?.id === id
    const loss = hasOwnKeyAgain
      ? undefined
      : whyPowerLost(node, voter, viewOf(node, options), 'had none when it was last checked')
    const lostSigner = whyNoLongerSigner(node, earlier?.get(node.ordinal)?.signer, progress.latest)
    return loss ?? lostSigner ?? whyAlone(node, options) ?? []
  })
}

function whyAlone(
  { name, ordinal, status }: AnsweringNode,
  { earlier, recorded, spec }: ChainJudgement,
): string | undefined {
  const hadPeers = spec.custom?.requests.peers && (earlier?.get(ordinal)?.peers || recorded?.[name]?.peers)
  return hadPeers && status.peers.length === 0 ? `${name} had peers and has none now` : undefined
}

/**
 * Returns one verdict on everything known about the chain so far.
 *
 * A stall of the whole network is judged before any single node, so that no node is blamed for it.
 */
export function judgeChain(options: ChainJudgement): GateReport {
  const { progress, spec, scope } = options
  const syncs = new Map(
    answeringNodes(progress.latest).flatMap((node): [number, string][] => {
      const sync = longSyncOf(node, progress, viewOf(node, options)) ?? lagOfBystander(node, options)
      return sync === undefined ? [] : [[node.ordinal, sync]]
    }),
  )
  const remarks = [...syncs.values()].concat(progress.latest.uncompared ?? [])
  const facts = chainGateFacts(progress.latest, spec, remarks)
  const halt = spec.custom?.halt
  if (awaitsNetwork(options)) {
    const reference = progress.latest.referenceHeight === undefined ? 'cannot be asked' : 'stands there too'
    const reason = `waiting for the network to resume after height ${halt?.height}: the reference node ${reference}`
    return { state: 'waiting', reason, facts, isUntimed: true }
  }
  const resumes = halt !== undefined && (progress.bestHeight ?? 0) <= halt.height && progress.watchedMs < halt.resumeMs
  const stall = resumes ? undefined : (findStall(progress, spec) ?? stallByHeadAge(options))
  if (stall && options.stalledNetwork === 'fail' && !isHaltedByMoved(options)) {
    const [alone] = answeringNodes(progress.latest).flatMap((node) => whyAlone(node, options) ?? [])
    // A node without peers cannot see its network, and its replacement may be the remedy.
    if (alone !== undefined)
      return {
        state: scope.kind === 'network' ? 'pass' : 'fail',
        reason: `${alone}, so it is cut off`,
        facts,
        condition: noPeersCondition,
      }
    if (!stall.isOfNetwork)
      return { state: scope.kind === 'network' ? 'pass' : 'fail', reason: describeStall(stall), facts }
    const mayMineOnDemand =
      stall.height === 0 && stall.nodes.length === 1 && spec.custom?.requests.head.rpc === 'eth_getBlockByNumber'
    const otherwise = mayMineOnDemand
      ? 'a development node must mine at intervals, as with `--block-time 1` for anvil or `mining: { interval: 1000 }` for Hardhat'
      : 'no node is at fault'
    const chain = { facts: progress.latest, spec }
    const why = lackOfPower(chain, []) ?? whyStalled(chain) ?? otherwise
    return { state: 'fail', reason: `${describeStall(stall)}; ${why}`, facts, excuse: 'stalled-network' }
  }
  if (scope.kind === 'network') return { ...judgeNetwork(progress, spec), facts }
  const worst = judgeNodes(options, stall !== undefined, syncs)
  if (worst.state !== 'pass') return { ...worst, facts }
  // An earlier step of a rolling update leaves the verdict to the last one, which judges all nodes.
  const isLast = options.subjects.length === progress.latest.nodes.length
  const unseen = isLast ? unverifiedOf(options, syncs, stall) : []
  const unverified = unseen.length > 0 ? unseen : undefined
  if (syncs.size > 0) return { state: 'pass', reason: [...syncs.values()].join('; '), facts, unverified }
  const accepted = stall ? `, despite a stall: ${describeStall(stall)}` : ''
  return { state: 'pass', reason: `one chain at height ${progress.bestHeight ?? 0}${accepted}`, facts, unverified }
}

function stallByHeadAge({ progress, spec, trustsHeadAge }: ChainJudgement): NetworkStall | undefined {
  const hasAdvanced = progress.bestHeight !== progress.firstBestHeight
  return trustsHeadAge && !hasAdvanced && spec.observeBlocks > 0 ? stallAtOneLook(progress.latest, spec) : undefined
}

/** Describes a bystander that is on the chain of the others, but has not caught up in the time that a node gets for that. */
function lagOfBystander(node: AnsweringNode, { progress, spec, bystanders }: ChainJudgement): string | undefined {
  if (!bystanders?.includes(node.ordinal) || progress.watchedMs < chainSpanMs('standstill', spec)) return undefined
  const lagBlocks = (progress.bestHeight ?? 0) - node.status.height
  if (lagBlocks <= spec.maxLagBlocks || whyRejecting(node, progress.latest)) return undefined
  if (compareChains(node, answeringNodes(progress.latest)) === 'diverges') return undefined
  return `${node.name}, which was not changed, is still ${lagBlocks} blocks behind the best head`
}

/** Lists what a pass of all nodes does not cover. */
function unverifiedOf(
  options: ChainJudgement,
  syncs: ReadonlyMap<number, string>,
  stall: NetworkStall | undefined,
): readonly Unverified[] {
  const { nodes, uncompared } = options.progress.latest
  const check = { command: 'windlass verify', kind: 'chain' } as const
  const about = (topic: string, what: string | undefined) => (what === undefined ? [] : [{ what, ...check, topic }])
  return [
    ...nodes.flatMap(({ name, ordinal }) => about(`sync of ${name}`, syncs.get(ordinal))),
    ...[uncompared ?? [], lossesOf(options)].flat().map((what) => ({ what, ...check })),
    ...about(`reference of ${nodes[0]?.name}`, describeDispute(options.progress.latest)),
    ...about(`peers of ${nodes[0]?.name}`, whyNotJoined({ facts: options.progress.latest, spec: options.spec })),
    ...about(`${stallTopic} ${nodes[0]?.name}`, stall && describeStall(stall)),
  ]
}

/** Whether the nodes run their new program at a halt, and the other operators have yet to follow. */
function awaitsNetwork({
  progress: { latest: facts },
  spec,
  scope,
  subjects,
  stalledNetwork,
}: ChainJudgement): boolean {
  if (spec.reference === undefined || scope.kind === 'network' || stalledNetwork === 'accept') return false
  const judged = facts.nodes.filter(({ ordinal }) => subjects.includes(ordinal))
  return judged.length > 0 && judged.every((node) => phaseOf(node, { facts, spec }) === 'halted')
}

/** Whether a custom chain may stand still because it needs a node that was just replaced. Then that node is judged. */
function isHaltedByMoved({ progress: { latest }, spec, scope }: ChainJudgement): boolean {
  if (spec.custom === undefined || scope.kind !== 'replicas') return false
  return latest.nodes.some((node) => scope.moved.includes(node.ordinal) && whyNotServing(node, latest, spec))
}

/** `syncs` is the progress of the nodes that need long to reach their network, by ordinal. */
function judgeNodes(options: ChainJudgement, stalled: boolean, syncs: ReadonlyMap<number, string>): GateState {
  const { progress, spec, scope, subjects } = options
  const { latest } = progress
  if (subjects.length === 0) return { state: 'pass', reason: 'no node has to be healthy' }
  const moved = scope.kind === 'replicas' ? scope.moved : subjects
  const perNode = latest.nodes
    .filter((node) => subjects.includes(node.ordinal))
    .flatMap((node): GateState[] => {
      if (node.state === 'silent') return [judgeSilence(node, options)]
      const judged = [node, progress, spec] as const
      const sync = syncs.get(node.ordinal)
      if (sync !== undefined) return [judgePeers(...judged), { state: 'pass', reason: sync }]
      const behind = stalled ? undefined : (behindNetwork(node, latest, spec) ?? whyNotSigning(node, latest))
      return [
        judgePeers(...judged),
        judgeLag(node, options),
        ...(behind === undefined ? [] : [{ state: 'waiting', reason: behind } as const]),
        ...(stalled ? [] : [judgeHeightAdvances(...judged)]),
      ]
    })
  return worstVerdict([
    judgeRefusals(progress, spec, moved),
    judgeSameHash({ progress, spec, subjects: subjects.filter((ordinal) => !syncs.has(ordinal)), suspects: moved }),
    ...perNode,
    ...(stalled ? [] : [judgeUpgrades(progress, spec, subjects)]),
  ])
}

/** Passes if a block arrived while the gate was watching, or if the newest block is recent. */
function judgeNetwork(progress: ChainProgress, spec: ChainGateSpec): GateState {
  const nodes = answeringNodes(progress.latest)
  if (nodes.length === 0) {
    const silent = progress.latest.nodes.find((node) => node.state === 'silent')
    return { state: 'unknown', reason: `no node answers${silent ? ` (${silent.name}: ${silent.reason})` : ''}` }
  }
  if (isLeftBehind(progress.latest)) return { state: 'pass', reason: 'the reference node has newer blocks' }
  if (
    nodes.every(({ status }) => status.beacon?.isUnverified || (status.beacon?.missingBlocks ?? 0) > spec.maxLagBlocks)
  )
    return { state: 'pass', reason: 'no node has reached the network yet' }
  if (spec.observeBlocks === 0) return { state: 'pass', reason: 'no block is waited for' }
  const height = progress.bestHeight ?? 0
  const moved = height > (progress.firstBestHeight ?? height)
  const ageMs = headAgeMs(progress.latest) ?? Number.POSITIVE_INFINITY
  const fresh = height > 0 && ageMs < chainSpanMs('stall', spec) / 2
  if (moved || fresh) return { state: 'pass', reason: `the network produces blocks, at height ${height}` }
  return { state: 'waiting', reason: `no block since height ${height} yet` }
}

export function chainGateFacts(facts: ChainFacts, { custom }: ChainGateSpec, remarks: readonly string[]): GateFacts {
  const countsPeers = custom === undefined || custom.requests.peers !== undefined
  const best = Math.max(0, ...answeringNodes(facts).map((node) => node.status.height))
  const agreed = agreement(facts)
  return {
    kind: 'chain',
    nodes: facts.nodes.map((node): ChainNodeFact => {
      if (node.state === 'silent') return { name: node.name }
      const { height, peers } = node.status
      return { name: node.name, height, peers: countsPeers ? peers.length : undefined, lagBlocks: best - height }
    }),
    commonHeight: agreed?.height ?? facts.commonHeight,
    commonHash: agreed?.hash,
    remarks: remarks.length > 0 ? remarks : undefined,
  }
}

/**
 * Passes once the node's head has advanced by `observeBlocks` since the node was first seen in step with the network.
 */
function judgeHeightAdvances(node: AnsweringNode, progress: ChainProgress, spec: ChainGateSpec): GateState {
  const from = progress.nodes.get(node.ordinal)?.inStepHeight
  if (from === undefined) return { state: 'waiting', reason: `${node.name} is not in sync yet` }
  if (spec.observeBlocks === 0) {
    // A node above the best head is on a branch of its own.
    const top = Math.max(progress.bestHeight ?? 0, node.status.height)
    const others = answeringNodes(progress.latest).filter(
      ({ status }) => status.height >= node.status.height && status.height <= top,
    )
    const hasHead = others.every(({ status }) => status.headHash === node.status.headHash)
    return { state: hasHead ? 'pass' : 'waiting', reason: `${node.name} ${hasHead ? 'has' : 'lacks'} the newest block` }
  }
  const advanced = Math.max(0, node.status.height - from)
  const reason = `${node.name}: ${advanced} of ${spec.observeBlocks} new blocks`
  return { state: advanced >= spec.observeBlocks ? 'pass' : 'waiting', reason }
}

/** Passes if the node is close to the best head; fails if it stands still while its network advances. */
function judgeLag(node: AnsweringNode, options: ChainJudgement): GateState {
  const { progress, spec } = options
  const { height } = node.status
  const best = progress.bestHeight ?? height
  const known = progress.nodes.get(node.ordinal)
  const stillMs = progress.watchedMs - (known?.advancedAtMs ?? progress.watchedMs)
  const rejecting = whyRejecting(node, progress.latest)
  if (rejecting) return { state: stillMs < chainSpanMs('standstill', spec) ? 'waiting' : 'fail', reason: rejecting }
  const behind = (head: number) =>
    `${node.name} is at ${height}, ${head - height} blocks behind ${head > best ? 'the reference node' : 'the best head'}`
  if (phaseOf(node, viewOf(node, options)) === 'standing-still') {
    const head = networkHeightOf(progress.latest)
    const added = head - (known?.bestHeightThen ?? head)
    const reason = `${behind(head)}; it has not advanced for ${Math.round(stillMs / 1000)} s, while the others added ${added} blocks`
    return { state: 'fail', reason, condition: standstillCondition }
  }
  if (best - height > spec.maxLagBlocks) return { state: 'waiting', reason: behind(best) }
  return { state: 'pass', reason: `${node.name} is at ${height} of ${best}` }
}

/**
 * Judges a node that does not answer: `unknown` at first, `fail` once it has been silent for longer than a start may
 * take.
 */
function judgeSilence(node: Extract<NodeFacts, { state: 'silent' }>, options: ChainJudgement): GateState {
  const { progress, spec, turnoverMs = 0 } = options
  const silentMs = progress.watchedMs - (progress.silentSinceMs.get(node.ordinal) ?? progress.watchedMs)
  const limitMs = Math.max(chainSpanMs('silence', spec), turnoverMs && turnoverMs + (spec.custom?.halt?.resumeMs ?? 0))
  const state = silentMs < limitMs ? 'unknown' : 'fail'
  const limit = state === 'fail' && turnoverMs > 0 ? ` (it had ${limitMs / 1000} s; see \`pod.startupSeconds\`)` : ''
  return { state, reason: `${node.name} does not answer: ${node.reason}${limit}` }
}

/** Passes if the node has enough peers; fails if it has lacked them for longer than peering may take. */
function judgePeers(node: AnsweringNode, progress: ChainProgress, spec: ChainGateSpec): GateState {
  const peers = node.status.peers.length
  if (peers >= spec.minPeers) return { state: 'pass', reason: `${node.name} has ${peers} peers` }
  const why = node.notReady.length > 0 ? `: ${node.notReady.join('; ')}` : ''
  const finding = `${node.name} has ${peers} of at least ${spec.minPeers} peers${why}`
  const lonelyMs = progress.watchedMs - (progress.nodes.get(node.ordinal)?.lonelySinceMs ?? progress.watchedMs)
  // It takes minutes to find strangers.
  if (lonelyMs < (seeksStrangers(progress.latest, spec) ? 300_000 : chainSpanMs('peering', spec)))
    return { state: 'waiting', reason: finding }
  return { state: 'fail', reason: `${finding}, for ${Math.round(lonelyMs / 1000)} s`, condition: noPeersCondition }
}
