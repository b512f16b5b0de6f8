import type { Component, ComponentKind } from '../component.ts'
import type { Copies } from '../components/settings/backup.ts'
import type { Stack } from '../stack.ts'

/** The nodes of a chain are in every cluster, a validator signs in one place for good, and each cluster is monitored. */
const stayingKinds: readonly ComponentKind[] = ['chain', 'validator', 'monitoring', 'watcher']

/** Whether a component runs only in the active cluster, so that a failover moves it. */
export function moves({ failover, components }: Pick<Stack, 'failover' | 'components'>, name: string): boolean {
  const kind = components[name]?.kind
  if (failover === undefined || kind === undefined) return false
  return !stayingKinds.includes(kind) && !failover.everywhere.includes(name) && !failover.replicated?.[name]
}

export function isStandby({ failover, cluster }: Stack): boolean {
  return failover !== undefined && failover.active !== cluster
}

/** The copies of a component's volumes outside the cluster, if it has any. */
export function copiesOf(component: Component | undefined): Copies | undefined {
  const backup = component !== undefined && 'backup' in component ? component.backup : undefined
  return backup !== undefined && 'copies' in backup ? backup.copies : undefined
}
