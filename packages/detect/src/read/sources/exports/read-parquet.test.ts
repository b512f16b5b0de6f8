import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../../../testing/temporary-directory.ts'
import { readParquet } from './read-parquet.ts'

/** Encodes a page as LZ4 without matches. */
function literals(page: Uint8Array): Uint8Array {
  if (page.length < 15) return Buffer.concat([Buffer.of(page.length << 4), page])
  const rest = page.length - 15
  return Buffer.concat([Buffer.of(0xf0), Buffer.alloc(Math.floor(rest / 255), 255), Buffer.of(rest % 255), page])
}

/** Encodes a page in the LZ4 format of Hadoop: two blocks, each after its lengths. */
function hadoopBlocks(page: Uint8Array): Uint8Array {
  const middle = page.length >> 1
  const blocks = [page.subarray(0, middle), page.subarray(middle)].flatMap((part) => {
    const block = literals(part)
    const lengths = Buffer.alloc(8)
    lengths.writeUInt32BE(part.length)
    lengths.writeUInt32BE(block.length, 4)
    return [lengths, block]
  })
  return Buffer.concat(blocks)
}

test.each([
  { codec: 'LZ4_RAW', compress: literals },
  { codec: 'LZ4', compress: hadoopBlocks },
  { codec: 'LZ4', compress: literals },
] as const)(
  'reads binary columns of cryo and decimals of BigQuery, compressed with $codec by $compress.name',
  async ({ codec, compress }) => {
    await using directory = await temporaryDirectory()
    const path = join(directory.path, 'transactions.parquet')
    const wei = 110_000_000_000_000_000_001n
    const columns = [
      // An address whose bytes happen to be letters, and empty calldata.
      { name: 'from_address', type: 'BYTE_ARRAY', data: [Buffer.from('abcdefghijklmnopqrst'), Buffer.alloc(20, 0xfe)] },
      { name: 'input', type: 'BYTE_ARRAY', data: [Buffer.alloc(0), Buffer.from('hello')] },
      { name: 'value', type: 'FIXED_LEN_BYTE_ARRAY', data: [wei * 10n ** 9n, 15n * 10n ** 8n] },
    ] as const
    const decimal = { type_length: 16, converted_type: 'DECIMAL', precision: 38, scale: 9 } as const
    const content = parquetWriteBuffer({
      codec,
      compressors: { [codec]: compress },
      schema: [
        { name: 'root', num_children: columns.length },
        ...columns.map(({ name, type }) => ({
          ...{ name, type, repetition_type: 'REQUIRED' as const },
          ...(name === 'value' && decimal),
        })),
      ],
      columnData: columns.map(({ name, data }) => ({ name, data: [...data] })),
    })
    await writeFile(path, Buffer.from(content))
    expect(await Array.fromAsync(readParquet(path))).toEqual([
      { from_address: `0x${Buffer.from('abcdefghijklmnopqrst').toString('hex')}`, input: '0x', value: `${wei}` },
      { from_address: `0x${'fe'.repeat(20)}`, input: '0x68656c6c6f', value: '1.5' },
    ])
  },
)
