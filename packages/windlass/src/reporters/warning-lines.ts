import type { CommandContext } from '../command.ts'

/** Prints to stderr, as warnings with `--json`. */
export function sayLines(lines: readonly string[], { terminal, format }: CommandContext): void {
  for (const message of lines)
    terminal.stderr.write(`${format === 'json' ? JSON.stringify({ type: 'warning', message }) : message}\n`)
}

/** Prints warnings to stderr. In text, each begins with `warning:`. */
export function sayWarningLines(warnings: readonly string[], context: CommandContext): void {
  const lines = context.format === 'json' ? warnings : warnings.map((text) => `warning: ${text}`)
  sayLines(lines, context)
}
