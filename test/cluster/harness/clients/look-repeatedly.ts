import { setTimeout as delay } from 'node:timers/promises'

/** Calls `look` repeatedly, with this pause after each call, until disposal. */
export function lookRepeatedly(look: () => Promise<void>, { pauseMs }: { readonly pauseMs: number }): AsyncDisposable {
  const ended = new AbortController()
  const looking = (async () => {
    while (!ended.signal.aborted) {
      await look()
      await delay(pauseMs, undefined, { signal: ended.signal }).catch(() => undefined)
    }
  })()
  return {
    async [Symbol.asyncDispose]() {
      ended.abort()
      await looking
    },
  }
}
