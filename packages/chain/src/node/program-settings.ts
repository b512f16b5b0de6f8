import { consensusRulesSchema } from '@windlass/interfaces/consensus-rules'
import type { z } from 'zod'
import { nodeConfigSchema } from '../schemas/node-config.ts'

/** The settings that the node program reads. Without `consensus` it continues the chain in its data directory. */
export const programSettingsSchema = nodeConfigSchema.extend({ consensus: consensusRulesSchema.optional() })

export type ProgramSettings = z.output<typeof programSettingsSchema>
