import { type CommandContext, usageError } from '../command.ts'

/** Asks the user a question, which `--yes` answers in advance. Without a terminal it throws `WINDLASS_USAGE`, or agrees. */
export async function agrees(
  question: string,
  yes: boolean,
  { terminal }: CommandContext,
  unattended: 'refuse' | 'agree' = 'refuse',
): Promise<boolean> {
  if (yes) return true
  const answer = await terminal.ask(`${question} [y/N] `)
  if (answer === undefined && unattended === 'agree') return true
  if (answer === undefined) throw usageError('Cannot ask for confirmation without a terminal.', 'Pass --yes.')
  return /^y(es)?$/i.test(answer.trim())
}

const answerTimeoutMs = 60_000

/**
 * Asks a question that must not block a script, and returns the answer in lower case. Returns `undefined` with `--yes`, without a
 * terminal, and after a minute without an answer: some CI runners provide a terminal that no one watches.
 */
export async function askOrContinue(
  question: string,
  yes: boolean,
  { terminal }: Pick<CommandContext, 'terminal'>,
): Promise<string | undefined> {
  if (yes) return undefined
  const deadline = AbortSignal.timeout(answerTimeoutMs)
  const answer = await terminal.ask(`${question} `, deadline)
  if (deadline.aborted) terminal.stderr.write('No answer within a minute, so the command continues.\n')
  return answer?.trim().toLowerCase()
}
