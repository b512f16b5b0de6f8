/**
 * Three nodes on one host that get 200 transfers a second from another process, then a new node that imports their
 * chain.
 */
import { nodeMetrics } from '../packages/chain/src/schemas/node-metrics.ts'
import { freePort, freePortRange } from '../packages/interfaces/testing/free-ports.ts'
import { cpuSecondsBetween, MeasuredProgram, type Metrics, memoryMiB } from './measure/measured-program.ts'
import { startNode } from './measure/node.ts'
import type { Benchmark } from './measure/version.ts'

const consensus = {
  blockTimeSeconds: 2,
  initialDifficultyHexDigits: 4,
  developmentAccounts: 200,
}
const transfersPerSecond = 200
const warmUpTransfers = 1_000
const measuredTransfers = 5_000

const height = (metrics: Metrics) => metrics(nodeMetrics.chainHeight.name)
const transfers = (metrics: Metrics) => metrics(nodeMetrics.txProcessed.name)

export const measure: Benchmark = async ({ version, directory, signal }) => {
  await using stack = new AsyncDisposableStack()
  const firstPort = await freePortRange(12)
  const ports = [firstPort, firstPort + 4, firstPort + 8]
  const bootstrapPeers = ports.map((port) => `/ip4/127.0.0.1/tcp/${port}`)
  const nodes: Awaited<ReturnType<typeof startNode>>[] = []
  for (const [index, port] of ports.entries()) {
    const others = bootstrapPeers.filter((_, other) => other !== index)
    const settings = { consensus, bootstrapPeers: others, mining: { enabled: true, maxHashesPerSecond: 20_000 } }
    nodes.push(stack.use(await startNode({ version, directory, name: `node-${index}`, settings, firstPort: port })))
  }
  await Promise.all(nodes.map((node) => node.until((metrics) => height(metrics) > 0, signal)))

  const metricsPort = await freePort()
  const load = await MeasuredProgram.start({
    version,
    program: 'traffic',
    metricsUrl: `http://127.0.0.1:${metricsPort}/metrics`,
    directory,
    config: {
      name: 'load',
      dataDir: directory,
      metricsPort,
      urls: nodes.map(({ rpcUrl }) => rpcUrl),
      transfersPerSecond,
      accounts: consensus.developmentAccounts,
    },
  })
  stack.use(load)
  const [first] = nodes
  if (first === undefined) throw new RangeError('there are no nodes')
  const imported = async (count: number) => {
    await first.until((metrics) => transfers(metrics) >= count, signal)
    return Promise.all(nodes.map((node) => node.metrics()))
  }
  // The first transfers compile the program.
  const before = await imported(warmUpTransfers)
  const after = await imported(warmUpTransfers + measuredTransfers)
  const sum = (of: (before: Metrics, after: Metrics) => number) =>
    before.reduce((total, metrics, index) => total + of(metrics, after[index] ?? metrics), 0)
  await load.kill()

  // Executing pending transfers would be measured too.
  const pending = (metrics: Metrics) => metrics(nodeMetrics.txPoolSize.name)
  const target = Math.max(
    ...(await Promise.all(nodes.map((node) => node.until((metrics) => pending(metrics) === 0, signal)))).map(height),
  )
  const settings = { consensus, bootstrapPeers, mining: { enabled: false } }
  await using late = await startNode({ version, directory, name: 'late', settings })
  const started = await late.until(() => true, signal)
  const last = await late.until((metrics) => height(metrics) >= target, signal)
  return {
    'CPU time of each node for a transfer, ms':
      (1000 * sum(cpuSecondsBetween)) / sum((one, other) => transfers(other) - transfers(one)),
    'CPU time of a new node for a transfer, ms': (1000 * cpuSecondsBetween(started, last)) / transfers(last),
    'memory of a node, MiB': Math.max(...after.map(memoryMiB)),
  }
}
