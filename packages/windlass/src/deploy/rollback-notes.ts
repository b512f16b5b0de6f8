import { expectedRelease, readUsableReleases } from '@windlass/rollout/history'
import { rollbackDestination } from '@windlass/rollout/rollback-destination'
import type { Target } from '@windlass/target/target'

/** A deploy with outputs takes several releases, and a rollback passes over all of them. */
const searchedReleases = 4

/** Says that `rollback` cannot work, because images of its target are gone for good. */
export async function rollbackNotes(target: Target, signal: AbortSignal): Promise<readonly string[]> {
  if (target.machine === undefined) return []
  try {
    const history = await readUsableReleases({ records: target.records, signal, good: searchedReleases })
    const previous = rollbackDestination(history)
    const running = expectedRelease(history.releases)?.rendered.resources ?? []
    const { resources, workloads } = previous.rendered
    const lost = resources
      .filter(({ digest }) => !running.some((one) => one.digest === digest))
      .filter(({ id }) => workloads.some(({ resource, rolling }) => resource === id && rolling.kind !== 'once'))
      .filter((resource) => target.machine?.missingImages(resource).some(({ pull }) => pull === undefined))
      .map(({ component }) => component)
    if (lost.length === 0) return []
    return [
      `A rollback to release ${previous.number} is not possible, because its image of ${lost.join(', ')} was deleted.`,
    ]
  } catch {
    // There may be no target, and the findings report a history or an engine that cannot be read.
    signal.throwIfAborted()
    return []
  }
}
