import type { CommandContext } from '../../command.ts'
import type { Terminal } from '../../terminal.ts'
import { wantsEventLines } from '../event-lines.ts'
import { type DetailLines, type RolloutReporter, rolloutReporter } from './rollout-reporter.ts'

/** Chooses how progress appears on stderr: as text, or as JSON lines. */
export function chooseReporter(context: CommandContext, detailLines?: DetailLines): RolloutReporter {
  return wantsEventLines(context) ? eventLineReporter(context.terminal) : rolloutReporter(context, detailLines)
}

/** Every event as one line of JSON, for programs. */
function eventLineReporter(terminal: Terminal): RolloutReporter {
  return {
    emit: (event) => terminal.stderr.write(`${JSON.stringify(event)}\n`),
    note: (line) => terminal.stderr.write(`${line}\n`),
    omit() {},
    say() {},
    [Symbol.dispose]() {},
  }
}
