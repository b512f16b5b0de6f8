import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hashOf, hex, rpcBlock } from '../../testing/rpc-blocks.ts'
import { runDetector } from '../../testing/running-detector.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { suggestionsSchema } from '../store/label.ts'

test('a slower chain raises one alert, and its forecast is in the status and the metrics', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'blocks.jsonl')
  let atSeconds = Date.UTC(2026, 0, 5) / 1000
  const lines = Array.from({ length: 1_000 }, (_, height) => {
    const isSlow = height >= 960
    atSeconds += isSlow ? 150 : 30
    // Keep the number of transactions per minute constant.
    const block = rpcBlock({ height, parentHash: hashOf('parent'), transactions: isSlow ? 5 : 1 })
    return JSON.stringify({ ...block, timestamp: hex(atSeconds) })
  })
  await writeFile(path, lines.join('\n'))
  await using detector = await runDetector({
    dataDir: directory.path,
    // On a busy machine, a write for each block takes minutes.
    settings: { sources: [{ kind: 'blocks', path }], forest: { trees: 10 }, scoreLogDays: 0 },
  })
  await detector.finished
  const alerts = (await detector.anomalies()).anomalies.filter(({ detector: name }) => name === 'block-time')
  expect(alerts.map(({ explanation }) => explanation)).toEqual([
    'Blocks take 43.3 s since 07:56 UTC, expected 27.2 to 33.1 s.',
  ])
  const suggested = suggestionsSchema.parse((await detector.get('/api/v1/labels/suggestions')).body).transactions
  expect(suggested.map(({ hash }) => hash)).not.toContain(alerts[0]?.hash)
  const [source] = (await detector.status()).sources
  expect(source?.forecasts?.map(({ series }) => series)).toEqual(['block-time', 'volume', 'fees'])
  expect(source?.forecasts?.[0]).toMatchObject({ value: 150, unusualSinceMs: Date.UTC(2026, 0, 5, 7, 56) })
  expect(await detector.text('/api/metrics')).toContain(
    'detector_block_time_seconds{source="blocks.jsonl",value="latest"} 150',
  )
})
