import { explorerMeaningOf, explorerValue, parentValueWei } from '../transactions/explorer-export.ts'
import { addressSchema, dataSchema } from '../transactions/hex.ts'
import { chainText, zeroAddress } from '../transactions/public-chains.ts'
import { quantitySchema } from '../transactions/quantity.ts'
import { transferTopics } from '../transactions/transfer-topics.ts'
import type { Cells } from './cells.ts'
import { type ExportContext, isCoinAlias } from './export-context.ts'
import { refuseHiddenToken, tokenStandard } from './hidden-tokens.ts'
import { type AmountOptions, parseAmount } from './parse-amount.ts'
import { optionalAddress, parseCell, quoted, RowProblem } from './parse-cells.ts'
import { hasFailed } from './parse-status.ts'
import type { CoinTransferRow, Detail, TokenTransferRow } from './row.ts'

/** These calls only show the value of the call that they are part of. */
const withoutPayment = /^(delegate_?call|call_?code|static_?call)$/i
const skippedNfts = 'transfers of NFTs were skipped, because the export does not identify them'
const maxWord = 2n ** 256n - 1n

/** Returns whether a table lists the calls or payments inside transactions, which are all in the coin. */
export function isTraceTable(cells: Cells): boolean {
  return cells.has('tracePath', 'internal', 'transferIndex') && !cells.has('token', 'asset', 'logIndex')
}

/**
 * Parses a transfer of tokens or coins, or a call of a trace. Returns `undefined` for a token transfer that has failed,
 * or that the row does not describe well enough.
 *
 * @throws RowProblem
 */
export function parseTransfer(
  cells: Cells,
  detail: Detail,
  options: AmountOptions,
): TokenTransferRow | CoinTransferRow | undefined {
  const asset = isTraceTable(cells) ? zeroAddress : parseAsset(cells, options.context)
  if (asset === zeroAddress) return parseCoinTransfer(cells, detail, options)
  if (asset === undefined || hasFailed(cells, detail.origin, options.context)) return undefined
  if (cells.layout.exporter?.omitsNftAmounts && cells.get('baseAmount') === undefined) {
    options.context.note(skippedNfts)
    return undefined
  }
  const from = parseCell(cells, 'from', addressSchema)
  const to = parseCell(cells, 'to', addressSchema)
  const topics = [transferTopics.transfer, wordOf(BigInt(from)), wordOf(BigInt(to))]
  const isFungible = cells.get('tokenId') === undefined
  if (!isFungible) topics.push(wordOf(parseCell(cells, 'tokenId', quantitySchema)))
  const data = isFungible ? wordOf(parseAmount(cells, asset, options)) : '0x'
  // With the spread first, V8 gives each row a hidden class of its own, which takes more memory than the row.
  return { kind: 'token-transfer', log: { address: asset, topics, data }, ...detail }
}

function parseCoinTransfer(cells: Cells, detail: Detail, options: AmountOptions): CoinTransferRow {
  const isTrace = isTraceTable(cells)
  const from = parseCell(cells, 'from', addressSchema)
  const to = isTrace
    ? (optionalAddress(cells, 'to') ?? optionalAddress(cells, 'contract'))
    : parseCell(cells, 'to', addressSchema)
  const callType = String(cells.get('callType') ?? 'create')
  const valueWei = withoutPayment.test(callType) ? 0n : parseCoins(cells, options)
  const tracePath =
    isTrace && cells.has('tracePath') ? (String(cells.get('tracePath')).match(/\d+/g) ?? []).join() : undefined
  const isCreation = cells.has('callType') && callType.startsWith('create')
  const call =
    tracePath === ''
      ? { from, to: isCreation ? null : to, valueWei, input: dataSchema.safeParse(cells.get('input')).data }
      : detail.call && { ...detail.call, valueWei: parentValueWei(cells.fields) }
  const isInternal = tracePath === undefined ? cells.has('internal') : tracePath !== ''
  // Other tables of transfers name their asset.
  if (isTrace && valueWei > 0n) refuseHiddenToken(cells, options.context, { isWhole: true })
  return {
    kind: 'coin-transfer',
    ...detail,
    from,
    to,
    valueWei,
    call,
    tracePath,
    isInternal,
    isFailed: hasFailed(cells, detail.origin, options.context),
  }
}

function parseCoins(cells: Cells, options: AmountOptions): bigint {
  const value = cells.has('explorerTime') && isTraceTable(cells) ? explorerValue(cells.fields) : undefined
  if (value === undefined) return parseAmount(cells, zeroAddress, options)
  if (value.problems.length > 0) throw new RowProblem(value.problems.join('; '))
  for (const name of cells.layout.unmapped) {
    const meaning = explorerMeaningOf(name)
    if (meaning !== undefined) cells.layout.readAs.set(name, meaning)
  }
  return value.wei
}

/**
 * Returns the address of the asset. An address takes precedence over a symbol, which any token can claim.
 * Returns `undefined` for a row that is marked as a token, but has only an unknown symbol: wallets are full of such spam.
 */
function parseAsset(cells: Cells, context: ExportContext): string | undefined {
  const standard = String(cells.get('tokenStandard'))
  if (isCoinAlias(standard)) return zeroAddress
  const column = (['token', 'contract', 'asset'] as const).find((one) => cells.get(one) !== undefined)
  const text = String((column && cells.get(column)) ?? '')
  if (tokenStandard.test(standard) && cells.has('asset') && !/^0x[0-9a-f]{40}$/i.test(text)) {
    const isNft = /721|1155/.test(standard)
    if (isNft) context.note(skippedNfts)
    else if (!context.isKnownToken(text))
      context.note(
        `transfers of tokens with an unknown symbol were skipped, such as ${quoted(text)}; pass --chain, or add the token to \`assets\` of the detector`,
        { topic: 'unknown symbol', isIncomplete: true },
      )
    if (isNft || !context.isKnownToken(text)) return undefined
  }
  if (column === undefined)
    throw new RowProblem(
      'asset: missing',
      'Give each row the address of its token or the symbol of the coin, in a column named asset. If all amounts are coins, read their column as value.',
    )
  if (isCoinAlias(text)) return zeroAddress
  if (column !== 'asset' || text.startsWith('0x')) return parseCell(cells, column, addressSchema)
  const known = context.assetNamed(text)
  if (known === undefined)
    throw new RowProblem(
      `${cells.names.asset}: ${quoted(text)} is not a known asset of ${chainText(context.chainId ?? 1)}`,
      'Write the address of the token, pass --chain, or add the token to `assets` of the detector.',
    )
  if (known.address !== zeroAddress) context.note(`the symbol ${known.name} is read as the token ${known.address}`)
  return known.address
}

/** Encodes a number as a word of a log. Spam tokens with assumed decimals can exceed one, so it is capped. */
function wordOf(value: bigint): string {
  // Unlike a concatenation, `join` returns a flat string, which does not keep its parts in memory.
  return ['0x', (value < maxWord ? value : maxWord).toString(16).padStart(64, '0')].join('')
}
