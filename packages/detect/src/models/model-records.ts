import { z } from 'zod'

/**
 * `isolation-forest` is unsupervised and finds unusual transactions; `boosted-trees` are trained on labelled attacks.
 */
export const modelKindSchema = z.enum(['isolation-forest', 'boosted-trees'])
export type ModelKind = z.output<typeof modelKindSchema>

/** The performance of a model on transactions that it was not trained on, beside that of the active model. */
export const comparisonSchema = z.object({
  atMs: z.int(),
  /** Number of transactions or labels used. */
  measuredOn: z.int(),
  /** The transactions that should score higher: labelled attacks, or mixtures of ordinary transactions. */
  against: z.enum(['labelled attacks', 'mixed transactions']),
  /** ROC-AUC of the model. */
  rocAuc: z.number(),
  /** The active model, and its ROC-AUC on the same transactions. */
  active: z.object({ id: z.string(), rocAuc: z.number() }),
  /** Why it did not take over although it did no worse. A user may still activate it. */
  heldBack: z.string().optional(),
})
export type Comparison = Readonly<z.output<typeof comparisonSchema>>

/** A requested training, which runs in the process that reads the transactions. */
export const trainingSchema = z.object({
  kind: modelKindSchema,
  requestedAtMs: z.int(),
  /** What the training waits for. */
  waitsFor: z.string().optional(),
  /** Why the training failed. */
  problem: z.string().optional(),
})
export type Training = Readonly<z.output<typeof trainingSchema>>
