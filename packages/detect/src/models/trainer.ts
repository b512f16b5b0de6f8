import { setTimeout as waitFor } from 'node:timers/promises'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Logger } from '@windlass/service/logger'
import { allFeatureNames, chooseColumns, encodeRows, transactionFeatureNames } from '../read/features/encode-rows.ts'
import type { FeatureSubject } from '../read/features/feature-subject.ts'
import { joinRows, pickRows, type Rows, rowCount } from '../read/features/tree-table.ts'
import { inTurns } from '../read/waiting/in-turns.ts'
import type { DetectorSettings } from '../schemas/detector-config.ts'
import type { Label } from '../store/label.ts'
import type { LabelStore } from '../store/label-store.ts'
import { storedTransactionOf } from '../store/scored-transaction.ts'
import type { ActiveModel } from './active-model.ts'
import { rocAuc } from './metrics.ts'
import { type Model, scoreByModel, scoreByTrees } from './model.ts'
import { type ModelKind, modelKindSchema } from './model-records.ts'
import { seededRandom } from './random.ts'
import { labelModelFeatures, trainForest, trainOnLabels } from './train-model.ts'

const hourMs = 3_600_000
const defaultEveryHours = 24

/** Maximum delay before a process uses a model that another one has activated. */
const pollEveryMs = 2_000

/** Maximum size of the training set of a forest. */
const trainingTransactions = 50_000

/** Transactions that a new forest scores in shadow mode before it is compared with the active one. */
const shadowTransactions = 1_000

/** Unlabelled transactions that are added to the labelled ones: one of eight of the latest. */
const unlabelledTransactions = 5_000
const unlabelledStep = 8

/** Share of the labels, earliest first, used for training. The others are held out for the comparison. */
const trainedShare = 0.65

/** Minimum number of attacks, and of benign transactions, in both parts. With fewer, ROC-AUC is mostly noise. */
const minLabels = 5

/** A lower ROC-AUC is near chance, however many rows it was measured on. */
const minRocAuc = 0.6
/** One random ranking in twenty is this many standard deviations better than chance. */
const luckyDeviations = 1.645
/** A model needs this share of its predecessor's transactions to take over by itself. */
const minDataShare = 0.5

/** Number of models to keep, not counting older active ones. */
const keptModels = 20

const paymentFeatures: ReadonlySet<string> = new Set(['payment_usd', 'unpriced_amount', 'only_pays'])

export interface TrainerOptions {
  readonly settings: Pick<DetectorSettings, 'forest' | 'training'>
  readonly model: ActiveModel
  readonly labels: Pick<LabelStore, 'list'>
  readonly logger: Logger
  readonly now: () => number
  /**
   * Whether another process reads the transactions and trains. Concurrent trainings could produce the same model ID.
   */
  readonly isStandby?: () => boolean
}

/** Keeps features of the latest transactions. */
class RecentRows {
  readonly #capacity: number
  readonly #names: readonly string[]
  #batches: Rows[] = []
  count = 0

  constructor(capacity: number, names: readonly string[]) {
    this.#capacity = capacity
    this.#names = names
  }

  add(subjects: readonly FeatureSubject[]): void {
    if (subjects.length === 0) return
    this.#batches.push(encodeRows(subjects, this.#names))
    this.count += subjects.length
    while (this.count - rowCount(this.#batches[0] as Rows) >= this.#capacity)
      this.count -= rowCount(this.#batches.shift() as Rows)
  }

  rows(): Rows {
    return joinRows(this.#batches, this.#names.length)
  }
}

/**
 * Trains models on the transactions that this process reads, on schedule or on request, and activates each that does no
 * worse than the active one on data that neither has seen.
 *
 * A forest is compared on the transactions that follow its training: they should score lower than mixtures of their
 * values. A model from labels is compared on the latest labels.
 */
export class Trainer {
  readonly #options: TrainerOptions
  readonly #recent = new RecentRows(trainingTransactions, transactionFeatureNames)
  readonly #unlabelled = new RecentRows(unlabelledTransactions, labelModelFeatures)
  #shadow: { readonly model: Model; readonly later: RecentRows } | undefined
  #lastTrainedAtMs: number | undefined

  constructor(options: TrainerOptions) {
    this.#options = options
  }

  /** Adds scored transactions to the training data. */
  observe(subjects: readonly FeatureSubject[]): void {
    this.#recent.add(subjects)
    this.#shadow?.later.add(subjects)
    this.#unlabelled.add(subjects.filter((_, index) => index % unlabelledStep === 0))
  }

  /** Runs the next due step: a comparison, a requested training or a scheduled one. Call it regularly. */
  async work(signal: AbortSignal): Promise<void> {
    if (this.#options.isStandby?.() === true) return
    await this.#endShadow()
    const { registry } = this.#options.model
    const request = await registry.trainingRequest()
    if (this.#recent.count === 0) {
      if (request !== undefined && request.waitsFor === undefined)
        await registry.requestTraining({ ...request, waitsFor: 'transactions: none have been read since the start' })
    } else if (request !== undefined && request.problem === undefined) {
      const problem = await this.#train(request.kind, signal)
      await (problem === undefined ? registry.endRequest() : registry.requestTraining({ ...request, problem }))
    } else if (await this.#isDue())
      for (const kind of modelKindSchema.options) {
        const reason = await this.#train(kind, signal)
        if (reason !== undefined) this.#options.logger.info({ kind, reason }, 'no model was trained')
      }
  }

  async #isDue(): Promise<boolean> {
    const { settings, model, now } = this.#options
    const { everyHours = defaultEveryHours, minTransactions } = settings.training
    if (everyHours === 0 || this.#recent.count < minTransactions) return false
    this.#lastTrainedAtMs ??= model.current?.trainedAtMs ?? now()
    return now() - this.#lastTrainedAtMs >= everyHours * hourMs
  }

  /** Returns why no model was trained, if so. */
  async #train(kind: ModelKind, signal: AbortSignal): Promise<string | undefined> {
    this.#lastTrainedAtMs = this.#options.now()
    try {
      await (kind === 'isolation-forest' ? this.#trainForest(signal) : this.#trainOnLabels(signal))
      await this.#dropOldModels()
      return undefined
    } catch (error) {
      if (!isCodedError(error)) throw error
      return error.message
    }
  }

  async #trainForest(signal: AbortSignal): Promise<void> {
    const { settings, model, now, logger } = this.#options
    const { count } = this.#recent
    const { minTransactions } = settings.training
    if (count < minTransactions)
      throw tooFew(`${count} transactions have been read since the start, and training needs ${minTransactions}`)
    const saved = await model.registry.save(
      await inTurns(trainForest(this.#recent.rows(), settings.forest, now()), signal),
    )
    this.#shadow = { model: saved, later: new RecentRows(trainingTransactions, transactionFeatureNames) }
    logger.info({ model: saved.id, transactions: count }, 'trained a model, which now runs in shadow mode')
  }

  async #endShadow(): Promise<void> {
    const shadow = this.#shadow
    if (shadow === undefined || shadow.later.count < shadowTransactions) return
    this.#shadow = undefined
    const real = shadow.later.rows()
    const isMixed = Array.from({ length: 2 * rowCount(real) }, (_, row) => row >= rowCount(real))
    await this.#decide(shadow.model, joinRows([real, mixRows(real)], real.features), isMixed)
  }

  async #trainOnLabels(signal: AbortSignal): Promise<void> {
    const { settings, model, labels, now } = this.#options
    const { rows, isAttack } = rowsOfLabels(await labels.list())
    /** The rows of each class, earliest first. */
    const classes = [true, false].map((label) => [...isAttack.keys()].filter((row) => isAttack[row] === label))
    const [attacks = [], benign = []] = classes
    const needed = Math.ceil(minLabels / (1 - trainedShare))
    if (Math.min(attacks.length, benign.length) < needed)
      throw tooFew(
        `${isAttack.length} transactions are labelled, ${attacks.length} as attacks and ${benign.length} as benign, and training needs ${needed} of each`,
      )
    const part = (from: number, to: number) => classes.flatMap((one) => one.slice(from * one.length, to * one.length))
    const [earlier, later] = [part(0, trainedShare), part(trainedShare, 1)]
    const unlabelled = this.#unlabelled.rows()
    const training = trainOnLabels({
      rows: joinRows(
        [chooseColumns(pickRows(rows, earlier), allFeatureNames, labelModelFeatures), unlabelled],
        labelModelFeatures.length,
      ),
      isAttack: [...earlier.map((row) => isAttack[row] === true), ...Array(rowCount(unlabelled)).fill(false)],
      seed: settings.forest.seed,
      trainedAtMs: now(),
    })
    const saved = await model.registry.save(await inTurns(training, signal))
    await this.#decide(
      saved,
      pickRows(rows, later),
      later.map((row) => isAttack[row] === true),
    )
  }

  /**
   * Activates a model unless it ranks the labelled rows worse than the active one of its kind or, without one, than the
   * active forest. A model near chance, or with little data, is not activated either.
   */
  async #decide(candidate: Model, rows: Rows, labels: readonly boolean[]): Promise<void> {
    const { model, logger, now } = this.#options
    const active = model.all.find(({ kind }) => kind === candidate.kind) ?? model.current
    if (active === undefined) return
    const isForest = candidate.kind === 'isolation-forest'
    const names = isForest ? transactionFeatureNames : allFeatureNames
    // Two forests differ only in their trees, and a mixture of rows is no payment.
    const score = isForest ? scoreByTrees : scoreByModel
    const measure = (one: Model) => rocAuc({ scores: score(one, chooseColumns(rows, names, one.features)), labels })
    const area = measure(candidate)
    const comparison = {
      atMs: now(),
      measuredOn: isForest ? labels.length / 2 : labels.length,
      against: isForest ? 'mixed transactions' : 'labelled attacks',
      rocAuc: area,
      active: { id: active.id, rocAuc: measure(active) },
      heldBack: nearChanceReason(area, labels) ?? littleDataReason(candidate, active),
    } as const
    await model.registry.setComparison(candidate.id, comparison)
    const isWorse = comparison.rocAuc < comparison.active.rocAuc
    const takesOver = !isWorse && comparison.heldBack === undefined
    if (takesOver) await model.activate(candidate.id)
    logger.info(
      { model: candidate.id, comparison },
      takesOver ? 'activated the new model' : 'the new model stays inactive',
    )
  }

  async #dropOldModels(): Promise<void> {
    const { registry } = this.#options.model
    const active = await Promise.all(modelKindSchema.options.map((kind) => registry.activeId(kind)))
    const old = (await registry.ids()).slice(0, -keptModels).filter((id) => !active.includes(id))
    for (const id of old)
      await registry.remove(id).catch((error: unknown) => {
        if (!isCodedError(error, 'DETECT_MODEL_ACTIVE')) throw error
      })
  }
}

/** Says if guessing could reach a ROC-AUC on these labels. Its variance is that of the Mann-Whitney statistic. */
function nearChanceReason(area: number, labels: readonly boolean[]): string | undefined {
  const positives = labels.filter(Boolean).length
  const deviation = Math.sqrt((labels.length + 1) / (12 * positives * (labels.length - positives)))
  const needed = Math.max(minRocAuc, 0.5 + luckyDeviations * deviation)
  return area >= needed ? undefined : `it is near chance, and needs a ROC-AUC of ${needed.toFixed(3)}`
}

function littleDataReason(candidate: Model, active: Model): string | undefined {
  if (candidate.kind !== active.kind || candidate.transactions >= minDataShare * active.transactions) return undefined
  return `it was trained on ${candidate.transactions} transactions, and ${active.id} on ${active.transactions}`
}

/** Returns all features of labelled transactions, in chain order, and which of them are attacks. */
function rowsOfLabels(labels: readonly Label[]): { readonly rows: Rows; readonly isAttack: readonly boolean[] } {
  const ordered = labels
    .filter(({ transaction }) => !transaction.isBlock)
    .toSorted((one, other) => Number(one.transaction.timestamp) - Number(other.transaction.timestamp))
  const restored = ordered.map(({ transaction: stored }) => ({
    transaction: { ...storedTransactionOf(stored), type: stored.features?.['type'] },
  }))
  const rows = encodeRows(restored, allFeatureNames)
  const values = rows.values.map((value, at) => {
    const stored = ordered[Math.floor(at / rows.features)]?.transaction.features
    const name = allFeatureNames[at % rows.features] ?? ''
    // A stored transaction has neither calldata nor logs, so the payment of a label without these features is unknown.
    return stored?.[name] ?? (paymentFeatures.has(name) ? Number.NaN : value)
  })
  return { rows: { values, features: rows.features }, isAttack: ordered.map(({ label }) => label === 'attack') }
}

/** Creates synthetic rows: each value is drawn from a random row of the same column. */
function mixRows(rows: Rows): Rows {
  const random = seededRandom({ seed: 1, stream: 0 })
  const { values, features } = rows
  const draw = (_: number, at: number) =>
    values[Math.floor(random() * rowCount(rows)) * features + (at % features)] as number
  return { values: values.map(draw), features }
}

function tooFew(what: string): CodedError {
  return new CodedError('DETECT_TRAINING_TOO_FEW', `no model was trained: ${what}`, {
    hint: 'Try again when there are more.',
  })
}

/** Follows the model registry and runs due trainings until `signal` aborts. */
export async function keepUpToDate(options: {
  readonly model: ActiveModel
  readonly trainer: Trainer
  readonly logger: Logger
  readonly signal: AbortSignal
}): Promise<void> {
  const { model, trainer, logger, signal } = options
  let lastProblem: string | undefined
  while (!signal.aborted) {
    await waitFor(pollEveryMs, undefined, { signal, ref: false }).catch(mayFail())
    if (signal.aborted) return
    try {
      await model.follow()
      await trainer.work(signal)
      lastProblem = undefined
    } catch (error) {
      if (signal.aborted) return
      if (String(error) !== lastProblem) logger.warn({ err: error }, 'cannot update the models at present')
      lastProblem = String(error)
    }
  }
}
