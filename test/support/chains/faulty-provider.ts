import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import type { RunningGeth } from '../../../packages/chain/testing/geth.ts'

interface Call {
  readonly id: number
  readonly method: string
  readonly params: readonly unknown[]
}

/** Returns another answer to a call, a failure of its whole request, or `undefined` to pass the result on. */
export type Fault = (call: Call, result: unknown) => object | 'reset' | 'limit' | undefined

/** A JSON-RPC provider in front of go-ethereum whose answers a test can disturb. */
export class FaultyProvider implements AsyncDisposable {
  fault: Fault | undefined
  /** Larger batches are refused. */
  maxCalls = 1_000
  /** The methods of each request. */
  readonly requests: string[][] = []
  readonly #server

  private constructor(geth: Pick<RunningGeth, 'call'>) {
    const respond = async (call: Call) => {
      const answer = await geth.call(call.method, ...call.params)
      const given = this.fault?.(call, answer.result) ?? answer
      return typeof given === 'string' ? given : { jsonrpc: '2.0', id: call.id, ...given }
    }
    this.#server = createServer(async (request, response) => {
      try {
        const body = (await json(request)) as Call | Call[]
        const calls = [body].flat()
        this.requests.push(calls.map(({ method }) => method))
        if (calls.length > this.maxCalls) return void response.writeHead(413).end()
        const answers = await Promise.all(calls.map(respond))
        if (answers.includes('reset')) response.destroy()
        else if (answers.includes('limit')) response.writeHead(429, { 'retry-after': '1' }).end()
        else response.end(JSON.stringify(Array.isArray(body) ? answers : answers[0]))
      } catch {
        // The detector or the node has stopped in the middle of the request.
        response.destroy()
      }
    })
  }

  static async start(geth: Pick<RunningGeth, 'call'>): Promise<FaultyProvider> {
    const provider = new FaultyProvider(geth)
    await once(provider.#server.listen(0, '127.0.0.1'), 'listening')
    return provider
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = this.#server[Symbol.asyncDispose]()
    this.#server.closeAllConnections()
    await closed
  }
}
