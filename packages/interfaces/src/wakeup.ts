/** `setTimeout` takes a longer time for one millisecond. */
const longestTimerMs = 2 ** 31 - 1

export type Wakeup = ReturnType<typeof createWakeup>

/** Lets a loop wait for the next event, or until `signal` aborts. */
export function createWakeup(signal?: AbortSignal) {
  let pending = false
  let end: (() => void) | undefined
  const wake = (): void => {
    pending = true
    end?.()
  }
  signal?.addEventListener('abort', wake, { once: true })
  return {
    wake,
    /** Resolves when woken, after `timeoutMs` or on abort; immediately if woken since the last wait. */
    async wait(timeoutMs = Number.POSITIVE_INFINITY): Promise<void> {
      if (!pending && !signal?.aborted) {
        const { promise, resolve } = Promise.withResolvers<void>()
        const timer = timeoutMs > longestTimerMs ? undefined : setTimeout(resolve, timeoutMs)
        end = resolve
        await promise
        clearTimeout(timer)
      }
      end = undefined
      pending = false
    },
  }
}
