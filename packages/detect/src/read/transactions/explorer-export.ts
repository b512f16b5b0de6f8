type Fields = Readonly<Record<string, unknown>>

const gasOfPayment = 21_000n
/** Explorers do not export gas, so calls get this usual amount. */
const gasOfCall = 100_000n

/** API exports use Value_IN(ETH) and TxnFee(BNB), pages use Amount and Txn Fee. */
const valueName = /^\s*(?:value_(?:in|out)\s*\(.*|amount\s*)$/i
const feeName = /^\s*txn\s?fee(?!.*usd)/i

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
  const problems: string[] = []
  const weiOf = (name: string) => {
    const wei = coinsInWei(String(source[name] ?? 0))
    if (wei === undefined) problems.push(`${name}: ${source[name]} is no clear amount of coins; write it as 1250.5`)
    return wei ?? 0n
  }
  const value = values.reduce((sum, name) => sum + weiOf(name), 0n)
  const isPayment = value > 0n && /^transfer\*?$/i.test(String(under('method') ?? 'Transfer'))
  const gas = isPayment ? gasOfPayment : gasOfCall
  const fields = {
    ...Object.fromEntries(Object.entries(source).filter(([name]) => name !== fee && !values.includes(name))),
    // A contract was created where the recipient is left out.
    to: under('to') ?? null,
    timestamp: under('unixtimestamp') ?? under('datetime (utc)'),
    value: `${value}`,
    gas: `${gas}`,
    gasPrice: `${weiOf(fee) / gas}`,
  }
  return { fields: isPayment ? { ...fields, input: '0x' } : fields, problems }
}

const decimals = 18

const withUnit = /^(.*\d)\s+[^\s\d]\S*$/
const inThousands = /^\d{1,3}(?:,\d{3})+(?:\.\d+)?$/
/** 1.25 or, as spreadsheets in other languages write it, 1,25; either may have an exponent. */
const plainNumber = /^(\d+)(?:[.,](\d+))?(?:e([+-]?\d{1,2}))?$/i

/**
 * Wei of an amount of coins as a page or a spreadsheet shows it: `0.05`, `1,250.5 ETH`, `4.2E-05`.
 *
 * @returns `undefined` for anything else, and where a comma may stand for a point or for thousands.
 */
function coinsInWei(text: string): bigint | undefined {
  const number = withUnit.exec(text.trim())?.[1] ?? text.trim()
  const isPage = number !== text.trim()
  if (/^\d+,\d{3}$/.test(number) && !isPage) return undefined
  const parts = plainNumber.exec(inThousands.test(number) ? number.replaceAll(',', '') : number)
  if (parts === null) return undefined
  const [, whole = '', fraction = '', exponent = '0'] = parts
  const zeros = decimals + Number(exponent) - fraction.length
  const digits = whole + fraction
  // Digits below a wei come from rounding.
  return BigInt(zeros >= 0 ? digits + '0'.repeat(zeros) : digits.slice(0, zeros) || '0')
}
