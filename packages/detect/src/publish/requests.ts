import { CodedError } from '@windlass/errors/coded-error'
import type { ApiRole } from '@windlass/service/api-keys'
import type { HttpServer } from '@windlass/service/http-server'
import type { RouteDescription } from '@windlass/service/openapi'
import type { z } from 'zod'
import { issuesText } from '../read/transactions/read-transaction.ts'

/** The HTTP application to which routes are added. */
export type ServerApp = HttpServer['app']

/** Returns the configuration of a route: who may use it, and what the OpenAPI document says about it. */
export function route(
  roles: ApiRole | readonly [ApiRole, ApiRole],
  summary: string,
  schemas: Omit<RouteDescription, 'summary'>,
) {
  const [role, otherRole] = typeof roles === 'string' ? [roles] : roles
  return { config: { role, otherRole, description: { summary, ...schemas } } }
}

const statusOfCode: Readonly<Record<string, number>> = {
  DETECT_BAD_REQUEST: 400,
  DETECT_DELIVERY_UNKNOWN: 404,
  DETECT_LABEL_UNKNOWN: 404,
  DETECT_MODEL_UNKNOWN: 404,
  DETECT_TRANSACTION_UNKNOWN: 404,
  DETECT_ANNOUNCEMENT_LATE: 409,
  DETECT_BROKER_AWAY: 503,
  DETECT_MODEL_NOT_READY: 503,
  DETECT_REDIS_AWAY: 503,
}

/** Gives the errors of all routes added later the HTTP status of their code. */
export function addErrorStatus(app: ServerApp): void {
  app.addHook('onError', async (_request, _reply, error) => {
    // Any other problem of a model conflicts with the request.
    const statusCode = statusOfCode[error.code] ?? (error.code?.match(/^DETECT_MODEL_/) ? 409 : undefined)
    if (statusCode !== undefined) error.statusCode = statusCode
  })
}

/**
 * Validates a part of a request.
 *
 * @throws CodedError `DETECT_BAD_REQUEST` with HTTP status 400; the message names each invalid field and what it needs.
 */
export function parseRequest<Schema extends z.ZodType>(schema: Schema, value: unknown): z.output<Schema> {
  const result = schema.safeParse(value)
  if (result.success) return result.data
  throw badRequest(issuesText(result.error, 'the request'))
}

export function badRequest(problem: string): CodedError {
  return new CodedError('DETECT_BAD_REQUEST', problem, { hint: 'Correct these fields and send the request again.' })
}
