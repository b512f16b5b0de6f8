import { type CommandResult, exitCode } from '../command.ts'

/**
 * Completes the result of a whole command. The commands that it suggests get the options that select the same release, and
 * `--strict` turns what is not verified, in any cluster, into a failure.
 */
export function finalResult(
  result: CommandResult,
  isStrict: boolean,
  windlass: (command: string) => string,
): CommandResult {
  const parts = [result.data, ...Object.values(Object(result.data).clusters ?? {})]
  if (!parts.some((part) => Object(part).outcome === 'not-verified')) return result
  const lines = result.lines.map((line) =>
    line.replace(/(?<=not verified: .*; run `)windlass ([^`]+)(?=`$)/, (_, command: string) => windlass(command)),
  )
  return {
    ...result,
    lines,
    exitCode: isStrict && result.exitCode === exitCode.done ? exitCode.failed : result.exitCode,
  }
}
