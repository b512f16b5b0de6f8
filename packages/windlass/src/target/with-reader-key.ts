import { mayFail } from '@windlass/errors/may-fail'
import type { Caller } from '@windlass/interfaces/caller'

/** A key that was deleted is replaced by the next deploy, also while a page is open. */
const rememberedMs = 30_000

/**
 * Returns a `call` that adds the generated key to the requests that need it. If the key cannot be read, they go without one, and
 * a detector answers with what anyone may know.
 */
export function withReaderKey(
  call: Caller['call'],
  readKey: (signal: AbortSignal) => Promise<string | undefined> | string | undefined,
): Caller['call'] {
  let known: { readonly key: string; readonly untilMs: number } | undefined
  const keyOf = async (signal: AbortSignal) => {
    if (known !== undefined && performance.now() < known.untilMs) return known.key
    const key = await readKey(signal)
    known = key ? { key, untilMs: performance.now() + rememberedMs } : undefined
    return key
  }
  return async (options) => {
    const { request, signal } = options
    if (!request.needsReaderKey || request.headers?.['authorization'] !== undefined) return call(options)
    const key = await keyOf(signal).catch(mayFail({ signal }))
    if (!key) return call(options)
    return call({
      ...options,
      request: { ...request, headers: { ...request.headers, authorization: `Bearer ${key}` } },
    })
  }
}
