import { type Clock, systemClock } from '@windlass/facts/clock'

/** Work counts a little, because no deadline would otherwise end in a process that never waits. */
const workWeight = 0.1

function nowMs(): number {
  const waitedMs = performance.nodeTiming.idleTime
  return performance.timeOrigin + waitedMs + (performance.now() - waitedMs) * workWeight
}

/** A clock that slows down while this process works, so that its own work on a busy machine does not use up a deadline. */
export const waitingClock: Clock = {
  nowMs,
  async sleep({ ms, signal }) {
    const untilMs = nowMs() + ms
    while (nowMs() < untilMs) await systemClock.sleep({ ms: Math.max(1, Math.ceil(untilMs - nowMs())), signal })
  },
}
