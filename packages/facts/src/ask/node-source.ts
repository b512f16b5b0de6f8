import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { describedNode } from './described-node.ts'
import { askEthereumNode } from './ethereum-node.ts'
import { evmBlocks } from './evm-blocks.ts'
import type { AskedNode, NodeSource } from './node-report.ts'
import { askWindlassNode } from './windlass-node.ts'

/** Asks one node; `undefined` if it does not answer. */
export type NodeQuestion<T> = (source: NodeSource, node: AskedNode) => Promise<T | undefined>

/** Chooses how the nodes of a chain are asked. */
export function sourceOf({ source, custom }: ChainGateSpec): NodeSource {
  if (custom !== undefined) return describedNode(custom.requests)
  return source === 'ethereum'
    ? { ...evmBlocks, status: askEthereumNode, knowsReadiness: false, hasStrangers: true }
    : { ...evmBlocks, status: askWindlassNode, knowsReadiness: true, hasStrangers: false }
}
