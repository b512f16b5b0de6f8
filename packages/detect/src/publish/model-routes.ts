import { describeError } from '@windlass/errors/describe-error'
import { z } from 'zod'
import type { ActiveModel } from '../models/active-model.ts'
import type { Model } from '../models/model.ts'
import { encodeModel } from '../models/model-bytes.ts'
import { modelKindSchema } from '../models/model-records.ts'
import { thresholdOf } from '../models/predict.ts'
import { transactionFeatures } from '../read/features/transaction-features.ts'
import type { DetectorSettings } from '../schemas/detector-config.ts'
import { parseRequest, route, type ServerApp } from './requests.ts'
import {
  type ModelBody,
  type ModelSummaryBody,
  type ModelsBody,
  modelFileSchema,
  modelSchema,
  modelsSchema,
  removedModelSchema,
  trainingSchema,
  trainRequestSchema,
} from './schemas/model.ts'

const params = z.object({ id: z.string() })
type ModelParams = z.output<typeof params>
const query = z.object({ kind: modelKindSchema.default('isolation-forest') })

const listed = route('reader', 'Lists the trained models', { answer: modelsSchema })
const shown = route('reader', 'Shows a model', { params, answer: modelSchema })
const exported = route('reader', 'Returns the file of a model; the ID `active` stands for the active forest', {
  params,
  answer: modelFileSchema,
})
const trained = route(
  'admin',
  'Requests the training of a model, which becomes active if it does no worse than the present one',
  { body: trainRequestSchema, answer: trainingSchema },
)
const activated = route('admin', 'Activates a model', { params, answer: modelSchema })
const rolledBack = route('admin', 'Activates the previously active model', { query, answer: modelSchema })
const removed = route('admin', 'Deletes a model', { params, answer: removedModelSchema })

/** Adds the routes of the model registry. */
export function addModelRoutes(
  app: ServerApp,
  model: ActiveModel,
  { settings, now }: { readonly settings: DetectorSettings; readonly now: () => number },
): void {
  const { registry } = model
  const describe = async (one: Model): Promise<ModelSummaryBody> => {
    const { id, kind, trainedAtMs, transactions, seed, forest } = one
    const active = model.all.some((other) => other.id === id)
    const sampleSize = one.kind === 'isolation-forest' ? one.forest.sampleSize : transactions
    const comparison = await registry.comparisonOf(id)
    return { id, kind, active, trainedAtMs, transactions, trees: forest.trees, sampleSize, seed, comparison }
  }
  const answer = async (loading: Promise<Model>): Promise<ModelBody> => {
    const loaded = await loading
    const features = loaded.features.map((name, column) => {
      const known = transactionFeatures.find((feature) => feature.name === name)
      return { name, median: loaded.medians[column] as number, unit: known?.unit, formula: known?.formula }
    })
    return { ...(await describe(loaded)), features }
  }

  app.get('/api/v1/models', listed, async (): Promise<ModelsBody> => {
    const models: ModelsBody['models'] = []
    for (const id of await registry.ids()) {
      try {
        models.push(await describe(await registry.load(id)))
      } catch (error) {
        models.push({ id, unreadable: describeError(error).message })
      }
    }
    const training = await registry.trainingRequest()
    return { models, training }
  })

  app.post('/api/v1/models', trained, async ({ body }, reply) => {
    const request = { ...parseRequest(trainRequestSchema, body ?? {}), requestedAtMs: now() }
    await registry.requestTraining(request)
    reply.code(202)
    return request
  })

  app.get<{ Params: ModelParams }>('/api/v1/models/:id', shown, ({ params }) => answer(registry.load(params.id)))

  app.get<{ Params: ModelParams }>('/api/v1/models/:id/file', exported, async ({ params: { id } }) => {
    const one = id === 'active' ? model.ready() : await registry.load(id)
    const { assets, ownAddresses, anomalyThreshold } = settings
    const base64 = Buffer.from(encodeModel(one)).toString('base64')
    return { id: one.id, base64, threshold: thresholdOf(one, anomalyThreshold), assets, ownAddresses }
  })

  app.post<{ Params: ModelParams }>('/api/v1/models/:id/activate', activated, ({ params }) =>
    answer(model.activate(params.id)),
  )

  app.post('/api/v1/models/rollback', rolledBack, (request) =>
    answer(model.rollBack(parseRequest(query, request.query).kind)),
  )

  app.delete<{ Params: ModelParams }>('/api/v1/models/:id', removed, async ({ params: { id } }) => {
    await registry.remove(id)
    return { id }
  })
}
