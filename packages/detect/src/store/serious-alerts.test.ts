import { expect, test } from 'vitest'
import { runDetector } from '../../testing/running-detector.ts'
import { expectSeriousKept } from '../../testing/serious-kept.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'

test('serious alerts are kept for a week', () => expectSeriousKept())

test("the API lists the night's theft in the morning, apart from the recent alerts", async () => {
  await using directory = await temporaryDirectory()
  let nowMs = Date.now()
  const settings = { sources: [{ kind: 'blocks' as const, path: 'nomad-sample' }], training: { minTransactions: 20 } }
  await using detector = await runDetector({ dataDir: directory.path, settings, now: () => nowMs })
  await detector.finished
  const { anomalies } = await detector.anomalies('?severity=critical')
  expect(anomalies).not.toEqual([])
  nowMs += 8 * 3_600_000
  expect(await detector.anomalies()).toMatchObject({ total: 0 })
  expect(await detector.anomalies('?severity=critical&list=serious')).toMatchObject({ anomalies })
})
