import type { CheckResult } from '@windlass/cluster/check-result'
import type { CommandWords } from '@windlass/rollout/advice'

/** Adds the stack file, the environment and the cluster to the commands that remedies quote, so that they work as printed. */
export function withCompleteCommands(results: readonly CheckResult[], words: CommandWords): readonly CheckResult[] {
  return results.map((result) => ({ ...result, remedy: result.remedy && completeCommands(result.remedy, words) }))
}

function completeCommands(text: string, { windlass, kubectl }: CommandWords): string {
  return text.replaceAll(/`(windlass|kubectl) ([^`]+)`/g, (quoted, program: string, command: string) => {
    const complete = program === 'windlass' ? windlass : kubectl
    return complete ? `\`${complete(command)}\`` : quoted
  })
}
