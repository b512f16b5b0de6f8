import { setTimeout as delay } from 'node:timers/promises'
import { type CodedError, isCodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'

const awayStatuses: ReadonlySet<number> = new Set([502, 503, 504])
/** Transient internal errors: the database or a webhook of the server is unavailable. All others are permanent. */
const transientFault =
  /etcdserver|failed calling webhook|conversion webhook for|timeout|timed out|deadline exceeded|connection refused|rpc error/i

/**
 * Whether a refusal is transient. A busy server (429) has not started on the request, so any request may be repeated.
 */
export function isTransient(status: number, message: string, repeatable: boolean): boolean {
  if (status === 429) return true
  return repeatable && (awayStatuses.has(status) || (status === 500 && transientFault.test(message)))
}

/** Whether the admission of a quota has lost a race. That says nothing about the requested object, which was not changed. */
export function isQuotaConflict(status: number, { kind }: { readonly kind?: string | undefined }): boolean {
  return status === 409 && /^(cluster)?resourcequotas$/i.test(kind ?? '')
}

const unsentCodes: ReadonlySet<string> = new Set(['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'EAI_AGAIN'])
const brokenCodes: ReadonlySet<string> = new Set(['ECONNRESET', 'EPIPE', 'ETIMEDOUT', 'ECONNABORTED', 'UND_ERR_SOCKET'])

/** Whether a network error is transient, so that a retry may succeed. */
function isTransientError(error: unknown, repeatable: boolean): boolean {
  const code = systemCode(error) ?? ''
  return unsentCodes.has(code) || (repeatable && (brokenCodes.has(code) || isTimeout(error)))
}

/** Whether an error means that the time limit of a request has passed. */
export function isTimeout(error: unknown): boolean {
  return error instanceof Error && (error.name === 'TimeoutError' || error.name === 'AbortError')
}

/** A transient failure: a retry may succeed. */
export class TransientFailure {
  readonly error: CodedError
  readonly retryAfterMs: number | undefined

  constructor(error: CodedError, retryAfterMs?: number) {
    this.error = error
    this.retryAfterMs = retryAfterMs
  }
}

/**
 * Retries transient failures with back-off until an attempt succeeds, fails permanently, or another one like the last
 * would end after `patienceMs`: then throws the last error. `describe` converts network errors.
 */
export async function persist<Result>(options: {
  readonly attempt: () => Promise<Result | TransientFailure>
  /** Whether an attempt that may already have taken effect can be repeated. */
  readonly repeatable: boolean
  readonly patienceMs: () => number
  readonly describe: (error: unknown) => CodedError
  readonly signal: AbortSignal
}): Promise<Result> {
  const { attempt, repeatable, patienceMs, describe, signal } = options
  const startedMs = performance.now()
  for (let number = 0; ; number++) {
    signal.throwIfAborted()
    const attemptedMs = performance.now()
    const ended = await attempt().catch((error: unknown) => {
      signal.throwIfAborted()
      if (isCodedError(error)) throw error
      const described = describe(error)
      if (!isTransientError(error, repeatable)) throw described
      return new TransientFailure(described)
    })
    if (!(ended instanceof TransientFailure)) return ended
    // The jitter keeps clients from retrying in step.
    const backOffMs = Math.min(100 * 2 ** number, 2_000) * (0.5 + Math.random() / 2)
    const waitMs = Math.max(ended.retryAfterMs ?? 0, backOffMs)
    // A webhook that hangs takes its whole time limit again: report it while the caller still waits.
    const tookMs = performance.now() - attemptedMs
    if (performance.now() - startedMs + waitMs + tookMs > patienceMs()) throw ended.error
    await delay(waitMs, undefined, { signal }).catch(mayFail({ signal }))
  }
}
