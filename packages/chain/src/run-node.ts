import { readFile } from 'node:fs/promises'
import type { NodeStatus } from '@windlass/interfaces/node-status'
import { readConfiguration } from '@windlass/service/configuration'
import { createLogger } from '@windlass/service/logger'
import { programSettingsSchema } from './node/program-settings.ts'
import { startNode } from './node.ts'

export type { NodeStatus } from '@windlass/interfaces/node-status'

/** A node that runs in this process until it is disposed of. */
export interface EmbeddedNode extends AsyncDisposable {
  readonly rpcUrl: string
  readonly status: () => Promise<NodeStatus>
}

/** A node that is run by hand needs no name. */
const settingsSchema = programSettingsSchema.extend({ name: programSettingsSchema.shape.name.default('node') })

/**
 * Runs a node in this process, configured by a file and by variables like the node program. `onLog` receives log lines.
 */
export async function runNode(options: {
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly onLog: (line: string) => void
  /** Aborts the start of the node. */
  readonly signal: AbortSignal
}): Promise<EmbeddedNode> {
  const { environment, onLog, signal } = options
  const config = await readConfiguration({
    schema: settingsSchema,
    environment,
    readFile: (path) => readFile(path, 'utf8'),
  })
  const logger = createLogger({ name: config.name, level: config.logLevel, stream: { write: onLog } })
  const node = await startNode({ config, logger, signal })
  return { rpcUrl: node.rpc.url, status: node.status, [Symbol.asyncDispose]: () => node[Symbol.asyncDispose]() }
}
