import { join } from 'node:path'
import { freePortRange } from '../../packages/interfaces/testing/free-ports.ts'
import { MeasuredProgram } from './measured-program.ts'
import type { Version } from './version.ts'

/** Starts a chain node with these settings. */
export async function startNode(options: {
  readonly version: Version
  readonly directory: string
  readonly name: string
  readonly settings: object
  /** For peers, JSON-RPC, WebSocket and metrics, in a row. */
  readonly firstPort?: number
  readonly launcher?: readonly string[]
}): Promise<MeasuredProgram & { readonly rpcUrl: string }> {
  const { version, directory, name, settings, launcher, firstPort = await freePortRange(4) } = options
  const [rpcPort, wsPort, metricsPort] = [firstPort + 1, firstPort + 2, firstPort + 3]
  const ports = { p2pPort: firstPort, rpcPort, wsPort, metricsPort }
  const node = await MeasuredProgram.start({
    version,
    program: 'chain',
    metricsUrl: `http://127.0.0.1:${metricsPort}/metrics`,
    directory,
    launcher,
    config: { name, dataDir: join(directory, name), logLevel: 'warn', ...ports, ...settings },
  })
  return Object.assign(node, { rpcUrl: `http://127.0.0.1:${rpcPort}` })
}
