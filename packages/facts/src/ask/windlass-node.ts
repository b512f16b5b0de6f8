import { healthPaths, healthReportSchema } from '@windlass/interfaces/health'
import { anyNodeStatusSchema, nodeDetailsHeader, nodeStatusPath } from '@windlass/interfaces/node-status'
import type { AskNode } from './node-report.ts'
import { callReplica, jsonBody } from './replica-call.ts'

/** Windlass's own node, or a program that answers like it. */
export const askWindlassNode: AskNode = async (options) => {
  const port = options.spec.metricsPort
  const headers = { [nodeDetailsHeader]: 'true' }
  const get = (path: string) => callReplica({ ...options, port, request: { method: 'GET', path, headers } })
  const [answer, ready] = await Promise.all([get(nodeStatusPath), get(healthPaths.ready)])
  if (answer.state === 'silent') return answer
  const status = anyNodeStatusSchema.safeParse(jsonBody(answer.reply))
  if (!status.success) return { state: 'silent', reason: `still starting (HTTP ${answer.reply.status})` }
  const health = ready.state === 'answered' ? healthReportSchema.safeParse(jsonBody(ready.reply)).data : undefined
  const notReady = health?.checks.filter((check) => check.state === 'fail').map((check) => check.reason) ?? []
  return { state: 'answers', status: status.data, notReady }
}
