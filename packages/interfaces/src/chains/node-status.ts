import { z } from 'zod'
import { removalSchema } from './block-removal.ts'
import { consensusRulesSchema } from './consensus-rules.ts'

/** Path on a node's metrics port that serves a {@link NodeStatus}. */
export const nodeStatusPath = '/status'

/** A node takes the requests of a handover only with this header, which no web page can send. It may also omit `details` without it. */
export const nodeDetailsHeader = 'windlass-details'

const hashSchema = z.string().regex(/^0x[0-9a-f]{64}$/)
/** An amount of work as decimal digits: it exceeds 2^53. */
const workSchema = z.string().regex(/^\d+$/)

export const nodePeerSchema = z.strictObject({
  id: z.string(),
  address: z.string(),
  height: z.int().min(0),
  headHash: hashSchema,
  totalDifficulty: workSchema,
  /**
   * `shared`: its head is a block of our chain; `refused`: a block of its chain broke our rules; `unknown`: not checked
   * yet.
   */
  chain: z.enum(['shared', 'refused', 'unknown']),
})

const nodeDetailsSchema = z.object({
  /** The executable, sufficiently priced transaction that the most blocks with room have left out. */
  omitted: z.object({ hash: z.string(), blocks: z.int(), ageMs: z.number() }).optional(),
  /** Bootstrap peers that were refused for their genesis block or chain ID. */
  otherChains: z.array(z.object({ address: z.string(), genesisHash: z.string(), chainId: z.number() })),
  /** Means over the recent blocks of a proof-of-work chain; omitted while there are too few. */
  pace: z.object({ blockSeconds: z.number(), hashesPerSecond: z.number() }).optional(),
  /** The gas limit of the head of a Clique chain. */
  gasLimit: z.number().optional(),
  /** The gas limit that the blocks of this signer approach. */
  targetGasLimit: z.number().optional(),
  /** The address with which this node signs Clique blocks, once the chain allows it. */
  signer: z.string().optional(),
  /** The signers of a Clique chain after its head. */
  signers: z
    .array(
      z.object({
        address: z.string(),
        /** Its newest block; omitted if it has signed none of the recent ones. */
        lastHeight: z.int().optional(),
        lastTimestampSeconds: z.int().optional(),
        /** Its recent turns since then, which others have taken. */
        missedTurns: z.int(),
        maySignNext: z.boolean(),
      }),
    )
    .optional(),
  /** The removed blocks of which the node had a copy at its start; omitted if there were none. */
  removals: z.array(removalSchema).optional(),
  /** The head from before a resync, while the node waits for a peer to supply it. */
  awaitedHeight: z.int().optional(),
  /** The Clique votes in the chain that have no majority yet. */
  votes: z.array(z.object({ candidate: z.string(), authorize: z.boolean() })).optional(),
})

export type NodeDetails = z.infer<typeof nodeDetailsSchema>
export type OmittedTransaction = NonNullable<NodeDetails['omitted']>
export type OtherChain = NodeDetails['otherChains'][number]
export type MiningPace = NonNullable<NodeDetails['pace']>
export type CliqueSigner = NonNullable<NodeDetails['signers']>[number]

/** The report of Windlass's own node about itself. */
export const nodeStatusSchema = z.strictObject({
  name: z.string(),
  version: z.string(),
  chainId: z.int(),
  genesisHash: hashSchema,
  height: z.int().min(0),
  headHash: hashSchema,
  headTimestampSeconds: z.int().min(0),
  totalDifficulty: workSchema,
  /** Multiaddresses of this node, with peer id. */
  addresses: z.array(z.string()),
  peers: z.array(nodePeerSchema),
  knownPeers: z.int().min(0),
  lagBlocks: z.int().min(0),
  syncing: z.boolean(),
  /** Whether more of the network follows a chain that this node refuses than follows its own: its rules differ. */
  outvoted: z.boolean(),
  mining: z.boolean(),
  poolTransactions: z.int().min(0),
  /** The last block that broke the rules of this node. */
  lastRefusal: z
    .strictObject({
      height: z.int().min(0),
      hash: hashSchema,
      reason: z.string(),
      detail: z.string(),
      atMs: z.number(),
    })
    .optional(),
  /** Blocks rolled back when the node started, because they are invalid under its rules or their state is missing. */
  rewind: z
    .strictObject({ from: z.int().min(0), to: z.int().min(0), reason: z.string(), detail: z.string() })
    .optional(),
  /** Rules in force for the next block. */
  rules: consensusRulesSchema.pick({
    blockTimeSeconds: true,
    minimumDifficultyHexDigits: true,
    gasLimit: true,
    blockRewardWei: true,
  }),
  /** Heights at which the rules change, including past ones. */
  upgradeHeights: z.array(z.int().min(1)),
  details: nodeDetailsSchema.optional(),
})

export type NodeStatus = z.infer<typeof nodeStatusSchema>

/** The state of any node, for gates and diagnosis: what only Windlass's own node knows is optional. */
export const anyNodeStatusSchema = nodeStatusSchema
  .partial({
    version: true,
    chainId: true,
    headTimestampSeconds: true,
    addresses: true,
    mining: true,
    poolTransactions: true,
    genesisHash: true,
    totalDifficulty: true,
    knownPeers: true,
    outvoted: true,
    rules: true,
    upgradeHeights: true,
  })
  .extend({
    headHash: z.string(),
    peers: z.array(nodePeerSchema.partial()),
    /** What a node without a chain ID calls its chain. */
    network: z.string().optional(),
    /** What a node of a custom chain says. */
    custom: z
      .strictObject({
        /** Blocks that it has heard of, and has yet to fetch. */
        missingBlocks: z.int().min(0),
        /** Newest blocks in which healthy nodes may differ. */
        forkBlocks: z.int().min(0).optional(),
        /** Top of a branch above its head that it holds to be invalid. */
        rejectedHeight: z.int().min(0).optional(),
        /** Its voting power, and its name among the validators. */
        power: z.number().optional(),
        id: z.string().optional(),
      })
      .optional(),
    /** What the consensus client of an Ethereum node says. */
    beacon: z
      .strictObject({
        /** Slots since its head, empty ones included. */
        distanceSlots: z.int().min(0),
        /** Whether the execution client has not verified the head yet, or does not answer the consensus client. */
        isUnverified: z.boolean(),
        /** Blocks that the execution client has yet to fetch; omitted once it has them. */
        missingBlocks: z.int().min(0).optional(),
        /** Its progress in other units than blocks, in words. */
        stage: z.string().optional(),
      })
      .optional(),
    /** The last final block; omitted on chains without finality, and before the first one. */
    finalizedHeight: z.int().min(0).optional(),
  })

export type AnyNodeStatus = z.infer<typeof anyNodeStatusSchema>

/** Path on the metrics port where a node streams its chain and state, for backups and new nodes. */
export const nodeSnapshotPath = '/snapshot'
