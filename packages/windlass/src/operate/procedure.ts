import { hostname, userInfo } from 'node:os'
import { systemClock } from '@windlass/facts/clock'
import { type CommandContext, usageError } from '../command.ts'
import type { RolloutReporter } from '../reporters/rollout/rollout-reporter.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/** A command without `--timeout` waits this long for routine work of the watcher. */
const defaultWatcherWaitSeconds = 600
const defaultObserveMs = 20_000

/**
 * Returns the context in which a command deploys, removes or verifies. The holder of the lock is named in words that colleagues
 * recognise: `windlass deploy by sam on build-3 (process 4711)`.
 */
export function procedureOf(
  command: string,
  target: OpenedTarget,
  context: CommandContext,
  { emit }: Pick<RolloutReporter, 'emit'>,
) {
  const holder = `windlass ${command} by ${currentUser()} (process ${process.pid})`
  const { observeSeconds, isStrict, cutShort } = context.verification ?? {}
  const observe = {
    defaultMs: variableInMs(context, 'WINDLASS_OBSERVE_SECONDS') ?? defaultObserveMs,
    chosenMs: observeSeconds === undefined ? undefined : observeSeconds * 1_000,
    isRequired: isStrict || observeSeconds !== undefined || context.environment.WINDLASS_OBSERVE_FIRST_DEPLOY === '1',
    // Nothing serves between the steps of a failover.
    urgent: command === 'failover' ? 'a failover' : undefined,
    cutShort,
  }
  const signal = context.interruption.drain
  const watcherWaitMs = (context.timeoutSeconds ?? defaultWatcherWaitSeconds) * 1_000
  const deadlines = { ...target.deadlines, maxPatienceMs: variableInMs(context, 'WINDLASS_MAX_PATIENCE_SECONDS') }
  return { target, clock: systemClock, signal, emit, holder, watcherWaitMs, deadlines, observe }
}

/** Returns a reporter for a step that runs no plan, and so can only be delayed by the lock. */
export function delayReporter({ terminal, format }: CommandContext): Pick<RolloutReporter, 'emit'> {
  return {
    emit(event) {
      if (event.type === 'plan-delayed')
        terminal.stderr.write(`${format === 'json' ? JSON.stringify(event) : event.reason}\n`)
    },
  }
}

/** Reads a variable that holds a number of seconds, if it is set. */
function variableInMs({ environment }: CommandContext, name: string): number | undefined {
  const text = environment[name]
  if (!text) return undefined
  if (/^\d+$/.test(text)) return Number(text) * 1_000
  throw usageError(
    `${name} is \`${text}\`, which is not a whole number.`,
    'Set it to a number of seconds, or unset it.',
  )
}

/** `sam on build-3` */
export function currentUser(): string {
  return `${userInfo().username} on ${hostname()}`
}
