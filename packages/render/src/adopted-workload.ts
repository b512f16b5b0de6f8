import { leastQuorum } from '@windlass/interfaces/chain-requests'
import type { ChainGateSpec, CustomChain } from '@windlass/interfaces/gate-spec'
import type { AdoptedChain } from '@windlass/stack/adopted-chain'
import { presetOf, requestsOf, slowBlockSeconds } from '@windlass/stack/custom-chain'
import type { Workload } from '@windlass/target/resource'
import { slotSeconds } from './chain-workload.ts'

/** The port on which the nodes of an entry of `chains` answer: a name or a number. */
function rpcPortOf({ facts, port }: AdoptedChain): string | number {
  return port ?? presetOf(facts)?.ports.rpc ?? 'rpc'
}

/**
 * Rolling strategy and gates for an entry of `chains`. `callPort` turns a port of the entry into the one with which the
 * target calls a replica.
 */
export function adoptedWorkload(
  chain: AdoptedChain,
  replicas: number,
  callPort: (port: string | number) => string,
): Pick<Workload, 'replicas' | 'rolling' | 'gates'> {
  const gate = adoptedGate(chain, replicas, callPort)
  return {
    replicas,
    rolling: { kind: 'one-at-a-time', quorum: gate.quorum },
    gates: [{ kind: 'replicas-ready' }, gate],
  }
}

/** The gate for nodes that Windlass does not describe itself, with the defaults of their preset. */
export function adoptedGate(
  chain: AdoptedChain,
  replicas: number,
  callPort: (port: string | number) => string,
): ChainGateSpec & { readonly custom: CustomChain } {
  const { facts, reference, signs, remoteSigner } = chain
  const preset = presetOf(facts)
  const written = requestsOf(facts)
  const requests = Object.fromEntries(
    Object.entries(written).map(([name, request]) => [
      name,
      typeof request === 'object' && request.port !== undefined
        ? { ...request, port: callPort(request.port) }
        : request,
    ]),
  ) as typeof written
  const {
    quorum: rule = preset?.quorum ?? 'majority',
    blockSeconds = preset?.blockSeconds ?? slotSeconds,
    observeBlocks = blockSeconds >= slowBlockSeconds ? 0 : 3,
    minPeers = replicas > 1 && requests.peers !== undefined ? 1 : 0,
    // Blocks need their time to travel, so each block of allowed lag stands for at least a second.
    maxLagBlocks = Math.ceil((preset?.maxLagBlocks ?? 5) / Math.min(1, blockSeconds)),
  } = chain
  // Voting power is asked of the running nodes, before a release and before each replacement.
  const quorum = requests.power ? 1 : leastQuorum(rule, replicas)
  const rpcPort = callPort(rpcPortOf(chain))
  return {
    kind: 'chain',
    custom: {
      requests,
      auth: typeof facts === 'string' ? undefined : facts.auth,
      quorum: rule,
      signs,
      remoteSigner,
      upgradedBy: chain.upgradedBy,
    },
    reference,
    rpcPort,
    metricsPort: rpcPort,
    minPeers,
    maxLagBlocks,
    quorum,
    blockTimeSeconds: blockSeconds,
    observeBlocks,
    upgradeHeights: [],
  }
}
