import { EventEmitter, on } from 'node:events'
import { mayFail } from '@windlass/errors/may-fail'
import type { LogLine } from '@windlass/target/target'

/** Yields the lines of several logs as they arrive. If one fails, its error follows the lines that have arrived. */
export async function* interleaved(logs: readonly AsyncIterable<LogLine>[]): AsyncGenerator<LogLine> {
  const events = new EventEmitter()
  const arrivals = on(events, 'line', { close: ['end'] })
  const reading = Promise.all(
    logs.map(async (log) => {
      for await (const line of log) events.emit('line', line)
    }),
  )
  const end = () => events.emit('end')
  reading.then(end, end)
  for await (const [line] of arrivals) yield line
  await reading
}

/** While a log is followed, lines that arrive within this time are sorted together. It is also their longest delay. */
const gatherMs = 100

/** Merges the lines of several replicas by time. Those of one replica keep their order, even if its clock was set back. */
export async function* inTimeOrder(
  lines: AsyncIterable<LogLine>,
  { follow }: { readonly follow: boolean },
): AsyncGenerator<LogLine> {
  const reader = lines[Symbol.asyncIterator]()
  const latest = new Map<string, number>()
  let gathered: { readonly line: LogLine; readonly timeMs: number }[] = []
  let next = reader.next()
  try {
    while ((await next).done !== true) {
      const quiet = Promise.withResolvers<undefined>()
      const timer = follow ? setTimeout(() => quiet.resolve(undefined), gatherMs) : undefined
      // If a log cannot be read, the lines gathered so far are printed before the outer loop throws the error.
      const arrival = () => (follow ? Promise.race([next, quiet.promise]) : next).catch(mayFail())
      let found = await arrival()
      while (found?.done === false) {
        const { replica } = found.value
        const timeMs = Math.max(found.value.timeMs ?? 0, latest.get(replica) ?? 0)
        latest.set(replica, timeMs)
        gathered.push({ line: found.value, timeMs })
        next = reader.next()
        found = await arrival()
      }
      clearTimeout(timer)
      for (const { line } of gathered.toSorted((a, b) => a.timeMs - b.timeMs)) yield line
      gathered = []
    }
  } finally {
    await reader.return?.()
  }
}
