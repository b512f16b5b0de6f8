import { backupsIn, type DescribedBackup } from '@windlass/stack/backups'
import type { SecretSource } from '@windlass/stack/secret'
import type { Stack } from '@windlass/stack/stack'
import type { LocalBackup } from '@windlass/target/local-backup'
import type { ProcessSet } from '@windlass/target/process-set'
import { unrenderable } from '../unrenderable.ts'
import { environmentName } from '../variable-names.ts'

/** The schedule and the backup of a component as it is described. A stack without a watcher has neither, as in earlier releases. */
export function watchedWorkOf(stack: Stack, name: string): Pick<ProcessSet, 'schedule' | 'backup'> {
  const component = stack.components[name]
  if (component === undefined || !Object.values(stack.components).some(({ kind }) => kind === 'watcher')) return {}
  return {
    schedule: component.kind === 'job' ? component.schedule : undefined,
    backup: localBackupOf(stack, name, backupsIn(component)[0]?.backup),
  }
}

/** How a backup of the component `name` is taken on one machine. */
export function localBackupOf(
  stack: Stack,
  name: string,
  backup: DescribedBackup['backup'] | undefined,
): LocalBackup | undefined {
  const component = stack.components[name]
  if (backup === undefined || backup.method === 'archive' || backup.copies === undefined) return undefined
  const { before, after, stop, copies, preset, dump, load, offlineLoad } = backup
  const { to, password, secrets, hostKey, keep, appendOnly } = copies
  const local = (source: SecretSource): LocalBackup['secrets'][string] => {
    if (source.from === 'literal') return { from: 'literal', value: source.value }
    if (source.from === 'env' || source.from === 'file') return source
    throw unrenderable(name, 'a secret of its copies is stored in a cluster')
  }
  const variables = Object.entries(secrets).map(([key, source]) => [
    key === 'ssh-key' ? key : environmentName(key),
    local(source),
  ])
  const isOwnNode = component?.kind === 'chain' && component.client === 'windlass'
  const fileMethod = stop ? 'stop' : before ? 'commands' : isOwnNode ? 'node' : 'stop'
  const method = preset || dump ? 'dump' : fileMethod
  const runsCommands = method === 'commands' || method === 'dump'
  return {
    to,
    stack: stack.name,
    environment: stack.environment,
    secrets: { ...Object.fromEntries(variables), RESTIC_PASSWORD: local(password) },
    hostKey,
    keep: appendOnly ? undefined : keep,
    method,
    paths: backup.paths,
    before: runsCommands ? before : undefined,
    after: runsCommands ? after : undefined,
    preset,
    dump,
    load,
    offlineLoad,
  }
}
