import { chainOfCoin } from './public-chains.ts'
import { baseUnitsOf } from './written-number.ts'

type Fields = Readonly<Record<string, unknown>>

const gasOfPayment = 21_000n
/** Explorers do not export gas, so calls get this usual amount. */
const gasOfCall = 100_000n

/** API exports use Value_IN(ETH) and TxnFee(BNB), pages use Amount and Txn Fee. */
const valueName = /^\s*(?:value_(?:in|out)\s*\(.*|amount\s*)$/i
const feeName = /^\s*txn\s?fee(?!.*usd)/i
const coinInName = /^\s*value_(?:in|out)\s*\((.+)\)/i
const parentValueName = /^parenttx\w+_value$/i
const withUnit = /^(.*\d)\s+([^\s\d]\S*)$/
/** "Error(1)" and "Error in Internal Txn" mean that only an inner call has failed. */
const failedStatus = /^(error\(0\)|error in main|fail)/i

interface ExplorerExport {
  /** Of a transaction, under the names that other exports have. */
  readonly fields: Fields
  readonly problems: readonly string[]
}

/**
 * Reads a row of a CSV file of Etherscan or a similar explorer, which has amounts in coins, and the fee instead of the
 * gas. Returns `undefined` for other rows.
 */
export function readExplorerExport(source: Fields): ExplorerExport | undefined {
  const names = Object.keys(source)
  const fee = names.find((name) => feeName.test(name))
  const values = names.filter((name) => valueName.test(name))
  if (fee === undefined || values.length === 0) return undefined
  // Spreadsheets change the case of headers and add spaces.
  const under = (header: string) => source[names.find((name) => name.trim().toLowerCase() === header) ?? '']
  const { wei: value, problems } = sumOf(source, values)
  const feeWei = coinsInWei(String(source[fee] ?? 0))
  if (feeWei === undefined) problems.push(unclearAmount(source, fee))
  const isPayment = value > 0n && /^transfer\*?$/i.test(String(under('method') ?? 'Transfer'))
  const gas = isPayment ? gasOfPayment : gasOfCall
  const fields = {
    ...Object.fromEntries(Object.entries(source).filter(([name]) => name !== fee && !values.includes(name))),
    // A contract was created where the recipient is left out.
    to: under('to') ?? null,
    timestamp: under('unixtimestamp') ?? under('datetime (utc)'),
    value: `${value}`,
    gas: `${gas}`,
    gasPrice: `${(feeWei ?? 0n) / gas}`,
    chainId: source.chainId ?? chainOfCoin(explorerCoin(source) ?? ''),
    status: failedStatus.test(String(under('status'))) ? 0 : under('status'),
  }
  return { fields: isPayment ? { ...fields, input: '0x' } : fields, problems }
}

export function isExplorerHeader(names: readonly string[]): boolean {
  return names.some((name) => feeName.test(name)) && names.some((name) => valueName.test(name))
}

/** Returns whether a column holds coins as an explorer writes them. */
export function isExplorerAmount(name: string): boolean {
  return [valueName, feeName, parentValueName].some((form) => form.test(name))
}

/** Says what a column is read as, if only explorers have it. */
export function explorerMeaningOf(name: string): string | undefined {
  if (valueName.test(name)) return 'amount in whole units'
  if (parentValueName.test(name)) return "the transaction's value"
  if (feeName.test(name)) return 'fee'
  return name.trim().toLowerCase() === 'method' ? 'method' : undefined
}

/** Returns the symbol of the coin, from a header such as `Value_IN(POL)` or from an amount such as `400 POL`. */
export function explorerCoin(source: Fields): string | undefined {
  const name = Object.keys(source).find((one) => valueName.test(one))
  if (name === undefined) return undefined
  return (coinInName.exec(name)?.[1] ?? withUnit.exec(String(source[name]))?.[2])?.toUpperCase()
}

interface ExplorerValue {
  readonly wei: bigint
  readonly problems: string[]
}

/** Parses the amount of coins in a row. Returns `undefined` if the table has no such column. */
export function explorerValue(source: Fields): ExplorerValue | undefined {
  const names = Object.keys(source).filter((name) => valueName.test(name))
  return names.length === 0 ? undefined : sumOf(source, names)
}

/** Returns the value of the transaction that an internal transfer belongs to, or 0 if the row lacks it. */
export function parentValueWei(source: Fields): bigint {
  const name = Object.keys(source).find((one) => parentValueName.test(one))
  return name === undefined ? 0n : (coinsInWei(String(source[name])) ?? 0n)
}

/** Adds the incoming and the outgoing amount. One may be empty only if the other shows the direction. */
function sumOf(source: Fields, names: readonly string[]): ExplorerValue {
  const empty = names.filter((name) => (source[name] ?? '') === '')
  const problems: string[] = []
  let wei = 0n
  for (const name of names.filter((one) => !empty.includes(one))) {
    const amount = coinsInWei(String(source[name]))
    if (amount === undefined) problems.push(unclearAmount(source, name))
    else wei += amount
  }
  if (wei === 0n && empty.length > 0) problems.push(`${empty[0]}: missing; an empty amount does not count as 0`)
  return { wei, problems }
}

function unclearAmount(source: Fields, name: string): string {
  return `${name}: ${source[name]} is no clear amount of coins; write it as 1250.5, or pass --decimal-mark to a scan`
}

/** Converts coins to wei. A spreadsheet leaves a cell with a unit alone, so the comma of `1,250 ETH` groups thousands. */
function coinsInWei(text: string): bigint | undefined {
  const number = withUnit.exec(text.trim())?.[1]
  return baseUnitsOf(number ?? text.trim(), { decimals: 18, isCommaGrouping: number !== undefined })
}
