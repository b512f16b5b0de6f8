/**
 * Memory of a node and of the detector after each tenth of `BLOCKS` blocks. The programs are those of `npm start`.
 * Their clocks run `SPEED` times as fast, because the rules allow at most ten blocks a second.
 */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { nodeMetrics } from '../packages/chain/src/schemas/node-metrics.ts'
import { freePort, freePortRange } from '../packages/interfaces/testing/free-ports.ts'
import { MeasuredProgram } from './measure/measured-program.ts'
import { startNode } from './measure/node.ts'
import type { Benchmark } from './measure/version.ts'

const blocks = Number(process.env['BLOCKS'] ?? 100_000)
const speed = Number(process.env['SPEED'] ?? 5)
const consensus = {
  blockTimeSeconds: 0.1,
  initialDifficultyHexDigits: 1,
  minimumDifficultyHexDigits: 1,
  developmentAccounts: 10,
}
const transfersPerSecond = Number(process.env['TRANSFERS_PER_SECOND'] ?? 30)

type Options = Parameters<Benchmark>[0]

export const measure: Benchmark = async (options) => {
  await using started = new AsyncDisposableStack()
  const startMs = Date.now()
  const memoryPorts = { node: await freePort(), detector: await freePort() }
  const firstPort = await freePortRange(12)
  const ports = [firstPort, firstPort + 4, firstPort + 8]
  const nodes = []
  for (const [index, port] of ports.entries()) {
    const bootstrapPeers = ports.filter((other) => other !== port).map((other) => `/ip4/127.0.0.1/tcp/${other}`)
    // At this pace, several miners would orphan most of each other's blocks.
    const settings = { consensus, bootstrapPeers, mining: { enabled: index === 0, maxHashesPerSecond: 400 * speed } }
    const launcher = launcherOf(startMs, index === 0 ? memoryPorts.node : 0)
    nodes.push(started.use(await startNode({ ...options, name: `node-${index}`, settings, firstPort: port, launcher })))
  }
  const [miner] = nodes
  if (miner === undefined) throw new RangeError('there are no nodes')
  const metricsOf = (program: MeasuredProgram) => program.until(() => true, options.signal)
  await Promise.all(nodes.map(metricsOf))
  const urls = nodes.map(({ rpcUrl }) => rpcUrl)
  started.use(await startTraffic(options, urls))
  const detector = started.use(await startDetector(options, urls, launcherOf(startMs, memoryPorts.detector)))

  const figures: Record<string, number> = {}
  for (let tenth = 1; tenth <= 10; tenth++) {
    const height = Math.ceil((blocks * tenth) / 10)
    while ((await metricsOf(miner))(nodeMetrics.chainHeight.name) < height)
      await delay(2_000, undefined, { signal: options.signal })
    const sample = {
      transfers: (await metricsOf(miner))(nodeMetrics.txProcessed.name),
      'scored transactions': (await metricsOf(detector))('transactions_processed_total'),
      ...(await memoryOf('node', memoryPorts.node)),
      ...(await memoryOf('detector', memoryPorts.detector)),
    }
    console.error(`${options.version.name}, block ${height}: ${JSON.stringify(sample)}`)
    for (const [what, value] of Object.entries(sample)) figures[`block ${height}: ${what}`] = value
  }
  return figures
}

function launcherOf(startMs: number, memoryPort: number): readonly string[] {
  const imports = ['fast-clock', 'serve-memory'].map(
    (name) => `--import ${import.meta.resolve(`./measure/${name}.mjs`)}`,
  )
  const variables = [`CLOCK_SPEED=${speed}`, `CLOCK_START_MS=${startMs}`, `MEMORY_PORT=${memoryPort}`]
  return ['env', ...variables, `NODE_OPTIONS=--expose-gc ${imports.join(' ')}`]
}

async function startTraffic(options: Options, urls: readonly string[]): Promise<MeasuredProgram> {
  const metricsPort = await freePort()
  return MeasuredProgram.start({
    ...options,
    program: 'traffic',
    metricsUrl: `http://127.0.0.1:${metricsPort}/metrics`,
    config: { name: 'traffic', dataDir: options.directory, metricsPort, urls, transfersPerSecond, accounts: 8 },
  })
}

async function startDetector(options: Options, urls: readonly string[], launcher: readonly string[]) {
  const apiPort = await freePort()
  const sources = [
    { kind: 'blocks', path: 'mainnet-sample' },
    { kind: 'node', urls },
  ]
  return MeasuredProgram.start({
    ...options,
    launcher,
    program: 'detect',
    metricsUrl: `http://127.0.0.1:${apiPort}/api/metrics`,
    config: { name: 'detector', dataDir: join(options.directory, 'detector'), apiPort, sources, traceSuspects: true },
  })
}

async function memoryOf(program: string, port: number): Promise<Record<string, number>> {
  const bytes = (await (await fetch(`http://127.0.0.1:${port}`)).json()) as Record<string, number>
  return Object.fromEntries(
    Object.entries(bytes).map(([kind, value]) => [`${program}, ${kind}, MiB`, Math.round(value / 2 ** 20)]),
  )
}
