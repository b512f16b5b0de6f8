import { measurementLines, untestedLines } from '@windlass/rollout/measurement'
import { isRisk } from '@windlass/rollout/unverified'
import { nextStepLine, type Verdict, verdictLines, verified } from '@windlass/rollout/verdict-schema'
import { type CommandResult, exitCode } from '../command.ts'
import { servingLine, unquotedLogLines } from './outcome-lines.ts'

/**
 * Adds the verdict of a result to its text, its data and its exit code. `windlass` gives a command the options that select the same
 * release. `--strict` turns what is not verified into a failure.
 */
export function withVerdictShown(
  { verdict, statesOutcome, detailCommands = [], ...result }: CommandResult,
  windlass: (command: string) => string,
  isStrict = false,
): CommandResult {
  if (verdict === undefined) return result
  const { outcome, unverified, untestedServices } = verdict
  const isFailure = outcome === 'failed' || (isStrict && failsStrict(verdict))
  const matters = isStrict ? countsForStrict : isRisk
  const shown = statesOutcome ? unverified.filter(matters) : unverified
  const harmless = unverified.filter((check) => !shown.includes(check))
  const more = detailCommands.map((command) => (command.startsWith('windlass ') ? command : windlass(command)))
  return {
    exitCode: isFailure && result.exitCode === exitCode.done ? exitCode.failed : result.exitCode,
    data: { ...result.data, outcome, unverified, verdict },
    details: [...(result.details ?? []), ...verdictLines({ ...verified, unverified: harmless }, windlass)],
    lines: [
      ...result.lines,
      ...(!statesOutcome && untestedServices ? [`no test request has passed for ${untestedServices.join(', ')}`] : []),
      ...measurementLines(verdict.testRequests),
      ...(outcome === 'failed' ? [] : untestedLines(verdict.testRequests)),
      ...verdictLines({ ...verdict, unverified: shown, next: [] }, windlass),
      ...unquotedLogLines(verdict, result.lines),
      ...(verdict.whyKept === undefined ? [] : [servingLine(verdict)]),
      ...(more.length > 0 ? [`details: ${more.join('; ')}`] : []),
      ...verdict.next.map((step) => nextStepLine(step, windlass)),
    ],
  }
}

/** Whether `--strict` turns a verdict into a failure. */
export function failsStrict({ outcome, unverified }: Verdict): boolean {
  return outcome === 'not-verified' && (unverified.length === 0 || unverified.some(countsForStrict))
}

/** How a pod without data has ended says nothing about the version that replaces it. */
function countsForStrict({ kind }: Verdict['unverified'][number]): boolean {
  return kind !== 'killed-without-data'
}
