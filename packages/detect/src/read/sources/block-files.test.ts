import { mkdir, readdir, readlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { expect, test } from 'vitest'
import { rpcBlock } from '../../../testing/rpc-blocks.ts'
import { temporaryDirectory } from '../../../testing/temporary-directory.ts'
import { BlockFiles } from './block-files.ts'
import { readRecords } from './exports/read-records.ts'

const parentHash = `0x${'0'.repeat(64)}`
const block = (height: number) => rpcBlock({ height, parentHash })

async function heightsOf(path: string): Promise<number[]> {
  const source = new BlockFiles({ path, name: 'blocks' })
  const blocks = await Array.fromAsync(source.blocks({ signal: new AbortController().signal }))
  expect(source.state.phase).toBe('done')
  return blocks.map((sourced) => Number(sourced.block.number))
}

test('reads the files of a directory in numeric order, plain and compressed', async () => {
  await using directory = await temporaryDirectory()
  await writeFile(join(directory.path, '10.json'), JSON.stringify(block(10)))
  await writeFile(join(directory.path, '9.json.gz'), gzipSync(JSON.stringify(block(9))))
  await writeFile(join(directory.path, 'README.md'), 'no block')
  expect(await heightsOf(directory.path)).toEqual([9, 10])
})

test('reads a file with one response or several blocks', async () => {
  await using directory = await temporaryDirectory()
  const response = join(directory.path, 'response.json')
  await writeFile(response, JSON.stringify({ jsonrpc: '2.0', id: 1, result: block(3) }))
  expect(await heightsOf(response)).toEqual([3])
  const several = join(directory.path, 'several.json')
  await writeFile(several, JSON.stringify([block(4), { jsonrpc: '2.0', id: 1, result: block(5) }]))
  expect(await heightsOf(several)).toEqual([4, 5])
})

test('reports the unreadable file and the reason', async () => {
  await using directory = await temporaryDirectory()
  const expectError = (path: string) => expect(heightsOf(path)).rejects
  await expectError(join(directory.path, 'missing')).toMatchObject({
    code: 'DETECT_BLOCKS_UNREADABLE',
    message: expect.stringContaining('missing'),
  })
  await mkdir(join(directory.path, 'empty'))
  await expectError(join(directory.path, 'empty')).toMatchObject({ code: 'DETECT_BLOCKS_UNREADABLE' })
  await writeFile(join(directory.path, 'broken.json'), '{')
  await expectError(join(directory.path, 'broken.json')).toMatchObject({ code: 'DETECT_BLOCKS_UNREADABLE' })
  await writeFile(join(directory.path, 'two.json'), JSON.stringify([block(4), { ...block(5), hash: '0x1' }]))
  await expectError(join(directory.path, 'two.json')).toMatchObject({
    code: 'DETECT_BLOCK_INVALID',
    message: expect.stringMatching(/two\.json \[1\].*hash/),
  })
})

test.runIf(process.platform === 'linux')('closes a file that is read only in part', async () => {
  await using directory = await temporaryDirectory()
  const table = ['hash,from,to,value', ...Array(50_000).fill('0x1,0x2,0x3,4')].join('\n')
  const lines = Array(50_000).fill('{"hash":"0x1"}').join('\n')
  for (const [name, content] of Object.entries({ 'table.csv': table, 'lines.jsonl': lines })) {
    const path = join(directory.path, name)
    await writeFile(path, content)
    for await (const _ of readRecords(path)) break
    const open = await Promise.all(
      (await readdir('/proc/self/fd')).map((file) => readlink(`/proc/self/fd/${file}`).catch(() => '')),
    )
    expect(open).not.toContain(path)
  }
})

test('stops after the current block when the signal aborts', async () => {
  const stop = new AbortController()
  const source = new BlockFiles({ path: 'mainnet-sample', name: 'sample' })
  let blocks = 0
  for await (const _ of source.blocks({ signal: stop.signal })) {
    blocks++
    stop.abort()
  }
  expect(blocks).toBe(1)
})

/** Rows in the format of ethereum-etl: two transactions in block 7, one in block 8. */
const columns = 'hash,nonce,block_hash,block_number,from_address,to_address,value,gas,gas_price,input,block_timestamp'
const rows = [7, 7, 8].map((height, index) => ({
  hash: `0x${`${index}`.repeat(64)}`,
  nonce: index,
  block_hash: `0x${`${height}`.repeat(64)}`,
  block_number: height,
  from_address: `0x${'a'.repeat(40)}`,
  to_address: index === 1 ? null : `0x${'b'.repeat(40)}`,
  value: '110000000000000000001',
  gas: 40_000,
  gas_price: 62_227_241_854,
  input: '0x',
  block_timestamp: 1_438_936_285,
}))
const table = (separator: string) =>
  [columns, ...rows.map((row) => Object.values(row).join(','))].join('\r\n').replaceAll(',', separator)
// Python writes amounts as JSON numbers.
const lines = rows.map((row) => JSON.stringify(row).replace(/"(\d{21})"/, '$1')).join('\n')

test.each<[string, string, Buffer]>([
  ['a table', 'transactions.csv', Buffer.from(table(','))],
  [
    'a table saved by a spreadsheet',
    'transactions.CSV',
    Buffer.from(`\uFEFFTransactions\r\n\r\n${table(';')}\r\n;;\r\n`),
  ],
  [
    'a table with other column names, mixed line endings and words for missing values',
    'transactions.csv',
    Buffer.from(
      table(',')
        .replace(
          columns,
          columns
            .split(',')
            .map((name) => name.replaceAll('_', ' ').toUpperCase())
            .join(','),
        )
        .replace(',,', ',NaN,')
        .replace(/\r\n(?=[^\n]*$)/, '\n'),
    ),
  ],
  ['a table in UTF-16', 'transactions.csv', Buffer.from(`\uFEFF${table('\t')}`, 'utf16le')],
  ['JSON Lines', 'transactions.json', Buffer.from(`${lines}\n`)],
  ['compressed JSON Lines', 'transactions.jsonl.gz', gzipSync(lines)],
])("reads ethereum-etl's transactions from %s", async (_, name, content) => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, name)
  await writeFile(path, content)
  const source = new BlockFiles({ path, name: 'blocks' })
  const blocks = (await Array.fromAsync(source.blocks({ signal: new AbortController().signal }))).map(
    ({ block }) => block,
  )
  expect(blocks).toMatchObject([
    { number: 7n, hash: rows[0]?.block_hash, timestampSeconds: 1_438_936_285n, transactions: [{}, { to: null }] },
    { number: 8n, transactions: [{ valueWei: 110_000_000_000_000_000_001n, gas: 40_000n, nonce: 2n }] },
  ])
})

/** The same transaction in the formats of several exporters. */
const sent = { nonce: '2', value: '110000000000000000001', input: '0xabcd' }
const [sender, recipient] = [`0x${'a'.repeat(40)}`, `0x${'b'.repeat(40)}`]
const exported: Readonly<Record<string, object>> = {
  Dune: {
    execution_id: '01',
    result: {
      rows: [
        {
          ...{ hash: rows[0]?.hash, from: sender, to: recipient, nonce: 2, value: sent.value, data: sent.input },
          ...{ block_time: '2015-08-07 13:44:45.000 UTC', block_number: 8, type: 'Legacy', access_list: null },
          ...{ gas_limit: 40_000, gas_price: 62_227_241_854, gas_used: 21_000, index: 0, success: true },
        },
      ],
      metadata: { total_row_count: 1 },
    },
  },
  Etherscan: {
    status: '1',
    message: 'OK',
    result: [
      {
        ...{ ...sent, hash: rows[0]?.hash, from: sender, to: recipient, blockNumber: '8', timeStamp: '1438955085' },
        ...{ gas: '40000', gasPrice: '62227241854', isError: '0', contractAddress: '', cumulativeGasUsed: '21000' },
      },
    ],
  },
  cryo: [
    {
      ...{ nonce: 2, input: sent.input, transaction_hash: rows[0]?.hash, from_address: sender, to_address: recipient },
      ...{ value_binary: '0x05', value_string: sent.value, value_f64: 1.1e20, block_number: 8, transaction_index: 0 },
      ...{ gas_limit: 40_000, gas_price: 62_227_241_854, transaction_type: 0, success: true, timestamp: 1_438_955_085 },
    },
  ],
}

test.each(Object.keys(exported))('reads an export of %s', async (exporter) => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'transactions.json')
  await writeFile(path, JSON.stringify(exported[exporter]))
  const source = new BlockFiles({ path, name: 'blocks' })
  const blocks = await Array.fromAsync(source.blocks({ signal: new AbortController().signal }))
  const transaction = { from: sender, to: recipient, valueWei: 110_000_000_000_000_000_001n, gas: 40_000n, nonce: 2n }
  expect(blocks.map(({ block }) => block)).toMatchObject([
    { number: 8n, timestampSeconds: 1_438_955_085n, transactions: [{ ...transaction, input: '0xabcd' }] },
  ])
})

const payment = { hash: rows[0]?.hash, from: sender, to: recipient }
const explorerTables: Readonly<Record<string, string>> = {
  'an account': [
    'Transaction Hash,Blockno,UnixTimestamp,DateTime (UTC),From,To,ContractAddress,Value_IN(ETH),Value_OUT(ETH),CurrentValue @ $3012.5/Eth,TxnFee(ETH),TxnFee(USD),Historical $Price/Eth,Status,ErrCode,Method',
    `${payment.hash},8,1438955085,2015-08-07 13:44:45,${sender},${recipient},,0,1250.5,3765.6,4.2E-05,0.12,3000,,,Transfer`,
  ].join('\n'),
  'an account, saved by a German spreadsheet': [
    'Txhash;Blockno;UnixTimestamp;DateTime;From;To;ContractAddress;Value_IN(BNB);Value_OUT(BNB);TxnFee(BNB);TxnFee(USD);Status;ErrCode',
    `${payment.hash};8;1438955085;07.08.2015 13:44;${sender};${recipient};;1250,5;0;0,000042;0,12;;`,
  ].join('\n'),
  'an account, with headers that a spreadsheet changed': [
    'transaction hash , blockno , unixtimestamp , from , to , value_in(eth) , value_out(eth) , txnfee(eth) , method ',
    `${payment.hash},8,1438955085,${sender},${recipient},,1250.5,4.2E-05,Transfer`,
  ].join('\n'),
  'a page': [
    'Transaction Hash,Status,Method,Blockno,DateTime (UTC),From,From_Nametag,To,To_Nametag,Amount,Value (USD),Txn Fee',
    `${payment.hash},Success,Transfer,8,2015-08-07 13:44:45,${sender},,${recipient},Shop,"1,250.5 ETH","$3,750.00",0.000042`,
  ].join('\n'),
}

test.each(Object.keys(explorerTables))("reads Etherscan's CSV of %s, which has no gas", async (name) => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'export.csv')
  await writeFile(path, explorerTables[name] ?? '')
  const blocks = await Array.fromAsync(
    new BlockFiles({ path, name: 'blocks' }).blocks({ signal: new AbortController().signal }),
  )
  const transaction = {
    ...payment,
    valueWei: 1_250_500_000_000_000_000_000n,
    gas: 21_000n,
    gasPriceWei: 2_000_000_000n,
  }
  expect(blocks.map(({ block }) => block)).toMatchObject([
    { number: 8n, timestampSeconds: 1_438_955_085n, transactions: [transaction] },
  ])
})

test.each([
  [
    'cryo without times',
    'value_binary,value_string',
    /line 2 .*: timestamp: missing; cryo adds it with --include-columns timestamp$/,
  ],
  ['a rounded time', 'value,timestamp', /line 2 .*: timestamp: 1\.44E\+09 lost its last digits/],
  ['an amount that may be two', 'Amount,Txn Fee,timestamp', /line 2 .*: Amount: 1,250 is no clear amount of coins/],
])('names the cause where it cannot read %s', async (_, names, problem) => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'export.csv')
  const cells: Readonly<Record<string, string>> = { timestamp: '1.44E+09', Amount: '"1,250"', 'Txn Fee': '0.1' }
  const given = names.split(',').map((name) => cells[name] ?? '0x05')
  const row = ['8', payment.hash, sender, recipient, '21000', '1E+09', ...given].join(',')
  await writeFile(path, `block_number,hash,from,to,gas_limit,gas_price,${names}\n${row}\n`)
  await expect(heightsOf(path)).rejects.toMatchObject({
    code: 'DETECT_BLOCK_INVALID',
    message: expect.stringMatching(problem),
  })
})

test('sorts rows in chain order, because databases export them in any order', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'transactions.json')
  const places: [number, number][] = [
    [9, 0],
    [7, 10],
    [8, 0],
    [7, 9],
  ]
  const unordered = places.map(([height, index], row) => ({
    ...{ ...rows[0], hash: `0x${`${row}`.repeat(64)}`, block_number: height, transaction_index: index },
  }))
  await writeFile(path, unordered.map((row) => JSON.stringify(row)).join('\n'))
  const source = new BlockFiles({ path, name: 'blocks' })
  const blocks = await Array.fromAsync(source.blocks({ signal: new AbortController().signal }))
  const hashes = blocks.map(({ block }) => block.transactions.map(({ hash }) => hash[2]))
  expect(hashes).toEqual([['3', '1'], ['2'], ['0']])
})

type SchemaElement = NonNullable<Parameters<typeof parquetWriteBuffer>[0]['schema']>[number]

test('reads Parquet with exact integers and timestamps in seconds', async () => {
  await using directory = await temporaryDirectory()
  const text = { type: 'BYTE_ARRAY', converted_type: 'UTF8' } as const
  const types: Record<string, Partial<SchemaElement>> = {
    nonce: { type: 'INT64' },
    block_number: { type: 'INT64' },
    value: { type: 'FIXED_LEN_BYTE_ARRAY', type_length: 16, converted_type: 'DECIMAL', precision: 38, scale: 0 },
    gas: { type: 'INT64' },
    gas_price: { type: 'INT64' },
    // Binary, without the string type.
    input: { type: 'BYTE_ARRAY' },
    block_timestamp: { type: 'INT64', converted_type: 'TIMESTAMP_MILLIS' },
  }
  const cellOf = (name: string, value: string | number | null) => {
    if (name === 'block_timestamp') return new Date(1000 * Number(value))
    return types[name]?.type === undefined || name === 'input' ? value : BigInt(value ?? 0)
  }
  const names = columns.split(',')
  const content = parquetWriteBuffer({
    schema: [
      { name: 'root', num_children: names.length },
      ...names.map((name) => ({ name, repetition_type: 'OPTIONAL' as const, ...(types[name] ?? text) })),
    ],
    columnData: names.map((name) => ({
      name,
      data: rows.map((row) => cellOf(name, row[name as keyof (typeof rows)[number]])),
    })),
    rowGroupSize: 2,
  })
  await writeFile(join(directory.path, 'transactions.parquet'), Buffer.from(content))
  const source = new BlockFiles({ path: directory.path, name: 'blocks' })
  const blocks = await Array.fromAsync(source.blocks({ signal: new AbortController().signal }))
  expect(blocks.map(({ block }) => block)).toMatchObject([
    { number: 7n, timestampSeconds: 1_438_936_285n, transactions: [{ input: '0x' }, { to: null }] },
    { number: 8n, transactions: [{ valueWei: 110_000_000_000_000_000_001n, gasPriceWei: 62_227_241_854n }] },
  ])
})

test('reads all formats in a directory in natural order and reports skipped files', async () => {
  await using directory = await temporaryDirectory()
  const contents: Record<string, string | Buffer> = {
    '0x9.json': `\uFEFF${JSON.stringify(block(9))}`,
    '0xa.JSON': JSON.stringify([block(10)], null, 2),
    '0x10.jsonl': [block(16), block(17)].map((json) => JSON.stringify(json)).join('\n'),
    '0x12.json.GZ': gzipSync(JSON.stringify(block(18))),
    // As ethereum-etl exports all.
    'start_block=19/end_block=19/transactions_19_19.csv': table(',').replaceAll(/,[78],/g, ',19,'),
    '.git/config.json': 'no block',
    'logs.csv': 'log_index,transaction_hash,address,data,topics\n1,0x1,0x2,0x,0x3',
    'notes.txt': 'no block',
  }
  for (const [name, content] of Object.entries(contents)) {
    await mkdir(dirname(join(directory.path, name)), { recursive: true })
    await writeFile(join(directory.path, name), content)
  }
  const skipped: unknown[] = []
  const source = new BlockFiles({
    path: directory.path,
    name: 'blocks',
    events: { onSkippedFiles: (_, files) => skipped.push(...files) },
  })
  const blocks = await Array.fromAsync(source.blocks({ signal: new AbortController().signal }))
  expect(blocks.map((sourced) => Number(sourced.block.number))).toEqual([9, 10, 16, 17, 18, 19])
  expect(skipped).toEqual([
    { file: 'notes.txt', reason: expect.stringContaining('.csv') },
    {
      file: join(directory.path, 'logs.csv, line 2'),
      reason: expect.stringContaining('the first invalid log: address'),
    },
  ])
})

test('a digest that is aborted while it opens a file rejects with the reason', async () => {
  const stop = new AbortController()
  const digest = new BlockFiles({ name: 'blocks', path: import.meta.filename }).digest(stop.signal)
  stop.abort(new Error('the detector stops'))
  await expect(digest).rejects.toThrow('the detector stops')
})
