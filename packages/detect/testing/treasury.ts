import { isAtLeast } from '@windlass/interfaces/alert-choice'
import { assetsByChain } from '../src/analyse/history/assets.ts'
import { ChainReadings } from '../src/analyse/monitors/chain-readings.ts'
import type { Analysis, Pipeline, PipelineOptions } from '../src/analyse/pipeline.ts'
import type { AskNode } from '../src/read/sources/block-reader.ts'
import type { Transaction, TransactionLog } from '../src/read/transactions/transaction.ts'
import { smallPipeline, transferLog, word } from './small-chain.ts'
import { addressFrom, hashFrom } from './wallet-chain.ts'

export const zero = `0x${'0'.repeat(40)}`
export const safe = addressFrom('safe')
const signer = addressFrom('signer')
export const thief = addressFrom('thief')
/** Amounts are whole tokens. The first three have prices, and the last is the protocol's own token. */
export const [usd, dai, ether, gov] = ['USD', 'DAI', 'ETHER', 'GOV'].map(addressFrom) as [
  string,
  string,
  string,
  string,
]
export const etherUsd = 2_500
export const treasuryTokens = [
  { address: usd, name: 'USD', decimals: 0, usd: 1 },
  { address: dai, name: 'DAI', decimals: 0, usd: 1 },
  { address: ether, name: 'ETHER', decimals: 0, usd: etherUsd },
  { address: gov, name: 'GOV', decimals: 0 },
]

export const move = (from: string, to: string, amount: number, token = usd) => transferLog(token, from, to, amount)
export const moveUnit = (from: string, to: string, id: number, token: string): TransactionLog => {
  const { topics, data } = move(from, to, id, token)
  return { address: token, topics: [...topics, data], data: '0x' }
}
/** Real contracts log what they do, beside the transfers. */
export const ran = (address: string): TransactionLog => ({ address, topics: [hashFrom('Event')], data: '0x' })

const [router, farm, lender, debt] = ['router', 'farm', 'lender', 'debt'].map(addressFrom) as [
  string,
  string,
  string,
  string,
]

/** The logs of what a treasury ordinarily does, each for an amount in dollars. */
export const business = {
  deposit: (amount: number, pool = addressFrom('pool')) => [
    move(safe, pool, amount),
    move(zero, safe, amount, pool),
    ran(pool),
  ],
  depositForSeparateShares: (amount: number, pool = addressFrom('curve')) => [
    move(safe, pool, amount),
    move(zero, safe, amount, addressFrom(`shares of ${pool}`)),
    ran(pool),
  ],
  redeem: (amount: number, pool = addressFrom('pool')) => [
    move(safe, zero, amount, pool),
    move(pool, safe, amount),
    ran(pool),
  ],
  unstake: (amount: number) => [move(farm, safe, amount), ran(farm)],
  unstakeOtherAsset: (amount: number) => [move(farm, safe, amount, dai), ran(farm)],
  borrow: (amount: number) => [move(zero, safe, amount, debt), move(lender, safe, amount), ran(lender)],
  borrowNewCoins: (amount: number) => [move(zero, safe, amount, dai), ran(lender)],
  repay: (amount: number) => [move(safe, zero, amount, debt), move(safe, lender, amount), ran(lender)],
  flashLoan: (amount: number) => [move(lender, safe, amount), move(safe, lender, amount), ran(lender)],
  claimReward: (amount: number) => [move(farm, safe, amount, gov), ran(farm)],
  /** `price` is what the market asks, in place of the fixed price. */
  swap: (amount: number, pool = addressFrom('swap pool'), price = etherUsd) => [
    move(safe, router, amount),
    move(router, pool, amount),
    move(pool, safe, Math.ceil(amount / price), ether),
    ran(pool),
  ],
  swapThroughUnpriced: (amount: number) => [
    move(safe, addressFrom('first pool'), amount),
    move(addressFrom('first pool'), addressFrom('second pool'), 7 * amount, addressFrom('hop')),
    move(addressFrom('second pool'), safe, amount, dai),
  ],
  sell: (amount: number, pool = addressFrom('gov pool')) => [
    move(safe, pool, amount, gov),
    move(pool, safe, amount),
    ran(pool),
  ],
} satisfies Record<string, (amount: number) => TransactionLog[]>

/** One transaction. Without a `sender`, a signer has the Safe execute it. */
export interface Step {
  readonly logs: readonly TransactionLog[]
  readonly afterSeconds?: number
  /** Another address that calls a router. */
  readonly sender?: string
}

interface TreasuryOptions extends Partial<PipelineOptions> {
  readonly dailyLimit?: number | Record<string, number> | undefined
  /** What the Safe holds at the start, by token. With these, a stand-in for a node reports its balances. */
  readonly balances?: Readonly<Record<string, number>> | undefined
}

/** A Safe on a chain of its own, and a pipeline that watches it. */
export class Treasury {
  readonly pipeline: Pipeline
  readonly #readings: ChainReadings | undefined
  #balances: ReadonlyMap<string, number>
  #atSeconds = 1_750_000_000
  #height = 0

  constructor({ dailyLimit, balances, ...options }: TreasuryOptions = {}) {
    const ownAddresses = [{ name: 'treasury', address: safe, dailyLimit }]
    this.pipeline = smallPipeline({ alertsPerDay: 50, ownAddresses, tokens: treasuryTokens, ...options })
    this.#readings = balances && new ChainReadings([], assetsByChain(treasuryTokens), ownAddresses)
    this.#balances = new Map(Object.entries(balances ?? {}))
  }

  /** Executes a step that the detector does not see, and returns its transaction. */
  execute({ logs, afterSeconds = 86_400, sender }: Step): Transaction {
    this.#atSeconds += afterSeconds
    this.#height++
    const balances = new Map(this.#balances)
    for (const { address, topics, data } of logs) {
      const sign = Number(topics[2] === `0x${word(safe)}`) - Number(topics[1] === `0x${word(safe)}`)
      balances.set(address, Math.max(0, (balances.get(address) ?? 0) + sign * (data === '0x' ? 1 : Number(data))))
    }
    this.#balances = balances
    return {
      hash: hashFrom(`step ${this.#height}`),
      from: sender ?? signer,
      to: sender === undefined ? safe : router,
      input: '0x12345678',
      logs: sender === undefined ? [...logs, ran(safe)] : logs,
      valueWei: 0n,
      gas: 300_000n,
      gasPriceWei: 10n ** 9n,
      nonce: BigInt(300 + this.#height),
      blockNumber: BigInt(this.#height),
      timestampSeconds: BigInt(this.#atSeconds),
    }
  }

  /** Executes a step, and returns what the detector makes of it. */
  async analyze(step: Step): Promise<Analysis | undefined> {
    const before = this.#balances
    const transaction = this.execute(step)
    if (this.#readings === undefined) return this.pipeline.analyze([{ transaction }])[0]
    const ask: AskNode = async (calls) =>
      calls.map(({ params: [call, height] }) => {
        const balance = (Number(height) < this.#height ? before : this.#balances).get(Object(call).to) ?? 0
        return { result: `0x${balance.toString(16)}` }
      })
    const block = {
      number: BigInt(this.#height),
      timestampSeconds: transaction.timestampSeconds,
      transactions: [transaction],
      hash: hashFrom(`block ${this.#height}`),
      parentHash: hashFrom(`block ${this.#height - 1}`),
    }
    const read = await this.#readings.read(block, ask, { mayApproximate: false, isLast: false })
    read.accept()
    return this.pipeline.analyze(read.subjects)[0]
  }

  /** Executes steps, and returns the page of each; `undefined` for one that wakes no one. */
  async pages(steps: readonly Step[]): Promise<Analysis['alert'][]> {
    const pages: Analysis['alert'][] = []
    for (const step of steps) {
      const alert = (await this.analyze(step))?.alert
      pages.push(alert?.own && isAtLeast(alert.severity, 'high') ? alert : undefined)
    }
    return pages
  }
}
