import { backupsIn } from '@windlass/stack/backups'
import type { Stack } from '@windlass/stack/stack'
import type { BackupPlace } from '@windlass/target/drill'

/** Returns the method of the backups that a rendered component takes. Of archives, Windlass reads only those of its node. */
export function backupMethodOf({ components }: Stack, rendered: string): BackupPlace | undefined {
  const found = Object.entries(components).flatMap(([name, component]) =>
    backupsIn(component).filter(({ part }) => (part === undefined ? name : `${part}-backup`) === rendered),
  )
  const backup = found[0]?.backup
  if (backup?.method !== 'archive') return backup?.method
  return backup.args[0] === 'node' && backup.args[1] === 'backup' ? 'archive' : undefined
}
