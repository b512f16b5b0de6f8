import { isCodedError } from '@windlass/errors/coded-error'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import { sayWarningLines } from '../reporters/warning-lines.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

export interface BootFlags {
  readonly detach?: boolean | undefined
  /** If this is not set, the compose files decide. */
  readonly boot?: boolean | undefined
}

/** Whether Docker would start a service of the stack after a reboot: one with `restart: always` or `unless-stopped`. */
function asksForBoot({ components }: Stack): boolean {
  return Object.values(components).some(
    (component) => component.kind === 'compose' && component.containers?.some(({ restart }) => restart === 'always'),
  )
}

/** Says in the question of a takeover what happens at the next reboot, if the compose files ask to survive it. */
export function rebootLines(stack: Stack, target: OpenedTarget, { detach, boot }: BootFlags): readonly string[] {
  const facts = asksForBoot(stack) && !boot ? target.serverFacts?.() : undefined
  if (facts === undefined || facts.startsAtBoot) return []
  const loss = 'After a reboot nothing starts any more'
  if (!facts.hasSystemd) return [`${loss}, because this machine does not run systemd. Run \`windlass up\` then.`]
  if (!detach || boot === false) return [`${loss}, unless you run \`windlass up --boot\`.`]
  if (facts.mayInstallUnit()) return ['A systemd unit will start them after a reboot, unless you pass --boot=false.']
  return [`${loss}, unless your user may linger: run \`sudo loginctl enable-linger $USER\` first.`]
}

/** Installs the unit after a successful `up --detach` of compose files that ask to survive a reboot, and returns its name. */
export async function installAskedUnit(
  { stack, target, flags }: { readonly stack: Stack; readonly target: OpenedTarget; readonly flags: BootFlags },
  context: CommandContext,
): Promise<string | undefined> {
  if (!flags.detach || flags.boot !== undefined || !asksForBoot(stack) || !target.serverFacts?.().hasSystemd)
    return undefined
  try {
    return await target.startAtBoot?.({ stack: stack.name, signal: context.interruption.drain })
  } catch (error) {
    if (!isCodedError(error, 'LOCAL_NO_SYSTEMD')) throw error
    sayWarningLines([`${error.message} Correct that and run \`windlass up --boot\`, or pass --boot=false.`], context)
    return undefined
  }
}
