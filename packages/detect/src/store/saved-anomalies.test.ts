import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Logger } from '@windlass/service/logger'
import { expect, onTestFinished, test } from 'vitest'
import { anomaly } from '../../testing/anomaly.ts'
import { AnomalyBuffer } from './anomaly-buffer.ts'
import { keepAcrossRestarts } from './saved-anomalies.ts'
import type { Anomaly } from './scored-transaction.ts'

function optionsIn(directory: string, logger: Logger) {
  return { path: join(directory, 'alerts.json'), survivesCrash: ({ isLive }: Anomaly) => isLive === true, logger }
}

test('alerts outlive a restart in their order, cleared ones do not, and a damaged file is only logged', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'windlass-alerts-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const warnings: string[] = []
  const logger = { warn: (_: object, message: string) => void warnings.push(message) } as Logger
  const inRun = async (work: (buffer: AnomalyBuffer) => Promise<unknown>) => {
    const buffer = new AnomalyBuffer({ maxSize: 10, ttlMs: 100, now: () => 0, onEvicted: () => {} })
    await using _ = await keepAcrossRestarts(buffer, optionsIn(directory, logger))
    return await work(buffer)
  }
  const listed = () => inRun(async (buffer) => (await buffer.list({ limit: 10, skip: 0 })).anomalies)
  await inRun((buffer) => buffer.add([anomaly(1, 0), anomaly(2, 0)]))
  expect(await listed()).toMatchObject([anomaly(2, 0), anomaly(1, 0)])
  await inRun((buffer) => buffer.clear())
  expect(await listed()).toEqual([])
  writeFileSync(join(directory, 'alerts.json'), '{')
  expect([await listed(), warnings]).toEqual([[], ['cannot read the alerts of the last run']])
})

test('the committed alerts of monitors outlive one crash after another', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'windlass-alerts-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const start = async () => {
    const buffer = new AnomalyBuffer({ maxSize: 10, ttlMs: 100, now: () => 0, onEvicted: () => {} })
    return { buffer, kept: await keepAcrossRestarts(buffer, optionsIn(directory, {} as Logger)) }
  }
  const first = await start()
  await first.buffer.add([anomaly(1, 0), { ...anomaly(2, 0), isLive: true }])
  await first.kept.saveMatches()
  await start()
  const { buffer } = await start()
  expect((await buffer.list({ limit: 10, skip: 0 })).anomalies).toMatchObject([anomaly(2, 0)])
})
