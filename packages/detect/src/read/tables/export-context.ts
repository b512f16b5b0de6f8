import { CodedError } from '@windlass/errors/coded-error'
import { explorerCoin } from '../transactions/explorer-export.ts'
import { comparable } from '../transactions/known-fields.ts'
import {
  chainOfCoin,
  chainText,
  chainWithId,
  commonAssets,
  ethereum,
  findChainId,
  publicChains,
  unknownChain,
  zeroAddress,
} from '../transactions/public-chains.ts'
import type { DecimalMark } from '../transactions/written-number.ts'
import type { DateOrder } from '../transactions/written-time.ts'
import { Cells } from './cells.ts'
import { type ColumnMapping, withNestedColumns } from './column-mapping.ts'
import type { Fields } from './columns.ts'
import { quoted, RowProblem } from './parse-cells.ts'
import { TableLayout } from './table-layout.ts'

const maxCachedLayouts = 100
/** Exports write these for the coin of any chain. ERC-7528 gives it the address of forty e's. */
const coinAlias = /^(native|coin|0x0{40}|0xe{40})$/i
const notToken = /^(ETH|ETHER|ETHEREUM|G?WEI|USD|EUR|GBP|CHF|JPY)$/i
const addressOrTicker = /^(0x[0-9a-fA-F]{40}|[a-z\d]{0,4}[A-Z]{2,}[A-Za-z\d.]{0,4})$/
const quotingHint =
  'Put quotes around a value that contains the separator, as in "400,000.50", and double a quote within them. If the file was cut off, export it again.'

interface Asset {
  /** Address zero stands for the coin. */
  readonly address: string
  readonly name: string
  readonly decimals: number
}

/** What a user can say about an export that does not say it itself. */
export interface ExportOptions {
  readonly chainId?: number | undefined
  /** The unit of amounts whose column names none: whole coins and tokens, or base units such as wei. */
  readonly unit?: 'whole' | 'base' | undefined
  readonly columns?: ColumnMapping | undefined
  /** Whether dates such as 03/04/2025 begin with the day, if their column does not show it. */
  readonly dateOrder?: DateOrder | undefined
  /** The mark before the decimals of amounts such as 1,250, if their column does not show it. */
  readonly decimalMark?: DecimalMark | undefined
  /** Tokens besides the common ones of the chain. */
  readonly assets?: readonly Asset[] | undefined
  /** Receives each assumption and omission once. `isIncomplete` is true if transfers were left out. */
  readonly onNote?: ((text: string, isIncomplete: boolean) => void) | undefined
  /** If present, a damaged row is skipped, not refused. The callback gets a sentence about it. */
  readonly onDamagedRow?: ((text: string) => void) | undefined
}

/** Tracks the chain and the assets that the tables of one export share, and reports assumptions about them. */
export class ExportContext {
  /** The chain of rows that name none: that of the options, or else the first that a row names. */
  chainId: number | undefined
  hasSkippedRows = false
  /** The first note about rows that were left out. */
  firstOmission: string | undefined
  /** Whether some table lists transactions together with their status. */
  hasStatus = false
  /** A receipt can show a failure only if a table of transactions has the call that it belongs to. */
  readonly seenTables = { transactions: false, receiptsWithStatus: false }
  readonly unit: ExportOptions['unit']
  readonly columns: ExportOptions['columns']
  readonly dateOrder: ExportOptions['dateOrder']
  readonly decimalMark: ExportOptions['decimalMark']
  readonly #options: ExportOptions
  readonly #layouts = new Map<string, TableLayout>()
  /** The first chain in each column that names one. */
  readonly #firstChains = new Map<string, { readonly chain: string; readonly cell: string }>()
  readonly #notedTopics = new Set<string>()
  /** The assets by their symbols and by their addresses, in lower case. */
  readonly #assetsByText = new Map<string, Asset>()
  /** Once a symbol was resolved, a later one must not change the chain that it was resolved for. */
  #hasResolvedSymbol = false

  constructor(options: ExportOptions) {
    this.#options = options
    this.unit = options.unit
    this.columns = options.columns
    this.dateOrder = options.dateOrder
    this.decimalMark = options.decimalMark
    this.#useChain(options.chainId)
  }

  /** Returns the cells of a record. Records with the same keys share a layout. */
  cellsOf(fields: Fields): Cells {
    const record = this.columns ? withNestedColumns(fields, this.columns) : fields
    const header = Object.keys(record)
    const key = header.join()
    const layout = this.#layouts.get(key) ?? new TableLayout(header, this.columns)
    if (this.#layouts.size < maxCachedLayouts) this.#layouts.set(key, layout)
    return new Cells(record, layout)
  }

  /** Reports the mapped columns that no table has, because the user may have misspelt them. */
  noteUnusedMappings(): void {
    const names = new Set(this.#layouts.values().flatMap(({ header }) => header.map(comparable)))
    for (const name of Object.keys(this.columns ?? {}))
      if (!names.has(comparable(name)))
        this.note(`no table has the column ${quoted(name)} that --column names`, { isIncomplete: true })
  }

  /** Reports the first note of a topic. */
  note(text: string, { topic = text, isIncomplete = false } = {}): void {
    if (!this.#notedTopics.has(topic)) this.#options.onNote?.(text, isIncomplete)
    this.#notedTopics.add(topic)
    if (isIncomplete) this.firstOmission ??= text
  }

  /** Reports a damaged row that its reader leaves out. @throws CodedError `DETECT_BLOCK_INVALID` unless such rows may be skipped. */
  rejectRow(origin: string, problem: string, hint = quotingHint): void {
    const { onDamagedRow } = this.#options
    if (onDamagedRow === undefined)
      throw new CodedError('DETECT_BLOCK_INVALID', `${origin} ${problem}`, { hint, details: { origin } })
    const text = `damaged rows were skipped; the first is ${origin}, which ${problem}`
    this.note(text, { topic: 'damaged rows', isIncomplete: true })
    onDamagedRow(text)
  }

  /** Learns the chain from a column or from the coin of an explorer. @throws RowProblem if they contradict it. */
  observe(cells: Cells): void {
    this.observeChain(findChainId(cells.get('chain')))
    this.#observeChainName(cells, 'chain')
    this.#observeChainName(cells, 'network')
    const coin = cells.has('explorerTime') ? explorerCoin(cells.fields) : undefined
    if (coin === undefined || this.assetNamed(coin)?.address === zeroAddress) return
    throw new RowProblem(
      `its amounts are in ${quoted(coin)}, which is not known as the coin of ${chainText(this.chainId ?? 1)}`,
      'Scan each chain on its own. For another coin, add its name and price to `assets` of the detector, with address zero.',
    )
  }

  observeChain(chainId: number | undefined): void {
    if (chainId === undefined || chainId === this.chainId) return
    if (this.#options.chainId !== undefined)
      throw new RowProblem(
        `it belongs to ${chainText(chainId)}, not ${chainText(this.#options.chainId)}`,
        'Correct --chain. If the export has several chains, split it into one for each.',
      )
    if (this.chainId === undefined) this.#useChain(chainId)
    else this.#noteMixedChains(chainText(this.chainId), chainText(chainId))
  }

  /** Compares the names of chains within their column, so that unknown chains count too. */
  #observeChainName(cells: Cells, column: 'chain' | 'network'): void {
    const [name, cell] = [cells.names[column], cells.peek(column)]
    // Transactions from before EIP-155 have the chain ID 0.
    if (name === undefined || typeof cell !== 'string' || Number(cell) === 0) return
    const chain = String(findChainId(cell) ?? cell.toLowerCase())
    const first = this.#firstChains.get(name)
    if (first === undefined) this.#firstChains.set(name, { chain, cell })
    else if (first.chain !== chain) this.#noteMixedChains(quoted(first.cell), quoted(cell))
  }

  #noteMixedChains(one: string, other: string): void {
    this.note(
      `the export mixes ${one} and ${other}, whose balances and symbols are not kept apart, so alerts may be missing or wrong; split it into one export for each chain`,
      { topic: 'several chains', isIncomplete: true },
    )
  }

  assetAt(address: string): Asset | undefined {
    return this.#assetsByText.get(address)
  }

  /** Returns whether a text is the symbol or the address of a known token. */
  isKnownToken(text: string): boolean {
    return (this.#assetsByText.get(text.toLowerCase())?.address ?? zeroAddress) !== zeroAddress
  }

  /** Returns whether a text in a column of unknown meaning looks like the symbol or the address of a token. */
  looksLikeToken(text: string): boolean {
    return this.isKnownToken(text) || (addressOrTicker.test(text) && this.mayBeToken(text))
  }

  /** Returns whether the name of an asset is neither that of the coin nor that of a national currency. */
  mayBeToken(text: string): boolean {
    if (this.#assetsByText.has(text.toLowerCase())) return this.isKnownToken(text)
    const coinChainId = chainOfCoin(text.toUpperCase())
    if (coinChainId !== undefined) return this.chainId !== undefined && this.chainId !== coinChainId
    return !isCoinAlias(text) && !notToken.test(text)
  }

  /** Finds an asset by its symbol. The coin of another chain selects that chain, unless one is known already. */
  assetNamed(symbol: string): Asset | undefined {
    const name = symbol.toUpperCase()
    const known = this.#assetsByText.get(symbol.toLowerCase())
    const chainId = chainOfCoin(name)
    this.#hasResolvedSymbol ||= known !== undefined
    if (known !== undefined || chainId === undefined) return known
    if (this.chainId === undefined && !this.#hasResolvedSymbol) this.#useChain(chainId)
    return this.chainId === chainId ? this.assetAt(zeroAddress) : undefined
  }

  /** Reports if the chain is not named, or has no prices. */
  noteAssumedChain(): void {
    if (publicChains.has(this.chainId ?? 0) || this.#options.assets?.some(({ address }) => address === zeroAddress))
      return
    if (this.chainId === undefined)
      this.note(
        'the export names no chain, so the coin, tokens and prices of Ethereum are assumed; --chain selects another',
      )
    else if (chainWithId(this.chainId) === unknownChain)
      this.note(`the coin of ${chainText(this.chainId)} is unknown, so it has no price; \`assets\` changes that`)
  }

  #useChain(chainId: number | undefined): void {
    const own = this.#options.assets?.map((asset) => ({ ...asset, address: asset.address.toLowerCase() })) ?? []
    this.chainId = chainId
    this.#assetsByText.clear()
    // Earlier assets take precedence.
    for (const asset of [...own, ...commonAssets(publicChains.get(chainId ?? 0) ?? ethereum)].reverse())
      this.#assetsByText.set(asset.address, asset).set(asset.name.toLowerCase(), asset)
  }
}

/** Returns whether a text stands for the coin, whatever the chain. */
export function isCoinAlias(text: string): boolean {
  return coinAlias.test(text)
}
