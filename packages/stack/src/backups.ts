import { nameFrom } from './components/name.ts'
import type { Backup } from './components/settings/backup.ts'
import type { SecretSource } from './components/settings/secret.ts'
import { hasPassword } from './copies-address.ts'
import type { Draft } from './draft.ts'
import type { Path } from './path.ts'
import type { Stack } from './stack.ts'

/** A `backup`, or an entry under `backups`. */
export interface DescribedBackup {
  /** Where it is in its component. */
  readonly path: Path
  /** The name that commands have for the compose service or the StatefulSet of an entry. */
  readonly part?: string
  readonly backup: Backup & { readonly paths?: string[] | undefined; readonly volume?: string | undefined }
}

export function backupsIn(component: Draft): readonly DescribedBackup[] {
  if ('backup' in component) return component.backup ? [{ path: ['backup'], backup: component.backup }] : []
  return Object.entries(('backups' in component && component.backups) || {}).map(([key, backup]) => ({
    path: ['backups', key],
    part: component.kind === 'compose' ? nameFrom(key) : key,
    backup,
  }))
}

/** All backups of a stack, by the name that `backup`, `restore` and `drill` take. */
export function backupsOf({ components }: Pick<Stack, 'components'>): ReadonlyMap<string, DescribedBackup['backup']> {
  return new Map(
    Object.entries(components).flatMap(([name, component]) =>
      backupsIn(component).map(({ part = name, backup }) => [part, backup] as const),
    ),
  )
}

export function copiesIn(backup: Backup | undefined) {
  return backup?.method === 'archive' ? undefined : backup?.copies
}

/** Lists the sources of the passwords and credentials of all backups. */
export function backupSecretsOf(stack: Pick<Stack, 'components'>): readonly SecretSource[] {
  return [...backupsOf(stack).values()]
    .flatMap((backup) => copiesIn(backup) ?? [])
    .flatMap(({ password, secrets }) => [password, ...Object.values(secrets)])
}

/** Names the backups whose destination contains a password, except those that the `running` stack already sends there. */
export function withNewPasswordInAddress(stack: Stack, running: Stack | undefined): readonly string[] {
  return [...backupsOf(stack)].flatMap(([name, backup]) => {
    const to = copiesIn(backup)?.to
    const isNew = copiesIn(running && backupsOf(running).get(name))?.to !== to
    return to !== undefined && isNew && hasPassword(to) ? [name] : []
  })
}

/** Lists the settings of a backup that belong to dumps. */
export function dumpSettingsIn(backup: DescribedBackup['backup']) {
  if (backup.method === 'archive') return []
  return (['preset', 'dump', 'load', 'offlineLoad'] as const).filter((key) => backup[key])
}

/** Whether a backup has commands that never run on one machine, because `stop` takes their place. */
export function ignoresCommands(backup: DescribedBackup['backup']): boolean {
  return backup.method !== 'archive' && backup.stop === true && (backup.before ?? backup.after) !== undefined
}
