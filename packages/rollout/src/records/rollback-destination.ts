import { CodedError } from '@windlass/errors/coded-error'
import { appliedRelease, currentRelease, type DamagedRecord, isHalfway } from './history.ts'
import type { Release } from './release.ts'

/**
 * The release that `rollback` restores: the requested one, else the last good one that is not running now.
 *
 * After an unfinished release, or one whose record is damaged, that is the release that ran before it. If none was ever
 * verified, an applied one is used. Throws `ROLLOUT_NO_DESTINATION`, and `ROLLOUT_RECORD_INVALID` if the record of the
 * requested release is damaged.
 */
export function rollbackDestination(options: {
  readonly releases: readonly Release[]
  readonly damaged?: readonly DamagedRecord[]
  readonly number?: number | undefined
}): Release {
  const { releases, damaged = [], number } = options
  const requested = damaged.find((record) => record.number === number)
  if (requested) throw requested.error
  if (number !== undefined) return namedDestination(releases, number)
  const destination = rollbackTarget({ releases, damaged }, 'previous')
  if (destination) return destination
  throw new CodedError('ROLLOUT_NO_DESTINATION', 'There is no earlier successful release to roll back to.', {
    hint: '`windlass history` lists all releases.',
  })
}

/** A user asks for the `previous` release. A release that is about to begin asks where its failure would lead. */
type RollbackRequest = 'previous' | { readonly runsWhole: (applied: Release) => boolean }

/**
 * Chooses the release that a manual or an automatic rollback restores: the last good one before the change that it undoes. One that was
 * only applied counts if none was ever verified, or if it is seen to run whole.
 */
export function rollbackTarget(
  { releases, damaged = [] }: { readonly releases: readonly Release[]; readonly damaged?: readonly DamagedRecord[] },
  request: RollbackRequest,
): Release | undefined {
  const current = currentRelease(releases)
  if (request !== 'previous') {
    const applied = appliedRelease(releases)
    return applied && (current === undefined || request.runsWhole(applied)) ? applied : current
  }
  const newest = releases.at(-1)
  const isNewest = newest === current || newest?.status === 'rolled-back'
  const isKnown = damaged.every((record) => record.number < (current?.number ?? 0))
  const runs = isNewest && isKnown ? current : undefined
  const good = releases.filter(({ status }) => status === 'deployed')
  const applied = releases.slice(0, -1).findLast(({ status }) => status === 'applied')
  return good.length > 0 ? good.findLast((release) => release !== runs && !isHalfway(release, releases)) : applied
}

function namedDestination(releases: readonly Release[], number: number): Release {
  const release = releases.find((candidate) => candidate.number === number)
  if (release?.status === 'deployed' || release?.status === 'applied') return release
  const why = release
    ? `Release ${number} was never successful: it is ${release.status}.`
    : `There is no release ${number}.`
  throw new CodedError('ROLLOUT_NO_DESTINATION', why, {
    hint: 'Choose one that was deployed; `windlass history` lists them.',
    details: { release: number },
  })
}
