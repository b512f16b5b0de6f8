import { timedLogText } from '@windlass/interfaces/log-text'
import type { Target } from '@windlass/target/target'
import type { Answers } from '../answers.ts'

/** More would not fit into a dialog, and `windlass logs` has them. */
const shownLines = 500
/** A merged log takes fewer lines of each replica, so that a talkative one leaves room for the others. */
const mergedLines = 100

/** Reads the latest lines of one replica, or those of several in the order of their times. */
export async function readLogs(
  target: Pick<Target, 'logs'>,
  { component, replica, previous }: Answers['logs']['question'],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const request = { previous, follow: false, signal }
  const nowMs = Date.now()
  if (component !== undefined && replica !== undefined) {
    const own = target.logs({ ...request, component, replica, tailLines: shownLines })
    return Array.fromAsync(own, (line) => timedLogText(line, nowMs))
  }
  const all = { ...request, tailLines: mergedLines }
  const lines = await Array.fromAsync(target.logs(component === undefined ? all : { ...all, component }))
  const latest = lines.toSorted((one, other) => (one.timeMs ?? 0) - (other.timeMs ?? 0)).slice(-shownLines)
  const width = Math.max(0, ...latest.map((line) => line.replica.length))
  return latest.map((line) => `${line.replica.padEnd(width)}  ${timedLogText(line, nowMs)}`)
}
