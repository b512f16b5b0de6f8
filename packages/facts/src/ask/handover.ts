import { type Handover, handoverPaths, handoverSchema, handoverWaitMs } from '@windlass/interfaces/block-removal'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { nodeDetailsHeader } from '@windlass/interfaces/node-status'
import { callReplica, callTimeoutMs, jsonBody, type NodeContext } from './replica-call.ts'
import { askWindlassNode } from './windlass-node.ts'

export interface OwnNode extends NodeContext {
  readonly component: string
  readonly spec: ChainGateSpec
  readonly ordinal: number
  readonly name: string
}

/** Asks Windlass's own node how much of its chain a peer has. Returns `undefined` if it does not answer. */
export async function askHandover(node: OwnNode, step: keyof typeof handoverPaths): Promise<Handover | undefined> {
  const headers = { [nodeDetailsHeader]: 'true', 'content-type': 'application/json' }
  const request = { method: 'POST', path: handoverPaths[step], headers, body: '{}' } as const
  const callMs = handoverWaitMs + callTimeoutMs
  const answer = await callReplica({ ...node, port: node.spec.metricsPort, request, callMs })
  if (answer.state === 'silent') return undefined
  return handoverSchema.safeParse(jsonBody(answer.reply)).data ?? handoverByStatus(node)
}

/** Peers report their heads every five seconds. */
const statusLooks = 8
const lookMs = 1_000

/** A node of 0.6.0 or earlier cannot pause, and knows only the heads that its peers announce. */
async function handoverByStatus(node: OwnNode): Promise<Handover | undefined> {
  let handover: Handover | undefined
  for (let look = 0; look < statusLooks; look++) {
    const report = await askWindlassNode(node)
    if (report.state === 'silent') return handover
    const { height } = handover ?? report.status
    const heights = report.status.peers.map((peer) => (peer.chain === 'refused' ? 0 : (peer.height ?? 0)))
    handover = { height, heldHeight: Math.min(height, Math.max(0, ...heights)) }
    if (handover.heldHeight === height) break
    await node.clock.sleep({ ms: lookMs, signal: node.signal })
  }
  return handover
}
