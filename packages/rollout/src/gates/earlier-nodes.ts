import { type AnsweringNode, comparedDepthBlocks } from '@windlass/facts/chain-facts'
import { baselineOf, type EarlierNode, type EarlierNodes, type NodeBaseline } from '@windlass/facts/node-baseline'
import { sourceOf } from '@windlass/facts/node-source'
import type { NodeContext } from '@windlass/facts/replica-call'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { TargetContext } from '../store/target-context.ts'

/** The condition of a gate that failed for the keys or the history of a node. */
export const harmCondition = 'KeyOrHistoryChanged'

interface Chain extends NodeContext {
  readonly component: string
  readonly spec: ChainGateSpec
}

/** Asks the nodes of a resource that are ready for their keys and, on a custom chain, their history. */
export async function askEarlierNodes(chain: Chain & TargetContext, resource: string): Promise<EarlierNodes> {
  const { target, signal, spec } = chain
  const source = sourceOf(spec)
  const { resources } = await target.observe({ signal })
  const replicas = resources.find(({ id }) => id === resource)?.replicas ?? []
  const asked = replicas
    .filter(({ readiness }) => readiness.state === 'ready')
    .map(async ({ ordinal, name }): Promise<[number, EarlierNode][]> => {
      const report = await source.status({ ...chain, ordinal, name })
      if (report.state === 'silent') return []
      const { height, custom, details } = report.status
      if (spec.custom === undefined) {
        const signer = details?.signers?.find(({ address }) => address === details.signer)?.address
        return [[ordinal, { signer, height, hashes: {} }]]
      }
      const settled = height - (custom?.forkBlocks ?? comparedDepthBlocks)
      // Several nodes are compared with each other. An upgrade at a halt height may begin with a new genesis.
      const isKept = replicas.length === 1 && settled >= 1 && height > (spec.custom?.halt?.height ?? 0)
      const found = await source.hashesAt({ ...chain, ordinal }, isKept ? [1, settled] : [])
      return [
        [
          ordinal,
          { ...baselineOf(report, replicas.length), height, hashes: found.state === 'silent' ? {} : found.hashes },
        ],
      ]
    })
  return new Map((await Promise.all(asked)).flat())
}

/** Returns a failure reason if the release replaced a validator's key with one that has no voting power. */
export function whyOtherKey(
  node: AnsweringNode,
  earlier: EarlierNodes,
  { spec, recorded }: Pick<Chain, 'spec'> & { readonly recorded?: NodeBaseline | undefined },
): string | undefined {
  const { id, power } = node.status.custom ?? {}
  const before = earlier.get(node.ordinal)
  if (before === undefined || spec.custom?.signs === false) return undefined
  // If the key is unchanged, any change in voting power comes from the chain, not the release.
  if (id !== undefined && id === before.id) return undefined
  // A jailed validator has no power, but needs its key to get it back.
  const hadPower = before.power || (id !== undefined && recorded?.id === before.id && recorded?.power)
  if (!hadPower || power !== 0) return undefined
  const key = id === undefined ? '' : `: its key is ${id} instead of ${before.id}`
  return `${node.name} had voting power before this release and has none now${key}. If that is intended, set \`signs: false\``
}

/** Returns a failure reason if a node's blocks differ from those it had before the release. Missing blocks are ignored. */
export async function whyOtherHistory(
  node: AnsweringNode,
  earlier: EarlierNodes,
  chain: Chain,
): Promise<string | undefined> {
  const { ordinal, name, status } = node
  const before = earlier.get(ordinal)?.hashes ?? {}
  const heights = Object.keys(before)
    .map(Number)
    .filter((height) => height <= status.height)
  // Defer to the reference node, because the release may have moved this node off a wrong branch.
  if (heights.length === 0 || node.reference) return undefined
  const now = await sourceOf(chain.spec).hashesAt({ ...chain, ordinal }, heights)
  if (now.state === 'silent') return undefined
  const changed = heights.find((height) => now.hashes[height] !== undefined && now.hashes[height] !== before[height])
  if (changed === undefined) return undefined
  return `${name} is on another chain than before this release: its block ${changed} was ${before[changed]} and is ${now.hashes[changed]}. If that is intended, run \`windlass down\` first`
}
