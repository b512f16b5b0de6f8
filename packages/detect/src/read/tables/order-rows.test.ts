import { expect, test } from 'vitest'
import { groupByBlock, maxSortedRows } from './order-rows.ts'
import type { Row } from './row.ts'

async function* table(rows: number, heightOf: (row: number) => number): AsyncGenerator<Row> {
  for (let row = 1; row <= rows; row++) yield { height: BigInt(heightOf(row)), origin: `row ${row}` } as Row
}

test('a large table that is sorted newest first is refused before any of it is analysed', async () => {
  const blocks = groupByBlock([table(maxSortedRows + 20_000, (row) => 1_000_000 - row)])
  await expect(blocks.next()).rejects.toThrow('row 300002 belongs to an earlier block')
})

test('a large table that is nearly in order is sorted', async () => {
  const rows = maxSortedRows + 20_000
  const blocks = await Array.fromAsync(groupByBlock([table(rows, (row) => Math.floor(row / 1_000) + (row % 2))]))
  expect(blocks.map(([first]) => Number(first?.height))).toEqual([...blocks.keys()])
  expect(blocks.flat()).toHaveLength(rows)
})
