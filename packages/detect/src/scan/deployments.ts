import { involves } from '../analyse/monitors/causes.ts'
import { callsOf } from '../analyse/monitors/logs-and-calls.ts'
import { noReadings } from '../analyse/monitors/state-request.ts'
import { readingKey, type Watch } from '../analyse/monitors/watches.ts'
import { hexHeight } from '../read/sources/block-answers.ts'
import type { OpenNode } from '../read/sources/node-access.ts'
import type { SourcedBlock } from '../read/sources/source.ts'
import type { ScanNotes } from './scan-notes.ts'

/** The code of a wallet that delegates to a contract (EIP-7702) starts with this. */
const delegationPrefix = '0xef0100'

interface Deployment {
  /** The first block in which the node shows the code. */
  readonly height: number
  /** False if the node lacks the state before it, so that the contract may be older. */
  readonly isExact: boolean
}

/** Keeps silence monitors from counting the time before their contracts existed. */
export class Deployments {
  readonly #node: OpenNode
  readonly #watches: readonly Watch[]
  readonly #notes: ScanNotes
  /** The deployments that the scan has not reached yet, by address. */
  readonly #pending = new Map<string, Deployment>()

  constructor(node: OpenNode, watches: readonly Watch[], notes: ScanNotes) {
    this.#node = node
    this.#watches = watches.filter(({ silentSeconds }) => silentSeconds)
    this.#notes = notes
  }

  /** Marks the blocks up to a deployment as unread for the silence monitors of that contract, which restarts their time. */
  async *mark(blocks: AsyncIterable<SourcedBlock>, signal: AbortSignal): AsyncGenerator<SourcedBlock> {
    let startSeconds: bigint | undefined
    for await (const sourced of blocks) {
      const { number, timestampSeconds } = sourced.block
      if (startSeconds === undefined)
        for (const address of new Set(this.#watches.map((watch) => watch.address))) {
          const deployment = await this.#find(address, Number(number), signal)
          if (deployment !== undefined) this.#pending.set(address, deployment)
        }
      // A genesis block may have the time 0.
      startSeconds ||= timestampSeconds
      yield this.#markBlock(sourced, Number(timestampSeconds - startSeconds))
    }
  }

  #markBlock(sourced: SourcedBlock, elapsedSeconds: number): SourcedBlock {
    const { block, blockSubject } = sourced
    if (this.#pending.size === 0 || blockSubject === undefined) return sourced
    const waiting = this.#watches.filter(({ address }) => this.#pending.has(address))
    for (const { name, address, silentSeconds = 0 } of waiting)
      if (!this.#pending.get(address)?.isExact && elapsedSeconds >= silentSeconds)
        this.#notes.miss(
          `monitor ${name} may miss a silence at the start: the node does not show whether ${address} existed then; scan with an archive node`,
        )
    for (const [address, { height, isExact }] of this.#pending) {
      const isActive =
        !isExact && block.transactions.some((one) => involves(one, address) || callsOf(one, address).length > 0)
      if (isActive || Number(block.number) >= height) this.#pending.delete(address)
    }
    const readings = blockSubject.readings ?? noReadings()
    const unread = new Set([...readings.unread, ...waiting.map((watch) => readingKey(watch))])
    return { ...sourced, blockSubject: { ...blockSubject, readings: { ...readings, unread } } }
  }

  /** Finds a deployment by binary search. Returns `undefined` for a wallet, and for a contract that exists at `from`. */
  async #find(address: string, from: number, signal: AbortSignal): Promise<Deployment | undefined> {
    const hasCodeAt = async (at: number) => {
      const call = { method: 'eth_getCode', params: [address, hexHeight(at)] }
      const code = (await this.#node.client.answers([call], signal))[0]?.result
      return typeof code === 'string' ? code !== '0x' && !code.startsWith(delegationPrefix) : undefined
    }
    let before = { height: from, hasCode: await hasCodeAt(from) }
    let height = this.#node.headHeight
    if (before.hasCode || !(await hasCodeAt(height))) return undefined
    while (height - before.height > 1) {
      const middle = Math.floor((before.height + height) / 2)
      const hasCode = await hasCodeAt(middle)
      if (hasCode) height = middle
      else before = { height: middle, hasCode }
    }
    return { height, isExact: before.hasCode === false }
  }
}
