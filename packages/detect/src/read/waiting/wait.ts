import { setTimeout as waitFor } from 'node:timers/promises'
import { mayFail } from '@windlass/errors/may-fail'

const firstDelayMs = 100
const maxDelayMs = 5_000

/** Waits for a time. Rejects with the reason of `signal` if that aborts first. */
export type Wait = (ms: number, signal: AbortSignal) => Promise<void>

export const pause: Wait = (ms, signal) => waitFor(ms, undefined, { signal })

/** The callback runs after each failed attempt; `isRepeated` is true if the attempt before failed too. */
export type OnFailure = (error: unknown, options: { readonly isRepeated: boolean }) => void

/** Returns the delay before the next attempt, after `failures` failed attempts in a row. */
export function retryDelayMs(failures: number): number {
  return Math.min(firstDelayMs * 2 ** (failures - 1), maxDelayMs)
}

/** Runs an action until it succeeds, with increasing delays. Rejects with the reason of `signal` when it aborts. */
export async function retryUntilDone<Result>(options: {
  readonly action: () => Promise<Result>
  readonly onFailure: OnFailure
  readonly signal: AbortSignal
  readonly wait?: Wait
}): Promise<Result> {
  const { action, onFailure, signal, wait = pause } = options
  for (let failures = 1; ; failures++) {
    signal.throwIfAborted()
    try {
      return await action()
    } catch (error) {
      onFailure(error, { isRepeated: failures > 1 })
    }
    await wait(retryDelayMs(failures), signal)
  }
}

/** Resolves like the promise; rejects with the reason of `signal` if that aborts first. */
export async function untilAborted<Result>(promise: Promise<Result>, signal: AbortSignal): Promise<Result> {
  const aborted = Promise.withResolvers<never>()
  const abort = () => aborted.reject(signal.reason)
  signal.addEventListener('abort', abort, { once: true })
  if (signal.aborted) abort()
  try {
    // The race also handles a later rejection of the promise, which the abort has usually caused.
    return await Promise.race([aborted.promise, promise])
  } finally {
    signal.removeEventListener('abort', abort)
  }
}

/** Returns a function that runs actions one after the other. */
export function oneByOne(): <Result>(action: () => Promise<Result>) => Promise<Result> {
  let last: Promise<unknown> = Promise.resolve()
  return (action) => {
    const next = last.then(action)
    last = next.catch(mayFail())
    return next
  }
}

/** Yields the items, and `undefined` whenever the next one has kept the reader waiting for another `ms`. */
export async function* withPauses<Item>(items: AsyncIterable<Item>, ms: number): AsyncGenerator<Item | undefined> {
  const iterator = items[Symbol.asyncIterator]()
  let isPending = false
  let wake = () => {}
  const settle = () => {
    isPending = false
    wake()
  }
  try {
    while (true) {
      const next = iterator.next()
      isPending = true
      next.then(settle, settle)
      while (isPending) {
        const woken = Promise.withResolvers<void>()
        wake = woken.resolve
        const timer = setTimeout(wake, ms)
        await woken.promise
        clearTimeout(timer)
        if (isPending) yield undefined
      }
      const { done, value } = await next
      if (done === true) return
      yield value
    }
  } finally {
    // An iterator closes only after its pending item, which may never come.
    const closed = iterator.return?.()
    if (isPending) closed?.catch(mayFail())
    else await closed
  }
}
