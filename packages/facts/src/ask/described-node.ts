import type { AnswerValue, ChainRequest, ChainRequests } from '@windlass/interfaces/chain-requests'
import { comparableHash, countOf, secondsOf, textOf } from './answer-values.ts'
import { type Ask, askerOf } from './described-request.ts'
import type { AskedNode, Head, NodeReport, NodeSource, Silence } from './node-report.ts'

type Fact = ChainRequest & { readonly value: AnswerValue }

/** A node of any chain, by the requests that its description or a preset names. */
export function describedNode(requests: ChainRequests): NodeSource {
  return {
    knowsReadiness: false,
    hasStrangers: true,
    status: (node) => askStatus(askerOf(node), requests, node.name),
    head: (node) => askHead(askerOf(node), requests),
    async hashesAt(node, heights) {
      const ask = askerOf(node)
      const hashes: Record<number, string> = {}
      // One after the other: Bitcoin Core refuses more than 16 waiting requests.
      for (const height of heights) {
        const answer = await ask(requests.hash, { height })
        if (answer.state === 'silent') return answer
        const hash = textOf(answer.values(requests.hash.value)[0])
        if (hash) hashes[height] = comparableHash(hash)
      }
      return { state: 'answered', hashes }
    },
  }
}

/** The values of a fact that a node may lack. */
async function optional(ask: Ask, fact: Fact | undefined, block?: Parameters<Ask>[1]): Promise<unknown[]> {
  const answer = fact && (await ask(fact, block))
  return answer?.state === 'answered' ? answer.values(fact?.value) : []
}

async function askHead(ask: Ask, requests: ChainRequests): Promise<(Head & { readonly hash: string }) | Silence> {
  const { head } = requests
  const answer = await ask(head)
  if (answer.state === 'silent') return answer
  const height = countOf(answer.values(head.height)[0])
  if (height === undefined || !Number.isSafeInteger(height)) return answer.lacks('height', head.height)
  const hashed = head.hash ? answer : await ask(requests.hash, { height })
  if (hashed.state === 'silent') return hashed
  const hashPath = head.hash ?? requests.hash.value
  const hash = textOf(hashed.values(hashPath)[0]) ?? ''
  // Without hashes, all chains would look the same. Some chains have no block 0.
  if (hash === '' && height > 0) return hashed.lacks('hash', hashPath)
  const timed = requests.time ? await ask(requests.time, { height, hash }) : answer
  if (timed.state === 'silent') return timed
  const timePath = requests.time?.value ?? head.time
  const timeSeconds = secondsOf(timed.values(timePath)[0])
  if (timePath && timeSeconds === undefined && height > 0) return timed.lacks('time', timePath)
  const [network] = await optional(ask, requests.network)
  return { state: 'answered', height, hash: comparableHash(hash), timeSeconds, network: textOf(network) }
}

/** The number that a fact names; undefined if the description has no such fact. */
async function required(ask: Ask, what: string, fact: Fact | undefined): Promise<number | undefined | Silence> {
  if (fact === undefined) return undefined
  const answer = await ask(fact)
  if (answer.state === 'silent') return answer
  return countOf(answer.values(fact.value)[0]) ?? answer.lacks(what, fact.value)
}

/** A request for hashes that gives none, or the same for two blocks, would let all chains look the same. */
async function whyHashUnusable(ask: Ask, fact: Fact, height: number): Promise<Silence | undefined> {
  if (height < 2) return undefined
  const newest = await ask(fact, { height })
  if (newest.state === 'silent') return newest
  const hash = textOf(newest.values(fact.value)[0])
  const before = textOf((await optional(ask, fact, { height: height - 1 }))[0])
  if (!hash && !before) return newest.lacks('hash', fact.value)
  if (hash !== before) return undefined
  return {
    state: 'silent',
    isWrong: true,
    reason: `\`facts.hash\` gives the same value for the blocks ${height - 1} and ${height}`,
  }
}

/**
 * A larger peer count means that the description selects the wrong field. The limit keeps it from exhausting memory.
 */
const mostPeers = 10_000

async function askStatus(ask: Ask, requests: ChainRequests, name: string): Promise<NodeReport> {
  // The sync target is requested before the head, so that a block that arrives in between does not count as missing.
  const first = requests.target && (await ask(requests.target))
  // A node that hangs must cost the time of one call, not of two.
  if (first?.state === 'silent' && !first.isUnseen && requests.target?.port === requests.head.port) return first
  const [target] = await optional(ask, requests.target)
  const head = await askHead(ask, requests)
  if (head.state === 'silent') return head
  const [unusable, peers = 0, power, [id], rejected] = await Promise.all([
    whyHashUnusable(ask, requests.hash, head.height),
    required(ask, 'number of peers', requests.peers),
    required(ask, 'voting power', requests.power),
    optional(ask, requests.power?.id === undefined ? undefined : { ...requests.power, value: requests.power.id }),
    optional(ask, requests.rejected),
  ])
  if (unusable !== undefined) return unusable
  if (typeof peers === 'object') return { ...peers, hidesPeers: true }
  if (typeof power === 'object') return power
  const { height } = head
  const missingBlocks = Math.max(0, (countOf(target) ?? 0) - height)
  const rejectedHeight = Math.max(0, ...rejected.flatMap((one) => countOf(one) ?? []))
  return {
    state: 'answers',
    status: {
      name,
      network: head.network,
      height,
      headHash: head.hash,
      headTimestampSeconds: head.timeSeconds,
      peers: Array.from({ length: Math.min(peers, mostPeers) }, () => ({})),
      lagBlocks: missingBlocks,
      syncing: missingBlocks > 0,
      custom: {
        missingBlocks,
        forkBlocks: requests.forkBlocks,
        // Every old node has seen invalid branches. Only one that is as long as its own chain matters.
        rejectedHeight: rejectedHeight >= Math.max(1, height) ? rejectedHeight : undefined,
        power,
        id: textOf(id),
      },
    },
    notReady: [],
  }
}

/** A validator of the chain, or all of them together if the description names only their total. */
export interface Voter {
  readonly id?: string | undefined
  readonly power: number
  /** Whether it signed one of the last blocks; omitted if that is unknown. */
  readonly isSigning?: boolean | undefined
}

/** A validator that signed none of this many blocks counts as absent. */
export const signedBlocks = 3

/** The validators of the chain, as a node at `height` knows them; undefined if it does not say. */
export async function askVoters(node: AskedNode, height: number): Promise<readonly Voter[] | undefined> {
  const { validators, signers } = node.spec.custom?.requests ?? {}
  if (validators === undefined) return undefined
  const ask = askerOf(node)
  // The signatures of the newest block are still arriving.
  const heights = Array.from({ length: signedBlocks }, (_, depth) => height - 1 - depth).filter((one) => one > 0)
  const [all, ...blocks] = await Promise.all([
    askValidators(ask, validators, height),
    ...heights.map((one) => optional(ask, signers, { height: one })),
  ])
  if (all === undefined) return undefined
  const isKnown = blocks.length === signedBlocks && blocks.every((ids) => ids.length > 0)
  const signed = new Set(blocks.flat().map(textOf))
  const voters = all.map((voter) => ({ ...voter, isSigning: isKnown ? signed.has(voter.id) : undefined }))
  return voters.some(({ power }) => power > 0) ? voters : undefined
}

/** Reads all pages of a request with `per_page`. CometBFT answers a page beyond the last with an error. */
async function askValidators(
  ask: Ask,
  request: NonNullable<ChainRequests['validators']>,
  height: number,
): Promise<readonly Voter[] | undefined> {
  const perPage = Number(/[?&]per_page=([1-9]\d*)/.exec(request.get ?? '')?.[1])
  const voters: Voter[] = []
  for (let page = 1; ; page++) {
    const answer = await ask(page === 1 ? request : { ...request, get: `${request.get}&page=${page}` }, { height })
    if (answer.state === 'silent') return undefined
    const ids = answer.values(request.id).map(textOf)
    const found = answer.values(request.value).map((power, index) => ({ id: ids[index], power: countOf(power) ?? 0 }))
    // A node that ignores `page` repeats its first page.
    const known = new Set(voters.map(({ id }) => id))
    const added = found.filter(({ id }) => !known.has(id))
    voters.push(...added)
    if (found.length !== perPage || added.length === 0) return voters
  }
}
