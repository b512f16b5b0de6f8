import { orAborted } from '../api/connection/exchange.ts'

type Read<Result> = (signal: AbortSignal) => Promise<Result>

/** Wraps a read so that one runs at a time, and all callers that wait for the next one share it. No result is older than its call. */
export function batchReads<Result>(read: Read<Result>): Read<Result> {
  let idle: Promise<unknown> = Promise.resolve()
  let next: Promise<Result> | undefined
  return (signal) => {
    // The first caller may have given up.
    if (next) return orAborted(next, signal).catch(() => read(signal))
    next = idle.then(() => {
      next = undefined
      return read(signal)
    })
    idle = Promise.allSettled([next])
    return orAborted(next, signal)
  }
}
