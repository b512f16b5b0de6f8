import { textOf } from '@windlass/facts/answer-values'
import type { ObservedChain } from '@windlass/facts/ask-chains'
import { externalNodes } from '@windlass/facts/chain-spec'
import { isCometBft } from '@windlass/facts/cosmos-upgrade'
import { askerOf } from '@windlass/facts/described-request'
import type { AskedNode } from '@windlass/facts/node-report'
import type { NodeContext } from '@windlass/facts/replica-call'
import type { ChainRequest } from '@windlass/interfaces/chain-requests'
import { tooOldFor } from '@windlass/interfaces/client-versions'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { NodeVersions } from '../records/verdict-schema.ts'

interface Asked extends NodeContext {
  readonly rendered: Rendered
  readonly observation: Observation
}

/** Queries the versions of Ethereum clients and CometBFT applications. Omits nodes that report no version. */
export async function askVersions(asked: Asked): Promise<readonly NodeVersions[]> {
  const answers = asked.rendered.workloads.flatMap((workload) => {
    const spec = chainGateOf(workload)
    if (spec === undefined || !(spec.source === 'ethereum' || isCometBft(spec))) return []
    const { component, resource } = workload
    const nodes = spec.external
      ? externalNodes(spec)
      : asked.observation.resources.find(({ id }) => id === resource)?.replicas
    return (nodes ?? []).map(async ({ name, ordinal }) => ({
      replica: name,
      clients: await clientsOf({ ...asked, component, spec, ordinal }),
    }))
  })
  return (await Promise.all(answers)).filter(({ clients }) => clients.length > 0)
}

async function clientsOf(node: AskedNode): Promise<string[]> {
  const port = node.spec.beaconPort ?? 'beacon'
  const askBeacon = async () =>
    (await askClient(node, { get: '/eth/v1/node/version', port }, ['data.version'])) ??
    askClient(node, { get: '/eth/v2/node/version', port }, ['data.beacon_node.name', 'data.beacon_node.version'])
  const clients = isCometBft(node.spec)
    ? [askClient(node, { get: '/abci_info' }, ['result.response.data', 'result.response.version'])]
    : [askClient(node, { rpc: 'web3_clientVersion' }, ['result']), askBeacon()]
  return (await Promise.all(clients)).flatMap((found) => found ?? [])
}

/** Returns the client that a response names, none if the node is silent, and undefined if the response has no version. */
async function askClient(
  node: AskedNode,
  request: ChainRequest,
  paths: readonly string[],
): Promise<string[] | undefined> {
  const answer = await askerOf(node)(request)
  if (answer.state === 'silent') return []
  const text = paths.map((path) => textOf(answer.values(path)[0])).join('/')
  // `Geth/NAME/v1.17.10-stable-1a2b3c4d/linux-amd64/go1.26` becomes `geth 1.17.10`.
  const [, name, version] =
    /^([\w-]{1,40})\/(?:[^/]*\/)??v?(\d+\.\d+\.\d+(?:-(?:rc|alpha|beta)[\d.]*)?)/.exec(text) ?? []
  return name ? [`${name.toLowerCase()} ${version}`] : undefined
}

const networks: Readonly<Record<number, string>> = { 1: 'mainnet', 560048: 'hoodi', 11155111: 'sepolia' }

/** Says which running clients are older than the last fork of their network. */
export function outdatedClients(
  versions: readonly NodeVersions[],
  chains: readonly ObservedChain[],
): readonly string[] {
  const nodes = chains.flatMap(({ facts }) => facts.nodes)
  return versions.flatMap(({ replica, clients }) => {
    const node = nodes.find(({ name }) => name === replica)
    const network = node?.state === 'answers' ? networks[Number(node.status.chainId)] : undefined
    return clients
      .flatMap((client) => tooOldFor(network, ...client.split(' ')) ?? [])
      .map((why) => `${replica}: ${why}`)
  })
}
