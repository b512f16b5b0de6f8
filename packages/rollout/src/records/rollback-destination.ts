import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import { stackSchema } from '@windlass/stack/stack'
import { haltHeightIn } from '../plan/chain-gate.ts'
import { changedMigrators } from '../plan/data/may-migrate.ts'
import { isRepeatedMigration } from '../plan/data/repeated-migration.ts'
import { failedChecksOf, isBroken } from './failed-checks.ts'
import { appliedRelease, currentRelease, type DamagedRecord, isHalfway, lastDeployed, lastWorking } from './history.ts'
import type { Release } from './release.ts'
import { isOrderedCertificate } from './released-sentences.ts'
import type { Verdicts } from './verdicts.ts'

interface RollbackChoice {
  readonly releases: readonly Release[]
  readonly damaged?: readonly DamagedRecord[]
  /** The release that the user has named. */
  readonly number?: number | undefined
  /** An emergency rollback recreates the last deployed release, even if that is the running one. */
  readonly isEmergency?: boolean
}

/**
 * The release that `rollback` restores: the requested one, else the last working one that is not running now.
 *
 * After an unfinished release, or one whose record is damaged, that is the release that ran before it. If none was ever
 * verified, an applied one is used. Throws `ROLLOUT_NO_DESTINATION`, and `ROLLOUT_RECORD_INVALID` if the record of the
 * requested release is damaged.
 */
export function rollbackDestination(options: RollbackChoice): Release {
  const { releases, damaged = [], number } = options
  const requested = damaged.find((record) => record.number === number)
  if (requested) throw requested.error
  if (number !== undefined) return namedDestination(releases, number)
  const nearest = nearestDestination(options)
  if (nearest) return isBroken(nearest) ? pastBroken(nearest, releases) : nearest
  throw new CodedError('ROLLOUT_NO_DESTINATION', 'There is no earlier successful release to roll back to.', {
    hint: '`windlass history` lists all releases.',
  })
}

/** Says which broken releases a rollback skips, or that its destination is broken. */
export function brokenReleaseWarnings(options: RollbackChoice, destination: Release): readonly string[] {
  if (isBroken(destination)) return [`${brokenInWords(destination)}.`]
  const newest = options.number ?? nearestDestination(options)?.number ?? 0
  return options.releases
    .filter((one) => one.number > destination.number && one.number <= newest && isBroken(one))
    .map((one) => `${brokenInWords(one)}. The rollback skips it.`)
}

/** Warns of a destination that let clients down without failing, and names the last release before it that did not. */
export function doubtfulReleaseWarnings(
  releases: readonly Release[],
  destination: Release,
  verdictOf: Verdicts,
): readonly string[] {
  const doubtOf = (release: Release) =>
    verdictOf(release)?.unverified.find(
      ({ kind, what }) =>
        ['route', 'load-balancer', 'client-errors', 'frequent-errors'].includes(kind) && !isOrderedCertificate(what),
    )
  const doubt = doubtOf(destination)
  if (doubt === undefined || isBroken(destination)) return []
  const sound = lastWorking(releases.filter((one) => one.number < destination.number && !doubtOf(one)))
  const alternative = sound ? ` The last release without such a problem is ${sound.number}.` : ''
  return [`Release ${destination.number} was not verified: ${doubt.what.split('. ')[0]}.${alternative}`]
}

function nearestDestination(options: RollbackChoice): Release | undefined {
  return (options.isEmergency && lastDeployed(options.releases)) || rollbackTarget(options, 'previous')
}

/** Returns the last working release before a broken one, or else the broken one. Throws if only the user may go that far back. */
function pastBroken(broken: Release, releases: readonly Release[]): Release {
  const working = lastWorking(releases.filter(({ number }) => number < broken.number))
  const crossed = working && lastingChangeBetween(working, broken)
  if (working === undefined || crossed === undefined) return working ?? broken
  throw new CodedError(
    'ROLLOUT_NO_DESTINATION',
    `${brokenInWords(broken)}. The last working release is ${working.number}, but ${crossed} since then.`,
    {
      hint: `Name the target: \`windlass rollback ${working.number}\`. With --dry-run, it only shows what that would change.`,
      details: { release: broken.number, lastWorking: working.number },
    },
  )
}

/** Names a change between two releases that is not simply taken back: a chain's upgrade, a migration, or other outputs. */
function lastingChangeBetween(earlier: Release, later: Release): string | undefined {
  const halted = later.rendered.workloads.find(
    ({ component }) => haltHeightIn(later.rendered, component) !== haltHeightIn(earlier.rendered, component),
  )
  if (halted) return `the chain ${halted.component} was upgraded`
  const migrator = changedMigrators(later, earlier).find(
    ({ kind, resource }) => kind !== 'job' || !isRepeatedMigration(resource, earlier.rendered),
  )
  if (migrator?.kind === 'chain') return `the chain ${migrator.resource.component} was upgraded`
  if (migrator) return `${migrator.resource.component} may have migrated data`
  const outputsOf = ({ description }: Release) => stackSchema.safeParse(description).data?.outputs ?? {}
  return isDeepStrictEqual(outputsOf(earlier), outputsOf(later)) ? undefined : 'the outputs of a job have changed'
}

function brokenInWords(release: Release): string {
  return `Release ${release.number} is known to be broken: ${failedChecksOf(release)[0]?.what}`
}

/** A user asks for the `previous` release. A release that is about to begin asks where its failure would lead. */
type RollbackRequest = 'previous' | { readonly runsWhole: (applied: Release) => boolean }

/**
 * Finds the release that ran before the change which a manual or an automatic rollback undoes, broken or not. One that was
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
