import { type Outcome, type Unverified, unverifiedLine } from '@windlass/rollout/unverified'
import { type CommandResult, exitCode } from '../command.ts'

/** Adds the outcome to the result of a release, an action or a verification, with a line for all that is not verified. */
export function withOutcome(result: CommandResult, unverified: readonly Unverified[] = []): CommandResult {
  return {
    ...result,
    data: { ...Object(result.data), outcome: outcomeOf(result, unverified), unverified },
    lines: [...result.lines, ...unverified.map(unverifiedLine)],
  }
}

function outcomeOf(result: CommandResult, unverified: readonly Unverified[]): Outcome {
  if (result.exitCode === exitCode.interrupted) return 'not-verified'
  if (result.exitCode !== exitCode.done) return 'failed'
  return unverified.length > 0 ? 'not-verified' : 'verified'
}
