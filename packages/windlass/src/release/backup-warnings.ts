import { maySign, signingOf } from '@windlass/contract/signing'
import type { Release } from '@windlass/rollout/release'
import { backupsIn, backupsOf } from '@windlass/stack/backups'
import type { Stack } from '@windlass/stack/stack'
import type { BackedUpComponent } from '@windlass/target/volumes'

/** What the backups of a stack leave out, or may copy in a state that cannot be restored. */
export function backupWarnings({ target, components }: Stack): readonly string[] {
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

/** What a restore of the `chosen` components cannot reach: the place where they ran before, and replicas that were scaled away. */
export function restoreWarnings(
  { stack, release }: { readonly stack: Stack; readonly release: { readonly isApplied: boolean } },
  chosen: readonly BackedUpComponent[],
  releases: readonly Pick<Release, 'rendered'>[],
): readonly string[] {
  const warnings: string[] = []
  const signers = Object.entries(stack.components).flatMap(([name, one]) => (maySign(signingOf(one)) ? name : []))
  if (!release.isApplied && signers.length > 0)
    warnings.push(
      `If the cluster or machine that made these backups comes back, the keys of ${signers.join(', ')} sign in two places. Make sure that it stays off before you deploy.`,
    )
  for (const { component, resource, replicas } of chosen) {
    const counts = releases
      .flatMap(({ rendered }) => rendered.workloads.filter((workload) => workload.resource === resource))
      .map((workload) => workload.maxReplicas ?? workload.replicas)
    const most = Math.max(0, ...counts)
    if (most > replicas.length)
      warnings.push(
        `${component} has had up to ${most} replicas. One that is not restored now returns with its present data: restore it by name when it runs again.`,
      )
  }
  return warnings
}
