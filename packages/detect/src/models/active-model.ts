import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { Logger } from '@windlass/service/logger'
import { type FeatureSubject, subjectsOf } from '../read/features/feature-subject.ts'
import { rowCount } from '../read/features/tree-table.ts'
import { BlockFiles, sampleName } from '../read/sources/block-files.ts'
import { readSampleRows } from '../read/sources/sample-rows.ts'
import type { BlockSource, SourcedBlock } from '../read/sources/source.ts'
import { inTurns } from '../read/waiting/in-turns.ts'
import type { DetectorSettings } from '../schemas/detector-config.ts'
import type { Model } from './model.ts'
import { type ModelKind, modelKindSchema } from './model-records.ts'
import type { ModelRegistry } from './model-registry.ts'
import { trainForest, trainModel } from './train-model.ts'

/** Maximum size of the first training set, if the source is finite. */
const maxTransactions = 50_000

export interface ActiveModelOptions {
  readonly settings: Pick<DetectorSettings, 'forest' | 'training'>
  readonly registry: ModelRegistry
  /** Gives the transactions of the first training their payments. */
  readonly describe: (subjects: readonly FeatureSubject[]) => readonly FeatureSubject[]
  readonly logger: Logger
  readonly now: () => number
}

/** The source that a model was trained on, with its whole stream, so that the training data is also scored. */
export interface TrainedOn {
  readonly source: BlockSource
  readonly stream: AsyncIterable<SourcedBlock>
}

/** Holds the active models: the isolation forest and, once there are enough labels, boosted trees. */
export class ActiveModel {
  readonly registry: ModelRegistry
  readonly #options: ActiveModelOptions
  readonly #active = new Map<ModelKind, Model>()
  /** Active models of the registry that this process cannot load. Each is logged once. */
  readonly #unusable = new Set<string>()
  #training: { readonly source: BlockSource; transactions: number } | undefined
  #loaded: Promise<void> | undefined

  constructor(options: ActiveModelOptions) {
    this.#options = options
    this.registry = options.registry
  }

  /** The active isolation forest; `undefined` until the first one is trained. */
  get current(): Model | undefined {
    return this.#active.get('isolation-forest')
  }

  /** Returns the active isolation forest, or throws `DETECT_MODEL_NOT_READY`. */
  ready(): Model {
    if (this.current !== undefined) return this.current
    throw new CodedError('DETECT_MODEL_NOT_READY', 'no model is trained yet', {
      hint: 'Try again when /health/ready passes; it reports the progress of the training.',
    })
  }

  /** All active models, the isolation forest first. */
  get all(): readonly Model[] {
    return modelKindSchema.options.flatMap((kind) => this.#active.get(kind) ?? [])
  }

  /** The first training while it is in progress, with the number of transactions read so far. */
  get training(): { readonly source: BlockSource; readonly transactions: number } | undefined {
    return this.#training
  }

  /** Activates a model from the next batch on. Throws like {@link ModelRegistry.activate}. */
  async activate(id: string): Promise<Model> {
    return this.#use(await this.registry.activate(id))
  }

  /** Activates the previously active model from the next batch on. Throws like {@link ModelRegistry.rollBack}. */
  async rollBack(kind?: ModelKind): Promise<Model> {
    return this.#use(await this.registry.rollBack(kind))
  }

  /** Uses the models that are active in the registry. Keeps a model if its successor fails to load. */
  async follow(): Promise<void> {
    const { logger } = this.#options
    for (const kind of modelKindSchema.options) {
      let id: string | undefined
      try {
        id = await this.registry.activeId(kind)
        if (id === this.#active.get(kind)?.id || (id !== undefined && this.#unusable.has(id))) continue
        if (id === undefined) {
          if (kind !== 'isolation-forest') this.#active.delete(kind)
          continue
        }
        const { transactions } = this.#use(await this.registry.loadUsable(id))
        logger.info({ model: id, kind, transactions }, 'model loaded')
      } catch (error) {
        // The file may not have arrived yet from the process that shares it.
        if (isCodedError(error, 'DETECT_MODEL_UNKNOWN')) continue
        if (!isCodedError(error)) throw error
        if (id !== undefined) this.#unusable.add(id)
        logger.error({ err: error, model: id }, 'cannot load the active model of the registry')
      }
    }
  }

  /** Resolves once the stored models have been loaded for the first time, if there are usable ones. */
  loadStored(): Promise<void> {
    // Another process may have replaced the local model while this one was down.
    this.#loaded ??= this.registry.settled().then(() => this.follow())
    return this.#loaded
  }

  /**
   * Loads the active models. If there is no usable isolation forest, trains one; if no source provides blocks, on the
   * sample that ships with the detector.
   *
   * @returns The source and its stream if a model was trained.
   * @throws CodedError `DETECT_TRAINING_SOURCE`, `DETECT_TRAINING_TOO_FEW`, or an error of the source.
   */
  async loadOrTrain(options: {
    readonly sources: readonly BlockSource[]
    readonly signal: AbortSignal
  }): Promise<TrainedOn | undefined> {
    await this.loadStored()
    return this.current === undefined
      ? this.#trainFirst(this.#findTrainingSource(options.sources), options.signal)
      : undefined
  }

  #use(model: Model): Model {
    this.#active.set(model.kind, model)
    return model
  }

  async #trainFirst(source: BlockSource, signal: AbortSignal): Promise<TrainedOn> {
    const { settings, registry, describe, logger, now } = this.#options
    const { forest, training } = settings
    const progress = { source, transactions: 0 }
    this.#training = progress
    const iterator = source.blocks({ signal })[Symbol.asyncIterator]()
    const read: SourcedBlock[] = []
    const sample = source instanceof BlockFiles && source.isSample ? await readSampleRows() : undefined
    const isSampleEnough = sample !== undefined && rowCount(sample) >= training.minTransactions
    const wanted =
      source.kind === 'node' ? training.minTransactions : Math.max(training.minTransactions, maxTransactions)
    while (!isSampleEnough && progress.transactions < wanted) {
      const next = await iterator.next()
      if (next.done === true) break
      read.push(next.value)
      progress.transactions += next.value.block.transactions.length
    }
    signal.throwIfAborted()
    if (!isSampleEnough && progress.transactions < training.minTransactions)
      throw new CodedError(
        'DETECT_TRAINING_TOO_FEW',
        `${source.name} holds ${progress.transactions} transactions, and training needs ${training.minTransactions}`,
        { hint: 'Add more blocks to the source, or lower training.minTransactions.' },
      )
    const trained = isSampleEnough
      ? await inTurns(trainForest(sample, forest, now()), signal)
      : trainModel({
          subjects: describe(read.flatMap(({ block }) => subjectsOf(block))),
          settings: forest,
          trainedAtMs: now(),
        })
    const { id, transactions } = await this.activate((await registry.save(trained)).id)
    this.#training = undefined
    logger.info({ model: id, source: source.name, transactions }, 'model trained')
    return { source, stream: resume(read, iterator) }
  }

  #findTrainingSource(sources: readonly BlockSource[]): BlockSource {
    if (this.#options.settings.training.source === 'first')
      return sources[0] ?? new BlockFiles({ path: sampleName, name: sampleName })
    const followed = sources.find(({ kind }) => kind === 'node')
    if (followed !== undefined) return followed
    throw new CodedError('DETECT_TRAINING_SOURCE', 'training.source is live, but no source is a node', {
      hint: 'Add a node to the sources, or set training.source to first.',
    })
  }
}

async function* resume(
  first: readonly SourcedBlock[],
  rest: AsyncIterator<SourcedBlock>,
): AsyncGenerator<SourcedBlock> {
  yield* first
  yield* { [Symbol.asyncIterator]: () => rest }
}
