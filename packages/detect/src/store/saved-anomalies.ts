import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/contract/own-files'
import type { Logger } from '@windlass/service/logger'
import { writeAtomically } from '@windlass/service/write-atomically'
import { readIfPresent } from '../read/files/shared-files.ts'
import type { AnomalyStore } from './anomaly-store.ts'
import { anomalyOf, jsonOf } from './scored-transaction.ts'

const format = 4

/**
 * Fills a store in memory with the anomalies that the last run saved, and saves them again when it is disposed. A file that cannot
 * be read or written is logged, and stops nothing.
 */
export async function keepAcrossRestarts(
  store: AnomalyStore,
  directory: string,
  logger: Logger,
): Promise<AsyncDisposable> {
  const path = join(directory, 'alerts.json')
  const load = async () => {
    const content = await readIfPresent(path)
    if (content === undefined) return
    const saved = JSON.parse(new TextDecoder().decode(content))
    if (saved.format === format) await store.add(saved.anomalies.map(anomalyOf))
    // After a crash, it would bring back those that were cleared or whose blocks have left the chain.
    deleteOwn(path)
  }
  const save = async () => {
    const { anomalies } = await store.list({ limit: Number.POSITIVE_INFINITY, skip: 0 })
    if (anomalies.length === 0) return
    await mkdir(directory, { recursive: true })
    const text = JSON.stringify({ format, anomalies: anomalies.toReversed().map(jsonOf) })
    await writeAtomically({ path, content: Buffer.from(text) })
  }
  await load().catch((error) => logger.warn({ err: error, path }, 'cannot read the alerts of the last run'))
  return {
    [Symbol.asyncDispose]: () => save().catch((error) => logger.warn({ err: error, path }, 'cannot save the alerts')),
  }
}
