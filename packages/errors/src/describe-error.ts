import { CodedError } from './coded-error.ts'

/** An error as data: for JSON output, release records and log lines. */
export interface ErrorDescription {
  /** A stable code. For errors other than a `CodedError`: the system's code, such as `ENOENT`, or `UNEXPECTED`. */
  code: string
  message: string
  hint?: string
  details?: Readonly<Record<string, unknown>> | undefined
  cause?: ErrorDescription | undefined
}

/** Converts any thrown value into data, including its chain of causes. */
export function describeError(error: unknown): ErrorDescription {
  if (!(error instanceof Error)) return { code: 'UNEXPECTED', message: String(error) }
  const { message } = error
  const cause = error.cause === undefined ? undefined : describeError(error.cause)
  if (!(error instanceof CodedError)) return { code: systemCode(error) ?? 'UNEXPECTED', message, cause }
  const details = Object.keys(error.details).length > 0 ? error.details : undefined
  return { code: error.code, message, hint: error.hint, details, cause }
}

/** The code of an error of the operating system or of Node.js, such as `ENOENT`. */
export function systemCode(error: unknown): string | undefined {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : undefined
}

/** Whether an error, or one of its causes, says that a disk is full. */
export function lacksSpace(error: unknown): boolean {
  return error instanceof Error && (['ENOSPC', 'EDQUOT'].includes(systemCode(error) ?? '') || lacksSpace(error.cause))
}
