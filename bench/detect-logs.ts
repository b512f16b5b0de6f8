/** CPU time of a detector for real transactions with their logs. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { mainnetBlocks } from '../packages/detect/src/evaluate/evaluate.ts'
import { freePort } from '../packages/interfaces/testing/free-ports.ts'
import { MeasuredProgram } from './measure/measured-program.ts'
import type { Benchmark } from './measure/version.ts'

const repetitions = 15

export const measure: Benchmark = async ({ version, directory, signal }) => {
  const lines = gunzipSync(await readFile(mainnetBlocks))
    .toString()
    .trim()
    .split('\n')
  const messages = lines.map((line): { readonly hash: string; readonly blockNumber: number } => JSON.parse(line))
  const numbers = [...new Set(messages.map(({ blockNumber }) => blockNumber))]
  const copies = Array.from({ length: repetitions }, (_, copy) =>
    messages.map((message) => {
      const blockNumber = copy * numbers.length + numbers.indexOf(message.blockNumber)
      const hash = `0x${copy.toString(16).padStart(4, '0')}${message.hash.slice(6)}`
      return JSON.stringify({ ...message, hash, blockNumber, timestamp: 1_750_000_000 + 12 * blockNumber })
    }),
  ).flat()
  const path = join(directory, 'transactions.jsonl')
  await writeFile(path, copies.join('\n'))
  const apiPort = await freePort()
  await using detector = await MeasuredProgram.start({
    version,
    program: 'detect',
    metricsUrl: `http://127.0.0.1:${apiPort}/api/metrics`,
    directory,
    config: { name: 'detector', dataDir: directory, apiPort, logLevel: 'error', sources: [{ kind: 'blocks', path }] },
  })
  // The whole file is read before its first block is scored, so the time counts from the start.
  const last = await detector.until((metrics) => metrics('transactions_processed_total') >= copies.length, signal)
  return { 'CPU time of a transaction with logs, µs': (1e6 * last('process_cpu_seconds_total')) / copies.length }
}
