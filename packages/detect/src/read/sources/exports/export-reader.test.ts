import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { hashOf } from '../../../../testing/rpc-blocks.ts'
import { coin, shop, token, transferLog, wallet } from '../../../../testing/small-chain.ts'
import { temporaryDirectory } from '../../../../testing/temporary-directory.ts'
import type { ExportOptions } from '../../tables/export-context.ts'
import { BlockFiles } from '../block-files.ts'

const fixtures = join(import.meta.dirname, '../../../../fixtures/exports')
const usdc = '0xa0b86991c6218b36c1d19d4a2e9eb0ce3606eb48'
const vault = '0x5fbdb2315678afecb367f032d93f642f64180aa3'
const exploit = '0x700b6a60ce7eaaea56f065753d8dcb9653dbad35'
const thief = '0xa0ee7a142d267c1f36714e4a8f75612f20a79720'
const theftLogs = [transferLog(usdc, vault, exploit, 2e12), transferLog(usdc, exploit, thief, 2e12)]

async function readPath(path: string, options: ExportOptions = {}) {
  const notes: string[] = []
  const onNote = (text: string, isIncomplete: boolean) => notes.push(isIncomplete ? `incomplete: ${text}` : text)
  const source = new BlockFiles({ ...options, path, name: 'export', reportsColumns: true, onNote })
  const blocks = await Array.fromAsync(source.blocks({ signal: new AbortController().signal }))
  return { transactions: blocks.flatMap(({ block }) => block.transactions), notes: notes.join('\n') }
}

/** Reads a folder whose file names say nothing about their content. */
async function read(contents: readonly (string | Buffer)[], options?: ExportOptions) {
  await using directory = await temporaryDirectory()
  for (const [index, content] of contents.entries()) await writeFile(join(directory.path, `${index}.csv`), content)
  return await readPath(directory.path, options)
}

async function readFixtures(...names: string[]) {
  return read(await Promise.all(names.map((name) => readFile(join(fixtures, name)))))
}

function csv(...rows: object[]): string {
  return [Object.keys(rows[0] ?? {}), ...rows.map(Object.values)].map((cells) => `"${cells.join('","')}"`).join('\n')
}

test.each(['cryo', 'ethereum-etl', 'ethereum-etl-stream.json.gz'])('joins all tables of %s', async (name) => {
  const { transactions } = await readPath(join(fixtures, name))
  expect(transactions.slice(15)).toMatchObject([
    { valueWei: 50n * coin, internalTransfers: [] },
    { isFailed: true },
    { isFailed: undefined, internalTransfers: [] },
    { to: null },
    { from: thief, timestampSeconds: 1_735_012_000n, logs: theftLogs },
    { internalTransfers: [{ from: vault, value: 250n * coin }] },
  ])
})

test.each(['cryo/erc20_transfers.parquet', 'cryo/logs.parquet', 'ethereum-etl/token_transfers.csv.gz'])(
  '%s needs only the times of its blocks',
  async (name) => {
    await expect(readFixtures(name)).rejects.toThrow('no row has a time')
    const { transactions } = await readFixtures(name, 'cryo/blocks.parquet')
    expect(transactions.at(-1)).toMatchObject({ blockNumber: 20n, chainId: 1, isSenderAssumed: true, logs: theftLogs })
  },
)

test('receipts show which transactions failed', async () => {
  const { transactions } = await readFixtures('ethereum-etl/receipts.csv.gz', 'ethereum-etl/transactions.csv.gz')
  expect(transactions.filter(({ isFailed }) => isFailed)).toMatchObject([{ blockNumber: 17n }])
})

test.each(['traces', 'native_transfers'])("cryo's %s count the value of a transaction once", async (name) => {
  const { transactions } = await readFixtures(`cryo/${name}.parquet`, 'cryo/blocks.parquet')
  expect(transactions[15]).toMatchObject({ to: vault, valueWei: 50n * coin, internalTransfers: [] })
  expect(transactions[20]).toMatchObject({ valueWei: 0n, internalTransfers: [{ value: 250n * coin }] })
})

const hash = hashOf('transfer')
const time = '2024-12-24 00:26:40'
const plain = { hash, time, sender: wallet, recipient: shop }
const explorer = { 'Transaction Hash': hash, Blockno: 7, UnixTimestamp: 1_735_000_000, From: wallet, To: shop }
const api = { hash, blockNumber: 7, timeStamp: 1_735_000_000, from: wallet, to: shop, gas: 50_000 }
const dune = { block_time: `${time}.000 UTC`, block_number: 7, tx_hash: hash, contract_address: usdc, tx_from: wallet }
const bigQuery = { transaction_hash: hash, block_number: 7, block_timestamp: `${time} UTC`, log_index: 0 }
const log = transferLog(usdc, wallet, shop, 4e11)
const [topic0, topic1, topic2] = log.topics
const coins = (symbol: string, out: string) => ({
  ...explorer,
  [`Value_IN(${symbol})`]: 0,
  [`Value_OUT(${symbol})`]: out,
})
const payment = (symbol: string, out: string) => ({ ...coins(symbol, out), [`TxnFee(${symbol})`]: 0.1 })

test.each<[string, object, ExportOptions?]>([
  ['a symbol', { ...plain, asset: 'usdc', token_value: 400_000 }],
  ['a row with gas', { ...plain, asset: usdc, amount: 400_000, gas: 1, gas_price: 1, nonce: 1 }, { unit: 'whole' }],
  ['whole tokens by option', { ...plain, asset: usdc, amount: 400_000 }, { unit: 'whole' }],
  ['base units by option', { ...plain, asset: usdc, amount: 4e11 }, { unit: 'base' }],
  ["Etherscan's CSV", { ...explorer, TokenValue: '400,000', ContractAddress: usdc, TokenSymbol: 'ETH' }],
  ["Etherscan's API", { ...api, nonce: 1, input: 'deprecated', contractAddress: usdc, tokenDecimal: 6, value: 4e11 }],
  ["Dune's transfers", { ...dune, from: wallet, to: shop, symbol: 'USDC', amount: 4e5, amount_raw: 4e11 }],
  ["Dune's logs", { ...dune, topic0, topic1, topic2, topic3: '', data: log.data }],
  ["BigQuery's transfers", { ...bigQuery, token_address: usdc, from_address: wallet, to_address: shop, value: 4e11 }],
  ["BigQuery's logs", { ...bigQuery, ...log }],
])('reads a token transfer from %s', async (_, row, options) => {
  for (const content of [csv(row), JSON.stringify({ result: [row] })])
    expect((await read([content], options)).transactions).toMatchObject([
      { hash, from: wallet, valueWei: 0n, timestampSeconds: 1_735_000_000n, logs: [log] },
    ])
})

const internal = { valueWei: 0n, internalTransfers: [{ from: wallet, to: shop, value: 400n * coin }] }
const fantom = { assets: [{ address: `0x${'0'.repeat(40)}`, name: 'FTM', decimals: 18 }] }

test.each<[string, object, object, ExportOptions?]>([
  ['no gas', { ...plain, value: 400n * coin }, { valueWei: 400n * coin, gas: 0n }],
  [
    'metadata of a pipeline',
    { ...api, gasPrice: 1, value: 5, traceId: 'a', topics: 'b' },
    { valueWei: 5n, gas: 50_000n },
  ],
  ['whole coins', { ...plain, value: 400 }, { valueWei: 400n * coin, chainId: 56 }, { unit: 'whole', chainId: 56 }],
  ['a symbol', { ...plain, asset: 'BNB', token_value: 400 }, { valueWei: 400n * coin, chainId: 56 }],
  ['the coin in the header', payment('POL', '400'), { valueWei: 400n * coin, chainId: 137 }],
  ['a coin of the settings', payment('FTM', '400'), { valueWei: 400n * coin }, fantom],
  ['a failure', { ...payment('ETH', '400'), Status: 'Error(0)' }, { isFailed: true }],
  [
    'a parent transaction',
    { ...coins('ETH', '400'), ParentTxFrom: thief, ParentTxTo: wallet, Status: 0 },
    { ...internal, from: thief },
  ],
  ['a trace ID', { ...api, traceId: '0_1', isError: 0, value: 400n * coin }, internal],
])('reads a payment with %s', async (_, row, transaction, options) => {
  expect((await read([csv(row)], options)).transactions).toMatchObject([transaction])
})

test.each<[string, object, ExportOptions?]>([
  ['amount: its unit is unknown', { ...plain, asset: usdc, amount: 400 }],
  ['token_value: missing', { ...plain, asset: usdc, token_value: '' }],
  ['value: missing', { ...plain, value: 'NaN' }],
  ['Value_OUT(ETH): missing', payment('ETH', 'n/a')],
  ['"1,250" is not a clear amount', { ...plain, asset: usdc, token_value: '1,250' }],
  ['"0.5" is not an exact number of base units', { ...plain, value: 0.5 }],
  ['asset: missing', { ...plain, asset: '', token_value: 1 }],
  ['"GOLD" is not a known asset', { ...plain, asset: 'GOLD', token_value: 1 }],
  ['its amounts are in "FTM"', payment('FTM', '400')],
  ['not known as the coin of Base', payment('POL', '400'), { chainId: 8453 }],
  ['not known as the coin of Polygon', payment('ETH', '400'), { chainId: 137 }],
  ['it belongs to Base', { ...bigQuery, ...log, chain_id: 8453 }, { chainId: 1 }],
  ['it belongs to Polygon', { ...plain, value: 1, blockchain: 'polygon' }, { chainId: 1 }],
])('refuses a row with: %s', async (problem, row, options) => {
  const reading = read([csv(row)], options)
  await expect(reading).rejects.toThrow('0.csv, line 2')
  await expect(reading).rejects.toThrow(problem)
})

test.each([
  ['prices of Ethereum are assumed', { ...plain, value: 1 }],
  ['value is read as base units', { ...plain, value: 1 }],
  ['assumed to have 18 decimals', { ...plain, asset: token, token_value: 1 }],
  ['known as USDC with 6', { ...api, contractAddress: usdc, tokenDecimal: 18, value: coin }],
])('notes its assumption: %s', async (note, row) => {
  expect((await read([csv(row)])).notes).toContain(note)
})

test('a log takes the time of its transaction if its own is unreadable', async () => {
  const tables = [csv({ ...api, value: 0 }), csv({ ...bigQuery, ...log, block_timestamp: '12/24/24' })]
  expect((await read(tables)).transactions).toMatchObject([{ logs: [log] }])
})

test('overlapping exports count once, and equal transfers within one export count each', async () => {
  const row = { ...explorer, TokenValue: 400_000, ContractAddress: usdc }
  expect((await read([csv(row, row), csv(row)])).transactions).toMatchObject([{ logs: [log, log] }])
})

test('transfers without a block are joined by hash, and the rest makes the result incomplete', async () => {
  const row = { ...plain, asset: usdc, amount_raw: 4e11 }
  const { transactions, notes } = await read([csv({ ...api, value: 0 }), csv(row, { ...row, hash: hashOf('other') })])
  expect(transactions).toMatchObject([{ gas: 50_000n, logs: [log] }])
  expect(notes).toMatch(/incomplete: .*1\.csv, line 3/)
})

const ledger = {
  Ref: hash,
  Booked: time,
  Payer: wallet,
  Payee: shop,
  Sum: 400_000,
  Ticker: 'USDC',
  value: 7,
  Desk: 'a',
}
const columns = { Ref: 'hash', booked: 'time', Payer: 'from', Payee: 'to', Sum: 'token_value', Ticker: 'asset' }

test('reads mapped columns instead of those with a known name, and says which it took for what', async () => {
  const { transactions, notes } = await read([csv(ledger)], { columns: { ...columns, Dsek: 'ignore' } })
  expect(transactions).toMatchObject([{ hash, valueWei: 0n, logs: [log] }])
  expect(notes).toContain(
    '0.csv was read as transfers, with the columns: Ref as hash, Booked as time, Payer as from, Payee as to, Sum as amount in whole units, Ticker as asset; ignored: value, Desk',
  )
  expect(notes).toContain('incomplete: no table has the column "Dsek"')
  await expect(read([csv({ ...ledger, Sum: '' })], { columns })).rejects.toThrow('Sum: missing')
})

test.each([
  ['Ticker', 'PEPE'],
  ['Asset Address', token],
  ['What', 'usdc'],
  ['Category', 'ERC-20'],
])('refuses to read coins while the ignored column %s says %s', async (name, cell) => {
  const table = csv({ ...plain, nonce: 1, value: 400, [name]: cell })
  await expect(read([table])).rejects.toThrow(`the column "${name}" says "${cell}"`)
  expect((await read([table], { columns: { [name]: 'ignore' } })).transactions).toMatchObject([{ valueWei: 400n }])
})

test.each([{ Ticker: 'ETH' }, { 'Fee Currency': 'USDC' }, { 'To Name': 'WETH' }, { 'Reporting Currency': 'EUR' }])(
  'reads coins beside %o',
  async (extra) => {
    expect((await read([csv({ ...plain, value: 400, ...extra })])).transactions).toMatchObject([{ valueWei: 400n }])
  },
)

test.each([
  { asset: 'native' },
  { currency: 'ETH' },
  { currency: 'USD' },
  { decimals: 18, contractAddress: null },
  { category: 'erc20' },
  { input: '0x7ff36ab5', boughtToken: 'USDC' },
  { error: 'lookup timed out' },
])('a whole transaction with %o stays one', async (extra) => {
  const [transaction] = (await read([JSON.stringify({ ...api, gasPrice: 5, value: 400, ...extra })])).transactions
  expect(transaction).toMatchObject({ valueWei: 400n, gas: 50_000n, gasPriceWei: 5n })
  expect(transaction?.isFailed).toBeFalsy()
})

test.each(['Cake', 'pepe'])('a whole record with the asset %s is not read as coins', async (asset) => {
  await expect(read([JSON.stringify({ ...api, gasPrice: 5, value: 400, asset })])).rejects.toThrow(asset)
})

const trace = { ...api, value: `${400n * coin}`, trace_address: '[0]' }

test.each(['<nil>', 'NULL', '(null)', '#N/A', '-', 'false', '0', 'No error'])('%s is no error', async (error) => {
  for (const content of [csv({ ...trace, error }), JSON.stringify({ ...trace, error })])
    expect((await read([content])).transactions).toMatchObject([internal])
})

test('an error beside a successful status is reported, and hides no payment', async () => {
  const { transactions, notes } = await read([csv({ ...trace, success: true, error: 'Reverted' })])
  expect(transactions).toMatchObject([internal])
  expect(notes).toMatch(/contradict each other, first in .*line 2: success is "true", but error is "Reverted"/)
})

test("reads Safe's export by its symbols, because its contract is the one that the Safe has called", async () => {
  const row = (type: string, symbol: string, amount: number) => ({
    Nonce: 4,
    'Safe Address': wallet,
    'From Address': wallet,
    'To Address': shop,
    'Transaction Hash': hash,
    'Contract Address': vault,
    Amount: amount,
    'Asset Type': type,
    'Asset Symbol': symbol,
    'Created at': '2024-12-20T00:00:00.000Z',
    'Executed at': '2024-12-24T00:26:40.000Z',
  })
  const rows = [row('erc20', 'USDC', 4e5), row('erc20', 'ETH', 9), row('erc721', 'USDC', 1), row('native', 'ETH', 2)]
  const { transactions, notes } = await read([csv(...rows)])
  expect(transactions).toMatchObject([
    { timestampSeconds: 1_735_000_000n, valueWei: 2n * coin, internalTransfers: [], logs: [log] },
  ])
  expect(notes).toContain('incomplete: transfers of tokens with an unknown symbol were skipped, such as "ETH"')
  await expect(read([csv(row('erc20', 'GOLD', 1))])).rejects.toThrow('unknown symbol')
})

test("joins Blockscout's three exports, whose amounts are base units", async () => {
  const row = {
    TxHash: hash,
    BlockNumber: 7,
    UnixTimestamp: `${time}.000000Z`,
    FromAddress: wallet,
    ToAddress: shop,
    ErrCode: '',
  }
  const sent = { ...row, ContractAddress: '', Type: 'OUT', Value: coin, Fee: 21_000, Status: 'ok' }
  const moved = { ...row, TokenContractAddress: usdc, Type: 'OUT', TokenDecimals: 6, TokensTransferred: 4e11 }
  const { transactions } = await read([
    csv(sent, { ...sent, TxHash: hashOf('failed'), Status: 'error', ErrCode: 'Reverted' }),
    csv(moved, { ...moved, TokenContractAddress: token, TokenDecimals: '', TokensTransferred: '' }),
    csv({ ...row, Index: 1, Type: 'call', CallType: 'call', Gas: 2300, Value: 400n * coin, Input: '0x' }),
  ])
  expect(transactions).toMatchObject([{ ...internal, valueWei: coin, logs: [log] }, { isFailed: true }])
})

const paid = { ...plain, asset: 'USDC', token_value: 400_000 }

test('an export with several chains is incomplete', async () => {
  const { notes } = await read([csv({ ...paid, blockchain: 'base' }, { ...paid, blockchain: 'ethereum' })])
  expect(notes).toMatch(/incomplete: the export mixes Base.* and Ethereum/)
})

test("a ledger's cancelled transfer pays nothing, and an unknown status is reported", async () => {
  const rows = ['COMPLETED', 'CANCELLED', 'booked'].map((status) => ({ ...paid, hash: hashOf(status), status }))
  const { transactions, notes } = await read([csv(...rows)])
  expect(transactions.map(({ hash }) => hash)).toEqual(['COMPLETED', 'booked'].map((status) => hashOf(status)))
  expect(notes).toMatch(/"cancelled" count as not paid.*"booked", count as paid/s)
})

test.each(['block_number', 'time'])(
  'a table that is sorted newest first by %s is reversed as a whole',
  async (column) => {
    const rows = [7, 8, 8].map((place, index) => ({ ...paid, hash: hashOf(`${index}`), [column]: place }))
    const { transactions } = await read([csv(...rows.toReversed())])
    expect(transactions.map(({ hash }) => hash)).toEqual(rows.map(({ hash }) => hash))
  },
)

test('maps a nested field', async () => {
  const content = JSON.stringify({ ...paid, time: undefined, metadata: { at: time } })
  const { transactions } = await read([content], { columns: { 'metadata.at': 'time' } })
  expect(transactions).toMatchObject([{ timestampSeconds: 1_735_000_000n }])
})

test("quotes an explorer's error response", async () => {
  const content = JSON.stringify({ status: '0', message: 'NOTOK', result: 'Too many requests' })
  await expect(read([content])).rejects.toThrow('error response: "Too many requests"')
})

test.each([
  ['blockchain', 'ethereum', 'sonic', true],
  ['Network', 'eth', 'arbitrum', true],
  ['chain', 'Ethereum', '1', false],
  ['chain_id', '0', '1', false],
])('the column %s with %s and %s mixes chains: %s', async (column, one, other, isMixed) => {
  const { notes } = await read([csv({ ...paid, [column]: one }, { ...paid, [column]: other })])
  expect(notes.includes('incomplete: the export mixes')).toBe(isMixed)
})

test('a skipped file makes the result incomplete only if it is a table', async () => {
  await using directory = await temporaryDirectory()
  const files = { 'a.csv': csv(paid), 'b.csv.1': csv(paid), 'hashes.txt': hash }
  for (const [name, content] of Object.entries(files)) await writeFile(join(directory.path, name), content)
  expect((await readPath(directory.path)).notes.match(/incomplete: \S+/g)).toEqual(['incomplete: b.csv.1'])
})

describe('a ledger as people save it', () => {
  const at = (iso: string) => BigInt(Date.parse(`${iso}Z`) / 1_000)
  const ledger = (delimiter: string, ...rows: readonly (readonly [time: string, amount: string])[]) =>
    [
      ['hash', 'time', 'from', 'to', 'asset', 'token_value'],
      ...rows.map(([date, amount], index) => [hashOf(`${index}`), date, wallet, shop, 'ETH', amount]),
    ]
      .map((cells) => `"${cells.join(`"${delimiter}"`)}"`)
      .join('\n')
  const ofDates = (...dates: string[]) => ledger(',', ...dates.map((date) => [date, '1'] as const))
  const ofAmounts = (delimiter: string, ...amounts: string[]) =>
    ledger(delimiter, ...amounts.map((amount) => [time, amount] as const))

  test.each<[string[], string, ExportOptions?]>([
    [['21.03.2025'], '2025-03-21T00:00'],
    [['2025/03/21'], '2025-03-21T00:00'],
    [['21 Mar 2025'], '2025-03-21T00:00'],
    [['March 21, 2025 2:05 PM'], '2025-03-21T14:05'],
    [['21/03/2025 14:05:07 UTC'], '2025-03-21T14:05:07'],
    [['03.03.2025'], '2025-03-03T00:00'],
    [['04/03/2025', '05/03/2025', '21/03/2025'], '2025-03-04T00:00'],
    [['03/04/2025', '03/21/2025'], '2025-03-04T00:00'],
    [['03/04/2025'], '2025-04-03T00:00', { dateOrder: 'dmy' }],
  ])('has the dates %j', async (dates, first, options) => {
    expect((await read([ofDates(...dates)], options)).transactions[0]?.timestampSeconds).toBe(at(first))
  })

  test.each<[string, string[], number, ExportOptions?]>([
    [';', ['12.500,5'], 12_500.5],
    [',', ['12 500,5'], 12_500.5],
    [';', ['12\u202f500,500'], 12_500.5],
    [';', ['12.500', '0,5'], 12_500],
    [';', ['12.500', '0.5'], 12.5],
    [',', ['12.500', '7', '1.250,5'], 12_500],
    [',', ['12,500', '0.5'], 12_500],
    [',', ['12.500'], 12.5],
    [',', ['12.500', '0,5'], 12.5],
    [',', ['12.500'], 12_500, { decimalMark: 'comma' }],
    [';', ['12,500'], 12.5, { decimalMark: 'comma' }],
  ])('with the delimiter %s has the amounts %j', async (delimiter, amounts, first, options) => {
    const { transactions } = await read([ofAmounts(delimiter, ...amounts)], options)
    expect(transactions[0]?.valueWei).toBe((BigInt(10 * first) * coin) / 10n)
  })

  test.each<[string, string, RegExp, ExportOptions?]>([
    [ofDates('03/04/2025', '05/04/2025'), 'line 2', /--date-order dmy/],
    [ofDates('31.02.2025'), 'line 2', /Write Unix seconds/],
    [ofDates('04/03/2025', '21/03/2025', '03/22/2025'), 'line 4', /Write Unix seconds/],
    [ofDates('21/03/2025'), 'line 2', /Write Unix seconds/, { dateOrder: 'mdy' }],
    [ofAmounts(';', '12.500', '7'), 'line 2', /--decimal-mark comma/],
    [ofAmounts(';', '0.5', '0,5', '12.500'), 'line 4', /in the same way/],
    [csv({ ...plain, time: '03/04/2025', value: 1 }), 'line 2', /--date-order dmy/],
  ])('is refused where it leaves a doubt (%#)', async (content, line, hint, options) => {
    await expect(read([content], options)).rejects.toMatchObject({
      message: expect.stringContaining(line),
      hint: expect.stringMatching(hint),
    })
  })

  test('may have rows of units and totals, but no row with a damaged address', async () => {
    const [header, row] = ofAmounts(',', '5').split('\n')
    const { transactions, notes } = await read([[header, ',UTC,,,,ETH', row, 'Total,,,,,5'].join('\n')])
    expect(transactions).toHaveLength(1)
    expect(notes).toMatch(/^rows without an address or a hash.*line 2$/m)
    await expect(read([[header, row, `1.2E+76,${time},,,ETH,5`].join('\n')])).rejects.toThrow('line 3')
    await expect(read([[header, `1,${time},Alice,Bob,ETH,5`].join('\n')])).rejects.toThrow('line 2')
  })
})

describe('the cells of a row', () => {
  const header = 'hash,time,from,to,asset,token_value,note'
  const row = (index: number, end: string) =>
    `${hashOf(`${index}`)},2025-03-0${index} 10:00:00,${wallet},${shop},USDC,${end}`
  const table = (...rows: string[]) => read([[header, row(1, '5,rent'), ...rows].join('\n')])

  test.each([
    ['an amount with a comma', '400,000.50,rent', 8],
    ['such an amount before an empty column', '400,000.50,', 8],
    ['a row that is cut off in its amount', '400', 6],
  ])('must match the header, unlike in %s', async (_, end, cells) => {
    await expect(table(row(2, end))).rejects.toThrow(`0.csv, line 3 has ${cells} cells, but the header has 7`)
  })

  test.each([
    ['extra empty cells', [row(2, '400,rent,,')]],
    ['an amount in quotes', [row(2, '"400,000.50",')]],
    ['a short row of totals', [row(2, '400,'), 'Total,405']],
    ['a long row of totals', [row(2, '400,'), 'Total,,,,,400,405,00']],
  ])('are accepted with %s', async (_, rows) => {
    expect((await table(...rows)).transactions).toHaveLength(2)
  })

  const damages = [
    ['an amount with a comma', '400,000.50,rent', 'has 8 cells'],
    ['a letter in an amount', '4O0,rent', 'is not a valid transfer'],
    ['an open quote', '400,"rent', 'has a quote'],
    ['a quote within a value', '400,a 5" disk', 'has a quote'],
    ['such a quote in a row of many chunks', `400,é"${'é'.repeat(200_000)}`, 'has a quote'],
  ]

  test.each(damages)('are refused with their line for %s', async (_, end, problem) => {
    await expect(table(row(2, end), row(3, '5,'), row(4, '5,"a, b"'))).rejects.toThrow(`0.csv, line 3 ${problem}`)
  })

  test.each(damages)('cost a running detector only their row for %s', async (_, end, problem) => {
    const rows = [
      row(1, '5,café'),
      '',
      row(2, end),
      row(3, '5,'),
      row(4, '5,"a,\nb"'),
      row(5, end),
      row(6, '5,'),
      row(7, end),
    ]
    for (const lineEnd of ['\n', '\r\n']) {
      await using directory = await temporaryDirectory()
      await writeFile(join(directory.path, '0.csv'), [header, ...rows].join(lineEnd))
      const source = new BlockFiles({ path: directory.path, name: 'export', skipsDamagedRows: true })
      const blocks = await Array.fromAsync(source.blocks({ signal: new AbortController().signal }))
      const hashes = blocks.flatMap(({ block }) => block.transactions.map(({ hash }) => hash))
      expect(hashes).toEqual(['1', '3', '4', '6'].map(hashOf))
      expect(source.state).toMatchObject({ phase: 'done', damage: expect.stringContaining(`line 4, which ${problem}`) })
    }
  })

  test('need not fill the columns that have no name', async () => {
    expect((await read([`${header},,\n${row(1, '5,')}`])).transactions).toHaveLength(1)
  })
})
