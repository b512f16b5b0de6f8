import { readFile } from 'node:fs/promises'
import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { subjectOf } from '../read/features/feature-subject.ts'
import { includedData } from '../read/included-data.ts'
import { transactionJsonSchema } from '../read/transactions/transaction-json.ts'
import { Pipeline } from './pipeline.ts'
import { isPlainTransfer } from './record-verdict.ts'

test('previews of real transactions leave no trace, and find nothing in the transfers that predictions skip', async () => {
  const lines = gunzipSync(await readFile(new URL('mainnet-blocks/transactions.jsonl.gz', includedData)))
    .toString()
    .trim()
    .split('\n')
  const transactions = lines.map((line) => transactionJsonSchema.parse(JSON.parse(line)))
  const pipeline = new Pipeline({ alertsPerDay: 50, models: [], accounts: 1_024 })
  const before = pipeline.snapshot()
  const suspected = transactions.filter((transaction) => pipeline.preview(subjectOf(transaction)).alert)
  expect(transactions.filter(isPlainTransfer).length).toBeGreaterThan(1_000)
  expect(suspected.filter(isPlainTransfer)).toEqual([])
  expect(pipeline.snapshot()).toEqual(before)
})
