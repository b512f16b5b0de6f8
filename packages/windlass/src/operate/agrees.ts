import { type CommandContext, usageError } from '../command.ts'

/** Some CI runners provide a terminal that no one watches. */
const answerTimeoutMs = 60_000

/** Asks the user a question, which `--yes` answers in advance. Throws `WINDLASS_USAGE` if it gets no answer. */
export async function agrees(
  question: string,
  yes: boolean,
  context: Pick<CommandContext, 'terminal'>,
): Promise<boolean> {
  return yes || /^y(es)?$/.test(await answerTo(`${question} [y/N]`, 'Pass --yes.', context))
}

/** Returns the answer in lower case. Without a terminal, or after a minute without an answer, throws `WINDLASS_USAGE` with the `hint`. */
export async function answerTo(
  question: string,
  hint: string,
  { terminal }: Pick<CommandContext, 'terminal'>,
): Promise<string> {
  const deadline = AbortSignal.timeout(answerTimeoutMs)
  const answer = await terminal.ask(`${question} `, deadline)
  if (answer !== undefined) return answer.trim().toLowerCase()
  const reason = deadline.aborted
    ? 'There was no answer within a minute'
    : 'Cannot ask for confirmation without a terminal'
  throw usageError(`${reason}.`, hint)
}
