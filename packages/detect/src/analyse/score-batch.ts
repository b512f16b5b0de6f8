import { createHash } from 'node:crypto'
import { explain } from '../models/explain.ts'
import { type Model, scoreTransactions } from '../models/model.ts'
import { encodeRows, knownFeatures } from '../read/features/encode-rows.ts'
import type { FeatureSubject } from '../read/features/feature-subject.ts'
import type { BlockSource, Source, SourcedBatch, TopicWork } from '../read/sources/source.ts'
import { chainText, publicChains } from '../read/transactions/public-chains.ts'
import type { Transaction } from '../read/transactions/transaction.ts'
import type { Anomaly, ScoredTransaction } from '../store/scored-transaction.ts'
import { severityOf } from '../store/severity.ts'
import type { Withheld } from './alert.ts'
import type { ChainAnalysis } from './chain-analysis.ts'
import { withPayment } from './habits/payments.ts'
import { type AssetsOfChain, assetsByChain } from './history/assets.ts'
import { chainEventOf } from './history/chain-event.ts'
import { beneficiaryOf } from './lessons.ts'
import type { Recovery } from './monitors/monitors.ts'
import { withSentCount } from './new-address.ts'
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

/** Analyses a batch, for the running detector and for a scan alike. It sends and stores nothing. */
export async function scoreBatch(
  { analysis, models, source, batch, signal }: BatchToScore,
  settings: ScoreSettings & { readonly raisesAlerts: boolean },
): Promise<ScoredBatch> {
  const [model] = models
  if (model === undefined) throw new TypeError('cannot score transactions without a model')
  const { anomalyThreshold = Number.POSITIVE_INFINITY, addsFeatures, raisesAlerts, explorer, now } = settings
  const { block } = batch
  // A transaction without an analysis was delivered twice.
  const analyses = batch.isScoreOnly
    ? modelScores(model, batch, settings)
    : analysis.analyze(batch, models).filter((one) => one !== undefined)
  const subjects = analyses.map(({ subject }) => subject)
  const isRulesOnly = source.work === 'rules'
  const common = { source: source.name, model: model.id, scoredAtMs: now() }
  const scored: ScoredTransaction[] = []
  const folded: Anomaly[] = []
  const withheld = new Map<string, Withheld>()
  for (const [row, subject] of subjects.entries()) {
    let analysed = analyses[row] as Analysis
    if (analysed.assumedNew !== undefined && block !== undefined)
      analysed = withSentCount(analysed, await source.sentBy?.(analysed.assumedNew.address, block.height, signal))
    const { score: rank, modelScore, beneficiary } = analysed
    const outcome = raisesAlerts ? analysed : undefined
    const alert = outcome?.alert ?? outcome?.folded?.alert
    if (outcome?.withheld !== undefined) withheld.set(subject.transaction.hash, outcome.withheld)
    if (isRulesOnly && alert === undefined) continue
    const score = anomalyThreshold <= 1 || isRulesOnly ? modelScore : rank
    const isListed = alert !== undefined || score >= anomalyThreshold
    const blockHash = subject.blockHash ?? block?.hash ?? null
    const features = isListed || addsFeatures ? knownFeatures(subjects, row) : undefined
    const result = { ...common, blockHash, transaction: subject.transaction, score, features, beneficiary }
    if (!isListed) {
      scored.push(result)
      continue
    }
    const {
      input: _input,
      logs: _logs,
      internalTransfers: _transfers,
      innerCalls: _calls,
      failure: _failure,
      ...transaction
    } = subject.transaction
    const anomaly: Anomaly = {
      ...result,
      transaction,
      severity: severityOf(score),
      ...alert,
      ...placeOf(transaction, explorer),
      isLive: (alert?.monitors !== undefined && source.kind !== 'blocks') || undefined,
      contributions: outcome?.folded ? [] : explain({ model, rows: encodeRows([subject], model.features), row: 0 }),
    }
    if (outcome?.folded === undefined) scored.push(anomaly)
    else if (!isRulesOnly) scored.push(result)
    if (outcome?.folded === undefined) continue
    folded.push(anomaly)
    analysis.summaries.add(anomaly, outcome.folded.untilSeconds, outcome.folded.weight)
  }
  const ofBlock = analysis.analyzeBlock(batch)
  const recoveries: Anomaly[] = []
  if (ofBlock !== undefined && batch.blockSubject !== undefined) {
    const { transaction } = batch.blockSubject
    const about = {
      ...common,
      ...placeOf(transaction, explorer, `block/${transaction.blockNumber}`),
      transaction,
      blockHash: transaction.hash,
      score: 1,
      contributions: [],
      isLive: true,
      isBlock: true,
    }
    if (ofBlock.alert !== undefined) scored.push({ ...about, ...ofBlock.alert })
    if (ofBlock.folded !== undefined) {
      const anomaly = { ...about, ...ofBlock.folded.alert }
      folded.push(anomaly)
      analysis.summaries.add(anomaly, ofBlock.folded.untilSeconds, ofBlock.folded.weight)
    }
    recoveries.push(...ofBlock.recoveries.map((recovery) => noticeOf(recovery, about)))
  }
  const atSeconds = block?.atSeconds ?? Number(batch.subjects.at(-1)?.transaction.timestampSeconds ?? 0)
  const summaries = analysis.summaries.takeDue(batch.isLast ? Number.POSITIVE_INFINITY : atSeconds, now())
  return { subjects, scored, withheld, folded, summaries, recoveries }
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
  { assetsOf = assetsByChain(undefined) }: ScoreSettings,
): Analysis[] {
  const described = subjects.map((subject) => {
    const assets = assetsOf(subject.transaction.chainId)
    const event = chainEventOf(subject, assets)
    return { subject: withPayment(event, assets), beneficiary: beneficiaryOf(event) }
  })
  const { scores } = scoreTransactions(
    model,
    described.map(({ subject }) => subject),
  )
  return described.map(({ subject, beneficiary }, row) => {
    const score = scores[row] as number
    return { subject, score, modelScore: score, alert: undefined, beneficiary }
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
