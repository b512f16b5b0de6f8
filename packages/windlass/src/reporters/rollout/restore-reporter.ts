import type { CommandContext } from '../../command.ts'
import { wantsEventLines } from '../event-lines.ts'
import { briefReporter } from './brief-reporter.ts'
import { type StepReporter, stepReporter } from './step-reporter.ts'

/** Shows a restore as briefly as a deploy. With `--verbose` it prints every step, because a live view would draw over the question. */
export function restoreReporter(context: CommandContext): Omit<StepReporter, 'emitter'> {
  if (!context.isBrief || wantsEventLines(context)) return stepReporter(context)
  const brief = briefReporter(context.terminal)
  return { ...brief, step: brief.note, rest() {} }
}
