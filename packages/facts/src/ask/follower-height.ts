import type { FollowerSpec } from '@windlass/interfaces/follower-spec'
import { countOf, valuesAt } from './answer-values.ts'
import { callOf } from './described-request.ts'
import type { AskedNode, Head, Silence } from './node-report.ts'
import { callReplica, jsonBody } from './replica-call.ts'

/** Queries the height of one replica of a service that follows a chain. */
export async function queryFollowerHeight(
  replica: Omit<AskedNode, 'spec'>,
  spec: FollowerSpec,
): Promise<Head | Silence> {
  const { port, metric, height: field = '.' } = spec
  const request = callOf(spec, {})
  const response = await callReplica({ ...replica, port, request })
  if (response.state === 'silent') return response
  const { reply } = response
  const values = metric === undefined ? valuesAt(jsonBody(reply), field) : metricValues(reply.body, metric)
  const heights = values.flatMap((value) => countOf(value) ?? []).filter(Number.isSafeInteger)
  // Of several workers or tables, the slowest one counts.
  if (heights.length > 0) return { state: 'answered', height: Math.min(...heights) }
  const wanted = metric ?? `number at ${typeof field === 'string' ? field : field.path}`
  return { state: 'silent', reason: `its response to ${request.path} has no ${wanted} (HTTP ${reply.status})` }
}

/** Returns the samples in Prometheus's text format that have the name and all labels of a selector. */
function metricValues(text: string, selector: string): readonly number[] {
  const labelsIn = (series: string): readonly string[] => series.match(/\w+="(?:[^"\\]|\\.)*"/g) ?? []
  const [name] = selector.split('{')
  const wanted = labelsIn(selector)
  return [...text.matchAll(new RegExp(`^${name}(\\{.*?\\})?[ \\t]+(\\S+)`, 'gm'))]
    .filter(([, labels = '']) => wanted.every((label) => labelsIn(labels).includes(label)))
    .map(([, , value]) => Number(value))
}
