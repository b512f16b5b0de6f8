import { z } from 'zod'
import { hasOneMethod, requestFields, valueSchema } from '../chain-requests.ts'

const selectorPattern = /^[a-zA-Z_:][\w:]*(\{\s*\w+="[^"]*"(\s*,\s*\w+="[^"]*")*\s*\})?$/

/** Makes the schema of `follows`. A component names its port, and a compose service gives its number. */
export function followsSchema<Port extends z.ZodType>(port: Port) {
  return z
    .strictObject({
      chain: z.string().min(1).describe('The chain that it follows: a component, or an entry of `chains`'),
      ...requestFields,
      port,
      height: valueSchema.optional().describe('Path to its height in a JSON response'),
      metric: z
        .string()
        .regex(selectorPattern, 'expected a metric with optional labels: indexed_block{chain="mainnet"}')
        .optional()
        .describe('Prometheus metric with its height, instead of `height`'),
      maxLagBlocks: z
        .int()
        .min(0)
        .optional()
        .describe('Blocks that it may be behind; by default as the nodes, and at least 5'),
      stallSeconds: z
        .int()
        .min(1)
        .optional()
        .describe(
          'Time that it may stand still while the chain advances; by default that of `maxLagBlocks`, and at least 60',
        ),
    })
    .refine(hasOneMethod, 'expected one of get, post and rpc')
    .refine((follows) => 'height' in follows !== 'metric' in follows, 'expected either height or metric')
}

export type Follows = z.infer<ReturnType<typeof followsSchema<z.ZodString>>>

/** How a service that follows a chain is queried and judged, with all defaults filled in. */
export interface FollowerSpec extends Follows {
  readonly maxLagBlocks: number
  readonly stallSeconds: number
  readonly blockTimeSeconds: number
}
