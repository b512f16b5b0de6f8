import { systemClock as clock } from '@windlass/facts/clock'
import { type MonitorStatus, notAskedYet } from '@windlass/interfaces/stream-status'
import { statusOf } from '@windlass/rollout/status'
import type { Stack } from '@windlass/stack/stack'
import type { Target } from '@windlass/target/target'

const patienceMs = 10_000
const pollMs = 500

/** Returns what the monitors of a release see, after a short wait for the first answers of their nodes. */
export async function startedMonitors(
  stack: Stack,
  target: Target,
  signal: AbortSignal,
): Promise<readonly MonitorStatus[] | undefined> {
  if (!Object.values(stack.components).some((one) => one.kind === 'detector' && one.config.monitors?.length))
    return undefined
  const endMs = clock.nowMs() + patienceMs
  while (true) {
    const { monitors } = await statusOf({ target, clock, signal })
    if (clock.nowMs() >= endMs || !monitors?.some(({ unchecked }) => unchecked === notAskedYet)) return monitors
    await clock.sleep({ ms: pollMs, signal })
  }
}
