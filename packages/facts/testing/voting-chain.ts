import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { NodeFacts } from '../src/judge/chain-facts.ts'
import type { AskedChain } from '../src/judge/voting-power.ts'

export interface VotingChain {
  /** The key of each node, or `silent` or `unseen` for one that does not answer. A node that ends with `!` has no peers. */
  readonly nodes: string
  readonly powers?: Readonly<Record<string, number>>
  /** These keys are missing from the newest blocks. */
  readonly absent?: string
  /** The nodes do not report this. */
  readonly unknown?: 'voters' | 'ids' | 'signatures' | 'time'
  readonly headAgeSeconds?: number
  readonly blockTimeSeconds?: number
  readonly custom?: Partial<ChainGateSpec['custom']>
}

const atMs = 1_000_000_000

/** Builds the answers of a chain that needs over two thirds of its power. Validators without a node belong to other operators. */
export function votingChain(chain: VotingChain): AskedChain {
  const {
    powers = { a: 40, b: 25, c: 25, d: 10 },
    absent = '',
    unknown,
    headAgeSeconds = 1,
    blockTimeSeconds = 1,
  } = chain
  const idOf = (key: string) => (unknown === 'ids' ? undefined : key)
  const headTimestampSeconds = unknown === 'time' ? undefined : atMs / 1_000 - headAgeSeconds
  const nodes = chain.nodes.split(' ').map((word, ordinal): NodeFacts => {
    const [name, key] = [`node-${ordinal}`, word.replace('!', '')]
    const silent = { ordinal, name, state: 'silent', reason: 'refused' } as const
    if (key === 'silent') return silent
    if (key === 'unseen') return { ...silent, isUnseen: true }
    const custom = { missingBlocks: 0, forkBlocks: 0, id: idOf(key), power: powers[key] ?? 0 }
    const peers = word.endsWith('!') ? [] : [{}]
    const status = {
      name,
      height: 9,
      headHash: 'head',
      headTimestampSeconds,
      peers,
      lagBlocks: 0,
      syncing: false,
      custom,
    }
    return { ordinal, name, state: 'answers', status, notReady: [], hashes: { 9: 'head' } }
  })
  const voters = Object.entries(powers).map(([key, power]) => ({
    id: idOf(key),
    power,
    isSigning: unknown === 'signatures' ? undefined : !absent.includes(key),
  }))
  const custom = { quorum: 'two-thirds', requests: { power: { id: idOf('id') } }, ...chain.custom }
  const spec = { kind: 'chain', minPeers: 1, maxLagBlocks: 2, blockTimeSeconds, custom } as ChainGateSpec
  return { facts: { atMs, nodes, voters: unknown === 'voters' ? undefined : voters }, spec }
}
