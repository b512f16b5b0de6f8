import { expect, test } from 'vitest'
import { shop, token, transferLog, wallet } from '../../../testing/small-chain.ts'
import { ExportContext } from './export-context.ts'
import { joinBlocks } from './join-blocks.ts'
import { noHeight } from './row.ts'

test('an endless table in order of time yields its first blocks, and is closed afterwards', async () => {
  const log = transferLog(token, wallet, shop, 1)
  let isClosed = false
  async function* endless() {
    try {
      for (let row = 0n; ; row++)
        yield {
          kind: 'token-transfer' as const,
          file: 'table',
          origin: 'table',
          height: noHeight,
          hash: `${row}`,
          timestampSeconds: 100n + row / 2n,
          log,
          chainId: 1,
          index: undefined,
          transactionIndex: undefined,
        }
    } finally {
      isClosed = true
    }
  }
  const blocks = []
  for await (const block of joinBlocks([endless()], new ExportContext({}))) if (blocks.push(block) === 2) break
  expect(blocks).toMatchObject([
    { number: 1n, timestampSeconds: 100n, transactions: [{ hash: '0', isBlockAssumed: true }, { hash: '1' }] },
    { number: 2n, timestampSeconds: 101n, transactions: [{ hash: '2' }, { hash: '3' }] },
  ])
  expect(isClosed).toBe(true)
})
