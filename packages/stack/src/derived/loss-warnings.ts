import { backupsIn, backupsOf, copiesIn, ignoresCommands } from '../backups.ts'
import type { Stack } from '../stack.ts'

/** What the backups of a stack leave out, or may copy in a state that cannot be restored. */
export function backupWarnings(stack: Stack): readonly string[] {
  return [...dataWarnings(stack), ...(stack.target === 'local' ? ignoredCommands(stack) : [])]
}

function ignoredCommands({ components }: Stack): readonly string[] {
  return Object.entries(components).flatMap(([name, component]) =>
    backupsIn(component)
      .filter(({ backup }) => ignoresCommands(backup))
      .map(
        ({ part = name }) =>
          `The backups of ${part} run neither \`before\` nor \`after\`, because they have \`stop: true\`.`,
      ),
  )
}

function dataWarnings({ target, components }: Stack): readonly string[] {
  const hasBackups = backupsOf({ components }).size > 0
  return Object.entries(components).flatMap(([name, component]) => {
    const backups = backupsIn(component)
    if (component.kind === 'compose')
      return hasBackups && backups.length === 0 ? `No backup contains the data of the compose project ${name}.` : []
    if (backups.length === 0) return []
    if (target === 'local') {
      const mounts = Object.keys(('mounts' in component && component.mounts) || {})
      return mounts.length > 0 ? `The backups of ${name} do not contain its mounts: ${mounts.join(', ')}.` : []
    }
    return backups
      .filter(({ backup }) => backup.method === 'copy' && backup.before === undefined)
      .map(
        ({ part = name }) =>
          `The backups of ${part} copy its files while it writes them, so a copy may be unusable. Set \`before\` and \`after\`, or \`method: snapshot\`.`,
      )
  })
}

/** Warns of the backups that the deletion of all data destroys, or may leave unreadable. */
export function endangeredBackups(stack: Stack): readonly string[] {
  return [...backupsOf(stack)].flatMap(([name, backup]) => {
    if (backup.method === 'archive') return `The archives of ${name} are deleted too.`
    const password = copiesIn(backup)?.password
    if (password?.from !== 'env' && password?.from !== 'file') return []
    const source = password.from === 'env' ? `the variable ${password.variable}` : password.path
    return `The copies of ${name} stay, but their stored password is deleted. To read them, you need the value that came from ${source}.`
  })
}
