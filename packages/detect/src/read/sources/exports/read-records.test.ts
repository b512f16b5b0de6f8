import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../../../testing/temporary-directory.ts'
import { mebibyte } from '../../files/file-record.ts'
import { ExportContext } from '../../tables/export-context.ts'
import { JsonRecords } from './json-records.ts'
import { readRecords } from './read-records.ts'

function split(text: string, chunkLength: number): unknown[] {
  const records = new JsonRecords('export.json')
  const found: unknown[] = []
  for (let at = 0; at < text.length; at += chunkLength)
    for (const { json } of records.push(text.slice(at, at + chunkLength))) found.push(json)
  records.end()
  return found
}

/** Compresses a text that continues with many mebibytes of a filler, as consecutive gzip members. */
function inflating(start: string, filler: string, mebibytes: number): Buffer {
  return Buffer.concat([gzipSync(start), ...Array(mebibytes).fill(gzipSync(Buffer.alloc(mebibyte, filler)))])
}

test('JSON gives the same records in every layout, wherever its chunks end', () => {
  const text = fc.string({ unit: fc.constantFrom(...'"\\[]{},\na') })
  const lists = fc.array(fc.record({ from: text, data: fc.array(text), more: fc.jsonValue({ maxDepth: 2 }) }))
  fc.assert(
    fc.property(lists, fc.integer({ min: 1, max: 40 }), (rows, chunkLength) => {
      const layouts = [
        JSON.stringify(rows),
        JSON.stringify({ id: [1], result: { rows, columns: ['from'] } }, null, 2),
        rows.map((row) => JSON.stringify(row)).join('\r\n'),
      ]
      for (const layout of layouts) expect(split(layout, chunkLength)).toEqual(JSON.parse(JSON.stringify(rows)))
    }),
  )
})

test.each([
  ['[{},]', 'item 1'],
  ['[{} {}]', 'item 0'],
  ['[{}}', 'line 1'],
  ['{"result":[{}]', 'never closed'],
  ['{}\n{"a":"b\n', 'line 2'],
  ['{}\n\noops', 'line 3'],
])('%j is refused with its position', (text, position) => {
  expect(() => split(text, 3)).toThrow(position)
})

test('a response of 2 GiB on one line yields records at once, and can be interrupted', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'export.json.gz')
  await writeFile(path, inflating('{"result":[', '{"a":1},', 2_048))
  const stop = new AbortController()
  const records = readRecords(path, { signal: stop.signal })
  expect((await records.next()).value).toEqual({ json: { a: 1 }, origin: `${path} [0]` })
  stop.abort(new Error('interrupted'))
  await expect(Array.fromAsync(records)).rejects.toThrow('interrupted')
})

test.each([
  ['{"input":"', 'a', 'line 1 exceeds the limit of 256 MiB'],
  ['{"logs":', '[', '10,000,000 values'],
  ['hash,from\n"', 'a', 'line 2 exceeds the limit of 16 MiB'],
  ['hash,from\n', '\n', 'a million lines'],
  ['', '\n', 'leading white space'],
])('%j followed by 2 GiB of %j is refused', async (start, filler, message) => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'export.gz')
  await writeFile(path, inflating(start, filler, 2_048))
  await expect(Array.fromAsync(readRecords(path))).rejects.toThrow(message)
})

test('an open quote costs only its row, also before more text than a row may have', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'export.csv')
  await writeFile(path, `hash,from\n1,"2\n${`3,${'4'.repeat(2 ** 20)}\n`.repeat(18)}`)
  const damage: string[] = []
  const context = new ExportContext({ onDamagedRow: (text) => damage.push(text) })
  const origins = await Array.fromAsync(readRecords(path, { context }), ({ origin }) => origin)
  expect([origins.length, origins.at(-1)]).toEqual([18, `${path}, line 20`])
  expect(damage).toEqual([expect.stringContaining('line 2, which has a quote')])
})

test('a truncated download is an error', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'export.csv.gz')
  await writeFile(path, gzipSync('hash,from\n1,2\n').subarray(0, -8))
  await expect(Array.fromAsync(readRecords(path))).rejects.toThrow('unexpected end')
})
