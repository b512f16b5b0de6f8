import { maySign, signingOf } from '@windlass/interfaces/signing'
import type { Release } from '@windlass/rollout/release'
import type { Stack } from '@windlass/stack/stack'
import type { BackedUpComponent } from '@windlass/target/volumes'

/** Warns of what a restore of the `chosen` components cannot reach: the place where they ran before, and replicas that were scaled away. */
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
        `${component} may have had up to ${most} replicas. One that is not restored now returns with its present data: restore it by name when it runs again.`,
      )
  }
  return warnings
}
