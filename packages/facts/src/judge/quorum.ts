import { countsPower } from '../ask/chain-spec.ts'
import { answeringNodes, type ChainFacts } from './chain-facts.ts'
import { whyNotServing } from './chain-problems.ts'
import { majorityOf, type SignerState, signerName, signersOf } from './clique-signers.ts'
import {
  type AskedChain,
  hasAllPower,
  hasHalted,
  isBlockOverdue,
  lackOfPower,
  powerOf,
  voterOf,
  whyNotVoting,
} from './voting-power.ts'

/** A group is a set of replicas that stand in for each other. */
export interface Group {
  readonly members: readonly Member[]
  /** This many members must serve, unless voting power decides. */
  readonly quorum: number
  /** The answers of the nodes count more than their readiness, if they were asked. */
  readonly chain?: AskedChain | undefined
  /** The members with these ordinals will serve by the time of the stop, whatever their state is now. */
  readonly returning?: readonly number[] | undefined
  /** If set, a Clique signer outside the group counts only if it has signed after this time. */
  readonly signedAfterMs?: number | undefined
  /** Whether a restart may pause a Clique chain that lacks a signer, because it is a way back or a remedy. */
  readonly mayPause?: boolean | undefined
}

/** A need says why a group cannot spare some members. */
export interface Need {
  /** `unknown-power` means that no node has said how the power is shared. `signers` is a restart that pauses a Clique chain. */
  readonly of: 'power' | 'signers' | 'unknown-power' | 'replicas'
  readonly reason: string
  /** Whether the return of other members would help. */
  readonly mayPass: boolean
}

/** These members end at the same time. */
export interface Leaving {
  readonly ordinals: readonly number[]
  readonly outcome: /** The nodes start again at once, as they were. */
    | 'restarted'
    /** The nodes start again with the wanted revision. */
    | 'updated'
    | 'get-other-data'
    /** The nodes stand while their data is copied. */
    | 'copied'
    /** The nodes stand until a user starts them. */
    | 'stay-stopped'
    | 'removed'
}

/**
 * Says why a group cannot spare the members that a stop ends, or returns undefined if it can. This is the only answer to that
 * question: the checker, the runner just before each stop, and `verify --may-stop` all ask it. Pure.
 */
export function whyNeeded(group: Group, stop: Leaving): Need | undefined {
  const { chain } = group
  const signers = chain && isLasting(stop) ? signersOf(chain) : undefined
  if (chain && signers) return lostSigners(group, { ...chain, signers }, stop)
  const lost = chain && countsPower(chain.spec) ? lostPower(group, chain, stop) : lostMajority(group, stop)
  return lost ?? lostAvailability(group, stop) ?? avoidablePause(group, stop)
}

/** A chain that makes blocks must keep the voting power for that. */
function lostPower(group: Group, chain: AskedChain, stop: Leaving): Need | undefined {
  const { members, returning = [] } = group
  const { leaving, staying } = divide(group, stop)
  if (!leaving.some((member) => addsPower(member, staying, chain)) || hasHalted(chain)) return undefined
  const isWholeChain = chain.facts.voters ? hasAllPower(chain.facts, stop.ordinals) : staying.length === 0
  if (isWholeChain && comesBack(stop)) return undefined
  const isRepairedFirst = members.some((member) => returning.includes(member.ordinal) && !mayServe(member))
  const reason = lackOfPower(chain, stop.ordinals, isRepairedFirst)
  if (reason === undefined) return undefined
  const mayPass = lackOfPower(chain, stop.ordinals, true) === undefined
  return { of: chain.facts.voters ? 'power' : 'unknown-power', reason, mayPass }
}

/** Whether the chain would lose votes with a member. A signature in the newest blocks outweighs every complaint. */
function addsPower(member: Member, staying: readonly Member[], chain: AskedChain): boolean {
  const { facts } = chain
  const node = facts.nodes.find(({ ordinal }) => ordinal === member.ordinal)
  if (node === undefined) return mayServe(member)
  if (node.state === 'silent') return (node.isUnseen === true && mayServe(member)) || maySignSilently(member, facts)
  const voter = voterOf(node, facts)
  const hasTwin = answeringNodes(facts)
    .filter((other) => staying.some(({ ordinal }) => ordinal === other.ordinal))
    .some((other) => voter !== undefined && voterOf(other, facts) === voter && !whyNotServing(other, facts, chain.spec))
  return powerOf(node) !== 0 && !hasTwin && (voter?.isSigning ?? whyNotVoting(node, chain) === undefined)
}

/** A node whose API is silent cannot name its key, so it may be any validator that no other node stands for. */
function maySignSilently(member: Member, facts: ChainFacts): boolean {
  const named = answeringNodes(facts).map((node) => voterOf(node, facts))
  const candidates = facts.voters?.filter((voter) => !named.includes(voter)) ?? []
  if (mayServe(member)) return candidates.some(({ isSigning }) => isSigning !== false)
  return member.state === 'progressing' && candidates.length > 0 && candidates.every(({ isSigning }) => isSigning)
}

/** A Clique chain that makes blocks must keep more than half of its signers, wherever they run. */
function lostSigners(
  group: Group,
  chain: AskedChain & { readonly signers: readonly SignerState[] },
  stop: Leaving,
): Need | undefined {
  const { members, signedAfterMs = 0 } = group
  const { signers, facts } = chain
  const isOneNode = members.length === 1 && signers.length === 1
  if (isOneNode || isBlockOverdue(chain)) return undefined
  const { leaving, staying } = divide(group, stop)
  const holds = (some: readonly Member[], { replicas }: SignerState) => some.some(({ name }) => replicas.includes(name))
  const own = signers.filter(({ state, replicas }) => replicas.length > 0 && state !== 'absent')
  const kept = own.filter((signer) => holds(signer.state === 'signing' ? staying : staying.filter(mayServe), signer))
  const others = signers.filter(({ state, replicas }) => replicas.length === 0 && state === 'signing')
  // A member that does not name its key may be any of the other signers, and may have signed just before it stopped.
  const named = answeringNodes(facts).filter(({ status }) => status.details)
  const unnamed = members.filter(({ ordinal }) => !named.some((node) => node.ordinal === ordinal))
  const maySign = (member: Member) => unnamed.includes(member) && (mayServe(member) || member.state === 'progressing')
  const takesSigner =
    own.some((signer) => holds(leaving, signer) && !kept.includes(signer)) ||
    (others.length > 0 && leaving.some(maySign))
  const proven = others.filter(({ lastTimestampSeconds = 0 }) => lastTimestampSeconds * 1_000 > signedAfterMs)
  const remaining = kept.length + Math.max(0, proven.length - unnamed.length)
  const needed = majorityOf(signers)
  if (!takesSigner || remaining >= needed) return undefined
  const missing = signers.filter((one) => !proven.includes(one) && !kept.includes(one) && !holds(leaving, one))
  const reason = [
    ...describeLoss({ remaining, total: signers.length, needed }, missing),
    ...staying.flatMap((member) => whyAbsent(member, group) ?? []),
  ].join('; ')
  return {
    of: 'power',
    reason,
    mayPass: remaining + missing.filter(({ state }) => state !== 'absent').length >= needed,
  }
}

/** Divides the signers of a Clique chain that makes blocks; `undefined` unless the stop takes one that signs. */
function signersBeside(group: Group, stop: Leaving) {
  const { chain } = group
  const signers = chain && !isBlockOverdue(chain) ? signersOf(chain) : undefined
  const leaving = divide(group, stop).leaving.map(({ name }) => name)
  const isTaken = ({ replicas }: SignerState) => replicas.length > 0 && replicas.every((name) => leaving.includes(name))
  if (!signers?.some((signer) => isTaken(signer) && signer.state !== 'absent')) return undefined
  return { total: signers.length, needed: majorityOf(signers), others: signers.filter((signer) => !isTaken(signer)) }
}

/** A restart must not halt a Clique chain that could spare the node if its other signers were at work, wherever they run. */
function avoidablePause(group: Group, stop: Leaving): Need | undefined {
  const { members, returning = [], mayPause } = group
  const { total = 0, needed = 0, others = [] } = (!mayPause && signersBeside(group, stop)) || {}
  const missing = others.filter(({ state }) => state !== 'signing')
  const remaining = others.length - missing.length
  if (remaining >= needed || others.length < needed) return undefined
  // A node of this stack that serves, or is about to, will sign at its next turn.
  const expected =
    missing.filter(({ state, replicas }) => state === 'unproven' || replicas.length > 0).length +
    members.filter((member) => returning.includes(member.ordinal) && !mayServe(member)).length
  const reason = describeLoss({ remaining, total, needed }, missing).join('; ')
  return { of: 'signers', reason, mayPass: remaining + expected >= needed }
}

/** Says why a Clique chain pauses during a restart even if all its signers are at work; `undefined` if it does not. */
export function whyEveryRestartPauses(group: Group, stop: Leaving): string | undefined {
  const { total, needed = 0, others = [] } = (!isLasting(stop) && signersBeside(group, stop)) || {}
  if (others.length >= needed) return undefined
  return total === 1 ? 'it has only one signer' : `it needs ${needed} of its ${total} signers`
}

function describeLoss(
  { remaining, total, needed }: Readonly<Record<'remaining' | 'total' | 'needed', number>>,
  missing: readonly SignerState[],
): readonly string[] {
  return [
    `${remaining} of ${total} signers would remain, and the chain needs ${needed}`,
    ...missing.map(
      (signer) => `${signerName(signer)} ${signer.state === 'absent' ? 'is absent' : 'has yet to sign again'}`,
    ),
  ]
}

/** A chain without voting power must keep the number of its nodes that it needs, if it has them now. */
function lostMajority(group: Group, stop: Leaving): Need | undefined {
  const { members, quorum } = group
  const { staying } = divide(group, stop)
  if (staying.length === 0 && comesBack(stop)) return undefined
  // A chain that is too small to spare any node could otherwise never be restarted.
  if (stop.outcome === 'restarted' && staying.length < quorum) return undefined
  const hasQuorum = members.filter((member) => mayBeAtWork(member, group)).length >= quorum
  return hasQuorum ? lackOfReplicas(group, stop, quorum) : undefined
}

/** The last replica that serves is not changed while the others are down, because it may not come back either. */
function lostAvailability(group: Group, stop: Leaving): Need | undefined {
  const hasOthers = divide(group, stop).staying.length > 0
  return hasOthers && comesBack(stop) ? lackOfReplicas(group, stop, 1) : undefined
}

function lackOfReplicas(group: Group, stop: Leaving, needed: number): Need | undefined {
  const { leaving, staying } = divide(group, stop)
  if (!leaving.some((member) => mayBeAtWork(member, group))) return undefined
  const problems = staying.flatMap(
    (member) => whyAbsent(member, group) ?? (member.isUnreliable ? `${member.name} may not stay ready` : []),
  )
  const serving = staying.length - problems.length
  if (serving >= needed) return undefined
  const count = `${serving} of ${needed} other replicas that must serve ${group.chain ? 'answer' : 'are ready'}`
  const hopeful = staying.filter(({ state }) => state !== 'failed' && state !== 'stopped')
  return { of: 'replicas', reason: [count, ...problems].join('; '), mayPass: hopeful.length >= needed }
}

/** Says why the group cannot rely on a member. Most programs count as ready while they are cut off, or on a wrong chain. */
function whyAbsent(member: Member, { chain, returning }: Group): string | undefined {
  if (returning?.includes(member.ordinal)) return undefined
  if (!mayServe(member)) return `${member.name} is ${member.state === 'stopped' ? 'stopped' : 'not ready'}`
  const node = chain?.facts.nodes.find(({ ordinal }) => ordinal === member.ordinal)
  if (chain === undefined || node === undefined) return undefined
  const signs = node.state === 'answers' && voterOf(node, chain.facts)?.isSigning
  return signs || member.addsBlocks ? undefined : whyNotServing(node, chain.facts, chain.spec)
}

/** A ready member that could not be reached cannot be relied on, but it is not known to be down either. */
function mayBeAtWork(member: Member, group: Group): boolean {
  const node = group.chain?.facts.nodes.find(({ ordinal }) => ordinal === member.ordinal)
  return (
    whyAbsent(member, group) === undefined || (mayServe(member) && node?.state === 'silent' && node.isUnseen === true)
  )
}

/** Whether the members stay away until a user brings them back. */
export function isLasting({ outcome }: Leaving): boolean {
  return outcome === 'stay-stopped' || outcome === 'removed'
}

function comesBack({ outcome }: Leaving): boolean {
  return outcome === 'restarted' || outcome === 'updated' || outcome === 'get-other-data'
}

function divide({ members }: Group, { ordinals }: Leaving): Readonly<Record<'leaving' | 'staying', readonly Member[]>> {
  return {
    leaving: members.filter(({ ordinal }) => ordinals.includes(ordinal)),
    staying: members.filter(({ ordinal }) => !ordinals.includes(ordinal)),
  }
}

/** Says what a need means for the nodes with these names. */
export function needInWords({ of, reason }: Need, names: string): string {
  return of === 'replicas' ? reason : `the chain would halt without ${names}: ${reason}`
}

/** A member is a replica that a workload has or should have, as its target sees it. */
export interface Member {
  readonly ordinal: number
  readonly name: string
  readonly state: 'ready' | 'unknown' | 'progressing' | 'failed' | 'missing' | 'stopped'
  /** Whether others must not count on it, although it may serve now. */
  readonly isUnreliable?: boolean | undefined
  /** Whether it was seen to follow its chain, although it lacks peers. */
  readonly addsBlocks?: boolean | undefined
}

export function mayServe({ state }: Member): boolean {
  return state === 'ready' || state === 'unknown'
}
