import { CodedError } from '@windlass/errors/coded-error'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import { agrees } from '../operate/agrees.ts'
import { sayLines } from '../reporters/warning-lines.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { composeMigrationHints } from './migration-hints.ts'
import { type BootFlags, rebootLines } from './start-at-boot.ts'

/** Says which containers of compose the prepared release replaces, and asks if needed. Throws `WINDLASS_DECLINED`, or `WINDLASS_USAGE`. */
export async function confirmTakeover(
  { target, stack }: { readonly target: OpenedTarget; readonly stack: Stack },
  flags: BootFlags & { readonly yes?: boolean; readonly dryRun?: boolean },
  context: CommandContext,
): Promise<void> {
  const { lines = [], needsConsent } = target.takeover?.() ?? {}
  if (!needsConsent) return sayLines(lines, context)
  // A plan is read before `up --detach`.
  const reboot = rebootLines(stack, target, flags.dryRun ? { detach: true } : flags)
  sayLines([...lines, ...reboot, ...composeMigrationHints(stack)], context)
  if (flags.dryRun || (await agrees('Take them over?', flags.yes ?? false, context))) return
  throw new CodedError('WINDLASS_DECLINED', 'Nothing was changed.', { hint: 'The containers stay with compose.' })
}
