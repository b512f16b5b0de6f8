import { consensusRulesSchema } from '@windlass/interfaces/consensus-rules'
import { addressSchema, tcpPortSchema } from '@windlass/interfaces/quantities'
import { logLevelSchema } from '@windlass/interfaces/service-settings'
import { z } from 'zod'
import { genesisSchema } from './genesis.ts'

const evmSchema = z.enum(['windlass', 'ethereumjs'])

export type EvmImplementation = z.infer<typeof evmSchema>

/** Settings that may differ between nodes, so a change is rolled out one replica at a time. */
export const nodeSettingsSchema = z.strictObject({
  maxPeers: z.int().min(1).default(50).describe('Maximum number of peer connections'),
  mining: z
    .strictObject({
      enabled: z.boolean().default(true).describe('Whether this node mines blocks'),
      coinbase: addressSchema
        .optional()
        .describe("Address that receives the block rewards; derived from the node's name if omitted"),
      maxHashesPerSecond: z
        .int()
        .min(1)
        .default(50_000)
        .describe('Limit on the hash rate, so that mining leaves CPU time for other work'),
    })
    .prefault({}),
  readiness: z
    .strictObject({
      minPeers: z.int().min(0).default(1).describe('Minimum number of peers for a node to be ready'),
      maxLagBlocks: z.int().min(0).default(5).describe('Maximum lag behind the best peer for a node to be ready'),
    })
    .prefault({}),
  maxPoolTransactions: z
    .int()
    .min(1)
    .default(50_000)
    .describe('Maximum number of pending transactions; one sender may have a quarter of it, or 1,025 if that is more'),
  maxPoolBytes: z
    .int()
    .min(2 ** 20)
    .default(64 * 2 ** 20)
    .describe('Maximum size of all pending transactions; one sender may use a quarter of it'),
  poolLifetimeSeconds: z.int().min(1).default(10_800).describe('How long a transaction may wait for a missing nonce'),
  stateWindowBlocks: z
    .int()
    .min(128)
    .optional()
    .describe('Latest blocks whose accounts can be read; all if left out, as an archive node keeps them'),
  finalizedDepthBlocks: z
    .int()
    .min(1)
    .optional()
    .describe('How far below the head the block is that JSON-RPC calls `finalized`; 64 if left out'),
  evm: evmSchema
    .optional()
    .describe('What executes contracts: `windlass` if left out, or the slower library `ethereumjs`; results are equal'),
  rateLimitPerSecond: z.int().min(1).default(1_000).describe('JSON-RPC calls per second for each client'),
  rateLimitLoopback: z
    .boolean()
    .default(false)
    .describe('Whether rateLimitPerSecond also applies to calls from this machine; enable it behind a local proxy'),
  allowedOrigins: z
    .array(z.string())
    .default([])
    .describe('Origins of web pages that may call the node; `*` stands for any text without a slash'),
  allowedHosts: z
    .array(z.string())
    .optional()
    .describe('Further host names that a node on loopback may be called by, such as that of a proxy'),
  isBehindProxy: z
    .boolean()
    .optional()
    .describe(
      'Whether callers on loopback may be strangers: the node then signs, mines and votes for none. An ingress sets it',
    ),
  trustedProxies: z
    .array(z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()]))
    .optional()
    .describe('Addresses or subnets of proxies; their X-Forwarded-For names the client that limits apply to'),
  logLevel: logLevelSchema,
  allowSignerVotes: z
    .boolean()
    .optional()
    .describe('Whether JSON-RPC may change the votes of this Clique signer; off by default'),
  signerVotes: z
    .record(addressSchema, z.boolean())
    .optional()
    .describe('Votes of this Clique signer at its start, by address: true to add a signer, false to remove one'),
  targetGasLimit: z
    .int()
    .min(21_000)
    .optional()
    .describe(
      "Gas limit that this Clique signer's blocks approach, by 1/1024 each; if left out, they keep their parent's",
    ),
})

/**
 * All settings that a chain node reads at start, from the file and the variables that the `service` package defines.
 */
export const nodeConfigSchema = z.strictObject({
  ...nodeSettingsSchema.shape,
  name: z.string().describe('Name of the node, stable across restarts: `node-0`'),
  dataDir: z.string().describe('Directory for blocks, state and the peer identity'),
  identityKeyFile: z
    .string()
    .optional()
    .describe('File that contains the identity key, 64 hex digits; if omitted, a key is created in dataDir'),
  signerKeyFile: z
    .string()
    .optional()
    .describe('File with the private key that signs blocks of a Clique chain: hex digits or a keystore file'),
  signerPasswordFile: z.string().optional().describe('File with the password of the keystore file'),
  listenHost: z.string().default('127.0.0.1').describe('Address on which all ports are opened'),
  p2pHost: z.string().optional().describe('Address on which the port for peers is opened instead'),
  p2pPort: tcpPortSchema.default(8545).describe('Port for peers'),
  rpcPort: tcpPortSchema.default(8546).describe('Port for JSON-RPC over HTTP'),
  wsPort: tcpPortSchema.default(8547).describe('Port for JSON-RPC over WebSocket'),
  metricsPort: tcpPortSchema.default(9090).describe('Port for metrics, health, status and snapshots'),
  bootstrapPeers: z.array(z.string()).default([]).describe('Multiaddresses to dial, with or without peer id'),
  announcedAddresses: z
    .array(z.string())
    .optional()
    .describe('Multiaddresses announced to peers instead of those listened on, for a node behind NAT or a proxy'),
  allowTestBlocks: z
    .boolean()
    .optional()
    .describe('Whether JSON-RPC may add blocks to an imported chain, to test clients; off by default'),
  genesisFile: z
    .string()
    .optional()
    .describe('A genesis.json in go-ethereum format; it replaces the chain in `consensus`'),
  genesis: genesisSchema.optional().describe('The content of such a file, instead of `genesisFile`'),
  consensus: consensusRulesSchema.prefault({}).describe('The proof-of-work chain of a node without a genesis file'),
})

export type NodeConfig = z.infer<typeof nodeConfigSchema>
/** The configuration as in a file, which may omit whatever has a default. */
export type NodeConfigInput = z.input<typeof nodeConfigSchema>
