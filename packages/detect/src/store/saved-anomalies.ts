import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import type { Logger } from '@windlass/service/logger'
import { writeAtomically } from '@windlass/service/write-atomically'
import { readIfPresent } from '../read/files/shared-files.ts'
import { oneByOne } from '../read/waiting/wait.ts'
import type { AnomalyStore } from './anomaly-store.ts'
import { type Anomaly, anomalyOf, jsonOf } from './scored-transaction.ts'

const format = 4

interface KeepOptions {
  readonly path: string
  readonly survivesCrash: (anomaly: Anomaly) => boolean
  readonly logger: Logger
}

interface KeptAnomalies extends AsyncDisposable {
  /**
   * Saves the alerts that must survive a crash. Their blocks are not read again after a commit, and the watcher may not have them
   * yet. Rejects if the file cannot be written.
   */
  readonly saveMatches: () => Promise<void>
}

/**
 * Fills a store in memory with the anomalies that the last run saved, and saves them again when it is disposed. A file that cannot
 * be read, or written at the start or the end, is logged and stops nothing.
 */
export async function keepAcrossRestarts(
  store: AnomalyStore,
  { path, survivesCrash, logger }: KeepOptions,
): Promise<KeptAnomalies> {
  const inOrder = oneByOne()
  let written: readonly Anomaly[] | undefined = []
  const load = async () => {
    const content = await readIfPresent(path)
    if (content === undefined) return
    const saved = JSON.parse(new TextDecoder().decode(content))
    if (saved.format === format) await store.add(saved.anomalies.map(anomalyOf))
    // After a crash, the others would come back although they were cleared or their blocks have left the chain.
    written = undefined
    await save(survivesCrash)
  }
  const write = async (isKept: (anomaly: Anomaly) => boolean) => {
    const { anomalies } = await store.list({ limit: Number.POSITIVE_INFINITY, skip: 0 })
    const kept = anomalies.filter(isKept).reverse()
    if (kept.length === written?.length && kept.every((anomaly, index) => anomaly === written?.[index])) return
    const text = kept.length === 0 ? '' : JSON.stringify({ format, anomalies: kept.map(jsonOf) })
    await mkdir(dirname(path), { recursive: true })
    if (text === '') deleteOwn(path)
    else await writeAtomically({ path, content: Buffer.from(text) })
    written = kept
  }
  const save = (isKept: (anomaly: Anomaly) => boolean) =>
    inOrder(() => write(isKept)).catch((error) => logger.warn({ err: error, path }, 'cannot save the alerts'))
  const saveMatches = () => inOrder(() => write(survivesCrash))
  await load().catch((error) => logger.warn({ err: error, path }, 'cannot read the alerts of the last run'))
  return { saveMatches, [Symbol.asyncDispose]: () => save(() => true) }
}
