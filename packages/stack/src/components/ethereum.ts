import { isDeepStrictEqual } from 'node:util'
import { consensusRulesSchema } from '@windlass/interfaces/consensus-rules'
import { addressSchema, tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { checkCustomChain, refuseCustomFields } from './custom-chain.ts'
import { objectNameSchema, variablesSchema } from './name.ts'
import { secretSourceSchema } from './settings/secret.ts'
import { resourcesDefault } from './settings/workload.ts'

/** Images and ports of the execution clients, as their projects publish them. */
const executionClients = {
  geth: { image: 'ethereum/client-go:v1.17.10', metrics: 6060 },
  reth: { image: 'ghcr.io/paradigmxyz/reth:v2.11.0', metrics: 9001 },
  besu: { image: 'hyperledger/besu:26.11.1', metrics: 9545 },
  nethermind: { image: 'nethermind/nethermind:2.2.2', metrics: 9091 },
  custom: { image: undefined, metrics: 6060 },
} as const

const consensusClients = {
  lodestar: { image: 'chainsafe/lodestar:v1.50.1', ports: { api: 9596, p2p: 9000, metrics: 8008 } },
  lighthouse: { image: 'sigp/lighthouse:v8.3.3', ports: { api: 5052, p2p: 9000, metrics: 5054 } },
  prysm: {
    image: 'gcr.io/offchainlabs/prysm/beacon-chain:v7.3.1',
    ports: { api: 3500, p2p: 13000, metrics: 8080 },
  },
  teku: { image: 'consensys/teku:26.10.3', ports: { api: 5051, p2p: 9000, metrics: 8008 } },
  custom: { image: undefined, ports: { api: 5052, p2p: 9000, metrics: 5054 } },
} as const

const validatorClients = {
  lodestar: { image: consensusClients.lodestar.image, program: 'lodestar' },
  lighthouse: { image: consensusClients.lighthouse.image, program: 'lighthouse' },
  prysm: { image: 'gcr.io/offchainlabs/prysm/validator:v7.3.1', program: 'validator' },
  teku: { image: consensusClients.teku.image, program: 'teku' },
} as const

/** Former defaults, which running clients keep. */
const formerTags: Readonly<Record<string, string>> = {
  reth: 'v1.11.1',
  besu: '26.8.1',
  nethermind: '1.39.3',
  lodestar: 'v1.46.0',
}

/** Whether the tag of an image is the default of a client, or was it. */
export function isDefaultTag(client: unknown, tag: string): boolean {
  const clients: Readonly<Record<string, { readonly image: string | undefined }>> = {
    ...executionClients,
    ...consensusClients,
  }
  return formerTags[String(client)] === tag || (clients[String(client)]?.image?.endsWith(`:${tag}`) ?? false)
}

/** Whether an image is the default of a client of Ethereum. */
export function isClientImage(image: string): boolean {
  return [executionClients, consensusClients, validatorClients].some((table) =>
    Object.values(table).some((client) => client.image === image),
  )
}

/** Volumes have room for a year of growth. */
export const publicNetworks = {
  mainnet: {
    chainId: 1,
    genesisSeconds: 1_606_824_023,
    storage: '2Ti',
    checkpointSync: 'https://mainnet.checkpoint.sigp.io',
  },
  hoodi: {
    chainId: 560_048,
    genesisSeconds: 1_742_213_400,
    storage: '500Gi',
    checkpointSync: 'https://checkpoint-sync.hoodi.ethpandaops.io',
  },
  sepolia: {
    chainId: 11_155_111,
    genesisSeconds: 1_655_733_600,
    storage: '1Ti',
    checkpointSync: 'https://checkpoint-sync.sepolia.ethpandaops.io',
  },
} as const

const namesOf = <Name extends string>(table: Readonly<Record<Name, unknown>>) => Object.keys(table) as [Name, ...Name[]]

const privateNetworkSchema = z.strictObject({
  chainId: z.int().min(1),
  slotSeconds: z.int().min(1).default(12),
  files: z
    .string()
    .min(1)
    .optional()
    .describe('On a local target: directory with genesis.json, config.yaml and genesis.ssz'),
  configMap: objectNameSchema.optional().describe('In a cluster: ConfigMap with the same files'),
})

const beaconSchema = z
  .strictObject({
    client: z.enum(namesOf(consensusClients)),
    image: z.string().min(1).optional().describe('Defaults to a recent version of the client'),
    run: z.array(z.string().min(1)).min(1).optional().describe('On a local target: its program, if not on the PATH'),
    command: z.array(z.string()).min(1).optional().describe('In a cluster: its program, if the image has it elsewhere'),
    args: z.array(z.string()).default([]).describe('Further arguments; they take precedence'),
    env: variablesSchema.default({}),
    checkpointSync: z
      .union([z.url(), z.literal(false)])
      .optional()
      .describe('Beacon API from which a new node gets a recent state; false to start from genesis'),
    ports: z
      .strictObject({
        engine: tcpPortSchema.default(8551).describe('Of the execution client, for calls of its consensus client'),
        api: tcpPortSchema.default(5052).describe('Beacon API'),
        p2p: tcpPortSchema.default(9000),
        metrics: tcpPortSchema.default(5054),
      })
      .prefault({}),
    feeRecipient: addressSchema.optional().describe('Address that receives the fees of proposed blocks'),
    resources: resourcesDefault({ cpu: '1', memory: '4Gi' }, { cpu: '4', memory: '12Gi' }),
  })
  .describe('Consensus client that runs beside each execution client')

type Fields = Readonly<Record<string, unknown>>

/** Commands call a reference node themselves, so they cannot use the secrets of a cluster. */
const [fromVariable, fromFile] = secretSourceSchema.options

export const nodeAddressSchema = z.union([z.url({ protocol: /^https?$/ }), fromVariable, fromFile])

const referenceListSchema = z
  .array(nodeAddressSchema)
  .min(1)
  .refine(
    (list) => new Set(list.map((one) => JSON.stringify(one).replace(/\/"$/, '"'))).size === list.length,
    'has an address twice, so it would count twice',
  )

/** The fields that only nodes with clients of Ethereum have. */
export const ethereumFields = {
  client: z
    .enum(['windlass', ...namesOf(executionClients)])
    .default('windlass')
    .describe('Program of the nodes: that of Windlass, an execution client of Ethereum, or custom with `facts`'),
  network: z
    .union([z.enum(namesOf(publicNetworks)), privateNetworkSchema])
    .optional()
    .describe('Ethereum network: mainnet, hoodi, sepolia, or the chainId, slotSeconds and files of a private one'),
  beacon: beaconSchema.optional(),
  reference: z
    .union([...nodeAddressSchema.options, referenceListSchema])
    .optional()
    .describe(
      'Node of another operator, to compare blocks with: a URL, the variable or file with a secret one, or a list',
    ),
  history: z
    .enum(['all', 'postmerge'])
    .optional()
    .describe('Blocks that go-ethereum keeps; a new node of mainnet or Sepolia drops those before the merge'),
  addresses: z
    .array(z.ipv4())
    .optional()
    .describe('Public IP address of each replica, which its clients announce to the peers of a public network'),
  args: z
    .array(z.string())
    .optional()
    .describe('Arguments of a custom chain, or further ones of an execution client, which take precedence'),
}

/** Fields that only nodes of Windlass understand, each with the value that it has if the description omits it. */
const ownFields = {
  consensus: consensusRulesSchema.parse({}),
  genesis: undefined,
  signers: undefined,
  keys: undefined,
  peers: undefined,
  p2pHost: undefined,
}

/** Reports what the clients of a chain do not understand, or what they lack. */
export function checkClients(chain: Fields, context: z.RefinementCtx): void {
  const refuse = (key: string | readonly string[], message: string) =>
    context.addIssue({ code: 'custom', path: [key].flat(), message })
  const isCustom = chain['facts'] !== undefined
  if (isCustom) checkCustomChain(chain, refuse)
  else refuseCustomFields(chain, refuse)
  if (chain['build'] !== undefined) refuse('build', 'is not supported for the nodes of a chain')
  if (chain['client'] === 'windlass' && !isCustom) {
    for (const key of ['network', 'beacon', 'reference', 'addresses', 'args', 'run', 'history'])
      if (chain[key] !== undefined) refuse(key, 'needs an execution client of Ethereum, such as client: geth')
    return
  }
  for (const [key, usual] of Object.entries(ownFields))
    if (!isDeepStrictEqual(chain[key], usual)) refuse(key, 'is only understood by client: windlass')
  const { network, replicas, config, backup, autoscaling, addresses, loadBalancers } = chain as Readonly<
    Record<string, Fields>
  >
  if (Object.keys(config ?? {}).some((key) => key !== 'readiness'))
    refuse('config', 'expected only `readiness`: settings of the clients are `args`')
  if (backup?.['method'] === 'archive')
    refuse('backup', 'expected method: snapshot, because clients do not stream data')
  if (chain['history'] !== undefined && chain['client'] !== 'geth') refuse('history', 'needs client: geth')
  if (isCustom) return
  if (addresses && typeof network === 'object')
    refuse('addresses', 'is for public networks: nodes of a private one announce their own addresses')
  else if (Number(addresses?.['length']) < Number(replicas))
    refuse('addresses', `expected ${replicas}, one for each replica`)
  if (loadBalancers?.['publicP2pPort'] !== 30303)
    refuse('loadBalancers', 'expected no `publicP2pPort`: peers dial `ports.p2p` and `beacon.ports.p2p`')
  // The keys of the nodes end in one digit.
  if (typeof network === 'object' && Number(replicas) > 10)
    refuse('replicas', 'expected at most 10 in a private network')
  if (typeof network === 'object' && Number(autoscaling?.['maxReplicas']) > 10)
    refuse('autoscaling', 'expected at most 10 replicas in a private network')
  if (chain['client'] === 'custom' && network === undefined && chain['beacon'] === undefined)
    refuse('facts', 'is missing: a custom chain needs it, and a custom client of Ethereum `network` and `beacon`')
  else
    for (const key of ['network', 'beacon'])
      if (chain[key] === undefined)
        refuse(key, 'is missing: an execution client follows a network with a consensus client')
}

/** Decrypting a keystore takes 1.3 s of CPU time, and Lodestar answers only after the last. */
const keystoreSeconds = 3
const quickKeystores = 200

/** All blocks of mainnet do not fit into the default volume. A node that runs every block needs them. */
function dropsOldBlocks({ client, network, args }: Fields): boolean {
  const needsAll = /--(gcmode|history\.chain|syncmode[=,]full)/.test(String(args))
  return client === 'geth' && (network === 'mainnet' || network === 'sepolia') && !needsAll
}

/** Defaults that follow from the clients and the network of a component as written; undefined if it has no such client. */
export function ethereumDefaults(written: Fields, isLocal: boolean): Fields | undefined {
  const { kind, client: name } = written
  const validator = kind === 'validator' && validatorClients[name as keyof typeof validatorClients]
  if (validator) {
    const keys = Array.isArray(written['publicKeys']) && written['keys'] ? written['publicKeys'].length : 0
    const pod = { startupSeconds: keys > quickKeystores ? keys * keystoreSeconds : undefined }
    return { image: validator.image, run: isLocal ? [validator.program] : undefined, pod }
  }
  const client = kind === 'chain' && executionClients[name as keyof typeof executionClients]
  if (!client) return undefined
  const beacon = (written['beacon'] ?? {}) as Fields
  const partner = consensusClients[beacon['client'] as keyof typeof consensusClients]
  const program = beacon['client'] === 'prysm' ? 'beacon-chain' : beacon['client']
  const network = publicNetworks[written['network'] as keyof typeof publicNetworks]
  return {
    image: client.image,
    run: isLocal ? [name] : undefined,
    replicas: network ? 1 : undefined,
    history: dropsOldBlocks(written) ? 'postmerge' : undefined,
    beacon: partner && { image: partner.image, run: isLocal ? [program] : undefined, ports: partner.ports },
    ports: { p2p: 30303, rpc: 8545, ws: 8546, metrics: client.metrics },
    // A node that is cut off counts its peers for half a minute more: its lag shows the trouble first.
    config: { readiness: { minPeers: written['replicas'] === 1 && !network ? 0 : 1, maxLagBlocks: 2 } },
    probes: {},
    loadBalancers: { p2p: true },
    resources: { requests: { cpu: '2', memory: '8Gi' }, limits: { cpu: '8', memory: '24Gi' } },
    storage: { size: network?.storage ?? '50Gi' },
    pod: { drainSeconds: 300, startupSeconds: 300 },
  }
}
