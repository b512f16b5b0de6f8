import { CodedError } from '@windlass/errors/coded-error'
import type { CommandContext } from '../command.ts'
import { askOrContinue } from '../operate/agrees.ts'
import { sayWarningLines } from '../reporters/warning-lines.ts'

interface Risk {
  readonly warning: string
  readonly question: string
  /** Tells a user who declines what to do instead. */
  readonly remedy: string
}

/** Warns of a risk, and asks in a terminal whether to continue. Throws `WINDLASS_DECLINED`. */
export async function confirmRisk(
  { warning, question, remedy }: Risk,
  yes: boolean,
  context: CommandContext,
): Promise<void> {
  sayWarningLines([warning], context)
  const answer = await askOrContinue(`${question} [y/N]`, yes, context)
  if (answer !== undefined && !/^y(es)?$/.test(answer))
    throw new CodedError('WINDLASS_DECLINED', 'Nothing was changed.', { hint: remedy })
}
