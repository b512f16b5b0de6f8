import type { Observation } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'

/** Ids of resources, by who has changed them. */
interface ChangesOfOthers {
  /** Changed by hand. */
  readonly hotFixed: readonly string[]
  /** Changed by a field manager that may set its values again. */
  readonly controlled: readonly string[]
}

/** Finds the resources that others have changed, and that a failed release has not. Undoing that release leaves them as they are. */
export function changesOfOthers(
  fallback: readonly Pick<Resource, 'id' | 'digest'>[],
  { resources, differences = [] }: Pick<Observation, 'resources' | 'differences'>,
): ChangesOfOthers {
  const hasFallback = (id: string) =>
    fallback.some((one) => one.id === id && resources.some((seen) => seen.id === id && seen.digest === one.digest))
  const unchanged = differences.filter(({ id }) => hasFallback(id))
  return {
    hotFixed: unchanged.filter(({ changedBy, leftovers }) => changedBy.length > 0 && !leftovers).map(({ id }) => id),
    // Without a dry run, the owners are all that have ever written to the object.
    controlled: unchanged.filter(({ owners, refused }) => owners.length > 0 && !refused).map(({ id }) => id),
  }
}
