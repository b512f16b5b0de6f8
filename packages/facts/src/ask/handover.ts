import { CodedError } from '@windlass/errors/coded-error'
import { type Handover, handoverPaths, handoverSchema, handoverWaitMs } from '@windlass/interfaces/block-removal'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { nodeDetailsHeader } from '@windlass/interfaces/node-status'
import { callReplica, callTimeoutMs, jsonBody, type NodeContext } from './replica-call.ts'

export interface OwnNode extends NodeContext {
  readonly component: string
  readonly spec: ChainGateSpec
  readonly ordinal: number
  readonly name: string
}

/**
 * Asks Windlass's own node how much of its chain a peer has. Returns `undefined` if it does not answer, and throws
 * `ROLLOUT_OUTDATED_WORKLOAD` if it does not know the question.
 */
export async function askHandover(node: OwnNode, step: keyof typeof handoverPaths): Promise<Handover | undefined> {
  const headers = { [nodeDetailsHeader]: 'true', 'content-type': 'application/json' }
  const request = { method: 'POST', path: handoverPaths[step], headers, body: '{}' } as const
  const callMs = handoverWaitMs + callTimeoutMs
  const answer = await callReplica({ ...node, port: node.spec.metricsPort, request, callMs })
  if (answer.state === 'silent') return undefined
  if (answer.reply.status !== 404) return handoverSchema.safeParse(jsonBody(answer.reply)).data
  const message = `${node.name} runs an outdated Windlass, which cannot hand its blocks over to a peer.`
  throw new CodedError('ROLLOUT_OUTDATED_WORKLOAD', message, {
    hint: 'Nothing was changed. First run `windlass deploy --update-images` in a cluster, or restart it on one machine.',
  })
}
