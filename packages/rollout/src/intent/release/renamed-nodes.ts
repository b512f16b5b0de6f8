import type { Rendered } from '@windlass/target/resource'

/**
 * Finds a chain that would be renamed and changed at once. Its nodes could not be checked before the update, because the
 * checks ask them by the name of their component, which they get only with the release.
 */
export function renamedAndChanged(
  wanted: Rendered,
  running: Rendered,
): { readonly from: string; readonly to: string } | undefined {
  for (const { component, resource, rolling } of wanted.workloads) {
    const [before, after] = [running, wanted].map(({ resources }) => resources.find(({ id }) => id === resource))
    const wasChain = running.workloads.some((one) => one.resource === resource && one.rolling.kind === 'one-at-a-time')
    if (rolling.kind !== 'one-at-a-time' || !wasChain || before === undefined) continue
    if (before.component !== component && before.digest !== after?.digest)
      return { from: before.component, to: component }
  }
  return undefined
}
