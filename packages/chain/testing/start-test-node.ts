import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ConsensusRules } from '@windlass/interfaces/consensus-rules'
import { healthReportSchema } from '@windlass/interfaces/health'
import { type NodeStatus, nodeDetailsHeader, nodeStatusSchema } from '@windlass/interfaces/node-status'
import { createLogger } from '@windlass/service/logger'
import { z } from 'zod'
import { type RunningNode, startNode } from '../src/node.ts'
import { type NodeConfig, nodeConfigSchema } from '../src/schemas/node-config.ts'

/** Rules with a block time of half a second and little work. */
export const fastRules: Partial<ConsensusRules> = {
  blockTimeSeconds: 0.5,
  initialDifficultyHexDigits: 2.2,
  minimumDifficultyHexDigits: 2,
  developmentAccounts: 3,
}

export interface TestNodeOptions {
  readonly name: string
  readonly dataDir: string
  readonly bootstrapPeers?: readonly string[]
  readonly mining?: boolean
  readonly consensus?: Partial<ConsensusRules>
  readonly settings?: Partial<NodeConfig>
  readonly connect?: Parameters<typeof startNode>[0]['connect']
}

export interface TestNode extends RunningNode {
  readonly status: () => Promise<NodeStatus>
  /** Waits until `condition` is true for the status; the timeout of the test limits the wait. */
  readonly until: (condition: (status: NodeStatus) => boolean | Promise<boolean>) => Promise<NodeStatus>
  readonly call: (method: string, ...params: unknown[]) => Promise<unknown>
  /** Returns the value of a metric; its labels are part of the name. */
  readonly metric: (name: string) => Promise<number | undefined>
  /** Returns the names of the readiness checks that fail. */
  readonly notReadyFor: () => Promise<string[]>
}

/** Starts a complete node on free loopback ports. */
export async function startTestNode(options: TestNodeOptions): Promise<TestNode> {
  const { name, dataDir, bootstrapPeers = [], mining = true, consensus, settings } = options
  const config = nodeConfigSchema.parse({
    name,
    dataDir,
    bootstrapPeers,
    mining: { enabled: mining, maxHashesPerSecond: 600 },
    consensus: { ...fastRules, ...consensus },
    ...settings,
  })
  const logger = createLogger({ name, level: 'error' })
  const { signal } = new AbortController()
  const node = await startNode({
    config: { ...config, p2pPort: 0, rpcPort: 0, wsPort: 0, metricsPort: 0 },
    logger,
    signal,
    connect: options.connect,
  })
  const headers = { [nodeDetailsHeader]: 'true' }
  const get = async (path: string): Promise<unknown> => (await fetch(`${node.metrics.url}${path}`, { headers })).json()
  const status = async () => nodeStatusSchema.parse(await get('/status'))
  return {
    ...node,
    status,
    async until(condition) {
      while (true) {
        const now = await status()
        if (await condition(now)) return now
        await new Promise((resolve) => setTimeout(resolve, 100))
      }
    },
    async call(method, ...params) {
      const reply = await fetch(node.rpc.url, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }),
      })
      return z.object({ result: z.unknown() }).parse(await reply.json()).result
    },
    async metric(metric) {
      const text = await (await fetch(`${node.metrics.url}/metrics`)).text()
      const line = text.split('\n').find((candidate) => candidate.startsWith(`${metric} `))
      return line === undefined ? undefined : Number(line.slice(metric.length))
    },
    async notReadyFor() {
      const report = healthReportSchema.parse(await get('/health/ready'))
      return report.checks.flatMap(({ name: check, state }) => (state === 'fail' ? check : []))
    },
  }
}

/** Creates a directory that is deleted when it is disposed of. */
export async function temporaryDirectory(): Promise<{ readonly path: string } & AsyncDisposable> {
  const path = await mkdtemp(join(tmpdir(), 'windlass-chain-'))
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) }
}
