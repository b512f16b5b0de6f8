import { setImmediate as nextTurn } from 'node:timers/promises'
import * as AbiEvent from 'ox/AbiEvent'
import type { RpcTransport } from '../src/read/sources/rpc-transport.ts'
import type { TransactionLog } from '../src/read/transactions/transaction.ts'
import { hex, rpcBlock } from './rpc-blocks.ts'
import { token, transferLog, word } from './small-chain.ts'

/** Every address has held this many units of the token since the first block. */
const held = 1_000_000
export const withdrawn = 'Withdrawn(address indexed to, uint256 amount)'

interface Call {
  readonly method: string
  readonly params: readonly unknown[]
}

/**
 * A chain with four blocks a second that computes them on demand, so that a day can pass at once, which no real node can do.
 * A block is empty or has one call. Hashes end with the height.
 */
export class VaultChain {
  head = 100
  /** Returns another answer to a call, or `undefined` to leave it. */
  fault: ((call: Call, result: unknown) => object | undefined) | undefined
  /** Whether every balance is that of the head. */
  isLatestOnly = false
  /** The code of an address is a single byte, unless it is here. */
  readonly codes = new Map<string, string>()
  readonly #calls = new Map<number, { readonly logs: readonly TransactionLog[]; readonly fields: object }>()

  /** The time of the head. */
  readonly nowMs = (): number => 1_000 * secondsAt(this.head)

  /** Adds a block with a call, and returns the hash of that call. */
  mine(fields: object, ...logs: TransactionLog[]): string {
    this.#calls.set(++this.head, { logs, fields })
    return hashAt('a', this.head)
  }

  pay(vault: string, to: string, share: number): string {
    return this.mine({ to: vault }, transferLog(token, vault, to, share * held))
  }

  withdraw(vault: string, to: string): string {
    const topics = [AbiEvent.getSelector(`event ${withdrawn}`), `0x${word(to)}`]
    return this.mine({ to: vault }, { address: vault, topics, data: `0x${word('0x5')}` })
  }

  async call(method: string, ...params: unknown[]): Promise<{ readonly result?: unknown }> {
    const result = this.#resultOf({ method, params })
    const answer: object = result === undefined ? { error: { code: -32601, message: 'method not found' } } : { result }
    return this.fault?.({ method, params }, result) ?? answer
  }

  /** Reaches the chain without a server, and without waiting between attempts. */
  get access() {
    const transport: RpcTransport = {
      ask: async (request) => {
        const answers = [request]
          .flat()
          .map(async ({ id, method, params }) => ({ id, ...(await this.call(method, ...params)) }))
        return { status: 200, json: await Promise.all(answers) }
      },
      close: () => {},
    }
    return { urls: ['http://vaults.invalid/secret-key'], connect: () => transport, wait: () => nextTurn() }
  }

  #resultOf({ method, params: [first, second] }: Call): unknown {
    const height = this.#heightOf(first)
    switch (method) {
      case 'eth_chainId':
        return hex(8453)
      case 'eth_blockNumber':
        return hex(this.head)
      case 'eth_getBlockByNumber':
        return height > this.head ? null : this.#blockAt(height)
      case 'eth_getTransactionByHash':
        return this.#blockAt(height).transactions[0] ?? null
      case 'eth_getBlockReceipts':
        return [{ transactionHash: hashAt('a', height), logs: this.#calls.get(height)?.logs }]
      case 'eth_getLogs':
        return this.#search(first)
      case 'eth_getCode':
        return this.codes.get(String(first)) ?? '0x00'
      case 'eth_getBalance':
        return '0x0'
      case 'eth_call': {
        const { to, data } = Object(first)
        const toBlock = this.isLatestOnly ? 'latest' : second
        const paid = this.#search({ address: [to], topics: [null, [`0x${data.slice(10)}`]], fromBlock: 0, toBlock })
        return to === token ? hex(paid.reduce((left, log) => left - Number(log.data), held)) : '0x0'
      }
      default:
        return undefined
    }
  }

  #heightOf(tag: unknown): number {
    if (tag === 'latest') return this.head
    return Number(String(tag).length === 66 ? `0x${String(tag).slice(-8)}` : tag)
  }

  #blockAt(height: number) {
    const call = this.#calls.get(height)
    const block = rpcBlock({ height, parentHash: hashAt('b', Math.max(0, height - 1)), transactions: call ? 1 : 0 })
    const transactions = block.transactions.map((one) => ({
      ...one,
      hash: hashAt('a', height),
      value: '0x0',
      input: '0x12345678',
      ...call?.fields,
    }))
    return { ...block, hash: hashAt('b', height), timestamp: hex(secondsAt(height)), transactions }
  }

  #search(filter: unknown) {
    const { blockHash, fromBlock = blockHash, toBlock = blockHash, address, topics = [] } = Object(filter)
    const fits = (wanted: string[] | null, value = '') => wanted?.includes(value) !== false
    return [...this.#calls]
      .filter(([height]) => height >= this.#heightOf(fromBlock) && height <= this.#heightOf(toBlock))
      .flatMap(([height, { logs }]) =>
        logs.map((log) => ({ ...log, blockNumber: hex(height), transactionHash: hashAt('a', height) })),
      )
      .filter(
        (log) => fits(address, log.address) && topics.every((one: string[], at: number) => fits(one, log.topics[at])),
      )
  }
}

function hashAt(digit: string, height: number): string {
  return `0x${digit.repeat(56)}${height.toString(16).padStart(8, '0')}`
}

function secondsAt(height: number): number {
  return 1_760_000_000 + Math.floor(height / 4)
}
