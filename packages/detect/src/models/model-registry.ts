import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { z } from 'zod'
import { allFeatureNames } from '../read/features/encode-rows.ts'
import type { SharedFiles } from '../read/files/shared-files.ts'
import type { Model, TrainedModel } from './model.ts'
import { decodeModel, encodeModel } from './model-bytes.ts'
import {
  type Comparison,
  comparisonSchema,
  type ModelKind,
  modelKindSchema,
  type Training,
  trainingSchema,
} from './model-records.ts'

const modelFile = /^(model-\d{6})\.forest$/
const requestFile = 'training-request.json'
/** Written when the newest model is deleted, because processes that know its ID would ignore another model with it. */
const deletedFile = 'newest-deleted.json'

const activationSchema = z.strictObject({
  active: z.string(),
  /** Previously active models, latest first. */
  previous: z.array(z.string()),
})

/**
 * Stores the trained models, one file each, and which of them are active: one of each kind.
 *
 * All replicas and consumers follow it. Writes are atomic: if a process dies, all saved models are intact, and either
 * the old or the new one is active.
 */
export class ModelRegistry {
  readonly #files: SharedFiles

  constructor(files: SharedFiles) {
    this.#files = files
  }

  /** Waits until the models of other processes have been read, but only a few seconds if the brokers do not answer. */
  settled(): Promise<void> {
    return this.#files.settled()
  }

  /** Returns the IDs of all models, oldest first. */
  async ids(): Promise<string[]> {
    const names = await this.#files.names()
    return names.flatMap((name) => modelFile.exec(name)?.[1] ?? []).sort()
  }

  async activeId(kind: ModelKind = 'isolation-forest'): Promise<string | undefined> {
    return (await this.#activation(kind))?.active
  }

  /** Saves a trained model under the next ID, without activating it. */
  async save(trained: TrainedModel): Promise<Model> {
    const number = Number((await this.#newestId())?.slice('model-'.length) ?? 0) + 1
    const model = { id: `model-${String(number).padStart(6, '0')}`, ...trained }
    await this.#files.write(`${model.id}.forest`, encodeModel(model))
    return model
  }

  /** @throws CodedError `DETECT_MODEL_UNKNOWN`, or an error of `decodeModel`. */
  async load(id: string): Promise<Model> {
    const name = `${id}.forest`
    const bytes = modelFile.test(name) ? await this.#files.read(name) : undefined
    if (bytes === undefined) throw unknownModel(id)
    return decodeModel({ bytes, origin: this.#files.describe(name) })
  }

  /**
   * Loads a model and makes it the active one of its kind.
   *
   * @throws CodedError `DETECT_MODEL_FEATURES`, `DETECT_MODEL_WORSE`, or an error of {@link ModelRegistry.load}.
   */
  async activate(id: string): Promise<Model> {
    const model = await this.loadUsable(id)
    const comparison = await this.comparisonOf(id)
    if (comparison !== undefined && comparison.rocAuc < comparison.active.rocAuc) throw worseModel(id, comparison)
    // Replace a damaged record.
    const before = await this.#activation(model.kind).catch((error: unknown) => {
      if (!isCodedError(error, 'DETECT_MODEL_CORRUPT')) throw error
      return undefined
    })
    if (before?.active !== id)
      await this.#writeJson(activationFile(model.kind), {
        active: id,
        previous: before === undefined ? [] : [before.active, ...before.previous],
      })
    return model
  }

  /**
   * Activates the previously active model of a kind.
   *
   * @throws CodedError `DETECT_MODEL_NO_PREVIOUS` if there is none.
   */
  async rollBack(kind: ModelKind = 'isolation-forest'): Promise<Model> {
    const [id, ...previous] = (await this.#activation(kind))?.previous ?? []
    if (id === undefined)
      throw new CodedError('DETECT_MODEL_NO_PREVIOUS', 'no other model was active before the current one', {
        hint:
          kind === 'isolation-forest'
            ? 'List the models and activate one by its ID.'
            : 'Delete the model to score without it: `windlass models delete ID`.',
      })
    const model = await this.loadUsable(id)
    await this.#writeJson(activationFile(kind), { active: id, previous })
    return model
  }

  /**
   * Deletes a model and removes it from the rollback history. If it was the active model from labels, the previous one
   * becomes active.
   *
   * @throws CodedError `DETECT_MODEL_ACTIVE` for the active isolation forest, or `DETECT_MODEL_UNKNOWN`.
   */
  async remove(id: string): Promise<void> {
    if (!(await this.ids()).includes(id)) throw unknownModel(id)
    for (const kind of modelKindSchema.options) {
      const activation = await this.#activation(kind)
      if (activation === undefined) continue
      if (activation.active === id && kind === 'isolation-forest')
        throw new CodedError('DETECT_MODEL_ACTIVE', `${id} is the active isolation forest`, {
          hint: 'Activate another model first.',
        })
      const [active, ...previous] = [activation.active, ...activation.previous].filter((one) => one !== id)
      if (active === undefined) await this.#files.remove(activationFile(kind))
      else if (previous.length < activation.previous.length)
        await this.#writeJson(activationFile(kind), { active, previous })
    }
    if (id === (await this.#newestId())) await this.#writeJson(deletedFile, id)
    await this.#files.remove(`${id}.forest`)
    await this.#files.remove(comparisonFile(id))
  }

  /** Returns `undefined` if the model was not compared with another. */
  comparisonOf(id: string): Promise<Comparison | undefined> {
    return this.#readJson(comparisonFile(id), comparisonSchema)
  }

  setComparison(id: string, comparison: Comparison): Promise<void> {
    return this.#writeJson(comparisonFile(id), comparison)
  }

  /** Returns the requested training, or `undefined` if there is none or it has finished. */
  trainingRequest(): Promise<Training | undefined> {
    return this.#readJson(requestFile, trainingSchema)
  }

  requestTraining(request: Training): Promise<void> {
    return this.#writeJson(requestFile, request)
  }

  endRequest(): Promise<void> {
    return this.#files.remove(requestFile)
  }

  /** Returns the highest ID that a model has or had. */
  async #newestId(): Promise<string | undefined> {
    const deleted = await this.#readJson(deletedFile, z.string())
    return (await this.ids())
      .concat(deleted ?? [])
      .sort()
      .at(-1)
  }

  /** Loads a model that this version can score with, or throws `DETECT_MODEL_FEATURES` or like {@link ModelRegistry.load}. */
  async loadUsable(id: string): Promise<Model> {
    const model = await this.load(id)
    refuseUnknownFeatures(model)
    return model
  }

  #activation(kind: ModelKind): Promise<z.output<typeof activationSchema> | undefined> {
    return this.#readJson(activationFile(kind), activationSchema)
  }

  async #readJson<Schema extends z.ZodType>(name: string, schema: Schema): Promise<z.output<Schema> | undefined> {
    const bytes = await this.#files.read(name)
    if (bytes === undefined) return undefined
    try {
      return schema.parse(JSON.parse(Buffer.from(bytes).toString('utf8')))
    } catch (cause) {
      throw new CodedError('DETECT_MODEL_CORRUPT', `${this.#files.describe(name)} cannot be read`, {
        hint: 'Remove the file and activate a model; a detector without an active model trains a new one.',
        cause,
      })
    }
  }

  #writeJson(name: string, value: unknown): Promise<void> {
    return this.#files.write(name, Buffer.from(`${JSON.stringify(value)}\n`))
  }
}

/** @throws CodedError `DETECT_MODEL_FEATURES` if this version cannot score with a model. */
export function refuseUnknownFeatures({ id, features }: Model): void {
  const unknown = features.filter((name) => !allFeatureNames.includes(name))
  if (unknown.length === 0) return
  const what = `${id} was trained on features that this version does not compute: ${unknown.join(', ')}`
  throw new CodedError('DETECT_MODEL_FEATURES', what, {
    hint: 'Activate a model that this version trained, or train one.',
    details: { unknown },
  })
}

/** The file name for the isolation forest is that of the first release, which had no other kind. */
function activationFile(kind: ModelKind): string {
  return kind === 'isolation-forest' ? 'active.json' : `active-${kind}.json`
}

function comparisonFile(id: string): string {
  return `${id}.comparison.json`
}

function unknownModel(id: string): CodedError {
  return new CodedError('DETECT_MODEL_UNKNOWN', `there is no model ${id}`, {
    hint: 'List the models to see their IDs.',
  })
}

function worseModel(id: string, { rocAuc, active, against }: Comparison): CodedError {
  const figures = `ROC-AUC ${rocAuc.toFixed(3)}, ${active.id} ${active.rocAuc.toFixed(3)}, measured with ${against}`
  return new CodedError('DETECT_MODEL_WORSE', `${id} did worse than the active model on held-out data: ${figures}`, {
    hint: 'Train a new model when there are more transactions or labels.',
  })
}
