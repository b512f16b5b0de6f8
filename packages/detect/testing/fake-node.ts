import { createHttpServer } from '@windlass/service/http-server'
import { createLogger } from '@windlass/service/logger'
import { type RpcBlockJson, rpcBlock } from './rpc-blocks.ts'

interface Call {
  readonly id: number
  readonly method: string
  readonly params: readonly unknown[]
}

/** A JSON-RPC node over HTTP. Tests can extend and reorganise its chain and simulate errors. */
export class FakeNode implements AsyncDisposable {
  readonly #server
  readonly #transactions: number
  #chain: RpcBlockJson[]
  /** If set, the HTTP status of all responses. */
  failWith: number | undefined
  url = ''
  chainId: number | undefined
  /** Blocks below have been deleted, apart from their headers. */
  firstFullHeight = 0
  /** Methods that return an error, with its code: -32601 is that of unknown methods. */
  readonly refused = new Map<string, number>()
  /** Logs in the receipt of every transaction. */
  logs: readonly object[] = []
  /** Takes the place of `logs` in the blocks of some heights. */
  readonly logsAt = new Map<number, readonly object[]>()
  /** Received calls: method and first parameter. */
  readonly calls: string[] = []

  private constructor(genesis: string, transactions: number) {
    this.#transactions = transactions
    this.#chain = [rpcBlock({ height: 0, parentHash: `0x${'0'.repeat(64)}`, branch: genesis, transactions: 0 })]
    this.#server = createHttpServer({
      logger: createLogger({ name: 'fake-node', level: 'error' }),
      port: 0,
      lingerMs: 0,
    })
    this.#server.app.post('/', async (request, reply) => {
      if (this.failWith !== undefined) return reply.code(this.failWith).send({ code: 'DOWN', message: 'down' })
      const respond = (call: Call) => ({
        jsonrpc: '2.0',
        id: call.id,
        ...(this.refused.has(call.method)
          ? { error: { code: this.refused.get(call.method), message: `${call.method} is refused` } }
          : { result: this.#answer(call) }),
      })
      const asked = request.body as Call | Call[]
      return Array.isArray(asked) ? asked.map(respond) : respond(asked)
    })
  }

  static async start(options: { readonly genesis?: string; readonly transactions?: number } = {}): Promise<FakeNode> {
    const node = new FakeNode(options.genesis ?? 'main', options.transactions ?? 1)
    node.url = (await node.#server.listen({ signal: new AbortController().signal })).url
    return node
  }

  get height(): number {
    return this.#chain.length - 1
  }

  get chain(): readonly RpcBlockJson[] {
    return this.#chain
  }

  mine(count: number, branch = 'main'): this {
    for (let mined = 0; mined < count; mined++) {
      const parentHash = this.#chain.at(-1)?.hash ?? ''
      this.#chain.push(rpcBlock({ height: this.height + 1, parentHash, branch, transactions: this.#transactions }))
    }
    return this
  }

  /** Replaces the whole chain by another genesis block. */
  recreate(genesis: string): this {
    this.#chain = [rpcBlock({ height: 0, parentHash: `0x${'0'.repeat(64)}`, branch: genesis, transactions: 0 })]
    return this
  }

  /** Replaces the last `depth` blocks with `length` others. */
  reorganise({ depth, length, branch }: { depth: number; length: number; branch: string }): this {
    this.#chain = this.#chain.slice(0, -depth)
    return this.mine(length, branch)
  }

  #answer({ method, params }: Call): unknown {
    this.calls.push([method, ...params.slice(0, 1)].join(' '))
    if (method === 'eth_chainId' && this.chainId) return `0x${this.chainId.toString(16)}`
    if (method === 'eth_blockNumber') return `0x${this.height.toString(16)}`
    if (method === 'eth_getBlockReceipts') {
      const block = this.#chain.find(({ hash }) => hash === params[0])
      const logs = this.logsAt.get(Number(block?.number)) ?? this.logs
      return block?.transactions.map(({ hash: transactionHash }) => ({ transactionHash, logs }))
    }
    const block = this.#chain[Number(params[0])]
    if (block === undefined || (params[1] === true && Number(params[0]) < this.firstFullHeight)) return null
    return params[1] === true ? block : { ...block, transactions: block.transactions.map(({ hash }) => hash) }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.close()
  }
}
