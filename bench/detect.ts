/** CPU time of a detector for transactions in a file and for predictions, and its memory. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { transactionMessages } from '../packages/detect/testing/transaction-messages.ts'
import { freePort } from '../packages/interfaces/testing/free-ports.ts'
import { cpuSecondsBetween, MeasuredProgram, type Metrics, memoryMiB } from './measure/measured-program.ts'
import type { Benchmark } from './measure/version.ts'

const repetitions = 150
/** Share of the transactions that compile the program. */
const warmUp = 0.2

export const measure: Benchmark = async ({ version, directory, signal }) => {
  const messages = await transactionMessages({ times: repetitions, laterBlocks: true })
  const path = join(directory, 'transactions.jsonl')
  await writeFile(path, messages.map((message) => JSON.stringify(message)).join('\n'))
  const apiPort = await freePort()
  const url = `http://127.0.0.1:${apiPort}`
  await using detector = await MeasuredProgram.start({
    version,
    program: 'detect',
    metricsUrl: `${url}/api/metrics`,
    directory,
    config: { name: 'detector', dataDir: directory, apiPort, logLevel: 'error', sources: [{ kind: 'blocks', path }] },
  })
  const scored = (metrics: Metrics) => metrics('transactions_processed_total')
  const first = await detector.until((metrics) => scored(metrics) >= warmUp * messages.length, signal)
  const last = await detector.until((metrics) => scored(metrics) >= messages.length, signal)
  return {
    'CPU time of a transaction, µs': (1e6 * cpuSecondsBetween(first, last)) / (scored(last) - scored(first)),
    'CPU time of a prediction, ms': await detector.cpuMsOfRequest(`${url}/api/v1/predict`, messages[0]),
    'memory, MiB': memoryMiB(last),
  }
}
