import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import type { Resource } from '@windlass/target/resource'
import { workloadsOf } from '../../plan/workloads.ts'
import { componentChange, componentNames, resourcesOf } from '../../records/component-state.ts'
import { isUnfinished, lastDeployed, rereadRelease } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import type { ReleaseRun } from './release-context.ts'

/**
 * Names the components that run the version of an unfinished release, and that a change of others has taken over as they are. Once
 * that change is recorded, the history no longer shows that nothing has verified them.
 */
export async function unfinishedVersions(run: ReleaseRun): Promise<readonly Unverified[]> {
  const { release, plan, locked } = run
  const { only } = plan
  const unfinished = run.unfinished.filter(isUnfinished)
  const mixed = lastDeployed(run.releases)
  if (only === undefined || unfinished.length === 0 || mixed === undefined) return []
  // In the history of such a change, the last good release already has the present versions of the others.
  const good = (await rereadRelease(locked, mixed).catch(mayFail())) ?? mixed
  const workloads = workloadsOf(release.rendered).flatMap(({ resource, isJob }) => (isJob ? [] : resource))
  return componentNames(release).flatMap((name) => {
    if (only.includes(name) || !componentChange(good, release, name).hasOtherVersion) return []
    const workload = resourcesOf(release, name).find((one) => workloads.includes(one.id) && !contains(good, one))
    const origin = workload && unfinished.findLast((one) => contains(one, workload))
    if (!workload || !origin) return []
    return {
      what: `${name} runs the version of the unfinished release ${origin.number}. Keep it with \`windlass verify\`, or go back`,
      command: `windlass rollback --component ${name}`,
      kind: 'unfinished-version',
      subject: name,
      resource: workload.id,
    }
  })
}

function contains({ rendered }: Release, { id, digest }: Resource): boolean {
  return rendered.resources.some((one) => one.id === id && one.digest === digest)
}
