import { readFile } from 'node:fs/promises'
import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { trainedModel } from '../../testing/trained-model.ts'
import { addressFrom, usdcTransfer } from '../../testing/wallet-chain.ts'
import { subjectOf } from '../read/features/feature-subject.ts'
import { includedData } from '../read/included-data.ts'
import { transactionJsonSchema } from '../read/transactions/transaction-json.ts'
import { Pipeline } from './pipeline.ts'
import { RecordJudge } from './record-verdict.ts'

test.for([true, false])('previews of real transactions leave no trace in a history (final: %s)', async (isFinal) => {
  const lines = gunzipSync(await readFile(new URL('mainnet-blocks/transactions.jsonl.gz', includedData)))
    .toString()
    .trim()
    .split('\n')
  const subjects = lines.slice(0, 2_000).map((line) => subjectOf(transactionJsonSchema.parse(JSON.parse(line))))
  const models = [{ id: 'model-000001', ...trainedModel(1) }]
  const pipeline = new Pipeline({ alertsPerDay: 50, models, accounts: 8_192, isFinal })
  pipeline.analyze(subjects.slice(0, 1_000))
  const before = pipeline.snapshot()
  const previews = subjects.map((subject) => pipeline.preview(subject))
  expect(previews.some(({ subject }) => subject.payment?.habit !== undefined)).toBe(true)
  expect(Buffer.compare(pipeline.snapshot(), before)).toBe(0)
})

const small = { ...usdcTransfer({ to: addressFrom('shop'), dollars: 50 }), logs: undefined }

test.for([
  ['50 USDC', 'medium', small],
  ['one ether', 'medium', { ...small, input: '0x', value: `${10n ** 18n}` }],
  ['a million USDC', 'critical', usdcTransfer({ to: addressFrom('shop'), dollars: 1e6 })],
  ['millions of an exchange', 'medium', { ...usdcTransfer({ to: addressFrom('shop'), dollars: 7e7 }), nonce: 800_000 }],
  ['an approval', 'critical', { ...small, input: small.input.replace('a9059cbb', '095ea7b3') }],
  ['a delegation', 'critical', { ...small, authorizationList: [{}] }],
  ['an undecoded call', 'critical', { ...small, input: '0x12345678' }],
] as const)('a critical score for %s is %s, and critical for the model alone', ([, severity, json]) => {
  const ofModel = {
    hash: json.hash,
    score: 0.8,
    isAnomaly: true,
    model: 'model-000001',
    contributions: [],
    unknownFeatures: [],
  }
  const severities = [false, true].map((modelOnlyPredictions) => {
    const judge = new RecordJudge({ pipeline: { alertsPerDay: 50 }, modelOnlyPredictions })
    return judge.conclude({ ...ofModel, severity: 'critical' }, judge.inspect(transactionJsonSchema.parse(json)))
      .severity
  })
  expect(severities).toEqual([severity, 'critical'])
})
