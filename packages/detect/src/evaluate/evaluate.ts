import { basename } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { describePayments } from '../analyse/habits/describe-payments.ts'
import { Pipeline } from '../analyse/pipeline.ts'
import { type Model, scoreTransactions } from '../models/model.ts'
import { trainModel } from '../models/train-model.ts'
import { type FeatureSubject, subjectsOf } from '../read/features/feature-subject.ts'
import { BlockFiles } from '../read/sources/block-files.ts'
import { detectorSettingsSchema } from '../schemas/detector-config.ts'
import { knownAttacks } from './attacks/known-attacks.ts'
import { ordinaryEvents, reportedAttacks } from './attacks/reported-attacks.ts'
import type { Events } from './attacks/scene.ts'
import { injectEvents } from './attacks/scene.ts'
import { evaluateAccounts, holdsAccounts } from './evaluate-accounts.ts'
import { evaluateLabelled, type LabelledReport } from './evaluate-labelled.ts'
import { evaluateReal, type RealReport } from './evaluate-real.ts'
import { readLabelled } from './read-labelled.ts'

/** Path of the five hours of real transactions, without gaps, that ship with the detector. */
export const mainnet2017 = fileURLToPath(new URL('../../data/mainnet-2017/transactions.csv.gz', import.meta.url))

/** Path of the whole blocks with logs, of 2020 to 2025, that ship with the detector. No rule was tuned on them. */
export const mainnetBlocks = fileURLToPath(new URL('../../data/mainnet-blocks/transactions.jsonl.gz', import.meta.url))

const { forest: forestSettings } = detectorSettingsSchema.parse({})
/** Alert threshold of the isolation forest without the pipeline. */
const fixedThreshold = 0.6
/** Budgets of the curve, as multiples of the requested one. */
const budgetFactors = [0.2, 1, 5]
const firstSeed = 1_001
/** Attacks are simulated in the first transactions of a larger file: these take half a gigabyte of memory. */
const maxTransactions = 200_000

export interface EvaluateOptions {
  /** Labelled rows, or transactions for simulated attacks. If omitted, the included transactions. */
  readonly path: string | undefined
  readonly label: string | undefined
  readonly alertsPerDay: number
  readonly seeds: number
  /** The callback gets what has been done so far, in words. */
  readonly onProgress?: (done: string) => void
  readonly signal: AbortSignal
}

export interface BudgetPoint {
  readonly alertsPerDay: number
  /** Share of the simulated attacks that were found. */
  readonly found: number
}

export type Evaluation =
  | {
      readonly kind: 'attacks'
      readonly data: string
      readonly transactions: number
      readonly alertsPerDay: number
      readonly seeds: number
      /** Figures on real blocks with logs; absent for a file without logs. */
      readonly real: RealReport | undefined
      readonly pipeline: AttackReport
      /** Results of the isolation forest alone, with a fixed threshold. */
      readonly forest: AttackReport
      readonly curve: readonly BudgetPoint[]
      /** Ordinary events that look like attacks; `found` is the number of those that raised an alert. */
      readonly ordinary: readonly AttackFigures[]
    }
  | ({ readonly kind: 'labelled'; readonly data: string; readonly seeds: number } & LabelledReport)

/**
 * Evaluates the detector on real data: with simulated attacks, or by ranking labelled rows.
 *
 * @throws CodedError `DETECT_LABELS_UNREADABLE`, or an error of {@link BlockFiles.blocks}.
 */
export async function evaluate(options: EvaluateOptions): Promise<Evaluation> {
  const { path, label, alertsPerDay, onProgress, signal } = options
  const seeds = Array.from({ length: options.seeds }, (_, index) => firstSeed + index)
  const data = basename(path ?? 'mainnet-2017')
  if (path !== undefined) {
    const isAccounts = label === undefined && (await holdsAccounts(path))
    const labelled = isAccounts ? undefined : await readLabelled(path, label, signal)
    const report = isAccounts
      ? await evaluateAccounts(path, seeds)
      : labelled && evaluateLabelled(labelled, seeds, alertsPerDay)
    if (report !== undefined) return { kind: 'labelled', data, seeds: seeds.length, ...report }
  }

  const background = await readTransactions(path ?? mainnet2017, signal)
  const isCut = background.length >= maxTransactions
  const model = forestOf(background)
  const withLogs = path === undefined ? await readTransactions(mainnetBlocks, signal) : background
  const real = withLogs.some(({ transaction }) => transaction.logs !== undefined)
    ? await evaluateReal({
        data: basename(path ?? 'mainnet-blocks'),
        subjects: withLogs,
        model: forestOf(withLogs),
        alertsPerDay,
        seeds,
        signal,
      })
    : undefined
  const runs = (budgetFactors.length + 2) * (seeds.length + 1)
  let run = 0
  const measure = (isAlert: (subjects: readonly FeatureSubject[]) => (row: number) => boolean, events?: Events) =>
    evaluateAttacks(
      background,
      seeds,
      async (analysed) => {
        // Answer interruptions between two runs.
        await nextTurn()
        signal.throwIfAborted()
        const raises = isAlert(analysed)
        onProgress?.(`analysed ${background.length} transactions ${++run} of ${runs} times`)
        return new Set(analysed.flatMap(({ transaction }, row) => (raises(row) ? [transaction.hash] : [])))
      },
      events,
    )
  const forest = await measure((analysed) => {
    const { scores } = scoreTransactions(model, describePayments(withCounts(analysed)))
    return (row) => (scores[row] as number) >= fixedThreshold
  })
  const detect = (budget: number) => (analysed: readonly FeatureSubject[]) => {
    const analyses = new Pipeline({ alertsPerDay: budget, models: [model] }).analyze(analysed)
    return (row: number) => analyses[row]?.alert !== undefined
  }
  const reports: { readonly budget: number; readonly report: AttackReport }[] = []
  for (const budget of budgetFactors.map((factor) => factor * alertsPerDay))
    reports.push({ budget, report: await measure(detect(budget)) })
  const { attacks: ordinary } = await measure(detect(alertsPerDay), ordinaryEvents)
  return {
    kind: 'attacks',
    data: isCut ? `${data}, of which the others are left out,` : data,
    transactions: background.length,
    alertsPerDay,
    seeds: seeds.length,
    real,
    pipeline: (reports[1] as (typeof reports)[0]).report,
    forest,
    ordinary,
    curve: reports.map(({ budget, report }) => ({ alertsPerDay: budget, found: foundShare(report) })),
  }
}

/** Trains a forest on the first half of the transactions. */
function forestOf(all: readonly FeatureSubject[]): Model {
  const subjects = describePayments(all.slice(0, all.length >> 1))
  return { id: 'isolation-forest', ...trainModel({ subjects, settings: forestSettings, trainedAtMs: 0 }) }
}

/** Reads the first transactions of a file that has no label column with a common name. */
async function readTransactions(path: string, signal: AbortSignal): Promise<FeatureSubject[]> {
  const subjects: FeatureSubject[] = []
  try {
    for await (const { block } of new BlockFiles({ path, name: basename(path) }).blocks({ signal })) {
      subjects.push(...subjectsOf(block))
      if (subjects.length >= maxTransactions) break
    }
  } catch (cause) {
    if (!isCodedError(cause) || subjects.length > 0) throw cause
    throw new CodedError(cause.code, cause.message, {
      hint: `No label column was found, so the file was read as transactions. If it has labels, name their column with --label. ${cause.hint}`,
    })
  }
  return subjects
}

/** Adds the context from the block to each transaction, as in the training data. */
function withCounts(subjects: readonly FeatureSubject[]): FeatureSubject[] {
  const blocks = Map.groupBy(subjects, ({ transaction }) => transaction.blockNumber)
  return [...blocks.values()].flatMap((block) => {
    const counted = subjectsOf({ transactions: block.map(({ transaction }) => transaction) })
    return counted.map((subject, row) => ({ ...block[row], ...subject }))
  })
}

function foundShare({ attacks }: AttackReport): number {
  const instances = attacks.reduce((sum, attack) => sum + attack.instances, 0)
  return attacks.reduce((sum, { found }) => sum + found, 0) / instances
}

/** Analyses transactions in chain order. Returns the hashes of those that raise an alert. */
type RaiseAlerts = (subjects: readonly FeatureSubject[]) => ReadonlySet<string> | Promise<ReadonlySet<string>>

interface AttackFigures {
  readonly attack: string
  readonly instances: number
  readonly found: number
  /** Index of the transaction that raised the first alert, from 1; median over the attacks found. */
  readonly medianTransaction: number | undefined
}

interface AttackReport {
  readonly attacks: readonly AttackFigures[]
  /** False positives on the background without attacks. */
  readonly alertsPerDay: number
  /** False positives on the background with attacks. */
  readonly falseAlertsPerDay: number
}

/**
 * For each seed, runs a detector on transactions with one attack of each kind. The first half gives the addresses a
 * history; attacks and alerts count in the second half only.
 */
export async function evaluateAttacks(
  background: readonly FeatureSubject[],
  seeds: readonly number[],
  raiseAlerts: RaiseAlerts,
  attacks: Events = { ...knownAttacks, ...reportedAttacks },
): Promise<AttackReport> {
  const start = background.length >> 1
  const later = background.slice(start).map(({ transaction }) => transaction)
  const seconds = Number((later.at(-1)?.timestampSeconds ?? 0n) - (later[0]?.timestampSeconds ?? 0n))
  const countFalse = (alerts: ReadonlySet<string>) =>
    (later.filter(({ hash }) => alerts.has(hash)).length * 86_400) / Math.max(1, seconds)
  const firsts = new Map<string, number[]>(Object.keys(attacks).map((name) => [name, []]))
  let falseAlerts = 0
  for (const seed of seeds) {
    const { subjects, instances } = injectEvents(background, attacks, seed, start)
    const alerts = await raiseAlerts(subjects)
    for (const { name, hashes } of instances) firsts.get(name)?.push(hashes.findIndex((hash) => alerts.has(hash)) + 1)
    falseAlerts += countFalse(alerts) / seeds.length
  }
  return {
    attacks: [...firsts].map(([attack, all]) => {
      const found = all.filter((first) => first > 0).sort((one, other) => one - other)
      return { attack, instances: all.length, found: found.length, medianTransaction: found[found.length >> 1] }
    }),
    alertsPerDay: countFalse(await raiseAlerts(background)),
    falseAlertsPerDay: falseAlerts,
  }
}
