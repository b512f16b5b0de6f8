import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IVolume } from 'kubernetes-models/v1'

/*
 * A dry run of a StatefulSet must keep its live claim templates. The API server would then reject the mount of a new one, so an
 * empty volume stands in for it.
 */

/** Returns the functions that add these volumes to the object of a dry run, and take them out of its result. */
export function standInsForNewClaims(live: object, wanted: object) {
  const names = claimNamesOf(wanted).filter((name) => !claimNamesOf(live).includes(name))
  const withVolumes = <Set extends object>(set: Set, added: readonly IVolume[]): Set => {
    if (names.length === 0) return set
    const changed = structuredClone(set)
    const pod = (changed as IStatefulSet).spec?.template.spec
    if (pod) pod.volumes = [...(pod.volumes ?? []).filter(({ name }) => !names.includes(name)), ...added]
    return changed
  }
  const standIns = names.map((name) => ({ name, emptyDir: {} }))
  return {
    add: <Set extends object>(set: Set) => withVolumes(set, standIns),
    remove: (set: object) => withVolumes(set, []),
  }
}

function claimNamesOf(set: object): readonly string[] {
  return (set as IStatefulSet).spec?.volumeClaimTemplates?.flatMap(({ metadata }) => metadata?.name ?? []) ?? []
}
