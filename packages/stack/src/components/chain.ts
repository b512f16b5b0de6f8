import { genesisChainId, genesisPeriodSeconds, genesisSchema } from '@windlass/chain/schemas/genesis'
import { nodeSettingsSchema } from '@windlass/chain/schemas/node-config'
import { consensusRulesSchema } from '@windlass/interfaces/consensus-rules'
import { healthPaths } from '@windlass/interfaces/health'
import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { customChainFields } from './custom-chain.ts'
import { describedSettings } from './described-settings.ts'
import { checkClients, ethereumFields, publicNetworks } from './ethereum.ts'
import { nameSchema, portNameSchema } from './name.ts'
import { chainAutoscalingSchema } from './settings/autoscaling.ts'
import { backupSchema } from './settings/backup.ts'
import { peerFields } from './settings/peers.ts'
import { placementFields } from './settings/placement.ts'
import { checksSchema } from './settings/request-check.ts'
import { secretSourceSchema } from './settings/secret.ts'
import {
  imageSchema,
  localFields,
  probesSchema,
  replicasSchema,
  resourcesDefault,
  storageSchema,
  workloadFields,
} from './settings/workload.ts'

function hasPortNames(ports: object): boolean {
  return Object.keys(ports).every((name) => portNameSchema.safeParse(name).success)
}

export const chainSchema = z
  .strictObject({
    kind: z.literal('chain').describe('Nodes of one blockchain'),
    ...placementFields('core'),
    replicas: replicasSchema.default(3).describe('Number of nodes: at least 3, on a local target at least 1'),
    ...ethereumFields,
    ...customChainFields,
    image: imageSchema.default('builtin:chain'),
    ...localFields,
    config: describedSettings(nodeSettingsSchema)
      .prefault({})
      .describe('Settings of a node; changes are rolled out one replica at a time'),
    consensus: consensusRulesSchema
      .prefault({})
      .describe('Rules that all nodes share; changes are scheduled at a height, under upgrades'),
    genesis: genesisSchema
      .refine((genesis) => genesisPeriodSeconds(genesis) !== 0, {
        path: ['config', 'clique', 'period'],
        message:
          "expected at least 1: if it is 0 or missing, no block follows without transactions, and a release waits for blocks. Besu's `blockperiodseconds` has no effect",
      })
      .optional()
      .describe(
        'A genesis.json of go-ethereum; with a `clique` section signers make the blocks. It replaces `consensus`',
      ),
    signers: secretSourceSchema
      .optional()
      .describe('Private key with which each node signs the blocks of a Clique chain, under the same names as `keys`'),
    ...peerFields,
    observeBlocks: z
      .int()
      .min(0)
      .default(3)
      .describe('Blocks that the chain must add before a release counts as successful; with 0, the same head suffices'),
    ports: z
      .object({
        p2p: tcpPortSchema.default(8545),
        rpc: tcpPortSchema.default(8546),
        ws: tcpPortSchema.default(8547),
        metrics: tcpPortSchema.default(9090).describe('Health endpoints and metrics'),
      })
      .catchall(tcpPortSchema)
      .refine(hasPortNames, 'expected names of at most 15 lower-case letters, digits and hyphens')
      .prefault({})
      .describe('Ports of the first replica; on a local target each further replica uses ports 10 higher'),
    loadBalancers: z
      .strictObject({
        p2p: z
          .boolean()
          .optional()
          .describe(
            'Whether peers outside the cluster can reach the nodes; by default only with `peers`, several clusters or a client of Ethereum',
          ),
        rpc: z.boolean().default(false).describe('Whether JSON-RPC is open to the outside; prefer an ingress'),
        ws: z.boolean().default(false).describe('Whether WebSocket is open to the outside; prefer an ingress'),
        publicP2pPort: tcpPortSchema.default(30303).describe('Port that outside peers dial'),
      })
      .prefault({})
      .describe('Load balancers for the nodes'),
    servicePrefix: nameSchema
      .optional()
      .describe(
        'Start of the names of its Services, as in PREFIX-rpc; defaults to STACK-COMPONENT. Choose it before the first deploy',
      ),
    keys: secretSourceSchema
      .optional()
      .describe('Identity keys of the nodes, named node-0, node-1, …; with `from: file`, the path of a directory'),
    autoscaling: chainAutoscalingSchema.optional(),
    backup: backupSchema.optional(),
    ...workloadFields,
    checks: checksSchema,
    resources: resourcesDefault({ cpu: '1', memory: '2Gi' }, { cpu: '2', memory: '4Gi' }),
    storage: storageSchema.prefault({ size: '100Gi' }),
    probes: probesSchema.default({
      startup: { port: 'metrics', path: healthPaths.startup },
      ready: { port: 'metrics', path: healthPaths.ready },
      live: { port: 'metrics', path: healthPaths.live },
    }),
  })
  .superRefine(checkClients)
  .meta({ id: 'chain' })

/** The id of a chain, which wallets and signatures name. */
export function chainIdOf({ genesis, consensus, network }: z.infer<typeof chainSchema>): number {
  if (network !== undefined) return typeof network === 'string' ? publicNetworks[network].chainId : network.chainId
  return genesis === undefined ? consensus.chainId : genesisChainId(genesis)
}

/** Returns the hashes per second that the settings allow all nodes of a chain together. */
export function hashRateLimitOf({ config, replicas }: z.infer<typeof chainSchema>): number {
  const { enabled, maxHashesPerSecond } = nodeSettingsSchema.parse(config).mining
  return enabled ? replicas * maxHashesPerSecond : 0
}

export { publicNetworks }
