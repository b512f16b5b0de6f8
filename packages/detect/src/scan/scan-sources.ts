import { basename } from 'node:path'
import { describeError } from '@windlass/errors/describe-error'
import type { BlockRange } from '@windlass/interfaces/stream-status'
import { assetsByChain } from '../analyse/history/assets.ts'
import type { Watch } from '../analyse/monitors/watches.ts'
import { namedSuspects, rationedSuspects } from '../analyse/suspects.ts'
import { BlockFiles, sampleName, theftSampleName } from '../read/sources/block-files.ts'
import type { ReadBlock, StateReader, Suspects } from '../read/sources/block-reader.ts'
import type { JsonRpcClient } from '../read/sources/json-rpc-client.ts'
import { LogSearch } from '../read/sources/log-search.ts'
import type { NodeAccess, OpenNode } from '../read/sources/node-access.ts'
import { NodeFollower } from '../read/sources/node-follower.ts'
import { PastBlocks } from '../read/sources/past-blocks.ts'
import type { BlockSource, SourcedBlock } from '../read/sources/source.ts'
import type { DetectorSettings } from '../schemas/detector-config.ts'
import { exportOptionsOf, type FileInput, heightsIn, heightsOf, type NodeInput, rangeOn } from './scan-input.ts'
import { type ScanNotes, unreadText } from './scan-notes.ts'

const pollIntervalMs = 1_000

export interface ScanSource extends Pick<BlockSource, 'name' | 'kind' | 'sentBy' | 'blocks'> {
  /** The total is absent if the end is unknown. */
  readonly totalBlocks?: number
  /** Returns how many blocks a search of the logs has ruled out so far. */
  readonly skippedBlocks?: (() => number) | undefined
}

export function fileSource(input: FileInput, assets: DetectorSettings['assets'], notes: ScanNotes): BlockFiles {
  const { path } = input
  return new BlockFiles({
    ...exportOptionsOf(input),
    assets,
    reportsColumns: path !== theftSampleName && path !== sampleName,
    onNote: (text, isIncomplete) => (isIncomplete ? notes.miss(text) : notes.remark(text)),
    name: basename(path),
    path,
    events: {
      onSkippedFiles(_, files) {
        for (const { file, reason } of files) notes.remark(`${file} was skipped: ${reason}`)
      },
    },
  })
}

interface NodeSourceOptions {
  readonly node: OpenNode
  readonly access: NodeAccess
  readonly monitors: StateReader | undefined
  /** The monitors, if nothing else raises alerts. */
  readonly onlyWatches: readonly Watch[] | undefined
  readonly settings: Pick<DetectorSettings, 'assets' | 'callTraces' | 'traceSuspects'>
  readonly notes: ScanNotes
}

/** Reads whole blocks even for single transactions, because a balance depends on the transactions before it. */
export async function nodeSource(
  input: NodeInput,
  options: NodeSourceOptions,
  signal: AbortSignal,
): Promise<ScanSource> {
  const { node, access, monitors, onlyWatches, settings, notes } = options
  const name = 'node'
  const suspects = suspectsOf(input, options)
  const reading = { monitors, callTraces: settings.callTraces, suspects }
  if (input.kind === 'follow')
    return new NodeFollower({
      ...access,
      ...reading,
      name,
      pollIntervalMs,
      // A caller that resumes after its last block may name one that is yet to come.
      firstHeight: input.from === node.headHeight + 1 ? input.from : rangeOn(node, input).from,
      now: Date.now,
      events: {
        onFailure: (_, error, { isRepeated }) =>
          isRepeated || notes.event(`the scan tries again: ${describeError(error).message}`),
        onRecovery: () => notes.event('the node answers again'),
        onGap: (_, gap) => notes.miss(gap),
        onUnread: (_, height, reason) => {
          notes.miss(unreadText(height, reason))
          notes.explainRefusal(reason)
        },
      },
    })
  const past = new PastBlocks({
    ...reading,
    client: node.client,
    wait: access.wait,
    coverage: { offered: new Set() },
    onGap: (gap) => notes.miss(gap),
    onUnread: (height, reason) => notes.unread(height, reason),
  })
  const chosen = input.kind === 'range' ? rangeOn(node, input) : await heightsOf(node, input.hashes, signal)
  const search =
    Array.isArray(chosen) || !onlyWatches
      ? undefined
      : await eventSearch({ range: chosen, watches: onlyWatches, client: node.client, past, notes }, signal)
  return {
    name,
    kind: 'node',
    skippedBlocks: search?.skippedBlocks,
    totalBlocks: Array.isArray(chosen) ? chosen.length : chosen.to - chosen.from + 1,
    sentBy: (...question) => past.reader.sentBy(...question),
    blocks: ({ signal }) =>
      sourced(
        search?.blocks(signal) ?? past.read(Array.isArray(chosen) ? chosen.values() : heightsIn(chosen), signal),
        notes,
      ),
  }
}

function suspectsOf(input: NodeInput, { node, settings }: NodeSourceOptions): Suspects | undefined {
  const { assets, traceSuspects } = settings
  const assetsOf = assetsByChain(assets, () => node.identity.isOfStack === true)
  if (input.kind === 'transactions') return namedSuspects(input.hashes, assetsOf)
  return traceSuspects === false ? undefined : rationedSuspects(assetsOf)
}

async function* sourced(blocks: AsyncIterable<ReadBlock>, notes: ScanNotes): AsyncGenerator<SourcedBlock> {
  for await (const { block, subjects, blockSubject, isEstimated } of blocks) {
    if (isEstimated) notes.suggestArchive()
    yield { block, subjects, blockSubject, dropped: [], commit: async () => {} }
  }
}

interface EventSearchOptions {
  readonly range: BlockRange
  readonly watches: readonly Watch[]
  readonly client: JsonRpcClient
  readonly past: PastBlocks
  readonly notes: ScanNotes
}

interface EventSearch {
  blocks(signal: AbortSignal): AsyncIterable<ReadBlock>
  readonly skippedBlocks: () => number
}

/** Creates a reader of only the blocks that have a watched event. Returns `undefined`, with a note, if every block is needed. */
async function eventSearch(
  { range, watches, client, past, notes }: EventSearchOptions,
  signal: AbortSignal,
): Promise<EventSearch | undefined> {
  const other = watches.find(({ watched, silentSeconds }) => watched?.kind !== 'event' || silentSeconds)
  const topics = watches.flatMap(({ watched }) => watched?.hash ?? [])
  const search = new LogSearch(
    watches.map(({ address }) => address),
    topics,
  )
  if (other !== undefined || !(await search.isOffered(client, range.to, signal))) {
    const reason = other ? `monitor ${other.name} needs more than events` : `${client.node} refuses eth_getLogs`
    notes.remark(`every block is read, because ${reason}`)
    return undefined
  }
  let skipped = 0
  return {
    skippedBlocks: () => skipped,
    async *blocks(reading) {
      for (let { from } = range; from <= range.to; ) {
        const { heights, to } = await search.next(client, { from, to: range.to }, reading)
        skipped += to - from + 1 - heights.length
        yield* past.read(heights.values(), reading)
        from = to + 1
      }
    },
  }
}
