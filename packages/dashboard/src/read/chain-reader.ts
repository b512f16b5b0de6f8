import { collectChainFacts, type NodeFacts } from '@windlass/facts/chain-facts'
import { systemClock } from '@windlass/facts/clock'
import { sourceOf } from '@windlass/facts/node-source'
import type { Release } from '@windlass/rollout/release'
import { chainIdOf } from '@windlass/stack/chain'
import type { Target } from '@windlass/target/target'
import { type BlockSummary, summarySchema } from '../chain-records.ts'
import type { Chain, ChainNode } from '../dashboard-state.ts'
import { type Ask, askerOf, blocksFrom, findNodes, type NodePlace } from './ask-nodes.ts'

/** The widest screen has room for this many. */
const shownBlocks = 60
/** After a pause of this length no page was open, and what a silent node had before says nothing about its end. */
const staleMs = 60_000

/** Follows the chains of a release, asking each node only for the blocks that it did not have before. */
export class ChainReader {
  readonly #target: Target
  /** Latest blocks of each node, from its head down. */
  readonly #blocks = new Map<string, readonly BlockSummary[]>()

  #readAtMs = 0

  constructor(target: Target) {
    this.#target = target
  }

  async read(release: Release | undefined, signal: AbortSignal): Promise<readonly Chain[]> {
    if (Date.now() - this.#readAtMs > staleMs) this.#blocks.clear()
    this.#readAtMs = Date.now()
    const target = this.#target
    const chains = await findNodes(target, release, signal)
    const { components = {} } = release?.description ?? {}
    const context = { target, clock: systemClock, signal }
    return Promise.all(
      [...chains].map(async ([component, { spec, nodes: replicas }]) => {
        const described = components[component]
        const present = replicas.filter(({ absence }) => absence === undefined)
        const { nodes: facts } = await collectChainFacts({ ...context, component, spec, replicas: present })
        const factsOf = new Map(facts.map((node) => [node.name, node]))
        const nodes = await Promise.all(replicas.map((place) => this.#nodeOf(place, factsOf.get(place.name), signal)))
        const known = new Map(
          replicas.flatMap(({ name }) => this.#blocks.get(name) ?? []).map((one) => [one.hash, one]),
        )
        const blocks = [...known.values()].toSorted((one, other) => other.height - one.height)
        return {
          component,
          chainId: described?.kind === 'chain' && !spec.custom ? chainIdOf(described) : undefined,
          hasOnlyHashes: spec.custom && true,
          blockTimeSeconds: spec.blockTimeSeconds,
          nodes,
          blocks: blocks.slice(0, 2 * shownBlocks),
        }
      }),
    )
  }

  async #nodeOf(place: NodePlace, facts: NodeFacts | undefined, signal: AbortSignal): Promise<ChainNode> {
    const { name, spec, absence } = place
    const target = this.#target
    if (facts?.state !== 'answers') return { name, hashes: [], absence, silence: facts?.reason }
    const { height, headHash, peers, poolTransactions, mining, syncing, lastRefusal } = facts.status
    const known = this.#blocks.get(name) ?? []
    const read = () =>
      spec.custom
        ? latestHashes({ ...place, target, clock: systemClock, signal }, known, facts.status)
        : latestBlocks(askerOf(target, place, signal), known, height)
    const blocks = known[0]?.hash === headHash ? known : await read()
    this.#blocks.set(name, blocks)
    return {
      name,
      height: blocks[0]?.height ?? height,
      peers: peers.length,
      poolTransactions,
      isMining: mining,
      isSyncing: syncing,
      refusal: lastRefusal?.reason,
      hashes: blocks.map(({ hash }) => hash),
    }
  }
}

/** The new blocks on top of the known ones, or all of them again if these do not fit together. */
async function latestBlocks(
  ask: Ask,
  known: readonly BlockSummary[],
  height: number,
): Promise<readonly BlockSummary[]> {
  const above = async (lower: number) => {
    const answers = await ask(...blocksFrom(height, Math.min(shownBlocks, height - lower), false))
    return answers.flatMap((answer) => summarySchema.safeParse(answer).data ?? [])
  }
  const [top] = known
  const news = top !== undefined && top.height < height ? await above(top.height) : []
  return news.length > 0 && news.at(-1)?.parent === top?.hash ? [...news, ...known].slice(0, shownBlocks) : above(-1)
}

/** A custom chain is asked for one hash at a time. */
const mostAskedHashes = 12

/** Reads the latest blocks of a custom chain, of whose blocks only the hashes are known, and the time of the newest. */
async function latestHashes(
  node: Parameters<ReturnType<typeof sourceOf>['hashesAt']>[0],
  known: readonly BlockSummary[],
  { height, headTimestampSeconds }: Extract<NodeFacts, { state: 'answers' }>['status'],
): Promise<readonly BlockSummary[]> {
  const atMs = headTimestampSeconds === undefined ? Date.now() : headTimestampSeconds * 1_000
  const news: BlockSummary[] = []
  for (let at = height; at > Math.max(0, height - mostAskedHashes); at--) {
    const found = await sourceOf(node.spec).hashesAt(node, [at])
    const hash = found.state === 'silent' ? undefined : found.hashes[at]
    if (hash === undefined) break
    const joint = known.findIndex((block) => block.hash === hash)
    if (joint >= 0) return [...news, ...known.slice(joint)].slice(0, shownBlocks)
    news.push({ height: at, hash, parent: '', miner: '', atMs, transactions: 0, fullness: 0 })
  }
  return news
}
