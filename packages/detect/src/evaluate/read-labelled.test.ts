import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { readLabelled } from './read-labelled.ts'

type Cell = string | number

/** Reads a table of 40 rows, in which a cell may be another one than usual. */
async function readTable(options: {
  readonly before?: string
  readonly separator?: string
  readonly format?: (cell: Cell) => string
  readonly other?: Readonly<Record<string, Cell>>
}) {
  const { before = '', separator = ',', format = String, other = {} } = options
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'labelled.csv')
  const header = ['average_amount', 'percentage_new', 'gas', 'class']
  const rows = Array.from({ length: 40 }, (_, row) =>
    [1_234.5 + row, row + 0.25, 21_000, row % 2].map(
      (cell, column) => other[`${row} ${header[column]}`] ?? format(cell),
    ),
  )
  await writeFile(path, `${before}${[header, ...rows].map((row) => row.join(separator)).join('\r\n')}\r\n`)
  return await readLabelled(path, undefined)
}

const expected = await readTable({})

test('uses every column of numbers, whatever letters its name contains', () => {
  expect(expected?.names).toEqual(['average_amount', 'percentage_new', 'gas'])
  expect(expected?.values.slice(0, 3)).toEqual(Float32Array.from([1_234.5, 0.25, 21_000]))
})

test.each([
  ['a title above the header', { before: 'Fraud report\n\n' }],
  ['a first line that names the separator', { before: 'sep=,\n' }],
  [
    'semicolons, decimal commas and thousands',
    {
      separator: ';',
      format: (cell: Cell) => cell.toLocaleString('de', { minimumFractionDigits: Number(cell) % 1 && 2 }),
    },
  ],
  ['tabs and thousands in Swiss form', { separator: '\t', format: (cell: Cell) => cell.toLocaleString('de-CH') }],
])('reads the same numbers from a table with %s', async (_, options) => {
  expect((await readTable(options))?.values).toEqual(expected?.values)
})

test('a table without labels is none, and a wrong name of the column is refused with the others', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'transactions.csv')
  await writeFile(path, 'hash,value,gas\n0x1,2,3\n')
  expect(await readLabelled(path, undefined)).toBeUndefined()
  await expect(readLabelled(path, 'fraud')).rejects.toMatchObject({
    code: 'DETECT_LABELS_UNREADABLE',
    message: expect.stringContaining('no column fraud among hash, value, gas'),
  })
})

test('an empty cell gets the median of its column', async () => {
  const read = await readTable({ other: { '3 gas': '' } })
  expect(read?.values).toEqual(expected?.values)
})

test.each([
  ['a word among numbers', { other: { '3 gas': 'many' } }, /line 5, column gas: "many" is not a number/],
  [
    'another decimal sign',
    { other: { '3 gas': '"2,5"' } },
    /line 5, column gas: "2,5" has another decimal sign than .*line 2/,
  ],
  [
    'thousands that may be decimals',
    { format: (cell: Cell) => (cell === 21_000 ? '21.000' : String(Math.floor(Number(cell)))) },
    /line 2, column gas: "21.000" may have thousands or decimals/,
  ],
])('refuses %s with its place', async (_, options, message) => {
  await expect(readTable(options)).rejects.toMatchObject({
    code: 'DETECT_LABELS_UNREADABLE',
    message: expect.stringMatching(message),
  })
})

/** Reads 40 transactions, of which the latest comes first. */
async function readTransactions(cellsOf: (row: number) => { date: string; gasPrice: string; fee: string }) {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'labelled.csv')
  const rows = Array.from({ length: 40 }, (_, row) => [...Object.values(cellsOf(row)), 21_000, 40 - row, row % 2])
  await writeFile(path, ['date,gas_price,cost,gas,value,class', ...rows].join('\n'))
  return await readLabelled(path, undefined)
}

test.each(['', 'n/a'])('a transaction with the gas price "%s" is left out, with a note', async (gasPrice) => {
  const read = await readTransactions((row) => ({ date: '2024-01-31', gasPrice: row === 3 ? gasPrice : '7', fee: '1' }))
  expect([read?.transactions?.length, read?.labels.length]).toEqual([39, 39])
  expect(read?.notes).toContainEqual(expect.stringMatching(/gas price are left out: 1, first .*labelled\.csv/))
})

test.each(['YEAR/01/31', '31 Jan YEAR', 'January 31 YEAR'])('reads dollars, and sorts by %s', async (date) => {
  const read = await readTransactions((row) => ({
    date: date.replace('YEAR', `${2_024 - row}`),
    gasPrice: '7',
    fee: `$${1_620 + row}.25`,
  }))
  expect(read?.values[read.names.indexOf('cost')]).toBe(1_659.25)
})
