/** CPU time of scanning a wallet's shuffled ledger in 1 GiB, and of predictions that read its history. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  addressFrom,
  hotWallet,
  ledgerText,
  usdcTransfer,
  walletMonth,
} from '../packages/detect/testing/wallet-chain.ts'
import { freePort } from '../packages/interfaces/testing/free-ports.ts'
import { cpuSecondsBetween, MeasuredProgram } from './measure/measured-program.ts'
import { runProgram } from './measure/run-program.ts'
import { type Benchmark, programOf } from './measure/version.ts'

const monthRows = 20_000

export const measure: Benchmark = async (options) => {
  const { version, directory } = options
  const scanSeconds = async (rows: number) => {
    const shuffled = walletMonth(rows).sort((one, other) => one.hash.localeCompare(other.hash))
    await writeFile(join(directory, `${rows}.csv`), ledgerText(shuffled))
    // A scan exits with 6 if it has found something.
    const script = 'ulimit -d 1048576; "$@" || test $? = 6'
    const reporter = join(import.meta.dirname, 'measure/report-usage.mjs')
    const scan = [process.execPath, '--import', reporter, programOf(version, 'windlass'), 'scan', `${rows}.csv`]
    return (await runProgram({ command: 'sh', args: ['-c', script, 'sh', ...scan], directory })).cpuSeconds
  }
  const [small, large] = [await scanSeconds(monthRows), await scanSeconds(10 * monthRows)]
  return {
    'CPU time of a scan of 20,000 rows, s': small,
    'CPU time of a scan of 200,000 rows, s': large,
    '200,000 rows divided by 20,000': large / small,
    ...(await measurePredictions(options)),
  }
}

const measurePredictions: Benchmark = async ({ version, directory, signal }) => {
  const apiPort = await freePort()
  const url = `http://127.0.0.1:${apiPort}`
  const sources = [{ kind: 'blocks', path: join(directory, `${monthRows}.csv`) }]
  const ownAddresses = [{ name: 'hot wallet', address: hotWallet }]
  const config = { name: 'detector', dataDir: directory, apiPort, logLevel: 'error', sources, ownAddresses }
  await using detector = await MeasuredProgram.start({
    version,
    program: 'detect',
    metricsUrl: `${url}/api/metrics`,
    directory,
    config,
  })
  await detector.until((metrics) => metrics('transactions_processed_total') >= monthRows, signal)
  let asked = 0
  // No two are the same, so that no cache answers.
  const withdrawal = () => usdcTransfer({ to: addressFrom(`recipient ${++asked}`), dollars: 20 + (asked % 1_000) })
  const microseconds = async (route: string, bodyOf: () => unknown, transactions: number) => {
    const before = await detector.metrics()
    for (const last = asked + transactions; asked < last; ) {
      const request = {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(bodyOf()),
      }
      const reply = await fetch(`${url}/api/v1/${route}`, { ...request, signal })
      const text = await reply.text()
      if (!reply.ok) throw new Error(text)
    }
    return (1e6 * cpuSecondsBetween(before, await detector.metrics())) / transactions
  }
  const batch = () => ({ transactions: Array.from({ length: 100 }, withdrawal) })
  // This compiles the program.
  await microseconds('predict', withdrawal, 10_000)
  return {
    'CPU time of a new prediction, µs': await microseconds('predict', withdrawal, 10_000),
    'the same in batches of 100, µs': await microseconds('predict/batch', batch, 50_000),
  }
}
