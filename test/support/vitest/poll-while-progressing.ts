import { availableParallelism, loadavg } from 'node:os'
import { inspect } from 'node:util'
import { expect } from 'vitest'

/** The real ones: a test may replace timers and clocks. */
const { setTimeout: later } = globalThis
const nowMs = () => process.uptime() * 1_000

export interface PollLimits {
  /** A wait fails once nothing has changed for this long; on an overloaded machine as much longer as that is slower. */
  readonly stalledMs: number
  /** It fails after this time in any case. */
  readonly timeout: number
  readonly interval: number
  /** What else counts as progress when it changes, in words. */
  readonly surroundings?: () => Promise<string>
}

/** Reads a value until `check` accepts it. The error of a wait that fails has the last value. */
export async function pollWhileProgressing(
  read: () => unknown,
  check: (value: unknown) => void,
  limits: PollLimits,
): Promise<void> {
  const startedMs = nowMs()
  let last = { state: '', around: '', sinceMs: startedMs }
  for (;;) {
    let value: unknown
    try {
      value = await read()
      return check(value)
    } catch (cause) {
      const state = inspect(value ?? String(cause), { depth: 6 })
      const around = (await limits.surroundings?.().catch(String)) ?? ''
      if (state !== last.state || around !== last.around) last = { state, around, sinceMs: nowMs() }
      const slowness = Math.max(1, (loadavg()[0] ?? 0) / availableParallelism())
      const stalledMs = nowMs() - last.sinceMs
      if (stalledMs > limits.stalledMs * slowness || nowMs() - startedMs > limits.timeout) {
        const waited = `Waited ${seconds(nowMs() - startedMs)}, and nothing has changed for ${seconds(stalledMs)}.`
        throw new Error(`${waited} The last state:\n${state}\n${around}`.trim(), { cause })
      }
    }
    await new Promise((resolve) => later(resolve, limits.interval))
  }
}

const seconds = (ms: number) => `${Math.round(ms / 1_000)} s`

/**
 * Lets `expect.poll` fail when nothing has progressed for a minute. A wait with a `timeout` of its own gets all of that:
 * it waits for something that shows no progress, such as a schedule.
 */
export function limitStalledPolls(usual: Omit<PollLimits, 'stalledMs'>): void {
  const poll = (read: () => unknown, own: { timeout?: number; interval?: number; message?: string } = {}) => {
    const limits = { ...usual, ...own, stalledMs: own.timeout ?? 60_000 }
    const matchers = (isNegated: boolean): object =>
      new Proxy(
        {},
        {
          get(_, name: string) {
            if (name === 'not') return matchers(!isNegated)
            return (...expected: unknown[]) => {
              const check = (value: unknown) => {
                const assertion = isNegated ? expect(value, own.message).not : expect(value, own.message)
                Reflect.apply(Reflect.get(assertion, name), assertion, expected)
              }
              return pollWhileProgressing(read, check, limits)
            }
          },
        },
      )
    return matchers(false)
  }
  Object.assign(expect, { poll })
}
