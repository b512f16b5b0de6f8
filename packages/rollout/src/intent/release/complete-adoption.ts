import { describeError } from '@windlass/errors/describe-error'
import type { Target } from '@windlass/target/target'
import { adoptedIn } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'

/**
 * Lets a good release own what it has adopted. Returns a remark if that fails: the release runs all the same, and the next
 * deploy tries again.
 */
export async function completeAdoption(
  target: Target,
  release: Release,
  signal: AbortSignal,
): Promise<string | undefined> {
  const userManifests = release.rendered.resources.filter(({ isGuest }) => isGuest).map(({ id }) => id)
  const ids = new Set([...userManifests, ...adoptedIn([release])])
  try {
    if (ids.size > 0) await target.cluster?.completeAdoption({ ids, signal })
    return undefined
  } catch (error) {
    signal.throwIfAborted()
    return `Adopted objects still share fields with their former owners; deploy again. ${describeError(error).message}`
  }
}
