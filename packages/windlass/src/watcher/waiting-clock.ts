import { type Clock, systemClock } from '@windlass/facts/clock'

const nowMs = () => performance.timeOrigin + performance.nodeTiming.idleTime

/** A clock that advances only while this process waits, so that its own work on a busy machine uses up no deadline. */
export const waitingClock: Clock = {
  nowMs,
  async sleep({ ms, signal }) {
    const untilMs = nowMs() + ms
    while (nowMs() < untilMs) await systemClock.sleep({ ms: Math.max(1, Math.ceil(untilMs - nowMs())), signal })
  },
}
