import { namesOf, statusNames } from '../transactions/field-names.ts'
import { comparable, meaningOf } from '../transactions/known-fields.ts'

export type Fields = Readonly<Record<string, unknown>>

/** The names that exporters give each column, normalised by {@link comparable}. Earlier names take precedence. */
const columnNames = {
  hash: namesOf('hash'),
  height: namesOf('blockNumber'),
  time: namesOf('timestamp'),
  chain: ['chainid', 'blockchain', 'chain'],
  /** This only shows whether an export mixes chains, because a name such as `mainnet` selects none. */
  network: ['network', 'networkname', 'chainname'],
  transactionIndex: ['transactionindex', 'txindex', 'evttxindex'],
  logIndex: ['logindex', 'evtindex', 'eventindex'],
  transferIndex: ['transferindex'],
  /** Dune numbers both transactions and logs under this name. */
  index: ['index'],
  from: namesOf('from'),
  to: namesOf('to'),
  caller: ['txfrom', 'evttxfrom', 'parenttxfrom'],
  callee: ['parenttxto', 'evttxto', 'txto'],
  token: ['tokenaddress', 'tokencontractaddress', 'erc20', 'erc721'],
  contract: ['contractaddress', 'address', 'resultaddress'],
  asset: ['asset', 'tokensymbol', 'symbol', 'currency', 'token'],
  tokenId: ['tokenid', 'tokenidstring'],
  tokenStandard: ['tokenstandard'],
  decimals: ['tokendecimal', 'tokendecimals', 'decimals'],
  baseAmount: ['amountraw', 'rawamount', ...namesOf('value')],
  wholeAmount: ['tokenvalue'],
  value: ['value', 'quantity'],
  amount: ['amount'],
  /** Only the CSV downloads of explorers have these names. */
  explorerTime: ['unixtimestamp', 'datetime(utc)'],
  gas: namesOf('gas'),
  ofTransaction: ['nonce', 'gasprice', 'maxfeepergas'],
  input: namesOf('input'),
  status: statusNames.own,
  receiptStatus: statusNames.ofReceipt,
  error: ['error', 'errcode'],
  isError: ['iserror'],
  tracePath: ['traceaddress'],
  internal: ['traceid', 'parenttxfrom', 'parenttransactionhash'],
  callType: ['calltype', 'actioncalltype', 'type'],
  topics: ['topics'],
  topic0: ['topic0'],
  topic1: ['topic1'],
  topic2: ['topic2'],
  topic3: ['topic3'],
  ofReceipt: ['cumulativegasused'],
  ofHeader: ['parenthash', 'miner', 'author'],
  ofOtherTable: ['bytecode', 'initcode', 'totalsupply'],
} as const

export type Column = keyof typeof columnNames

const knownNames: ReadonlySet<string> = new Set(Object.values(columnNames).flat())

export function isKnownColumn(name: string): boolean {
  return meaningOf(name).kind === 'field' || knownNames.has(comparable(name))
}

/** The columns that may hold the amount, the most exact first. */
export const amountColumns = ['baseAmount', 'wholeAmount', 'value', 'amount'] as const

/** How reports name a column, if not by its key. */
export const columnLabels: Readonly<Partial<Record<Column, string>>> = {
  height: 'block number',
  transactionIndex: 'transaction index',
  logIndex: 'log index',
  transferIndex: 'transfer index',
  caller: "the transaction's sender",
  callee: "the transaction's recipient",
  token: 'token address',
  contract: 'contract address',
  tokenId: 'token ID',
  tokenStandard: 'token standard',
  baseAmount: 'amount',
  wholeAmount: 'amount',
  isError: 'error',
  tracePath: 'trace address',
  callType: 'call type',
}

/** The name that each known column has in one table. */
export type ColumnNames = Readonly<Partial<Record<Column, string>>>

/** Finds the known columns of a table, given the name that each of its columns stands for. */
export function findColumns(knownAs: ReadonlyMap<string, string>): ColumnNames {
  const byName = new Map(knownAs.entries().map(([name, known]) => [comparable(known), name]))
  return Object.fromEntries(
    Object.entries(columnNames)
      .map(([column, names]) => [column, names.map((name) => byName.get(name)).find(Boolean)])
      .filter(([, name]) => name !== undefined),
  )
}

const missingValue = /^(|-|nan|nat|#?n\/a|undefined|\\n|[<([]?(na|nil|null|none)[>)\]]?)$/i

/** Returns whether a text is how pandas, R, Go, spreadsheets or databases write an empty cell. */
export function isMissingValue(text: string): boolean {
  return missingValue.test(text)
}
