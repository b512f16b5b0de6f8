import { createECDH, createHash } from 'node:crypto'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { publicNetworks } from '@windlass/stack/chain'
import type { ComponentOf } from '@windlass/stack/component'
import { bytes } from '@windlass/stack/quantity'
import { type ClientArguments, consensusArguments, executionArguments } from './ethereum-clients.ts'

type Chain = ComponentOf<'chain'>

/** A chain whose nodes are an execution client with its consensus client. */
export type EthereumChain = Omit<Chain, 'client' | 'beacon' | 'network'> & {
  readonly client: keyof typeof executionArguments
  readonly beacon: NonNullable<Chain['beacon']>
  readonly network: NonNullable<Chain['network']>
}

export function isEthereum(chain: Chain): chain is EthereumChain {
  return chain.beacon !== undefined
}

export const networkDirectory = '/etc/windlass/network'

/** The volume with the files of a private network, in a cluster. */
export function networkFiles(configMap: string | undefined) {
  return {
    volumes: configMap ? [{ name: 'network', configMap: { name: configMap } }] : [],
    mounts: configMap ? [{ name: 'network', mountPath: networkDirectory, readOnly: true }] : [],
  }
}

/** The named ports of both clients, those for callers first. */
export function ethereumPorts({ ports: { rpc, ws, metrics, p2p }, beacon: { ports } }: EthereumChain) {
  const { engine, api: beacon, p2p: peers, metrics: beaconMetrics } = ports
  return { rpc, ws, beacon, p2p, 'beacon-p2p': peers, engine, metrics, 'beacon-metrics': beaconMetrics }
}

/** The UDP port for QUIC, where Lodestar and Lighthouse put it by themselves. */
export function quicPort(beaconPeerPort: number): number {
  return beaconPeerPort + 1
}

const tekuQuicPort = 9001

/** Ports that only some clients are given, because others derive them. `isShared`: several replicas run on one machine. */
export function furtherPorts({ client, ports, beacon }: EthereumChain, isShared: boolean): Record<string, number> {
  const quic = quicPort(beacon.ports.p2p)
  return omitEmpty({
    discovery: isShared && client === 'reth' ? ports.p2p + 1 : undefined,
    quic: beacon.client === 'prysm' ? quic : undefined,
    grpc: isShared && beacon.client === 'prysm' ? quic + 1 : undefined,
    'moved-quic': beacon.client === 'teku' && (isShared || quic !== tekuQuicPort) ? quic : undefined,
  }) as Record<string, number>
}

/** Java takes a quarter of a container's memory as its heap. Teku needs most of it; the database of Besu lives outside. */
export function heapVariables(client: string, { limits }: Chain['resources']): Record<string, string> {
  const share = { teku: 2 / 3, besu: 1 / 3 }[client]
  return share === undefined ? {} : { JAVA_OPTS: `-Xmx${Math.round((share * bytes(limits.memory)) / 2 ** 20)}m` }
}

/** What the arguments of clients refer to, apart from what the description says. */
interface Surroundings {
  /** Number of each port, or a variable with it. */
  readonly port: (name: string) => string
  /** Whether several replicas run on one machine. */
  readonly isShared: boolean
  /** Own number, as a digit or a variable with it. */
  readonly ordinal: string
  /** Address and port of each node of a private network. */
  readonly nodes: readonly string[]
  /** `data` and `files` are directories, `address` is where peers of a private network find the node. */
  readonly values: Readonly<Record<'data' | 'files' | 'address' | 'listen' | 'hosts', string | undefined>>
}

export interface ClientCommand extends Pick<ClientArguments, 'entry' | 'needsEntry'> {
  readonly args: readonly string[]
  /** Further arguments of a node with this public address. */
  readonly announce: (address: string) => readonly string[]
  /** Arguments of a run of the execution client that prepares its data directory. */
  readonly init: readonly string[] | undefined
  /** Arguments that prune it; empty if the client has none. */
  readonly prune: readonly string[]
}

/** The arguments of both clients of a node. Those of the description replace others of the same name. */
export function ethereumCommands(
  name: string,
  chain: EthereumChain,
  around: Surroundings,
): { readonly execution: ClientCommand; readonly consensus: ClientCommand } {
  const { network, beacon } = chain
  const isPublic = typeof network === 'string'
  const checkpoint = beacon.checkpointSync ?? (isPublic && publicNetworks[network].checkpointSync)
  const keys = nodeKeys(name)
  const values: Values = {
    ...Object.fromEntries(
      Object.keys({ ...ethereumPorts(chain), ...furtherPorts(chain, around.isShared) }).map((port) => [
        port,
        around.port(port),
      ]),
    ),
    ...around.values,
    key: `${keys.prefix}${around.ordinal}`,
    peers: around.nodes.map((at, ordinal) => `enode://${keys.publicKey(ordinal)}@${at}`).join(',') || undefined,
    feeRecipient: beacon.feeRecipient,
    history: chain.history === 'postmerge' ? chain.history : undefined,
    checkpointSync: checkpoint || undefined,
    network: isPublic ? network : undefined,
    chainId: isPublic ? undefined : String(network.chainId),
  }
  const commandOf = (client: ClientArguments, own: readonly string[]): ClientCommand => ({
    ...client,
    args: [
      ...clientArguments(client, values, own),
      ...notIn(own, around.isShared ? filled(client.sharedMachine, values) : []),
    ],
    announce: (address) => notIn(own, filled(client.announce, { ...values, public: address })),
    prune: filled(client.prune, values),
    init: client.init && !isPublic ? filled(client.init, values) : undefined,
  })
  return {
    execution: commandOf(executionArguments[chain.client], chain.args ?? []),
    consensus: commandOf(consensusArguments[beacon.client], beacon.args),
  }
}

type Values = Readonly<Record<string, string | undefined>>

/** The arguments of a client, as far as their values are known. `own` replace others of the same name. */
export function clientArguments(client: ClientArguments, values: Values, own: readonly string[]): readonly string[] {
  const usual = [
    ...filled(client.always, values),
    ...filled(values['network'] ? client.publicNetwork : client.privateNetwork, values),
    ...(values['checkpointSync'] ? [] : filled(client.fromGenesis, values)),
  ]
  return [...notIn(own, usual), ...own]
}

function notIn(own: readonly string[], usual: readonly string[]): readonly string[] {
  const replaced = new Set(own.filter((word) => word.startsWith('-')).map(flagOf))
  return usual.filter((word) => !replaced.has(flagOf(word)))
}

export function filled(text = '', values: Values): readonly string[] {
  return text.split(/\s+/).flatMap((word) => {
    const isKnown = [...word.matchAll(/\{([\w-]+)\}/g)].every(([, key = '']) => values[key] !== undefined)
    return word !== '' && isKnown ? [word.replaceAll(/\{([\w-]+)\}/g, (_, key) => values[key] ?? '')] : []
  })
}

function flagOf(word: string): string {
  return word.split('=', 1)[0] ?? ''
}

/**
 * The keys by which nodes of a private network recognise each other. They protect nothing: everyone who knows the name of
 * the component can derive them, so that every node knows its peers before they start.
 */
function nodeKeys(name: string) {
  // All pods have the same arguments, so a key ends in the number of its node.
  const prefix = createHash('sha256').update(`identity of ${name}`).digest('hex').slice(0, 63)
  const publicKey = (ordinal: number) => {
    const pair = createECDH('secp256k1')
    pair.setPrivateKey(`${prefix}${ordinal}`, 'hex')
    return pair.getPublicKey('hex').slice(2)
  }
  return { prefix, publicKey }
}
