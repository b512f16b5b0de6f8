import { describeError, type ErrorDescription, systemCode } from './describe-error.ts'

type Listener = (error: ErrorDescription) => void

const listeners = new Set<Listener>()

/**
 * Returns a handler for `catch`, for a step without which the work can go on: `await read().catch(mayFail({ fallback: [] }))`.
 * The handler reports the error to the listeners of `onIgnoredError`, and returns `fallback`.
 *
 * It throws instead if `signal` has aborted. With `WINDLASS_THROW_BUGS=1`, which the tests set, it also throws a programming error.
 */
export function mayFail<const Fallback = undefined>(
  options: { readonly fallback?: Fallback; readonly signal?: AbortSignal } = {},
): (error: unknown) => Fallback {
  return (error) => {
    options.signal?.throwIfAborted()
    // biome-ignore lint/style/noProcessEnv: The programs that a test starts inherit only its environment.
    if (isProgrammingError(error) && process.env['WINDLASS_THROW_BUGS'] === '1') throw error
    if (!isCancellation(error)) for (const listener of listeners) listener(withoutInput(error))
    return options.fallback as Fallback
  }
}

/** Calls `listener` with each error that `mayFail` ignores in this process, until the result is disposed of. */
export function onIgnoredError(listener: Listener): Disposable {
  listeners.add(listener)
  return { [Symbol.dispose]: () => listeners.delete(listener) }
}

/** Node.js also throws a `TypeError` for a failed `fetch` or an invalid URL, but that has a cause or a code. */
function isProgrammingError(error: unknown): boolean {
  const isOfLanguage = error instanceof TypeError || error instanceof ReferenceError
  return isOfLanguage && error.cause === undefined && systemCode(error) === undefined
}

function isCancellation(error: unknown): boolean {
  return error instanceof Error && error.name === 'AbortError'
}

/** The message of `JSON.parse` quotes its input, which may be a secret. */
function withoutInput(error: unknown): ErrorDescription {
  if (error instanceof SyntaxError) return { code: 'UNEXPECTED', message: 'A text could not be parsed.' }
  const { code, message } = describeError(error)
  return { code, message }
}
