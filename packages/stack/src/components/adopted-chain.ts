import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { presetsInWords } from './chain-presets.ts'
import { chainFactsSchema, checkFacts, customChainFields } from './custom-chain.ts'
import { ethereumFields } from './ethereum.ts'
import { containerPathSchema } from './name.ts'

/** A port of a container, by its name or its number. */
export const nodePortSchema = z.union([z.string().min(1), tcpPortSchema])

/** The gates for nodes that the files of another tool describe. */
export const adoptedChainSchema = z
  .strictObject({
    facts: chainFactsSchema.describe(`How to ask a node: the preset ${presetsInWords}, or your own requests`),
    port: nodePortSchema.optional().describe('Name or number of the port that answers; that of the preset by default'),
    quorum: customChainFields.quorum,
    signs: customChainFields.signs,
    remoteSigner: customChainFields.remoteSigner,
    ownFiles: customChainFields.ownFiles,
    upgradedBy: customChainFields.upgradedBy,
    blockSeconds: customChainFields.blockSeconds,
    observeBlocks: z
      .int()
      .min(0)
      .optional()
      .describe('Blocks that a replaced node must add; 3, or 0 with blocks of a minute or more'),
    minPeers: z.int().min(0).optional().describe('Peers that a node needs; 1, or 0 for a single node'),
    maxLagBlocks: z.int().min(0).optional().describe('Blocks that a node may be behind; that of the preset, or 5'),
    reference: ethereumFields.reference,
  })
  .superRefine(({ facts }, context) => {
    checkFacts(facts, (path, message) => context.addIssue({ code: 'custom', path: [path].flat(), message }))
  })

export type AdoptedChain = z.infer<typeof adoptedChainSchema>

export const adoptedVoteSchema = containerPathSchema
  .or(z.literal(false))
  .optional()
  .describe(
    'File with the last vote, in the container of a node, which does not start while it is missing or older; a new CometBFT signer needs it, or false',
  )

const statefulSetChainSchema = adoptedChainSchema
  .safeExtend({
    lastVote: adoptedVoteSchema,
    beacon: z
      .strictObject({
        statefulSet: z.string().min(1).describe('Its StatefulSet, in any component of the stack'),
        port: nodePortSchema.optional().describe('Port of the beacon API; by default the usual one of its client'),
      })
      .optional()
      .describe('The consensus client of Ethereum nodes: pods with the same number form a node'),
  })
  .meta({ id: 'adoptedChain' })

export type StatefulSetChain = z.infer<typeof statefulSetChainSchema>

/** `chains` of manifests and charts. */
export const statefulSetChainsSchema = z
  .record(z.string().min(1), statefulSetChainSchema)
  .optional()
  .describe('By the name of a StatefulSet: nodes that are replaced one at a time, with the gates of a chain')

/** `signs` of compose projects, manifests and charts. */
export const adoptedMigratesSchema = z
  .union([z.boolean(), z.record(z.string().min(1), z.boolean())])
  .optional()
  .describe('Which services or objects may migrate data at their start, by name: {web: true}; true or false for all')

export const adoptedSignsSchema = z
  .union([z.boolean(), z.record(z.string().min(1), z.boolean())])
  .optional()
  .describe('Which services or objects sign with a key, by name: {validator: true}; true or false for all')
