import { addressSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'

/** Steps of a canary that names none, in percent. */
const defaultSteps = [5, 25, 50]

const querySchema = z.string().includes('$service', 'expected `$service`, which stands for the Service of each version')

/** How a new version gets its traffic, if not all at once. */
export const strategySchema = z
  .strictObject({
    strategy: z
      .enum(['canary', 'blue-green'])
      .describe('`canary` moves traffic in steps, `blue-green` all at once and keeps the old version for a while'),
    steps: z
      .array(z.int().min(1).max(99))
      .min(1)
      .optional()
      .describe('Percentages of requests that a canary receives, in ascending order; defaults to 5, 25, 50'),
    requests: z.int().min(100).default(1000).describe('Requests to the new version after which a step is judged'),
    minutes: z.int().min(1).max(1440).default(30).describe('Longest time of a step; then all traffic goes back'),
    confirm: z.boolean().default(false).describe('Whether each step waits for `windlass promote`'),
    keepMinutes: z
      .int()
      .min(0)
      .max(1440)
      .default(10)
      .describe('How long the old version of a `blue-green` release stays after the switch'),
    header: z
      .string()
      .regex(/^[A-Za-z0-9-]+$/, 'expected the name of an HTTP header')
      .default('x-release')
      .describe('Request header with which testers choose a version: `new` or `old`'),
    rpcPort: z
      .string()
      .optional()
      .describe('Port that answers JSON-RPC: both versions must give the same responses before the new one serves'),
    queries: z
      .strictObject({
        requests: querySchema.describe('Counter of all requests'),
        failed: querySchema.describe('Counter of the failed ones'),
        seconds: querySchema.optional().describe('Counter of the time that the responses took'),
      })
      .optional()
      .describe('Prometheus queries that compare the versions instead of the counters of the ingress controller'),
    reverts: z
      .strictObject({
        chain: z.string().describe('Name of the chain'),
        contracts: z.array(addressSchema).min(1).describe('Addresses of the contracts'),
      })
      .optional()
      .describe('Stops the release if calls of these contracts revert more often than before it'),
    detector: z.string().optional().describe('Name of a detector whose critical alerts stop the release'),
  })
  .meta({ id: 'rollout', description: 'How a new version gets its traffic' })

export type Strategy = z.infer<typeof strategySchema>

/**
 * The shares of requests that the new version gets one after another, in percent: at last it serves everything. At 0 only
 * testers reach it.
 */
export function sharesOf({ strategy, steps = defaultSteps, confirm }: Strategy): readonly number[] {
  if (strategy === 'canary') return [...steps, 100]
  return confirm ? [0, 100] : [100]
}
