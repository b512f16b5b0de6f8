import { createHash } from 'node:crypto'
import { explain } from '../models/explain.ts'
import { type Model, scoreTransactions } from '../models/model.ts'
import { encodeRows, knownFeatures } from '../read/features/encode-rows.ts'
import type { FeatureSubject } from '../read/features/feature-subject.ts'
import type { BlockSource, Source, SourcedBatch, TopicWork } from '../read/sources/source.ts'
import { chainText, publicChains } from '../read/transactions/public-chains.ts'
import type { Transaction } from '../read/transactions/transaction.ts'
import type { Anomaly, ScoredTransaction } from '../store/scored-transaction.ts'
import { severities, severityOf } from '../store/severity.ts'
import type { Outcome, Withheld } from './alert.ts'
import { storedPayments } from './alert-details.ts'
import type { ChainAnalysis } from './chain-analysis.ts'
import { unseenAddress } from './detectors/words.ts'
import { withPayment } from './habits/payments.ts'
import { type AssetsOfChain, assetsByChain } from './history/assets.ts'
import { chainEventOf } from './history/chain-event.ts'
import { beneficiaryOf } from './lessons.ts'
import { ownPaymentsIn } from './losses/own-payments.ts'
import type { Recovery } from './monitors/monitors.ts'
import type { OwnAddresses } from './own-addresses.ts'
import type { Analysis } from './pipeline.ts'

export interface ScoreSettings {
  /** Transactions whose model score reaches this value are listed too, not only alerts. */
  readonly anomalyThreshold?: number | undefined
  /** Whether all results get their features, so that models can learn from later labels, and not only anomalies. */
  readonly addsFeatures: boolean
  /** The address of a block explorer, instead of that of the known chain. */
  readonly explorer?: string | undefined
  /** The known tokens, for batches that are only scored. */
  readonly assetsOf?: AssetsOfChain
  /** The user's addresses, whose payments are stored with batches that are only scored. */
  readonly own?: OwnAddresses
  readonly now: () => number
}

export interface BatchToScore {
  readonly analysis: ChainAnalysis
  /** All active models, the isolation forest first. */
  readonly models: readonly Model[]
  readonly source: Pick<Source, 'name' | 'kind'> & Pick<BlockSource, 'sentBy'> & { readonly work?: TopicWork }
  readonly batch: SourcedBatch
  readonly signal: AbortSignal
}

interface ScoredBatch {
  /** The transactions that were not delivered before, with their payments. */
  readonly subjects: readonly FeatureSubject[]
  /** The transactions, followed by the alert about their block if there is one. */
  readonly scored: readonly ScoredTransaction[]
  /** The matches that raised no alert, by the hash of their transaction. */
  readonly withheld: ReadonlyMap<string, Withheld>
  /** The matches of monitors that went into a summary. */
  readonly folded: readonly Anomaly[]
  /** The summaries whose period has ended with this batch. */
  readonly summaries: readonly Anomaly[]
  /** The notices that the condition of a view or a balance has ended. */
  readonly recoveries: readonly Anomaly[]
}

type BatchSettings = ScoreSettings & { readonly raisesAlerts: boolean }

/** What all results of a batch share. */
interface Scoring extends Pick<BatchToScore, 'analysis' | 'source' | 'batch'> {
  readonly model: Model
  readonly settings: BatchSettings
  readonly subjects: readonly FeatureSubject[]
  readonly common: Pick<ScoredTransaction, 'source' | 'model' | 'scoredAtMs'>
}

/** The lists of a {@link ScoredBatch} while they are filled. */
interface Results {
  readonly scored: ScoredTransaction[]
  readonly withheld: Map<string, Withheld>
  readonly folded: Anomaly[]
  readonly recoveries: Anomaly[]
}

/** Analyses a batch, for the running detector and for a scan alike. It sends and stores nothing. */
export async function scoreBatch(
  { analysis, models, source, batch, signal }: BatchToScore,
  settings: BatchSettings,
): Promise<ScoredBatch> {
  const [model] = models
  if (model === undefined) throw new TypeError('cannot score transactions without a model')
  const { block } = batch
  // A transaction without an analysis was delivered twice.
  const analyses = batch.isScoreOnly
    ? modelScores(model, batch, settings)
    : analysis.analyze(batch, models).filter((one) => one !== undefined)
  const subjects = analyses.map(({ subject }) => subject)
  const common = { source: source.name, model: model.id, scoredAtMs: settings.now() }
  const scoring = { analysis, source, batch, model, settings, subjects, common }
  const results: Results = { scored: [], withheld: new Map(), folded: [], recoveries: [] }
  for (const [row, analysed] of analyses.entries()) {
    const { assumedNew } = analysed
    const sent = assumedNew && block && (await source.sentBy?.(assumedNew.address, block.height, signal))
    addTransaction(results, withSentCount(analysed, sent), row, scoring)
  }
  addBlock(results, scoring)
  const atSeconds = block?.atSeconds ?? Number(batch.subjects.at(-1)?.transaction.timestampSeconds ?? 0)
  const summaries = analysis.summaries.takeDue(batch.isLast ? Number.POSITIVE_INFINITY : atSeconds, settings.now())
  return { ...results, subjects, summaries }
}

/** Adds a transaction as a plain score, as an anomaly, or as a plain score whose match goes into a summary. */
function addTransaction(results: Results, analysed: Analysis, row: number, scoring: Scoring): void {
  const { source, batch, model, settings, subjects, common } = scoring
  const { anomalyThreshold = Number.POSITIVE_INFINITY, addsFeatures, raisesAlerts } = settings
  const { subject, beneficiary, payments } = analysed
  const { transaction } = subject
  const { alert: raised, folded, withheld } = raisesAlerts ? analysed : noOutcome
  if (withheld !== undefined) results.withheld.set(transaction.hash, withheld)
  const alert = raised ?? folded?.alert
  // Other consumers report the plain scores of this topic.
  const isRulesOnly = source.work === 'rules'
  if (isRulesOnly && alert === undefined) return
  const score = anomalyThreshold <= 1 || isRulesOnly ? analysed.modelScore : analysed.score
  const isListed = alert !== undefined || score >= anomalyThreshold
  const blockHash = subject.blockHash ?? batch.block?.hash ?? null
  const features = isListed || addsFeatures ? knownFeatures(subjects, row) : undefined
  const plain = { ...common, blockHash, transaction, score, features, beneficiary, payments }
  if (!isListed) results.scored.push(plain)
  else if (folded === undefined) {
    const contributions = explain({ model, rows: encodeRows([subject], model.features), row: 0 })
    const anomaly: Anomaly = { ...anomalyOf(plain, alert, scoring), contributions }
    results.scored.push(anomaly)
  } else {
    if (!isRulesOnly) results.scored.push(plain)
    addFolded(results, anomalyOf(plain, alert, scoring), folded, scoring)
  }
}

const noOutcome: Outcome = { alert: undefined }

/** Returns a score as an entry of the list of anomalies, which keeps no calldata, logs or traces. */
function anomalyOf(
  plain: ScoredTransaction & { readonly transaction: Transaction },
  alert: Outcome['alert'],
  { source, settings }: Scoring,
): Anomaly {
  const {
    input: _input,
    logs: _logs,
    internalTransfers: _transfers,
    innerCalls: _calls,
    failure: _failure,
    ...transaction
  } = plain.transaction
  return {
    ...plain,
    transaction,
    severity: severityOf(plain.score),
    ...alert,
    payments: alert?.payments ?? plain.payments,
    ...placeOf(transaction, settings.explorer),
    isLive: (alert?.monitors !== undefined && source.kind !== 'blocks') || undefined,
    contributions: [],
  }
}

/** Adds what monitors have seen in the block and cannot put on a transaction. */
function addBlock(results: Results, scoring: Scoring): void {
  const { analysis, batch, settings, common } = scoring
  const ofBlock = analysis.analyzeBlock(batch)
  if (ofBlock === undefined || batch.blockSubject === undefined) return
  const { alert, folded, recoveries } = ofBlock
  const { transaction } = batch.blockSubject
  const about = {
    ...common,
    ...placeOf(transaction, settings.explorer, `block/${transaction.blockNumber}`),
    transaction,
    blockHash: transaction.hash,
    score: 1,
    contributions: [],
    isLive: true,
    isBlock: true,
  }
  if (alert !== undefined) results.scored.push({ ...about, ...alert })
  if (folded !== undefined) addFolded(results, { ...about, ...folded.alert }, folded, scoring)
  results.recoveries.push(...recoveries.map((recovery) => noticeOf(recovery, about)))
}

function addFolded(
  results: Results,
  anomaly: Anomaly,
  { untilSeconds, weight }: NonNullable<Outcome['folded']>,
  { analysis }: Scoring,
): void {
  results.folded.push(anomaly)
  analysis.summaries.add(anomaly, untilSeconds, weight)
}

/** Turns a recovery into an entry of the list of alerts. It needs a hash of its own, because its block may have an alert too. */
function noticeOf(
  { monitor, address, condition, severity, text }: Recovery,
  block: Omit<Anomaly, 'severity'>,
): Anomaly {
  const hash = `0x${createHash('sha256').update(`${block.blockHash} ${condition}`).digest('hex')}`
  return {
    ...block,
    transaction: { ...block.transaction, hash },
    severity: 'low',
    detector: 'monitor',
    explanation: `${text}.`,
    monitors: [monitor],
    own: [monitor],
    addresses: [{ address, role: 'contract' }],
    recovery: { condition, severity },
  }
}

/** Scores transactions with the model alone, which then knows their amounts but no habits. */
function modelScores(
  model: Model,
  { subjects }: SourcedBatch,
  { assetsOf = assetsByChain(undefined), own }: ScoreSettings,
): Analysis[] {
  const described = subjects.map((subject) => {
    const assets = assetsOf(subject.transaction.chainId)
    const event = chainEventOf(subject, assets)
    const payments = own && storedPayments(ownPaymentsIn(event, { own, assets }).payments, event, { own, assets })
    return { subject: withPayment(event, assets), beneficiary: beneficiaryOf(event), payments }
  })
  const { scores } = scoreTransactions(
    model,
    described.map(({ subject }) => subject),
  )
  return described.map(({ subject, beneficiary, payments }, row) => {
    const score = scores[row] as number
    return { subject, score, modelScore: score, alert: undefined, beneficiary, payments }
  })
}

function placeOf(
  { hash, chainId }: Transaction,
  ownExplorer: string | undefined,
  page = `tx/${hash}`,
): Pick<Anomaly, 'chainId' | 'chain' | 'link'> {
  const explorer = ownExplorer ?? publicChains.get(chainId ?? 0)?.explorer
  const link = explorer && `${explorer.replace(/\/+$/, '')}/${page}`
  return { chainId, chain: chainId === undefined ? undefined : chainText(chainId), link }
}

/** Corrects an alert that takes an address for new, once a node has reported how many transactions that address had sent. */
export function withSentCount<Result extends Outcome>(outcome: Result, sent: number | undefined): Result {
  const { alert, assumedNew } = outcome
  if (alert === undefined || assumedNew === undefined || sent === undefined) return outcome
  const rank = severities.indexOf(alert.severity)
  const harm = sent === 0 ? Math.max(rank, assumedNew.harm) : Math.min(rank, 1 + Number(alert.own !== undefined))
  const explanation = alert.explanation.replace(unseenAddress, sent === 0 ? 'a new address' : 'an address in use')
  return { ...outcome, alert: { ...alert, severity: severities[harm] ?? alert.severity, explanation } }
}
