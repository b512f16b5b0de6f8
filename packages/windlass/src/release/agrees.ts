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
