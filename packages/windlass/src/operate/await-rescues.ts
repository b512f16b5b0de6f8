import { mayFail } from '@windlass/errors/may-fail'
import { awaitDeletedLedgers, type DeletedLedger, isUnsaved } from '@windlass/local/deleted-ledgers'
import { type CommandContext, usageError } from '../command.ts'
import { sayLines, sayWarningLines } from '../reporters/warning-lines.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { agrees } from './agrees.ts'

interface StopFlags {
  /** The components or replicas that are to end; by default, all. */
  readonly component?: readonly string[]
  readonly yes?: boolean
  readonly dryRun?: boolean
}

/**
 * Before nodes are ended, lets those whose ledger was deleted finish saving their chain, and says where it is. Returns their names.
 * If one cannot save it, this asks, and throws `WINDLASS_USAGE` unless the user agrees.
 */
export async function awaitRescues(
  target: OpenedTarget,
  { component: names = [], yes = false, dryRun }: StopFlags,
  context: CommandContext,
): Promise<readonly string[]> {
  if (target.place !== undefined) return []
  const signal = context.interruption.drain
  const onWait = (replica: string) =>
    sayLines([`waiting for ${replica} to save the chain of its deleted ledger`], context)
  // A damaged record must not keep anything from being stopped.
  const found = (await awaitDeletedLedgers(context.home, names, { onWait, signal }).catch(mayFail({ signal }))) ?? []
  sayWarningLines(found.map(describe), context)
  if (!dryRun && found.some(isUnsaved) && !(await agrees('Stop it anyway?', yes, context)))
    throw usageError('Nothing was stopped.', 'Save the chain first, or pass --yes.')
  return found.map(({ replica }) => replica)
}

function describe({ replica, isOpen, rescue }: DeletedLedger): string {
  const deleted = `The ledger of ${replica} was deleted`
  if (rescue?.restoreCommand)
    return `${deleted}, but it has saved its chain. To bring that back: ${rescue.restoreCommand}`
  return isOpen
    ? `${deleted}, and it has not saved its chain. Once it ends, only a peer or a backup can have that. \`windlass health\` says what to try first.`
    : `${deleted}. Only a peer or a backup can have its chain.`
}
