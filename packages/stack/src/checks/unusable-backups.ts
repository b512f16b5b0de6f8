import { backupsIn, type DescribedBackup } from '../backups.ts'
import type { Component } from '../component.ts'
import type { StackFinding } from '../finding.ts'
import type { Stack } from '../stack.ts'

/**
 * Reports each `backup` that would never be taken, or could not be restored. A stack may already run with one, so these errors
 * hold back only a deploy of the file, and no rollback, stop, restore or failover.
 */
export function unusableBackups(stack: Stack): readonly StackFinding[] {
  return Object.entries(stack.components).flatMap(([name, component]) =>
    backupsIn(component).flatMap(({ path, backup }): readonly StackFinding[] => {
      const fault = stack.target === 'local' ? missingWatcher(stack) : liveCopy(component, backup)
      return fault ? [{ path: ['components', name, ...path], at: 'key', ...fault }] : []
    }),
  )
}

type Fault = Pick<StackFinding, 'message' | 'hint'>

function missingWatcher({ components, environment }: Stack): Fault | undefined {
  if (Object.values(components).some(({ kind }) => kind === 'watcher')) return undefined
  return {
    message: 'needs a watcher, which takes the backups on one machine',
    hint: `Add a component of kind watcher. To go without backups in ${environment}, set this to null in its \`overrides\`, or remove it.`,
  }
}

function liveCopy({ kind }: Component, backup: DescribedBackup['backup']): Fault | undefined {
  if (kind !== 'database' || backup.method !== 'copy' || backup.before !== undefined) return undefined
  return {
    message: 'would copy the files of the database while they are written',
    hint: 'Set `method: snapshot`, or block its writes with `before` and `after`. If its files are safe to copy in use, set `before: []`.',
  }
}
