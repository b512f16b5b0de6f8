import { z } from 'zod'
import { jsonIn } from './json-text.ts'

/**
 * Health endpoints of every Windlass process: 200 if the check passes, 503 if it fails, with a {@link HealthReport}.
 */
export const healthPaths = { live: '/health/live', ready: '/health/ready', startup: '/health/startup' } as const

export const healthCheckSchema = z.strictObject({
  /** Subject of the check: `peers`, `lag`, `progress`, `model`, … */
  name: z.string(),
  state: z.enum(['pass', 'fail']),
  /** The finding as text, including its numbers. */
  reason: z.string(),
})

/** The body of a health endpoint. */
export const healthReportSchema = z.strictObject({
  state: z.enum(['pass', 'fail']),
  checks: z.array(healthCheckSchema),
})

export type HealthCheck = z.infer<typeof healthCheckSchema>
export type HealthReport = z.infer<typeof healthReportSchema>

/** Why a health endpoint reports failure: `peers: 0 connected, 1 needed`. `undefined` if its body is no such report. */
export function failureReasons(body: string): string | undefined {
  const failed = healthReportSchema.safeParse(jsonIn(body)).data?.checks.filter(({ state }) => state === 'fail') ?? []
  return failed.length === 0 ? undefined : failed.map(({ name, reason }) => `${name}: ${reason}`).join('; ')
}
