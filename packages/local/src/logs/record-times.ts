import { setTimeout as delay } from 'node:timers/promises'
import { directoryChanges } from '../files/directory-changes.ts'
import { cutForRoom } from './log-files.ts'
import { appendMark, presentMark } from './log-times.ts'

const lookMs = 500
/** Lines that follow each other within this time share a mark, so that a busy program costs the supervisor little. */
const pauseMs = 10
/** A write this long after the last look means that the supervisor was absent or blocked. */
const lateMs = 1_000

/**
 * Records when a log grows, until its process has ended. `isNew` says that the log has no lines from before the call. On a disk that
 * is nearly full, it cuts the log at once, because a flood would take the rest before the next rotation.
 */
export async function recordTimes(
  logPath: string,
  ended: Promise<unknown>,
  isNew: boolean,
  onCut?: (droppedBytes: number) => void,
): Promise<void> {
  let lookedAtMs = isNew ? Date.now() : 0
  let markedBytes: number | undefined
  const markGrowth = (): boolean => {
    try {
      const droppedBytes = cutForRoom(logPath)
      onCut?.(droppedBytes)
      const mark = presentMark(logPath)
      const hasGrown = mark.endBytes !== markedBytes
      if (hasGrown) appendMark(logPath, { ...mark, isLate: mark.timeMs - lookedAtMs > lateMs })
      markedBytes = mark.endBytes
      lookedAtMs = Date.now()
      return hasGrown
    } catch {
      // A full disk must not end the supervision. A later mark covers these lines.
      return false
    }
  }
  const over = new AbortController()
  void ended.then(() => {
    markGrowth()
    over.abort()
  })
  while (!over.signal.aborted) {
    // The file is not watched during the pause, because each write would wake this process.
    for await (const _ of directoryChanges([logPath], lookMs, over.signal)) if (markGrowth()) break
    await delay(pauseMs)
  }
}
