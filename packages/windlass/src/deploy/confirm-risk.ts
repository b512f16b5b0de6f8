import { CodedError } from '@windlass/errors/coded-error'
import type { CommandContext } from '../command.ts'
import { answerTo } from '../operate/agrees.ts'
import { sayWarningLines } from '../reporters/warning-lines.ts'

interface Risk {
  readonly warning: string
  readonly question: string
  /** Tells a user who declines what to do instead. */
  readonly remedy: string
}

/** Warns of a risk, and asks whether to continue. Throws `WINDLASS_DECLINED`, or `WINDLASS_USAGE` without an answer. */
export async function confirmRisk(
  { warning, question, remedy }: Risk,
  yes: boolean,
  context: CommandContext,
): Promise<void> {
  sayWarningLines([warning], context)
  if (yes) return
  const answer = await answerTo(
    `${question} [y/N]`,
    `Nothing was changed. ${remedy} To go on anyway, pass --yes.`,
    context,
  )
  if (!/^y(es)?$/.test(answer)) throw new CodedError('WINDLASS_DECLINED', 'Nothing was changed.', { hint: remedy })
}
