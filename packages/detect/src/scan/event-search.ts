import type { BlockRange } from '@windlass/interfaces/stream-status'
import type { Watch } from '../analyse/monitors/watches.ts'
import type { ReadBlock } from '../read/sources/block-reader.ts'
import type { JsonRpcClient } from '../read/sources/json-rpc-client.ts'
import { LogSearch } from '../read/sources/log-search.ts'
import type { PastBlocks } from '../read/sources/past-blocks.ts'
import type { ScanNotes } from './scan-notes.ts'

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
export async function eventSearch(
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
