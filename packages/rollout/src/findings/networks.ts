import type { ObservedChain } from '@windlass/facts/ask-chains'
import { answeringNodes, newestDetails, newestStatus } from '@windlass/facts/chain-facts'
import { candidatesOf, type SignerState, signersOf } from '@windlass/facts/clique-signers'
import type { NodeDetails } from '@windlass/interfaces/node-status'
import { valueAt } from '@windlass/stack/path'
import { isKind, isProcessSet, objectName } from '@windlass/target/resource-id'
import { expectedRelease } from '../records/history.ts'
import type { ReleaseSnapshot } from './snapshot.ts'

/** What a partner needs to join a chain of Windlass's own nodes, and who signs its blocks. */
export interface NetworkStatus {
  readonly component: string
  readonly chainId: number
  readonly genesisHash: string
  /** Multiaddresses for the `peers` of another stack. */
  readonly addresses: readonly string[]
  /** Why other machines cannot use these addresses, if they cannot. */
  readonly limit?: string | undefined
  readonly signers?: readonly SignerState[] | undefined
  readonly candidates: ReturnType<typeof candidatesOf>
  readonly votes: NodeDetails['votes']
  readonly gasLimit?: number | undefined
  readonly targetGasLimit?: number | undefined
  readonly peers: readonly ConnectedPeer[]
}

/** A peer of one node, with the height that it has announced. */
interface ConnectedPeer {
  readonly replica: string
  readonly address: string
  readonly height: number
  /** Whether its chain has a block that breaks the rules of that node. */
  readonly isRefused: boolean
}

type Reach = Pick<NetworkStatus, 'addresses' | 'limit'>
type Surroundings = Pick<ReleaseSnapshot, 'chains' | 'observation' | 'releases'>

/** Describes the chains whose nodes report details. */
export function networksIn(snapshot: Surroundings): readonly NetworkStatus[] {
  return (snapshot.chains ?? []).flatMap((chain) => {
    const { component, resource, facts } = chain
    const { chainId, genesisHash } = newestStatus(facts) ?? {}
    const details = newestDetails(facts)
    if (details === undefined || chainId === undefined || genesisHash === undefined) return []
    const reach = isProcessSet(resource) ? reachOfProcesses(chain) : reachOfPods(chain, snapshot)
    const signing = { signers: signersOf(chain), candidates: candidatesOf(facts), votes: details.votes }
    const { gasLimit, targetGasLimit } = details
    return { component, chainId, genesisHash, ...reach, ...signing, gasLimit, targetGasLimit, peers: peersOf(chain) }
  })
}

function peersOf({ facts }: ObservedChain): readonly ConnectedPeer[] {
  return answeringNodes(facts).flatMap(({ name: replica, status }) =>
    status.peers
      .map(({ address = '', height = 0, chain }) => ({
        replica,
        address: withoutPeerId(address),
        height,
        isRefused: chain === 'refused',
      }))
      .toSorted((a, b) => a.address.localeCompare(b.address)),
  )
}

function withoutPeerId(address: string): string {
  return address.replace(/\/p2p\/.*/, '')
}

/** Returns the peer addresses of local nodes. They omit the peer ID, so that they stay valid if a node loses its data. */
function reachOfProcesses({ facts }: ObservedChain): Reach {
  const all = answeringNodes(facts).flatMap(({ status }) => status.addresses ?? [])
  const addresses = all.map(withoutPeerId)
  const open = addresses.filter((address) => !/^\/(ip4\/127\.|ip6\/::1\/)/.test(address))
  return open.length > 0 ? { addresses: open } : { addresses, limit: 'other machines need `p2pHost`' }
}

function reachOfPods({ component }: ObservedChain, { releases = [], observation }: Surroundings): Reach {
  const service = expectedRelease(releases)?.rendered.resources.find(
    (resource) => resource.component === component && isKind(resource.id, 'Service') && resource.id.endsWith('-p2p'),
  )
  if (service === undefined) return { addresses: [], limit: 'other stacks need `loadBalancers.p2p`' }
  const { detail = '' } = observation?.resources.find(({ id }) => id === service.id)?.readiness ?? {}
  // A load balancer's readiness detail starts with its addresses.
  const host = /^at ([^\s,]+),/.exec(detail)?.[1]
  if (host === undefined) return { addresses: [], limit: `the Service ${objectName(service.id)} has no address yet` }
  const protocol = host.includes(':') ? 'ip6' : /^[\d.]+$/.test(host) ? 'ip4' : 'dns4'
  return { addresses: [`/${protocol}/${host}/tcp/${valueAt(service.body, ['spec', 'ports', 0, 'port'])}`] }
}
