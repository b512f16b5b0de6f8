import { genesisPeriodSeconds } from '@windlass/chain/schemas/genesis'
import { nodeSettingsSchema } from '@windlass/chain/schemas/node-config'
import { alertBounds } from '@windlass/interfaces/alert-bounds'
import { leastQuorum } from '@windlass/interfaces/chain-requests'
import type { CustomChain } from '@windlass/interfaces/gate-spec'
import type { ComponentOf } from '@windlass/stack/component'
import { requestsOf } from '@windlass/stack/custom-chain'
import type { Workload } from '@windlass/target/resource'
import { isEthereum } from './ethereum-commands.ts'

type Chain = ComponentOf<'chain'>

/** Time between two blocks of the public networks of Ethereum. */
export const slotSeconds = 12

/**
 * Rolling strategy and gates of a chain: never fewer nodes than the quorum, and one live chain afterwards. `elsewhere` is
 * the number of its nodes in other clusters.
 */
export function chainWorkload(
  chain: Chain,
  elsewhere = 0,
): Pick<Workload, 'replicas' | 'rolling' | 'gates' | 'turnoverMs'> {
  const custom = customOf(chain)
  // The nodes of Ethereum do not vote, so one that serves is enough.
  const rule = custom?.quorum ?? (isEthereum(chain) ? 'none' : 'majority')
  const counted = leastQuorum(rule, chain.replicas + elsewhere) - elsewhere
  // Voting power is asked of the running nodes, before a release and before each replacement.
  const needed = custom?.requests.power ? 1 : counted
  const quorum = Math.max(1, needed)
  const { minPeers, maxLagBlocks } = nodeSettingsSchema.parse(chain.config).readiness
  const { drainSeconds, startupSeconds } = chain.pod
  const { replicas } = chain
  const rolling = { kind: 'one-at-a-time', quorum: Math.max(0, needed) } as const
  const ready = { kind: 'replicas-ready' } as const
  const gate = {
    kind: 'chain',
    rpcPort: 'rpc',
    metricsPort: 'metrics',
    minPeers,
    maxLagBlocks,
    quorum,
    blockTimeSeconds: slowestBlockTimeSeconds(chain),
    observeBlocks: chain.observeBlocks,
    upgradeHeights: chain.consensus.upgrades.map((upgrade) => upgrade.height),
    outsidePeers: chain.peers,
  } as const
  // A node may read its state for minutes before it answers.
  const turnoverMs = (drainSeconds + startupSeconds) * 1_000
  if (custom) return { replicas, turnoverMs, rolling, gates: [ready, { ...gate, custom, reference: chain.reference }] }
  if (!isEthereum(chain))
    return { replicas, rolling: replicas === 1 ? { kind: 'together' } : rolling, gates: [ready, gate] }
  return { replicas, turnoverMs, rolling, gates: [ready, { ...gate, source: 'ethereum', reference: chain.reference }] }
}

function customOf({
  facts,
  quorum = 'majority',
  upgrade,
  upgradedBy,
  signs,
  remoteSigner,
}: Chain): CustomChain | undefined {
  if (facts === undefined) return undefined
  return {
    requests: requestsOf(facts),
    auth: typeof facts === 'string' ? undefined : facts.auth,
    quorum,
    signs,
    remoteSigner,
    upgradedBy,
    halt: upgrade && { height: upgrade.height, resumeMs: upgrade.resumeSeconds * 1_000 },
  }
}

/** The longest block time, scheduled upgrades included: a wait for blocks must allow for it. */
function slowestBlockTimeSeconds({ consensus, genesis, network, blockSeconds }: Chain): number {
  if (blockSeconds !== undefined) return blockSeconds
  if (network !== undefined) return typeof network === 'string' ? slotSeconds : network.slotSeconds
  if (genesis) return genesisPeriodSeconds(genesis) ?? consensus.blockTimeSeconds
  const scheduled = consensus.upgrades.flatMap(({ blockTimeSeconds }) => blockTimeSeconds ?? [])
  return Math.max(consensus.blockTimeSeconds, ...scheduled)
}

/** Blocks are found by chance, at irregular intervals: a chain has stalled after this many average block times. */
const stalledBlocks = 20

/** How long a chain may go without a new block before an alert is sent. */
export function stalledSeconds({ consensus }: Chain): number {
  return Math.max(alertBounds.noBlockSeconds, stalledBlocks * consensus.blockTimeSeconds)
}
