import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { mainnetSample } from '../../../testing/mainnet-sample.ts'
import { describePayments } from '../../analyse/habits/describe-payments.ts'
import { encodeRows } from '../features/encode-rows.ts'
import { subjectsOf } from '../features/feature-subject.ts'
import { decodeRows, sampleRowsFile } from './sample-rows.ts'

test('the stored features of the sample match its transactions', async () => {
  const rows = encodeRows(describePayments((await mainnetSample()).flatMap(subjectsOf)))
  const text = Buffer.from(rows.values.buffer).toString('base64')
  await expect(text).toMatchFileSnapshot(fileURLToPath(sampleRowsFile))
  expect(decodeRows(text)).toEqual(rows)
})
