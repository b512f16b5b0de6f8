import { setTimeout as delay } from 'node:timers/promises'
import type { CommandProbe } from '@windlass/interfaces/container-settings'
import type { Container } from '../processes/containers.ts'
import { runCommand } from '../run-command.ts'
import type { HealthFinding } from './watch-health.ts'

export interface CommandCheck {
  readonly container: Container
  readonly probe: CommandProbe
  /** Reveals the hidden values in the command, and masks them in its output. */
  readonly reveal: (word: string) => string
  readonly mask: (text: string) => string
}

interface CommandWatch extends CommandCheck {
  readonly signal: AbortSignal
  readonly onFinding: (finding: HealthFinding) => void
}

const startingIntervalMs = 1_000
/** The engine needs this long to start a command on a busy machine. */
const engineMs = 5_000

/**
 * Runs the health check of a container until `signal` aborts. As under compose, a container that fails it is not restarted. One
 * that has not passed it by the time that compose would call it unhealthy has failed.
 */
export async function watchCommand(options: CommandWatch): Promise<never> {
  const { probe, signal, onFinding } = options
  const { intervalMs, retries, startMs } = probe
  const unhealthyAtMs = Date.now() + startMs + retries * intervalMs + engineMs
  let hasPassed = false
  let failures = 0
  for (;;) {
    const detail = await commandFailure(options)
    failures = detail === undefined ? 0 : failures + 1
    hasPassed ||= detail === undefined
    const isLate = failures >= retries && Date.now() > unhealthyAtMs
    if (detail === undefined) onFinding({ state: 'ready', reason: 'Ready', detail: 'passes its health check' })
    else if (!hasPassed && isLate) onFinding({ state: 'failed', reason: 'Unhealthy', detail })
    else if (!hasPassed || failures >= retries) onFinding({ state: 'progressing', reason: 'NotReady', detail })
    else onFinding({ state: 'ready', reason: 'LastCheckFailed', detail: 'has failed its last health check' })
    await delay(hasPassed || isLate ? intervalMs : Math.min(intervalMs, startingIntervalMs), undefined, { signal })
  }
}

/** Runs the health check of a container once, and returns why it has failed. */
export async function commandFailure(check: Omit<CommandWatch, 'onFinding'>): Promise<string | undefined> {
  const { container, probe, reveal, mask, signal } = check
  const command = [container.runtime, 'exec', container.name, ...probe.command.map(reveal)]
  const timeoutMs = Math.ceil(probe.timeoutMs) + engineMs
  const { state, stdout, stderr, ending } = await runCommand(command, { timeoutMs, signal })
  if (state === 'succeeded') return undefined
  if (state === 'timed-out') return `its health check takes more than ${probe.timeoutMs} ms`
  if (/no such container/i.test(stderr)) return 'its container has not started yet'
  const output = mask(`${stdout}\n${stderr}`).trim().split('\n').at(-1)?.slice(0, 200)
  return `its health check ${ending}${output ? `: ${output}` : ''}`
}
