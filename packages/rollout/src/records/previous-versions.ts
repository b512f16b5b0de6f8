import type { StoredRecords } from '@windlass/target/stored-record'
import type { DescribedRelease } from '../store/described-release.ts'
import { componentChange, componentNames } from './component-state.ts'
import { listReleaseRecords } from './history.ts'
import { type Release, releaseRecord } from './release.ts'

/**
 * Finds the releases beyond the newest `keep` that hold the previous version of a component of `current`. They must stay, or
 * the releases of other components would close its way back. Reads only those records, and the first good one after them.
 */
export async function readPreviousVersions(
  stored: StoredRecords,
  current: DescribedRelease,
  keep: number,
): Promise<readonly number[]> {
  const names = await listReleaseRecords(stored)
  if (names.length <= keep) return []
  const readGood = async (name: string): Promise<readonly Release[]> => {
    const { value } = await releaseRecord.inspect(stored, releaseRecord.keyOf(name))
    return value?.status === 'deployed' ? [value] : []
  }
  const old = (await Promise.all(names.slice(0, -keep).map(readGood))).flat()
  const releases = [...old]
  for (const name of names.slice(-keep)) if (releases.length === old.length) releases.push(...(await readGood(name)))
  const previous = componentNames(current).flatMap((name) => {
    const other = releases.findLast((release) => componentChange(release, current, name).hasOtherVersion)
    return other && old.includes(other) && componentNames(other).includes(name) ? other.number : []
  })
  return [...new Set(previous)]
}
