import { setTimeout as delay } from 'node:timers/promises'
import { decodeReason } from '@windlass/target/condition'
import type { Readiness } from '@windlass/target/observation'
import { isDiskFull } from '../files/disk-reserve.ts'
import { type ProbeResult, probe } from '../launch/probe.ts'
import type { Care, ProcessProbe } from '../state/desired-set.ts'

/** A finding goes into the status file, whose format has no condition. */
export type HealthFinding = Pick<Readiness, 'state' | 'reason' | 'detail'> & { readonly condition?: never }

/** The findings before the first probe: for a new process, and for one that another supervisor has started. */
export const starting = { state: 'progressing', reason: 'Starting', detail: 'is starting' } as const
export const unprobed = {
  state: 'progressing',
  reason: 'Adopted',
  detail: 'has not been probed by this supervisor yet',
} as const

export interface WatchHealthOptions {
  readonly care: Pick<Care, 'probes' | 'probing' | 'restart' | 'schedule'>
  readonly ports: Readonly<Record<string, number>>
  /** Asked before the process becomes ready: why it cannot be, whatever its probe says. */
  readonly objection?: (() => Promise<string | undefined>) | undefined
  /** Watches a container that has a command as its probe. */
  readonly watchCommand?: (() => Promise<never>) | undefined
  /** The directories that the process writes to. While the disk of one is full, a restart cannot help, and may fail. */
  readonly directories?: readonly string[]
  /** Hides the secrets in the answer to a probe. */
  readonly mask?: (text: string) => string
  readonly signal: AbortSignal
  readonly onFinding: (finding: HealthFinding) => void
}

/**
 * Probes a running process until `signal` aborts or the process must be restarted; then returns the reason for the
 * restart.
 *
 * The startup probe runs first and alone. Probes are repeated because a process cannot report that it no longer
 * answers.
 */
export async function watchHealth(options: WatchHealthOptions): Promise<string | undefined> {
  const { care, signal, onFinding } = options
  try {
    if (care.schedule !== undefined) {
      onFinding({ state: 'ready', reason: 'Running', detail: 'runs now, as scheduled' })
      return await delay(care.restart.windowMs, `it ran for more than ${care.restart.windowMs / 1_000} s`, { signal })
    }
    if (care.restart.policy === 'on-failure') {
      onFinding({
        state: 'progressing',
        reason: 'Running',
        detail: 'is running; it is ready when it exits with code 0',
      })
      return undefined
    }
    if (options.watchCommand) return await options.watchCommand()
    if (!care.probes.startup && !care.probes.ready && !care.probes.live) {
      await untilRunning(options)
      onFinding({ state: 'ready', reason: 'Ready', detail: 'is running; it has no probe' })
      return undefined
    }
    if (care.probes.startup) await untilStarted(care.probes.startup, options)
    return await untilDead(options)
  } catch (error) {
    if (signal.aborted) return undefined
    throw error
  }
}

/** Waits until a process without probes has run for a while. */
async function untilRunning({ care, objection, signal }: WatchHealthOptions): Promise<void> {
  const { startingIntervalMs, unprobedReadyMs } = care.probing
  do {
    while (await objection?.()) await delay(startingIntervalMs, undefined, { signal })
    await delay(unprobedReadyMs, undefined, { signal })
  } while (await objection?.())
  signal.throwIfAborted()
}

async function untilStarted(startup: ProcessProbe, options: WatchHealthOptions): Promise<void> {
  for (;;) {
    const result = await ask(startup, options)
    if (result.state === 'pass') return
    options.onFinding({ state: 'progressing', reason: 'Starting', detail: result.detail })
    await delay(options.care.probing.startingIntervalMs, undefined, { signal: options.signal })
  }
}

/**
 * The process is ready while its ready probe passes (the live probe if there is none). A negative answer counts at
 * once; a missing answer only counts when it repeats, because a busy host causes it too. The process is dead when its
 * live probe keeps failing after it has passed once; before that, it is still starting.
 */
async function untilDead(options: WatchHealthOptions): Promise<string> {
  const { care, signal, onFinding } = options
  const { probes, probing } = care
  let ready = false
  let alive = false
  let silentLooks = 0
  let deadLooks = 0
  for (;;) {
    const [live, answer] = await Promise.all([ask(probes.live, options), ask(probes.ready ?? probes.live, options)])
    const judged: ProbeResult = ready ? answer : await confirmed(answer, options)

    if (live.state === 'pass') alive = true
    deadLooks = live.state === 'pass' || options.directories?.some(isDiskFull) ? 0 : deadLooks + 1
    if (alive && live.state !== 'pass' && deadLooks >= probing.failedLiveProbes) {
      return `its live probe failed ${deadLooks} times in a row: ${live.detail}`
    }

    silentLooks = judged.state === 'silent' ? silentLooks + 1 : 0
    if (judged.state === 'pass') {
      ready = true
      onFinding({ state: 'ready', reason: 'Ready', detail: 'passes its probes' })
    } else if (!ready || judged.state === 'fail' || silentLooks >= probing.silentProbes) {
      ready = false
      onFinding({ state: 'progressing', reason: 'NotReady', detail: judged.detail })
    }
    await delay(ready ? probing.readyIntervalMs : probing.startingIntervalMs, undefined, { signal })
  }
}

async function confirmed(result: ProbeResult, { objection, signal }: WatchHealthOptions): Promise<ProbeResult> {
  const detail = await objection?.()
  signal.throwIfAborted()
  return detail === undefined ? result : { state: 'fail', detail }
}

/** Runs a probe; one that is not defined passes. */
async function ask(wanted: ProcessProbe | undefined, options: WatchHealthOptions): Promise<ProbeResult> {
  if (wanted === undefined) return { state: 'pass' }
  const { care, ports, mask, signal } = options
  return probe({ probe: wanted, ports, timeoutMs: care.probing.timeoutMs, mask, signal })
}

/** Whether a finding continues the state of an earlier one. A single failed health check does not end the time of being ready. */
export function isSameState(earlier: HealthFinding, later: HealthFinding): boolean {
  const areReady = [earlier, later].every(({ reason }) => decodeReason(reason).kind === 'ready')
  return earlier.state === later.state && (earlier.reason === later.reason || areReady)
}
