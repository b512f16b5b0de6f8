import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { SignsElsewhere } from '@windlass/interfaces/safety-answer'
import { z } from 'zod'
import { textOf } from '../ask/answer-values.ts'
import { askerOf } from '../ask/described-request.ts'
import type { AskedNode, Head } from '../ask/node-report.ts'
import { sourceOf } from '../ask/node-source.ts'
import { withDeadline } from '../clock.ts'
import { askCommits, type Commit, isBlockAfter, newestVoteHeight } from './commits.ts'

/** A node that can report the commits of a CometBFT chain. */
export type Witness = AskedNode & { readonly name: string }

/** The keys with which one node may start, and what identifies its own votes. */
export interface VoteQuery {
  readonly keys: readonly string[]
  /** Votes up to this height are in the node's signing state. */
  readonly lastVoteHeight?: number | undefined
  /** Votes in blocks up to this time count as its own too. */
  readonly endedAtMs?: number | undefined
  /** The chain IDs that the node is known by. If there are none, every witness counts. */
  readonly networks: readonly string[]
  /** All keys of the stack, which show whether the chain needs it. Without them, it is assumed to. */
  readonly stackKeys?: readonly string[] | undefined
  /** Whether not even a halt counts as silence, because a better witness is starting. */
  readonly needsBlock?: boolean | undefined
}

type Testimony =
  /** A `current` node has a recent head, and a `halted` one an old head. */
  | {
      readonly state: 'current' | 'halted'
      readonly height: number
      readonly hasAdvanced: boolean
      readonly foreignKeys: readonly string[]
    }
  /** A `joining` node is syncing and has a recent block. An `empty` one is syncing and has none. */
  | { readonly state: 'silent' | 'behind' | 'joining' | 'empty'; readonly reason: string }
  | { readonly state: 'unrelated' }

/** A signer that misses some blocks still shows in this many. */
export const recentBlocks = 10
const watchedBlocks = 3
export const longestCheckMs = 30_000
const callLimitsMs = { least: 3_000, most: 8_000 }
/** A round whose proposer is absent takes several seconds. */
const leastPatienceMs = 10_000
const leastHaltMs = 60_000
const unknownSync: Testimony = { state: 'silent', reason: 'it does not say whether it is in sync' }

/** The expected time of the blocks for which a check may delay a start. */
export function watchMsOf({ blockTimeSeconds }: ChainGateSpec): number {
  return Math.min(longestCheckMs, watchedBlocks * blockTimeSeconds * 1_000)
}

/**
 * Asks all witnesses at once whether another node votes with one of the keys. Only a witness that adds a block, or a confirmed
 * halt, proves that none does. Waits for at most three blocks or 30 s.
 */
export async function askForeignVotes(witnesses: readonly Witness[], query: VoteQuery): Promise<SignsElsewhere> {
  const hearing = { ...query, provenHeight: 0 }
  const testimonies = await Promise.all(witnesses.map((witness) => askWitness(witness, hearing)))
  const answer = answerOf(witnesses, testimonies)
  const { stackKeys, needsBlock } = query
  const isSettled = answer.state === 'yes' || (answer.state === 'unknown' && !answer.isPartial)
  const bestHeight = Math.max(0, ...heightsOf(testimonies))
  const isProven = hearing.provenHeight > 0 && hearing.provenHeight + recentBlocks >= bestHeight
  if (stackKeys === undefined || isSettled || isProven) return answer

  const reason = whyUnproven(witnesses, testimonies)
  const isNewChain = heightsOf(testimonies).length > 0 && bestHeight === 0 && !query.lastVoteHeight
  if (reason === '' || isNewChain) return answer
  const excused: SignsElsewhere = needsBlock ? { state: 'unknown', reason, isPartial: true } : answer
  if (isHaltConfirmed(witnesses, testimonies)) return excused

  // If the chain runs without this stack, nodes that lag or stand still have missed the blocks that matter.
  const mayRunAlone = await isDispensable(withBlocks(witnesses, testimonies), stackKeys)
  return mayRunAlone ? { state: 'unknown', reason, isPartial: false } : excused
}

/** What witnesses show that have stopped adding blocks. */
export interface Standstill {
  /** The keys that something else has voted with in their last commits. */
  readonly foreignKeys: readonly string[]
  /** Why they cannot prove that the keys are idle. */
  readonly reason: string
  /** Whether one has added a block after all. */
  readonly hasEnded: boolean
  readonly isHaltConfirmed: boolean
  /** Whether the stack has a third of the voting power; undefined if no witness names the validators. */
  readonly isStackNeeded: boolean | undefined
  /** The names of the witnesses that are in sync, and have the newest block that any of them knows. */
  readonly synced: readonly string[]
}

/** Asks witnesses that stand still whether their chain has halted, or whether they are cut off from it. */
export async function askStandstill(witnesses: readonly Witness[], query: VoteQuery): Promise<Standstill> {
  const hearing = { ...query, provenHeight: 0 }
  const testimonies = await Promise.all(witnesses.map((witness) => askWitness(witness, hearing)))
  const answer = answerOf(witnesses, testimonies)
  const bestHeight = Math.max(0, ...heightsOf(testimonies))
  const knowsLastVote = bestHeight + watchedBlocks > (query.lastVoteHeight ?? 0)
  const isSynced = (one: Testimony | undefined) => one !== undefined && 'height' in one && one.height >= bestHeight - 1
  const mayRunAlone = await isDispensable(withBlocks(witnesses, testimonies), query.stackKeys ?? query.keys)
  return {
    foreignKeys: answer.state === 'yes' ? answer.keys : [],
    reason: whyUnproven(witnesses, testimonies),
    hasEnded: hearing.provenHeight > 0,
    isHaltConfirmed: knowsLastVote && isHaltConfirmed(witnesses, testimonies),
    isStackNeeded: mayRunAlone === undefined ? undefined : !mayRunAlone,
    synced: witnesses.filter((_, index) => knowsLastVote && isSynced(testimonies[index])).map(({ name }) => name),
  }
}

function whyUnproven(witnesses: readonly Witness[], testimonies: readonly Testimony[]): string {
  const standing = testimonies.flatMap((one, index) =>
    'height' in one ? `${witnesses[index]?.name}: it adds no block after height ${one.height}` : [],
  )
  return [...reasonsOf(witnesses, testimonies), ...standing].join('; ')
}

/** Selects the witnesses that have blocks of the chain, and so know its validators. */
function withBlocks(witnesses: readonly Witness[], testimonies: readonly Testimony[]): readonly Witness[] {
  return witnesses
    .filter((_, index) => ['current', 'halted', 'behind', 'joining'].includes(testimonies[index]?.state ?? ''))
    .map((node) => ({ ...node, callMs: callLimitsMs.least }))
}

/** A query while its witnesses are being asked. */
interface Hearing extends VoteQuery {
  /** The best height of the witnesses that have added a block and finished. Those that stand below it are no longer awaited. */
  provenHeight: number
}

function heightsOf(testimonies: readonly Testimony[]): readonly number[] {
  return testimonies.flatMap((one) => ('height' in one ? one.height : []))
}

/** Whether a reference answers, and all witnesses stand at its height. Nodes of the stack may have exited at the halt. */
function isHaltConfirmed(witnesses: readonly Witness[], testimonies: readonly Testimony[]): boolean {
  const counted = testimonies.filter(
    ({ state }, index) => witnesses[index]?.reference !== undefined || (state !== 'silent' && state !== 'unrelated'),
  )
  const heights = heightsOf(counted)
  const hasReference = witnesses.some(({ reference }) => reference !== undefined)
  // A program stops before or after the last block.
  return hasReference && heights.length === counted.length && Math.max(...heights) - Math.min(...heights) <= 1
}

function reasonsOf(witnesses: readonly Witness[], testimonies: readonly Testimony[]): readonly string[] {
  return testimonies.flatMap((one, index) => ('reason' in one ? `${witnesses[index]?.name}: ${one.reason}` : []))
}

/** Combines the testimonies, which are in the order of their witnesses. */
function answerOf(witnesses: readonly Witness[], testimonies: readonly Testimony[]): SignsElsewhere {
  const readable = testimonies.filter((one) => 'height' in one)
  const bestHeight = Math.max(0, ...readable.map(({ height }) => height))
  // A witness that stands below the others knows only the past.
  const credible = readable.filter(({ hasAdvanced, height }) => hasAdvanced || height >= bestHeight - 1)
  const keys = [...new Set(credible.flatMap(({ foreignKeys }) => foreignKeys))]
  if (keys.length > 0) return { state: 'yes', keys }

  const reasons = reasonsOf(witnesses, testimonies)
  if (reasons.length === 0 || credible.some(({ state }) => state === 'current')) return { state: 'no' }
  const reason = reasons.join('; ')
  const ofReferences = testimonies.filter((_, index) => witnesses[index]?.reference !== undefined)
  if (credible.length === 0) {
    // The nodes of a private network may be unable to catch up until this one has started.
    const isPartial = testimonies.some(
      ({ state }) => state === 'joining' || state === 'empty' || (state === 'behind' && ofReferences.length === 0),
    )
    return { state: 'unknown', reason, isPartial }
  }
  // Sentries that are cut off look like a halted chain.
  const isHalted = ofReferences.length === 0 || ofReferences.some(({ state }) => state === 'halted')
  return isHalted ? { state: 'no' } : { state: 'unknown', reason, isPartial: true }
}

/** Whether these witnesses could settle a check now. */
export async function canTestify(witnesses: readonly Witness[], networks: readonly string[]): Promise<boolean> {
  return witnesses.length > 0 && (await askForeignVotes(witnesses, { keys: [], networks })).state === 'no'
}

/** Whether a node is in a block sync or a state sync; undefined if it does not respond. */
export async function askIsSyncing(node: AskedNode): Promise<boolean | undefined> {
  const status = await askerOf(node)({ get: '/status' })
  return status.state === 'silent' ? undefined : status.values('result.sync_info.catching_up')[0] === true
}

async function askWitness(witness: Witness, query: Hearing): Promise<Testimony> {
  const { clock, signal, spec } = witness
  const callMs = Math.min(callLimitsMs.most, Math.max(callLimitsMs.least, watchMsOf(spec)))
  let latest = { state: 'silent', reason: 'no response in time' } as Testimony
  const task = async (limited: AbortSignal) => {
    for await (const testimony of testify({ ...witness, callMs, signal: limited }, query)) latest = testimony
  }
  await withDeadline({ clock, ms: longestCheckMs, signal, task })
  if ('height' in latest && latest.hasAdvanced) query.provenHeight = Math.max(query.provenHeight, latest.height)
  return latest
}

/** Yields what a witness has shown so far, so that a vote still counts if the witness then fails or time runs out. */
async function* testify(node: AskedNode, query: Hearing): AsyncGenerator<Testimony> {
  const [head, isSyncing] = await Promise.all([sourceOf(node.spec).head(node), askIsSyncing(node)])
  if (head.state === 'silent') return yield head
  const objection = whyUnfit(node, { ...head, isSyncing }, query)
  if (objection) return yield objection
  const commits = [...(await askCommits(node, head.height, recentBlocks))]
  const ownHeight = await ownHeightOf(node, commits, query)
  const state = isOld(node, head) ? 'halted' : 'current'
  const testimonyAt = (height: number): Testimony => {
    const foreignKeys = query.keys.filter((id) => {
      const voteHeight = newestVoteHeight(commits, id)
      return voteHeight > ownHeight && (voteHeight > head.height || !hasCeased(commits, voteHeight))
    })
    const testimony = { state, height, hasAdvanced: height > head.height, foreignKeys } as const
    if (foreignKeys.length > 0) return testimony
    // After a short downtime the head looks recent, but the blocks with a spare's votes are still missing.
    if (isSyncing) return { state: 'joining', reason: 'it is still syncing' }
    if (isSyncing === undefined) return unknownSync
    if (commits.length < Math.min(watchedBlocks, head.height - 1))
      return { state: 'silent', reason: 'it does not return the last commits' }
    return testimony
  }
  yield testimonyAt(head.height)

  // The other signer may have just been stopped, or a fresh last vote may have been copied from one that still runs.
  const voteHeight = Math.max(0, ...query.keys.map((id) => newestVoteHeight(commits, id)))
  if (state === 'halted' || query.keys.length === 0 || (isSyncing && voteHeight <= ownHeight)) return
  const fromHeight = voteHeight > ownHeight ? head.height : Math.min(head.height, ownHeight)
  // A round whose proposer has just been stopped takes longer, which must not end in a refusal.
  const patienceMs =
    voteHeight > ownHeight && !hasCeased(commits, voteHeight)
      ? longestCheckMs
      : Math.max(leastPatienceMs, watchMsOf(node.spec))
  const untilHeight = Math.max(head.height + 1, voteHeight === 0 ? 0 : fromHeight + watchedBlocks)
  let readHeight = head.height
  for await (const height of newHeights(node, head.height, { untilHeight, patienceMs, hearing: query })) {
    // The commit of a head lacks late signatures, so the previous head is read again.
    commits.push(...(await askCommits(node, height, Math.min(recentBlocks, height - readHeight + 1))))
    readHeight = height
    yield testimonyAt(height)
    if (query.keys.some((id) => newestVoteHeight(commits, id) > Math.max(head.height, ownHeight))) return
  }
}

function hasCeased(commits: readonly Commit[], voteHeight: number): boolean {
  return new Set(commits.map(({ height }) => height).filter((height) => height > voteHeight)).size >= watchedBlocks
}

function isOld({ clock, spec }: AskedNode, { timeSeconds }: Head): boolean {
  const haltMs = Math.max(leastHaltMs, recentBlocks * spec.blockTimeSeconds * 1_000)
  return timeSeconds !== undefined && clock.nowMs() - timeSeconds * 1_000 > haltMs
}

/** Says why the commits of a node prove nothing about the present. */
function whyUnfit(
  node: AskedNode,
  head: Head & { readonly isSyncing: boolean | undefined },
  query: VoteQuery,
): Testimony | undefined {
  const { networks, lastVoteHeight = 0 } = query
  if (head.network !== undefined && networks.length > 0 && !networks.includes(head.network))
    return node.reference ? { state: 'silent', reason: `it follows the chain ${head.network}` } : { state: 'unrelated' }
  if (!isOld(node, head)) return undefined
  if (head.height + watchedBlocks <= lastVoteHeight)
    return { state: 'behind', reason: `it is at height ${head.height}, below the last vote at ${lastVoteHeight}` }
  if (head.isSyncing === undefined) return unknownSync
  if (!head.isSyncing) return undefined
  // A node of a new chain that waits for peers looks like one in a state sync.
  return head.height === 0
    ? { state: 'empty', reason: 'it has no block yet' }
    : { state: 'behind', reason: 'it is still syncing' }
}

async function ownHeightOf(node: AskedNode, commits: readonly Commit[], query: VoteQuery): Promise<number> {
  const { keys, lastVoteHeight = 0, endedAtMs } = query
  const voteHeight = Math.max(...keys.map((id) => newestVoteHeight(commits, id)))
  if (endedAtMs === undefined || voteHeight <= lastVoteHeight) return lastVoteHeight
  // Its vote for the following block may still be on its way.
  return (await isBlockAfter(node, voteHeight, endedAtMs)) === false ? voteHeight + 1 : lastVoteHeight
}

const pollsPerBlock = 4

/** Yields each new head up to `untilHeight`. Ends early if the node adds no block for `patienceMs`, or another has proven that height. */
async function* newHeights(
  node: AskedNode,
  fromHeight: number,
  {
    untilHeight,
    patienceMs,
    hearing,
  }: { readonly untilHeight: number; readonly patienceMs: number; readonly hearing: Hearing },
): AsyncGenerator<number> {
  const { clock, signal, spec } = node
  let height = fromHeight
  let advancedAtMs = clock.nowMs()
  while (height < untilHeight && clock.nowMs() - advancedAtMs < patienceMs) {
    await clock.sleep({ ms: (spec.blockTimeSeconds * 1_000) / pollsPerBlock, signal })
    const head = await sourceOf(spec).head(node)
    if (head.state === 'silent' || head.height <= height) {
      if (hearing.provenHeight >= untilHeight) return
      continue
    }
    height = head.height
    advancedAtMs = clock.nowMs()
    yield height
  }
}

const validatorSchema = z.object({ address: z.string(), voting_power: z.coerce.number() })

/**
 * Whether a node confirms that other validators have over two thirds of the voting power, so that they make blocks without the
 * stack. The keys of its own nodes count as the stack's, besides `stackKeys`. Returns undefined if no node names the validators.
 */
async function isDispensable(nodes: readonly AskedNode[], stackKeys: readonly string[]): Promise<boolean | undefined> {
  const views = await Promise.all(nodes.map(askView))
  const keys = [...stackKeys, ...views.flatMap(({ key }) => key ?? [])]
  const validators = views.find((view) => view.validators.length > 0)?.validators
  if (validators === undefined) return undefined
  const powerOf = (some: typeof validators) => some.reduce((sum, { voting_power }) => sum + voting_power, 0)
  return 3 * powerOf(validators.filter(({ address }) => keys.includes(address))) < powerOf(validators)
}

async function askView(node: AskedNode) {
  const ask = askerOf(node)
  const read = async (get: string, path: string) => {
    const response = await ask({ get })
    return response.state === 'silent' ? [] : response.values(path)
  }
  const [[key], validators] = await Promise.all([
    read('/status', 'result.validator_info.address'),
    // The set is sorted by power, so its first page has nearly all of it.
    read('/validators?per_page=100', 'result.validators.*'),
  ])
  return {
    key: node.reference === undefined ? textOf(key) : undefined,
    validators: validators.flatMap((validator) => validatorSchema.safeParse(validator).data ?? []),
  }
}
