import type { Target } from '@windlass/target/target'
import { z } from 'zod'

const pods = { labels: { 'app.kubernetes.io/name': 'prometheus' }, port: 9090 } as const

/** Seconds since 1970, and the value then. */
const sampleSchema = z.tuple([z.number(), z.coerce.number().catch(0)])
const seriesSchema = z.object({
  metric: z.record(z.string(), z.string()),
  value: sampleSchema.optional(),
  values: z.array(sampleSchema).default([]),
})
const answerSchema = z.object({ data: z.object({ result: z.array(seriesSchema) }) })

export type Series = z.infer<typeof seriesSchema>

/** The result of a query: each series with its `value` now or, if `start` is among the parameters, with its `values`. */
export async function askPrometheus(
  target: Target,
  parameters: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<readonly Series[]> {
  const path = `/api/v1/${'start' in parameters ? 'query_range' : 'query'}?${new URLSearchParams(parameters)}`
  const pages = (await target.otherPods?.askPods({ pods, path, signal })) ?? []
  // A cluster may have several, of which only one watches this namespace.
  return pages.map((page) => answerSchema.parse(JSON.parse(page)).data.result).find((found) => found.length > 0) ?? []
}
