import type { BlockRange } from '@windlass/interfaces/stream-status'
import { z } from 'zod'
import { transferTopics } from '../transactions/transfer-topics.ts'
import { heightSchema, hexHeight } from './block-answers.ts'
import type { JsonRpcClient, RpcCall } from './json-rpc-client.ts'

const widestBlocks = 10_000
/** After this many answers in a row, a range of twice the size is tried. */
const answersBeforeGrowth = 8
/** Some providers cut an answer at a round number of logs without saying so. */
const cutAtLogs: readonly number[] = [1_000, 5_000, 10_000]

const foundSchema = z.array(z.object({ blockNumber: heightSchema }))

/** Finds the blocks in which contracts logged something, or paid or received tokens. */
export class LogSearch {
  readonly #filters: readonly object[]
  #widthBlocks = widestBlocks
  #answers = 0

  /** @param events Topics to search for, instead of all logs and token transfers. */
  constructor(addresses: readonly string[], events?: readonly string[]) {
    const address = [...new Set(addresses)]
    const words = address.map((one) => `0x${one.slice(2).padStart(64, '0')}`)
    const { transfer, transferSingle, transferBatch, deposit, withdrawal } = transferTopics
    const everything = [
      { address },
      { topics: [[transfer, deposit, withdrawal], words] },
      { topics: [[transfer, transferSingle, transferBatch], null, words] },
    ]
    this.#filters = events === undefined ? everything : [{ address, topics: [[...new Set(events)]] }]
  }

  /** Returns whether a node accepts the search. Some refuse only filters without an address, so each is sent alone. */
  async isOffered(client: JsonRpcClient, height: number, signal: AbortSignal): Promise<boolean> {
    for (const call of this.#callsFor({ from: Math.max(0, height - 1), to: height }).toReversed()) {
      const [answer] = await client.answers([call], signal)
      if (!foundSchema.safeParse(answer?.result).success) return false
    }
    return true
  }

  #callsFor({ from, to }: BlockRange): RpcCall[] {
    const blocks = { fromBlock: hexHeight(from), toBlock: hexHeight(to) }
    return this.#filters.map((filter) => ({ method: 'eth_getLogs', params: [{ ...filter, ...blocks }] }))
  }

  /** Returns the heights of such blocks in order; `undefined` if the node refuses the search. */
  async #heightsIn(client: JsonRpcClient, range: BlockRange, signal: AbortSignal): Promise<number[] | undefined> {
    const heights = new Set<number>()
    for (const { result } of await client.answers(this.#callsFor(range), signal)) {
      const logs = foundSchema.safeParse(result).data
      if (logs === undefined || cutAtLogs.includes(logs.length)) return undefined
      for (const { blockNumber } of logs) heights.add(blockNumber)
    }
    return [...heights].filter((height) => height >= range.from && height <= range.to).sort((one, other) => one - other)
  }

  /** Searches as much of the start of a range as the node accepts. A single block that it refuses counts as found. */
  async next(
    client: JsonRpcClient,
    range: BlockRange,
    signal: AbortSignal,
  ): Promise<{ readonly heights: readonly number[]; readonly to: number }> {
    const { from } = range
    while (true) {
      const to = Math.min(range.to, from + this.#widthBlocks - 1)
      const heights = await this.#heightsIn(client, { from, to }, signal)
      if (heights !== undefined) {
        if (++this.#answers % answersBeforeGrowth === 0)
          this.#widthBlocks = Math.min(widestBlocks, 2 * this.#widthBlocks)
        return { heights, to }
      }
      if (to === from) return { heights: [from], to }
      this.#answers = 0
      this.#widthBlocks = Math.ceil((to - from) / 2)
    }
  }
}
