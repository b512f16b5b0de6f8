import { createHash } from 'node:crypto'
import { createHttpServer } from '@windlass/service/http-server'
import { createLogger } from '@windlass/service/logger'
import { seededRandom } from '../src/models/random.ts'
import { transferTopics } from '../src/read/transactions/transfer-topics.ts'

export const hashFrom = (name: string) => `0x${createHash('sha256').update(name).digest('hex')}`
export const addressFrom = (name: string) => hashFrom(name).slice(0, 42)

export const usdc = '0xa0b86991c6218b36c1d19d4a2e9eb0ce3606eb48'
export const hotWallet = addressFrom('hot wallet')
export const custodian = addressFrom('custodian')
export const monthEndSeconds = 1_780_000_000
const daySeconds = 86_400

export interface LedgerRow {
  readonly hash: string
  readonly timestamp: number
  readonly from: string
  readonly to: string
  readonly dollars: number
}

/** Generates a month of a hot wallet, oldest first: withdrawals of 20 to 2,000 USDC, and each day a deposit and a sweep. */
export function walletMonth(count: number): LedgerRow[] {
  const random = seededRandom({ seed: 1, stream: 0 })
  const perDay = Math.ceil(count / 30)
  return Array.from({ length: count }, (_, index) => {
    const timestamp = monthEndSeconds - Math.ceil(((count - index) * daySeconds) / perDay)
    const row = { hash: hashFrom(`row ${index}`), timestamp, from: hotWallet }
    if (index % perDay === 0)
      return { ...row, from: addressFrom('treasury'), to: hotWallet, dollars: 500_000 + 500 * perDay }
    if (index % perDay === perDay - 1) return { ...row, to: custodian, dollars: 200_000 }
    return { ...row, to: addressFrom(`customer ${index}`), dollars: Math.round(20 * 100 ** random()) }
  })
}

/** Writes rows as CSV, with further columns by their names. */
export function ledgerText(rows: readonly LedgerRow[], more: Record<string, (row: LedgerRow) => unknown> = {}): string {
  const header = ['hash', 'time', 'from', 'to', 'asset', 'token_value', ...Object.keys(more)]
  const cells = rows.map((row) => [
    ...[row.hash, new Date(1_000 * row.timestamp).toISOString(), row.from, row.to, 'USDC', row.dollars],
    ...Object.values(more).map((cellOf) => cellOf(row)),
  ])
  return [header, ...cells].join('\n')
}

/** A transaction in the form of a request. */
export interface SentTransaction {
  readonly hash: string
  readonly from: string
  readonly to: string | null
  readonly value: string
  readonly gas: string
  readonly gasPrice: string
  readonly nonce: number
  readonly input: string
  readonly timestamp: number
  readonly blockNumber: number | null
  readonly logs: readonly object[]
}

/** Returns a transfer of USDC, by default of the hot wallet just after its month. */
export function usdcTransfer(row: Pick<LedgerRow, 'to' | 'dollars'> & Partial<LedgerRow>): SentTransaction {
  const { to, dollars, from = hotWallet, timestamp = monthEndSeconds, hash = hashFrom(JSON.stringify(row)) } = row
  const word = (value: string | number) => BigInt(value).toString(16).padStart(64, '0')
  const amount = word(Math.round(dollars * 1e6))
  const log = {
    address: usdc,
    topics: [transferTopics.transfer, `0x${word(from)}`, `0x${word(to)}`],
    data: `0x${amount}`,
  }
  const call = { to: usdc, value: '0', gas: '90000', gasPrice: '1000000000', input: `0xa9059cbb${word(to)}${amount}` }
  return { ...call, hash, from, timestamp, nonce: 0, blockNumber: null, logs: [log] }
}

interface Call {
  readonly id: number
  readonly method: string
  readonly params: readonly unknown[]
}

const hex = (value: string | number) => `0x${BigInt(value).toString(16)}`

/** A JSON-RPC node of Ethereum that has one block for each transaction that it is given, at the time of that transaction. */
export class WalletChain implements AsyncDisposable {
  url = ''
  /** What it answers for the code of every address. */
  code: string | null = null
  readonly #server = createHttpServer({ logger: createLogger({ name: 'node', level: 'error' }), port: 0, lingerMs: 0 })
  readonly #blocks: (SentTransaction | undefined)[] = [undefined]
  readonly #byBlockHash = new Map<unknown, SentTransaction>()

  static async start(): Promise<WalletChain> {
    const chain = new WalletChain()
    const respond = (call: Call) => ({ jsonrpc: '2.0', id: call.id, result: chain.#answer(call) })
    chain.#server.app.post<{ Body: Call | Call[] }>('/', ({ body }) =>
      Array.isArray(body) ? body.map(respond) : respond(body),
    )
    chain.url = (await chain.#server.listen({ signal: new AbortController().signal })).url
    return chain
  }

  get height(): number {
    return this.#blocks.length - 1
  }

  mine(transaction: SentTransaction): void {
    this.#blocks.push(transaction)
    this.#byBlockHash.set(this.#hashAt(this.height), transaction)
  }

  replaceHead(transaction: SentTransaction): void {
    this.#blocks.pop()
    this.mine(transaction)
  }

  #hashAt(height: number): string {
    return hashFrom(`block ${height} ${this.#blocks[height]?.hash}`)
  }

  #answer({ method, params: [first, isFull] }: Call): unknown {
    if (method === 'eth_chainId') return '0x1'
    if (method === 'eth_getCode') return this.code
    if (method === 'eth_blockNumber') return hex(this.height)
    if (method === 'eth_getBlockByNumber') return this.#blockAt(Number(first), isFull === true)
    if (method !== 'eth_getBlockReceipts') return null
    const sent = this.#byBlockHash.get(first)
    return sent === undefined ? [] : [{ transactionHash: sent.hash, status: '0x1', logs: sent.logs }]
  }

  #blockAt(height: number, isFull: boolean): unknown {
    if (!(height <= this.height)) return null
    const sent = this.#blocks[height]
    const transactions = (sent ? [sent] : []).map(({ hash, from, to, input, value, gas, gasPrice, nonce }) => {
      const numbers = { value: hex(value), gas: hex(gas), gasPrice: hex(gasPrice), nonce: hex(nonce), type: '0x0' }
      return isFull ? { hash, from, to, input, blockNumber: hex(height), transactionIndex: '0x0', ...numbers } : hash
    })
    const hashes = { hash: this.#hashAt(height), parentHash: this.#hashAt(height - 1) }
    return { ...hashes, number: hex(height), timestamp: hex(sent?.timestamp ?? monthEndSeconds), transactions }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.close()
  }
}
