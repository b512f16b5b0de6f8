import type { Block } from '@ethereumjs/block'
import type { Common } from '@ethereumjs/common'
import { bigIntMin, bigIntToHex } from '@ethereumjs/util'
import { z } from 'zod'
import { baseFeeAfter } from '../../consensus/header-fields.ts'
import type { Ledger } from '../../ledger/ledger.ts'
import { type MethodContext, receiptsIn, requireBlock } from '../find-block.ts'
import { blockNumberSchema } from '../json/block-id.ts'
import { wrongType } from '../json/json-schema.ts'
import { plainRpcMethod, type RpcMethod, rpcMethod, serverError } from '../server/rpc-method.ts'

/** Number of blocks whose tips are considered; up to twice as many if they contain few transactions. */
const suggestionBlocks = 20
/** Only the lowest tips of a block count, because they were enough to be included. */
const tipsPerBlock = 3
const percentile = 60
/** Lower tips are ignored. */
const minTipWei = 2n
const maxTipWei = 500n * 10n ** 9n
/** Tip on a chain without transactions. */
const defaultTipWei = 10n ** 9n

const suggestions = new WeakMap<Ledger, { readonly head: Block; readonly tipWei: bigint }>()

/** Returns a tip per gas with which a transaction is included soon. The rules are those of go-ethereum. */
export async function suggestTip(ledger: Ledger): Promise<bigint> {
  const { head } = ledger
  const last = suggestions.get(ledger)
  if (last?.head === head) return last.tipWei
  const tips: bigint[] = []
  let number = Number(head.header.number)
  let blocksLeft = Math.min(suggestionBlocks, number)
  for (; blocksLeft > 0; blocksLeft--, number--) {
    const found = lowestTips(ledger, await ledger.blockByNumber(BigInt(number)))
    // A block without transactions repeats the last suggestion.
    if (found.length === 0) found.push(last?.tipWei ?? defaultTipWei)
    if (found.length === 1 && tips.length + blocksLeft < 2 * suggestionBlocks && number > blocksLeft) blocksLeft++
    tips.push(...found)
  }
  const suggested = tips.toSorted(ascending)[Math.floor(((tips.length - 1) * percentile) / 100)]
  const tipWei = bigIntMin(suggested ?? defaultTipWei, maxTipWei)
  suggestions.set(ledger, { head, tipWei })
  return tipWei
}

/** Returns the lowest tips in a block, without those that its producer paid to itself. */
function lowestTips(ledger: Ledger, block: Block | undefined): bigint[] {
  if (block === undefined) return []
  const { header, transactions } = block
  const author = ledger.engine.author(header)
  return transactions
    .filter((transaction) => !ledger.senderOf(transaction).equals(author))
    .map((transaction) => transaction.getEffectivePriorityFee(header.baseFeePerGas ?? 0n))
    .filter((tip) => tip >= minTipWei)
    .toSorted(ascending)
    .slice(0, tipsPerBlock)
}

function ascending(a: bigint, b: bigint): number {
  return a < b ? -1 : a > b ? 1 : 0
}

/** Returns the rules of a block that immediately follows `parent`. */
function nextCommon(ledger: Ledger, { header }: Block): Common {
  const { number, timestamp, difficulty } = header
  return ledger.forks.at({ number: number + 1n, timestamp: timestamp + 1n, difficulty })
}

/** Returns the base fee of the block after `parent`; `undefined` before London. */
function nextBaseFee(ledger: Ledger, parent: Block): bigint | undefined {
  return baseFeeAfter(parent.header, nextCommon(ledger, parent))
}

/** Returns the blob base fee of the block after `parent`; `undefined` before Cancun. */
function nextBlobBaseFee(ledger: Ledger, parent: Block): bigint | undefined {
  const common = nextCommon(ledger, parent)
  return common.isActivatedEIP(4844) ? parent.header.calcNextBlobGasPrice(common) : undefined
}

const maxFeeHistoryBlocks = 1_024n

/**
 * Returns the fees and gas usage of the blocks up to `newest`, and the fees of the block after it. The percentiles are from 0 to
 * 100, in ascending order.
 */
async function feeHistory(
  ledger: Ledger,
  newest: Block,
  query: { blockCount: bigint; rewardPercentiles: readonly number[] },
) {
  const { rewardPercentiles } = query
  const newestNumber = newest.header.number
  const count = bigIntMin(query.blockCount, maxFeeHistoryBlocks, newestNumber + 1n)
  const oldest = newestNumber - count + 1n
  const blocks: Block[] = []
  for (let number = oldest; number < newestNumber; number++) {
    const block = await ledger.blockByNumber(number)
    if (block !== undefined) blocks.push(block)
  }
  blocks.push(newest)
  const rewards: string[][] = []
  if (rewardPercentiles.length > 0)
    for (const block of blocks)
      rewards.push((await tipsAt(ledger, block, rewardPercentiles)).map((tip) => bigIntToHex(tip)))
  const baseFees = [...blocks.map(({ header }) => header.baseFeePerGas ?? 0n), nextBaseFee(ledger, newest) ?? 0n]
  const blobFees = [
    ...blocks.map(({ header }) => (header.excessBlobGas === undefined ? 0n : header.getBlobGasPrice())),
    nextBlobBaseFee(ledger, newest) ?? 0n,
  ]
  return {
    oldestBlock: bigIntToHex(oldest),
    baseFeePerGas: baseFees.map((fee) => bigIntToHex(fee)),
    gasUsedRatio: blocks.map(({ header }) => Number(header.gasUsed) / Number(header.gasLimit)),
    baseFeePerBlobGas: blobFees.map((fee) => bigIntToHex(fee)),
    blobGasUsedRatio: blocks.map(blobGasUsedRatio),
    reward: rewardPercentiles.length > 0 ? rewards : undefined,
  }
}

function blobGasUsedRatio({ header }: Block): number {
  if (header.blobGasUsed === undefined) return 0
  const { maxBlobGasPerBlock } = header.common.getBlobGasSchedule()
  return maxBlobGasPerBlock === 0n ? 0 : Number(header.blobGasUsed) / Number(maxBlobGasPerBlock)
}

/** Returns the tips in a block at percentiles of its gas, sorted by tip. */
async function tipsAt(ledger: Ledger, block: Block, percentiles: readonly number[]): Promise<bigint[]> {
  const baseFee = block.header.baseFeePerGas ?? 0n
  const receipts = (await receiptsIn(ledger, block)) ?? []
  let gasBefore = 0n
  const paid = block.transactions.map((transaction, index) => {
    const cumulative = receipts[index]?.cumulativeBlockGasUsed ?? gasBefore
    const gasUsed = cumulative - gasBefore
    gasBefore = cumulative
    return { tip: transaction.getEffectivePriorityFee(baseFee), gasUsed }
  })
  const byTip = paid.toSorted((a, b) => ascending(a.tip, b.tip))
  return percentiles.map((percentile) => {
    const threshold = (Number(block.header.gasUsed) * percentile) / 100
    let gas = 0
    for (const { tip, gasUsed } of byTip) {
      gas += Number(gasUsed)
      if (gas >= threshold) return tip
    }
    return byTip.at(-1)?.tip ?? 0n
  })
}

const maxPercentiles = 100

/** A hexadecimal or decimal number, as text or JSON, because clients send all of them. */
const countSchema = z
  .union([z.string(), z.number()], {
    error: ({ input }) => (input === undefined ? undefined : integerProblem(input)),
  })
  .transform((input, context): bigint => {
    const text = String(input)
    const count = /^(0[xX][0-9a-fA-F]{1,64}|\d{0,64})$/.test(text) ? BigInt(text) : 2n ** 64n
    if (count < 2n ** 64n) return count
    context.addIssue(integerProblem(text))
    return z.NEVER
  })
  .meta({ title: 'hex-encoded or decimal number' })

const percentilesSchema = z.array(z.number({ error: wrongType('float64') }), { error: wrongType('[]float64') })

/** Creates the methods for fees. */
export function feeMethods(context: MethodContext): RpcMethod[] {
  const { ledger } = context
  const feeOrNull = (fee: bigint | undefined) => (fee === undefined ? null : bigIntToHex(fee))
  return [
    plainRpcMethod('eth_gasPrice', 'A gas price with which a transaction is included soon.', async () =>
      bigIntToHex((await suggestTip(ledger)) + (ledger.head.header.baseFeePerGas ?? 0n)),
    ),
    plainRpcMethod('eth_maxPriorityFeePerGas', 'A tip with which a transaction is included soon.', async () =>
      bigIntToHex(await suggestTip(ledger)),
    ),
    plainRpcMethod('eth_baseFee', 'The base fee of the next block.', () => feeOrNull(nextBaseFee(ledger, ledger.head))),
    plainRpcMethod('eth_blobBaseFee', 'The price of blob gas in the next block.', () =>
      feeOrNull(nextBlobBaseFee(ledger, ledger.head)),
    ),
    rpcMethod(
      'eth_feeHistory',
      'Base fees, gas usage and tips of past blocks.',
      {
        blockCount: countSchema,
        newestBlock: blockNumberSchema,
        rewardPercentiles: percentilesSchema.default([]),
      },
      async ({ blockCount, newestBlock, rewardPercentiles }) => {
        if (blockCount === 0n) return { oldestBlock: '0x0', gasUsedRatio: null }
        checkPercentiles(rewardPercentiles)
        const head = ledger.head.header.number
        if ('number' in newestBlock && newestBlock.number > head)
          throw serverError(`request beyond head block: requested ${newestBlock.number}, head ${head}`)
        const newest = await requireBlock(context, newestBlock)
        return feeHistory(ledger, newest, { blockCount, rewardPercentiles })
      },
    ),
  ]
}

function integerProblem(input: unknown): string {
  const text = typeof input === 'object' ? JSON.stringify(input) : String(input)
  return `invalid hex or decimal integer ${JSON.stringify(text.slice(0, 100))}`
}

function checkPercentiles(percentiles: readonly number[]): void {
  if (percentiles.length > maxPercentiles)
    throw serverError(`invalid reward percentile: over the query limit ${maxPercentiles}`)
  for (const [index, percentile] of percentiles.entries()) {
    if (percentile < 0 || percentile > 100) throw serverError(`invalid reward percentile: ${percentile.toFixed(6)}`)
    const last = percentiles[index - 1] ?? -1
    if (percentile <= last)
      throw serverError(
        `invalid reward percentile: #${index - 1}:${last.toFixed(6)} >= #${index}:${percentile.toFixed(6)}`,
      )
  }
}
