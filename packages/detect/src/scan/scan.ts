import { setImmediate as nextTurn } from 'node:timers/promises'
import { cannotMatchText } from '@windlass/interfaces/stream-status'
import type { z } from 'zod'
import { ChainAnalysis } from '../analyse/chain-analysis.ts'
import { assetsByChain, type IsStackChain } from '../analyse/history/assets.ts'
import { ChainReadings } from '../analyse/monitors/chain-readings.ts'
import { innerCallsUnseen, MonitorSight } from '../analyse/monitors/monitor-sight.ts'
import { summaryCheckMs } from '../analyse/monitors/summaries.ts'
import { isOnChain, loadWatches, type Watch, watchesCalls } from '../analyse/monitors/watches.ts'
import { scoreBatch } from '../analyse/score-batch.ts'
import { trainForest } from '../models/train-model.ts'
import { sampleName, theftSampleName } from '../read/sources/block-files.ts'
import { type NodeAccess, openNode, validateAddress } from '../read/sources/node-access.ts'
import { readSampleRows } from '../read/sources/sample-rows.ts'
import { batchesOf, type SourcedBatch } from '../read/sources/source.ts'
import { chainText } from '../read/transactions/public-chains.ts'
import { inTurns } from '../read/waiting/in-turns.ts'
import { withPauses } from '../read/waiting/wait.ts'
import { type DetectorSettings, detectorSettingsSchema } from '../schemas/detector-config.ts'
import { isAddressMonitor, keyNeedingNode, tracesCalls } from '../schemas/monitor-config.ts'
import { unknownLimitUnits } from '../schemas/set-limit.ts'
import { type Anomaly, isAnomaly, jsonOf, type ScoredTransactionJson } from '../store/scored-transaction.ts'
import { Deployments } from './deployments.ts'
import { type FileInput, type NodeInput, scanInputError } from './scan-input.ts'
import { type ScanNote, ScanNotes } from './scan-notes.ts'
import { fileSource, nodeSource, type ScanSource } from './scan-sources.ts'

/** The paths that stand for data which ship with the detector. */
export const sampleNames: readonly string[] = [theftSampleName, sampleName]

export type ScanInput = NodeInput | FileInput

/** An alert as the API and the webhooks of a running detector have it. */
export type ScanAlert = ScoredTransactionJson & Pick<Anomaly, 'severity'>

export interface ScanProgress {
  readonly blocks: number
  readonly totalBlocks?: number | undefined
  readonly transactions: number
}

export interface ScanOptions {
  readonly input: ScanInput
  /** Every input but a file needs it. */
  readonly node?: NodeAccess | undefined
  /** The `config` of a detector, with its monitors. */
  readonly settings?: z.input<typeof detectorSettingsSchema> | undefined
  /** Whether the built-in rules are left out, so that a range can be searched for the events of monitors. */
  readonly monitorsOnly?: boolean | undefined
  readonly onNote?: (note: ScanNote) => void
  /** The callback runs after each block. */
  readonly onProgress?: (progress: ScanProgress) => void
  readonly signal: AbortSignal
}

/**
 * Yields the alerts that a detector raises on some transactions if it starts with them. It prints, sends and stores nothing.
 * A scan that follows a chain ends when `signal` aborts; any other then rejects with its reason.
 *
 * @throws CodedError `DETECT_SCAN_INPUT`, `DETECT_MONITOR_INVALID`, and the errors of nodes and files.
 */
export async function* scan(options: ScanOptions): AsyncGenerator<ScanAlert> {
  const written = detectorSettingsSchema.parse(options.settings ?? {})
  const settings = { ...written, callTraces: tracesCalls(written) }
  const watches = await loadWatches(settings.monitors ?? [])
  if (options.monitorsOnly && watches.length === 0)
    throw scanInputError('a scan for monitors only has no monitor', 'Add one, or scan with the built-in rules.')
  for (const { path } of unknownLimitUnits(settings))
    throw scanInputError(`${path.join('.')} names no asset`, 'Use `usd`, or list the token under `assets`.')
  const notes = new ScanNotes(watches, options.onNote)
  const input = withLowerCase(options.input)
  const task = { ...options, input, settings, watches, notes }
  const alerts = input.kind === 'file' ? scanFile(input, task) : scanNode(input, task)
  try {
    for await (const alert of alerts) yield { ...jsonOf(alert), severity: alert.severity }
  } catch (error) {
    if (input.kind === 'follow' && options.signal.aborted) return
    throw error
  }
  const isOfNode = input.kind !== 'file'
  notes.finish({ isOfNode, tracesMore: isOfNode && !settings.callTraces && !settings.traceSuspects })
}

interface ScanTask extends ScanOptions {
  readonly settings: DetectorSettings
  readonly watches: readonly Watch[]
  readonly notes: ScanNotes
  readonly deployments?: Deployments | undefined
  readonly isStackChain?: IsStackChain | undefined
}

function withLowerCase(input: ScanInput): ScanInput {
  return input.kind === 'transactions' ? { ...input, hashes: input.hashes.map((hash) => hash.toLowerCase()) } : input
}

async function* scanFile(input: FileInput, task: ScanTask): AsyncGenerator<Anomaly> {
  const { watches, settings, notes } = task
  const source = fileSource(input, settings.assets, notes)
  yield* analyse(source, new MonitorSight(watches, [source.name], { ...settings, isScan: true }), task)
  for (const watch of watches) {
    notes.checkExportFor(watch, source)
    const key = keyNeedingNode(watch)
    if (key !== undefined) notes.miss(`monitor ${watch.name} cannot match: its \`${key}\` needs a node, not a file`)
    if (isAddressMonitor(watch))
      notes.remark('a file has no balances, so monitors judge an outflow by the deposits in it')
  }
}

async function* scanNode(input: NodeInput, task: ScanTask): AsyncGenerator<Anomaly> {
  const { node: access, watches, settings, notes, signal } = task
  if (!access?.urls.length) throw scanInputError('the scan has no node to read from', 'Pass the address of one.')
  for (const [index, url] of access.urls.entries()) validateAddress(url, `address ${index + 1} of the scan`)
  using node = await openNode(access, signal)
  const { chainId, isOfStack = false } = node.identity
  const isStackChain = () => isOfStack
  const assetsOf = assetsByChain(settings.assets, isStackChain)
  const { priceNote } = assetsOf(chainId)
  if (priceNote && chainId) notes.remark(`${chainText(chainId)} is unknown, so ${priceNote}`)
  const own = task.monitorsOnly ? [] : (settings.ownAddresses ?? [])
  const monitors = watches.length + own.length === 0 ? undefined : new ChainReadings(watches, assetsOf, own)
  const onChain = watches.filter((watch) => isOnChain(watch, node.identity.chainId))
  if (task.monitorsOnly && onChain.length === 0)
    throw scanInputError(`no monitor is on the chain of ${node.client.node}`, 'Correct the node or their `chainId`.')
  noteOtherChains(task, node.identity.chainId)
  const onlyWatches = task.monitorsOnly ? onChain : undefined
  const source = await nodeSource(input, { node, access, monitors, onlyWatches, settings, notes }, signal)
  const sight = new MonitorSight(watches, [source.name], { ...settings, isScan: true })
  await sight.check(source.name, node, signal)
  for (const { name, address, hasCode, problem } of sight.statuses)
    if (hasCode === false && problem === undefined)
      notes.remark(`monitor ${name}: ${address} has no code, so it is a wallet or a wrong address`)
  if (input.kind === 'follow') noteBlindMonitors(sight, notes)
  const deployments = input.kind === 'transactions' ? undefined : new Deployments(node, onChain, notes)
  yield* analyse(source, sight, { ...task, deployments, isStackChain })
  for (const problem of monitors?.problems ?? []) notes.miss(problem)
}

async function* analyse(source: ScanSource, sight: MonitorSight, task: ScanTask): AsyncGenerator<Anomaly> {
  const { input, settings, notes, onProgress, signal } = task
  const model = await inTurns(trainForest(await readSampleRows(), settings.forest, Date.now()), signal)
  const models = [{ id: 'model-sample', ...model }]
  const analysis = analysisOf(source, task)
  const scoring = { explorer: settings.explorer, raisesAlerts: true, addsFeatures: false, now: Date.now }
  const asked = input.kind === 'transactions' ? new Set(input.hashes) : undefined
  const isAsked = ({ transaction, isBlock }: Pick<Anomaly, 'transaction' | 'isBlock'>) =>
    isBlock || asked?.has(transaction.hash) !== false
  const progress = { blocks: 0, totalBlocks: source.totalBlocks, transactions: 0 }
  if (asked === undefined && !settings.callTraces) noteUnseenCalls(task)
  // A caller that stops early must also end a wait for the next block.
  using ending = new DisposableStack()
  const stop = ending.adopt(new AbortController(), (controller) => controller.abort())
  const reading = AbortSignal.any([signal, stop.signal])
  const blocks = source.blocks({ signal: reading })
  const batches = batchesOf(task.deployments?.mark(blocks, reading) ?? blocks)
  for await (const batch of input.kind === 'follow' ? withPauses(batches, summaryCheckMs) : batches) {
    if (batch === undefined) {
      yield* analysis.summaries.takeDue(0, Date.now())
      continue
    }
    if (progress.blocks === 0) noteMissingHistory(task, batch)
    noteChainChanges(task, batch)
    const { scored, withheld, folded, summaries } = await scoreBatch(
      { analysis, models, source, batch, signal },
      scoring,
    )
    const alerts = scored.filter(isAnomaly)
    const matches = [...alerts, ...folded]
    const subjects = batch.subjects.filter(isAsked)
    sight.observe(source.name, batch.subjects, matches)
    notes.count(subjects, withheld, asked !== undefined)
    noteUnmatchable(task, subjects)
    yield* asked === undefined ? [...summaries, ...alerts] : matches.filter(isAsked)
    if (matches.some((match) => match.monitors !== undefined && !isAsked(match)))
      notes.remark(`a monitor matched another transaction of block ${batch.block?.height}; scan that block to see it`)
    progress.blocks++
    progress.transactions += subjects.length
    onProgress?.({ ...progress, blocks: progress.blocks + (source.skippedBlocks?.() ?? 0) })
    // The blocks of a file come from memory, so an abort would otherwise not be heard.
    await nextTurn()
  }
  if (input.kind !== 'follow') signal.throwIfAborted()
  if (source.skippedBlocks) onProgress?.({ ...progress, blocks: progress.blocks + source.skippedBlocks() })
  if (asked === undefined) yield* analysis.summaries.takeDue(Number.POSITIVE_INFINITY, Date.now())
  else if (progress.transactions < asked.size)
    notes.miss('not all of the transactions were in the blocks that were read')
  const unjudged = task.monitorsOnly ? undefined : analysis.pipeline?.wallets.unjudged.note
  if (unjudged !== undefined) notes.remark(unjudged)
  noteBlindMonitors(sight, notes)
}

function analysisOf(
  source: ScanSource,
  { settings, watches, isStackChain, monitorsOnly = false }: ScanTask,
): ChainAnalysis {
  const { alertsPerDay, accounts, ownAddresses, assets: tokens } = settings
  const pipeline = {
    alertsPerDay,
    accounts,
    ownAddresses,
    tokens,
    isStackChain,
    watches,
    hasOnlyMonitors: monitorsOnly,
    ignoresOwnControl: monitorsOnly,
  }
  return new ChainAnalysis({ source: source.name, kind: source.kind, pipeline, namedMatches: Infinity })
}

function noteMissingHistory({ input, monitorsOnly, notes }: ScanTask, { block }: SourcedBatch): void {
  if (monitorsOnly || block?.height === 0) return
  const where =
    input.kind === 'transactions' ? 'outside the blocks of these transactions' : `before block ${block?.height}`
  notes.remark(`the scan has no history ${where}, so the built-in rules may miss a theft, or take a withdrawal for one`)
}

function noteChainChanges({ notes }: ScanTask, { newChain, dropped, block }: SourcedBatch): void {
  if (newChain) notes.event('the node serves a new chain: earlier alerts belong to the previous one')
  if (dropped.length > 0)
    notes.event(`the chain was reorganised: earlier alerts from block ${block?.height} on are void`)
}

/** Notes the monitors that cannot match these transactions: those of other chains, and those of unseen inner calls. */
function noteUnmatchable(task: ScanTask, subjects: SourcedBatch['subjects']): void {
  noteOtherChains(task, subjects[0]?.transaction.chainId)
  if (subjects.some(({ transaction }) => !transaction.innerCalls && transaction.input !== '0x')) noteUnseenCalls(task)
}

function noteUnseenCalls({ input, settings, watches, notes }: ScanTask): void {
  // The reader has already said why the node returned no traces.
  if (input.kind !== 'file' && settings.callTraces) return
  const reason =
    input.kind === 'file'
      ? 'a file shows no inner calls, such as those of a Safe or a timelock; they need a node with traces'
      : innerCallsUnseen
  const names = new Set(watches.filter(watchesCalls).map(({ name }) => name))
  if (names.size > 0) notes.remark(`for ${[...names].join(', ')}: ${reason}`)
}

function noteOtherChains({ watches, notes }: ScanTask, chainId: number | undefined): void {
  for (const watch of watches)
    if (!isOnChain(watch, chainId))
      notes.remark(`monitor ${watch.name} is left out: it is for chain ID ${watch.chainId}`)
}

function noteBlindMonitors(sight: MonitorSight, notes: ScanNotes): void {
  for (const text of [...sight.statuses.flatMap((status) => cannotMatchText(status) ?? []), ...sight.impairments])
    notes.miss(text)
  for (const { name, warning } of sight.statuses) if (warning) notes.remark(`monitor ${name}: ${warning}`)
}
