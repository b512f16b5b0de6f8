import { systemClock } from '@windlass/facts/clock'
import type { ReleaseHealth } from '@windlass/rollout/health'
import { overviewOf } from '@windlass/rollout/overview'
import { statusOf } from '@windlass/rollout/status'
import { type CommandContext, shownLines } from '../command.ts'
import { commandWords } from '../load/command-words.ts'
import { type RunningFlags, stackOfRunning } from '../load/running-release.ts'
import { liveScreen } from '../reporters/live-screen.ts'
import { healthLines, statusDetails } from '../reporters/status-details.ts'
import { statusLines } from '../reporters/status-lines.ts'
import { fitLines } from '../reporters/text-layout.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import type { Output } from '../terminal.ts'

/** The target does not report new heights, so the status is polled. */
const refreshIntervalMs = 1_000
/** While all is well, routes and disks are checked only this often. Otherwise every refresh checks them. */
const thoroughIntervalMs = 60_000

/**
 * Shows the status until `signal` aborts: a live table on a terminal, otherwise each change of health. With `supervising`
 * it also ends when another command has stopped the release.
 */
export async function showUntil(options: {
  readonly target: OpenedTarget
  readonly context: CommandContext
  /** Suggested commands repeat these flags. */
  readonly flags?: RunningFlags
  readonly signal: AbortSignal
  readonly output: Output
  /** Text that says how to end the view and what else that does. */
  readonly ending: string
  /** Whether this command replaces a killed supervisor of the release. */
  readonly supervising?: boolean
}): Promise<void> {
  const { target, context, signal, output, ending, flags = {}, supervising = false } = options
  const screen = output.isTerminal && context.format === 'text' ? liveScreen(output) : undefined
  let shown = ''
  // `up` has just verified its release.
  let thoroughAtMs = supervising ? systemClock.nowMs() + thoroughIntervalMs : 0
  try {
    const words = screen && commandWords(flags, await stackOfRunning(flags, target, context), context)
    while (!signal.aborted) {
      if (supervising) await target.supervise({ signal })
      const isThorough = systemClock.nowMs() >= thoroughAtMs
      const depth = isThorough ? 'everything' : 'replicas'
      const asking = { target, clock: systemClock, signal, depth, sparesRoutes: !isThorough } as const
      const overview = words && (await overviewOf(asking))
      const report = overview ?? (await statusOf(asking))
      if (isThorough && report.health.state === 'healthy') thoroughAtMs = systemClock.nowMs() + thoroughIntervalMs
      if (screen && words && overview) {
        const lines = shownLines({ lines: statusLines(overview, words), details: statusDetails(overview) }, context)
        screen.draw(['', ...fitLines(lines, output.stream.columns), '', ending])
      } else {
        const news = healthNews(report.health, context.format)
        if (news !== shown) output.write(`${news}\n`)
        shown = news
      }
      if (supervising && report.health.release === undefined && report.replicas.length === 0) return
      await systemClock.sleep({ ms: refreshIntervalMs, signal })
    }
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    screen?.keep()
  }
}

function healthNews(health: ReleaseHealth, format: CommandContext['format']): string {
  const { state, release, reasons } = health
  if (format === 'json') return JSON.stringify({ type: 'health', state, release, reasons })
  return healthLines(health).join('\n')
}
