import { Pipeline, type PipelineOptions } from '../src/analyse/pipeline.ts'
import type { InternalTransfer, TransactionLog } from '../src/read/transactions/transaction.ts'
import { trainedModel } from './trained-model.ts'

export const wallet = '0x1111111111111111111111111111111111111111'
export const shop = '0xabcd00000000000000000000000000000000ef12'
export const token = '0x7777777777777777777777777777777777777777'
export const stranger = (digit: string) => `0x${digit.repeat(40)}`
export const word = (text: string) => text.slice(2).padStart(64, '0')
export const coin = 10n ** 18n

export const call = (selector: string, ...words: readonly (string | number)[]) =>
  `0x${selector}${words.map((one) => word(typeof one === 'string' ? one : `0x${one.toString(16)}`)).join('')}`
/** Creates the log of a token transfer. */
export const transferLog = (address: string, from: string, to: string, amount: number): TransactionLog => ({
  address,
  topics: ['0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef', `0x${word(from)}`, `0x${word(to)}`],
  data: `0x${word(`0x${amount.toString(16)}`)}`,
})

interface Sent {
  readonly from: string
  readonly to: string | null
  readonly wei?: bigint
  readonly input?: string
  readonly gas?: bigint
  readonly gasPrice?: bigint
  readonly chainId?: number
  readonly type?: number
  /** `null` leaves it out. */
  readonly nonce?: bigint | null
  readonly balances?: ReadonlyMap<string, number>
  readonly logs?: readonly TransactionLog[] | undefined
  readonly isFailed?: boolean
  readonly isSenderAssumed?: boolean
  readonly internalTransfers?: readonly InternalTransfer[]
  /** Seconds after the previous transaction. */
  readonly after?: number
}

/** Analyses a chain of a few transactions and returns the alerts. */
export function alertsOf(sent: readonly Sent[], options: Partial<PipelineOptions> = {}) {
  return smallPipeline(options)
    .analyze(subjectsOfChain(sent))
    .flatMap((analysis, index) => (analysis?.alert === undefined ? [] : [{ index, ...analysis.alert }]))
}

export function smallPipeline(options: Partial<PipelineOptions> = {}): Pipeline {
  const models = [{ id: 'model-000001', ...trainedModel(1) }]
  return new Pipeline({ alertsPerDay: 100_000, models, accounts: 1_024, ...options })
}

/** Gives each transaction its hash, time and block. */
export function subjectsOfChain(sent: readonly Sent[]) {
  let timestampSeconds = 1_700_000_000n
  return sent.map(
    (
      {
        from,
        to,
        wei = 0n,
        input = '0x',
        gas = 21_000n,
        gasPrice = 10n ** 9n,
        nonce = 1n,
        balances,
        after = 0,
        chainId,
        type,
        logs,
        isFailed,
        internalTransfers,
        isSenderAssumed,
      },
      index,
    ) => {
      timestampSeconds += BigInt(after)
      const hash = `0x${String(index).padStart(64, '0')}`
      const blockNumber = timestampSeconds / 12n
      return {
        transaction: {
          hash,
          from,
          to,
          valueWei: wei,
          gas,
          gasPriceWei: gasPrice,
          blockNumber,
          timestampSeconds,
          input,
          nonce: nonce ?? undefined,
          balances,
          chainId,
          type,
          logs,
          isFailed,
          internalTransfers,
          isSenderAssumed,
        },
      }
    },
  )
}
