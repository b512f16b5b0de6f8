import type { CommandContext } from '../../command.ts'
import type { Terminal } from '../../terminal.ts'
import { wantsEventLines } from '../event-lines.ts'
import { briefReporter } from './brief-reporter.ts'
import { plainReporter } from './plain-reporter.ts'
import type { RolloutReporter } from './rollout-reporter.ts'

/** Chooses how progress appears on stderr. With `--verbose` it is a live view on a terminal, and plain lines elsewhere. */
export async function chooseReporter(context: CommandContext): Promise<RolloutReporter> {
  const { terminal } = context
  if (wantsEventLines(context)) return eventLineReporter(terminal)
  if (context.isBrief) return briefReporter(terminal)
  if (!terminal.stderr.isTerminal) return plainReporter(terminal)
  // The libraries that draw on a terminal take a while to load.
  const { liveReporter } = await import('./live-reporter.ts')
  return liveReporter(terminal)
}

/** Every event as one line of JSON, for programs. */
function eventLineReporter(terminal: Terminal): RolloutReporter {
  return {
    emit: (event) => terminal.stderr.write(`${JSON.stringify(event)}\n`),
    say() {},
    [Symbol.dispose]() {},
  }
}
