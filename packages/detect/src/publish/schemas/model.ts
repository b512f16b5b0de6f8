import { z } from 'zod'
import { comparisonSchema, modelKindSchema, trainingSchema } from '../../models/model-records.ts'
import { detectorSettingsSchema } from '../../schemas/detector-config.ts'

export { trainingSchema }

const modelSummarySchema = z.object({
  id: z.string(),
  kind: modelKindSchema,
  active: z.boolean(),
  trainedAtMs: z.int(),
  /** Number of transactions that the model was trained on. */
  transactions: z.int(),
  trees: z.int(),
  /** Number of transactions that each tree was trained on. */
  sampleSize: z.int(),
  seed: z.int(),
  /** Absent if the model was not compared with another: it was the first, or is still in shadow mode. */
  comparison: comparisonSchema.optional(),
})

/** All models. If a model file cannot be read, `unreadable` gives the reason. */
export const modelsSchema = z.object({
  models: z.array(z.union([modelSummarySchema, z.object({ id: z.string(), unreadable: z.string() })])),
  /** A requested training that has not finished. If it has a `problem`, it failed. */
  training: trainingSchema.optional(),
})

export const trainRequestSchema = z.strictObject({ kind: modelKindSchema.default('isolation-forest') })

export const removedModelSchema = z.object({ id: z.string() })

export const modelSchema = modelSummarySchema.extend({
  features: z.array(
    z.object({
      name: z.string(),
      /** Median over the training transactions. */
      median: z.number(),
      /** Absent for a feature that this version does not compute. */
      unit: z.string().optional(),
      formula: z.string().optional(),
    }),
  ),
})

/** A model with all that is needed to score transactions elsewhere. */
export const modelFileSchema = z.object({
  id: z.string(),
  base64: z.string(),
  /** The score from which a transaction is an anomaly. */
  threshold: z.number(),
  assets: detectorSettingsSchema.shape.assets,
  ownAddresses: detectorSettingsSchema.shape.ownAddresses,
})

export type ModelSummaryBody = z.output<typeof modelSummarySchema>
export type ModelBody = z.output<typeof modelSchema>
export type ModelsBody = z.output<typeof modelsSchema>
