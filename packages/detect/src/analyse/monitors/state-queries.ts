import type { AskNode } from '../../read/sources/block-reader.ts'
import type { RpcCall } from '../../read/sources/json-rpc-client.ts'
import type { CallFailure } from '../../read/transactions/transaction.ts'

/** A call without its last parameter, the block. */
export interface Query extends RpcCall {
  /** Whether the contract is known to exist, so that an empty result is a fault of the node. */
  readonly needsData?: boolean
}
type Height = number | 'latest'

/** The state that was asked for one block. Equal calls of several monitors are sent once. */
export class StateQueries {
  readonly #ask: AskNode
  readonly #answers = new Map<string, { readonly data?: string | undefined; readonly problem?: string | undefined }>()
  readonly #reverted = new Map<string, CallFailure | undefined>()

  constructor(ask: AskNode) {
    this.#ask = ask
  }

  /** Sends the queries as one batch. */
  async send(queries: readonly (readonly [Query, Height])[]): Promise<void> {
    const calls = new Map(queries.map(([query, at]) => [keyOf(query, at), callOf(query, at)]))
    const needData = new Set(queries.flatMap(([query, at]) => (query.needsData ? keyOf(query, at) : [])))
    const answers = await this.#ask([...calls.values()])
    for (const [index, [key, { method }]] of [...calls].entries()) {
      const { result, failure, revert } = answers[index] ?? {}
      if (failure?.kind === 'reverted') this.#reverted.set(key, revert)
      const pattern = method === 'eth_getBalance' ? /^0x[0-9a-f]{1,64}$/i : /^0x[0-9a-f]*$/i
      if (typeof result === 'string' && pattern.test(result) && !(result === '0x' && needData.has(key)))
        this.#answers.set(key, { data: result })
      else if (result !== undefined)
        this.#answers.set(key, { problem: `the node returns no valid result of ${method}` })
      else this.#answers.set(key, { problem: failure?.kind === 'reverted' ? undefined : failure?.message })
    }
  }

  /** Asks again what was answered. Two different answers for one block are a problem, since either may be the wrong one. */
  async confirm(queries: readonly (readonly [Query, Height])[]): Promise<void> {
    const answered = queries.filter((query) => this.dataOf(...query) !== undefined)
    const second = new StateQueries(this.#ask)
    await second.send(answered)
    for (const [query, at] of answered) {
      const data = second.dataOf(query, at)
      if (data !== undefined && data !== this.dataOf(query, at))
        this.#answers.set(keyOf(query, at), { problem: `the node returns two different results of ${query.method}` })
    }
  }

  /** Returns why the node gave no answer. A revert is an answer. */
  problemOf(query: Query, at: Height): string | undefined {
    return this.#answers.get(keyOf(query, at))?.problem
  }

  hasReverted(query: Query, at: Height): boolean {
    return this.#reverted.has(keyOf(query, at))
  }

  revertOf(query: Query, at: Height): CallFailure | undefined {
    return this.#reverted.get(keyOf(query, at))
  }

  dataOf(query: Query, at: Height): string | undefined {
    return this.#answers.get(keyOf(query, at))?.data
  }

  /** Reads the first word: some tokens return more than one. */
  numberOf(query: Query, at: Height): bigint | undefined {
    const data = this.dataOf(query, at)
    return data === undefined || data.length === 2 ? undefined : BigInt(data.slice(0, 66))
  }
}

function callOf({ method, params }: Query, at: Height): RpcCall {
  return { method, params: [...params, at === 'latest' ? at : `0x${Math.max(0, at).toString(16)}`] }
}

function keyOf(query: Query, at: Height): string {
  return JSON.stringify(callOf(query, at))
}
