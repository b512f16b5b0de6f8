import type { CommandContext } from '../command.ts'

export type ProgressContext = Pick<CommandContext, 'terminal' | 'format'> & Partial<Pick<CommandContext, 'environment'>>

/** Whether progress is printed as JSON lines: with `--json`, or outside a terminal with `WINDLASS_PROGRESS=json`. */
export function wantsEventLines(context: ProgressContext): boolean {
  const { format, terminal, environment } = context
  const { WINDLASS_PROGRESS } = environment ?? {}
  return format === 'json' || (!terminal.stderr.isTerminal && WINDLASS_PROGRESS === 'json')
}
