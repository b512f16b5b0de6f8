import { join } from 'node:path'
import { z } from 'zod'
import { readRecords } from '../../packages/detect/src/read/sources/exports/read-records.ts'
import { transferTopics } from '../../packages/detect/src/read/transactions/transfer-topics.ts'
import { hashFrom, type SentTransaction } from '../../packages/detect/testing/wallet-chain.ts'

/** The reported accounts have this many payments before the first one that is judged. */
export const earlierPayments = 30

const text = z.string()
const accountRowSchema = z.object({
  account: text,
  block_number: z.coerce.number(),
  transaction_index: z.coerce.number(),
  timestamp: z.coerce.number(),
  from: text,
  to: text.nullable(),
  value: text,
  gas_price: text,
  gas_used: text,
  is_error: text.nullable(),
  selector: text.nullable(),
})

function rowsIn<Schema extends z.ZodType>(path: string, schema: Schema): Promise<z.output<Schema>[]> {
  return Array.fromAsync(readRecords(path, { isHeader: (row) => row.length > 1 }), ({ json }) => schema.parse(json))
}

/**
 * Returns the successful payments of ether of each account, oldest first. The reported accounts are the legitimate ones
 * with more than 30; thresholds may be chosen on the others.
 */
export async function readAccounts(directory: string): Promise<Record<'reported' | 'others', SentTransaction[][]>> {
  const phishing = await readPhishing(directory)
  const paid = (await rowsIn(join(directory, 'transactions.csv.gz'), accountRowSchema))
    .filter((row) => row.from === row.account && row.value !== '0' && row.is_error === '0')
    .sort((one, other) => one.block_number - other.block_number || one.transaction_index - other.transaction_index)
  const accounts = Array.from(Map.groupBy(paid, ({ account }) => account).values(), (rows) =>
    rows.map(({ from, to, value, timestamp, ...row }, nonce) => ({
      hash: hashFrom(`${from} ${nonce}`),
      from,
      to,
      value,
      timestamp,
      nonce,
      gas: row.gas_used,
      gasPrice: row.gas_price,
      input: row.selector ?? '0x',
      blockNumber: row.block_number,
      logs: [],
    })),
  )
  const { reported = [], others = [] } = Object.groupBy(accounts, (payments) =>
    payments.length > earlierPayments && !phishing.has(payments[0]?.from ?? '') ? 'reported' : 'others',
  )
  return { reported, others }
}

async function readPhishing(directory: string): Promise<ReadonlySet<string>> {
  const samples = await rowsIn(join(directory, 'samples.csv'), z.object({ account: text, label: text }))
  return new Set(samples.filter(({ label }) => label === '1').map(({ account }) => account))
}

/** The payments of one account in one asset, each with its recipient as `to` and its amount as `value`. */
export interface Wallet {
  readonly token: string | undefined
  readonly payments: readonly SentTransaction[]
}

const transferRowSchema = accountRowSchema
  .pick({ account: true, block_number: true, timestamp: true, from: true, to: true, value: true })
  .extend({ token: text })

/** Returns the legitimate accounts with more than 30 payments of a token, oldest first. Gas and nonces are invented. */
export async function readTokenWallets(directory: string): Promise<Wallet[]> {
  const phishing = await readPhishing(directory)
  const paid = (await rowsIn(join(directory, 'token_transfers.csv.gz'), transferRowSchema))
    .filter(({ from, account, value }) => from === account && value !== '0' && !phishing.has(account))
    .sort((one, other) => one.block_number - other.block_number)
  const call = { gas: '90000', gasPrice: '1000000000', input: '0x', logs: [] }
  return [...Map.groupBy(paid, ({ account, token }) => `${account} ${token}`).values()]
    .filter((rows) => rows.length > earlierPayments)
    .map((rows) => ({
      token: rows[0]?.token,
      payments: rows.map(({ from, to, value, timestamp, block_number: blockNumber }, nonce) => {
        return { ...call, hash: hashFrom(`${from} ${nonce}`), from, to, value, timestamp, nonce, blockNumber }
      }),
    }))
}

const bridge = '88a69b4e698a4b090df6cf5bd7b2d47325ad30a3'
const bridgeRowSchema = z.object({
  hash: text,
  timestamp: z.coerce.number(),
  blockNumber: z.coerce.number(),
  logs: z.array(z.object({ address: text, topics: z.array(text), data: text })),
})

/** Returns the transfers from and to the Nomad bridge as rows of ethereum-etl, without the fields that the data set made up. */
export async function readBridge(directory: string) {
  const attacks = await rowsIn(join(directory, 'attacks.csv'), z.object({ hash: text }))
  const transactions = await rowsIn(join(directory, 'transactions.jsonl.gz'), bridgeRowSchema)
  const transfers = transactions.flatMap(({ hash, timestamp, blockNumber, logs }) =>
    logs
      .filter(({ topics }) => topics[0] === transferTopics.transfer && topics.some((topic) => topic.endsWith(bridge)))
      .map(({ address, topics: [, from, to], data }, index) => ({
        transaction_hash: hash,
        log_index: index,
        block_number: blockNumber,
        block_timestamp: timestamp,
        token_address: address,
        from_address: `0x${from?.slice(-40)}`,
        to_address: `0x${to?.slice(-40)}`,
        value: `${BigInt(data)}`,
      })),
  )
  return { transfers, thefts: new Set(attacks.map(({ hash }) => hash)) }
}
