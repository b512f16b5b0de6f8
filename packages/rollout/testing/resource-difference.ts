import type { ResourceDifference } from '@windlass/target/difference'

/** Builds a difference in an object of this release. By default it is applied in place, and no one else has caused it. */
export function resourceDifference(
  difference: Pick<ResourceDifference, 'id' | 'from' | 'to'> & Partial<ResourceDifference>,
): ResourceDifference {
  return {
    holder: { kind: 'this-release' },
    replicas: 'stay',
    changedBy: [],
    owners: [],
    way: { kind: 'in-place' },
    volumes: 'same',
    ...difference,
  }
}
