import { zstdCompressSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { anomaly } from '../../../testing/anomaly.ts'
import { mainnetSample } from '../../../testing/mainnet-sample.ts'
import { jsonOf, scoredTransactionSchema } from '../scored-transaction.ts'
import { decodeScores, encodeScores } from './score-topic.ts'

const [block] = await mainnetSample()
const transactions = block?.transactions ?? []
const common = { source: 'the "main" topic', model: 'model-000001', scoredAtMs: 1_771_324_775_000 }
const scored = transactions.map((transaction, index) => ({
  ...common,
  transaction: index % 2 === 0 ? transaction : { ...transaction, to: null, blockNumber: null },
  blockHash: index % 3 === 0 ? null : transaction.hash,
  score: index / transactions.length,
}))
const all = [...scored, anomaly(1, 1), { ...anomaly(2, 1), features: { value: 1 } }]

test('a message contains every scored transaction completely', () => {
  const decoded = decodeScores(encodeScores(all))
  expect(decoded).toEqual(all.map(jsonOf))
  expect(() => decoded.map((one) => scoredTransactionSchema.parse(one))).not.toThrow()
})

test('finds a transaction by its hash, also in a message of version 1', () => {
  const lines = all.map((one) => `${JSON.stringify(jsonOf(one))}\n`).join('')
  for (const message of [encodeScores(all), zstdCompressSync(lines)]) {
    for (const one of [all[3], all.at(-1)])
      expect(decodeScores(message, new Set([one?.transaction.hash ?? '']))).toEqual(one && [jsonOf(one)])
    expect(decodeScores(message, new Set([`0x${'0'.repeat(64)}`]))).toEqual([])
  }
})
