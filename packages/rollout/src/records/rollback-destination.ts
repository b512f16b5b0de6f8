import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import type { Observation } from '@windlass/target/observation'
import { haltHeightIn } from '../plan/chain-gate.ts'
import { changedMigrators } from '../plan/data/may-migrate.ts'
import { isRepeatedMigration } from '../plan/data/repeated-migration.ts'
import {
  type ComponentChange,
  changedComponents,
  changesAnything,
  componentChange,
  componentNames,
  differInVersions,
} from './component-state.ts'
import { clientFailuresOf, failedChecksOf, isBroken } from './failed-checks.ts'
import {
  appliedRelease,
  currentRelease,
  type DamagedRecord,
  isHalfway,
  isUnfinished,
  lastDeployed,
  lastWorking,
  releaseOfTestPod,
  unfinishedReleases,
} from './history.ts'
import type { Release } from './release.ts'
import { verdictOf } from './verdicts.ts'

export interface RollbackChoice {
  readonly releases: readonly Release[]
  readonly damaged?: readonly DamagedRecord[]
  /** The release that the user has named. */
  readonly number?: number | undefined
  /** An emergency rollback recreates the last deployed release, even if that is the running one. */
  readonly isEmergency?: boolean
  /** `true` keeps even the secrets of a failed release, and `false` returns them all. */
  readonly keepsSecrets?: boolean | undefined
  /** The only components to return. It needs `present`. */
  readonly only?: readonly string[] | undefined
  /** What runs now, with the effects of unfinished releases. */
  readonly present?: Release | undefined
  /** Shows the services that were scaled by hand. */
  readonly observation?: Pick<Observation, 'resources'> | undefined
}

/**
 * The release that `rollback` restores: the requested one, else the last working one with other programs or settings.
 *
 * After an unfinished release, or one whose record is damaged, that is the release that ran before it. If none was ever
 * verified, an applied one is used. Throws `ROLLOUT_NO_DESTINATION`, and `ROLLOUT_RECORD_INVALID` if the record of the
 * requested release is damaged.
 */
export function rollbackDestination(options: RollbackChoice): Release {
  const { damaged = [], number } = options
  const requested = damaged.find((record) => record.number === number)
  if (requested) throw requested.error
  if (number !== undefined) return withOwnComponents(namedDestination(number, options), options)
  const nearest = nearestDestination(options)
  if (nearest) return isAtFault(nearest, options) ? pastBroken(nearest, options) : nearest
  const skipped = skippedReleases(options, undefined)
  if (skipped.length > 0 || options.only) {
    const subject = options.only ? ` for ${options.only.join(', ')}` : ''
    throw new CodedError(
      'ROLLOUT_NO_DESTINATION',
      `No earlier release has another program or other settings${subject}.`,
      {
        hint: [...skipped, '`windlass history` lists all releases.'].join(' '),
      },
    )
  }
  throw new CodedError('ROLLOUT_NO_DESTINATION', 'There is no earlier successful release to roll back to.', {
    hint: '`windlass history` lists all releases.',
  })
}

/** Says which broken releases a rollback skips, or that its destination is broken. */
export function brokenReleaseWarnings(options: RollbackChoice, destination: Release): readonly string[] {
  if (isAtFault(destination, options)) return [`${brokenInWords(destination)}.`]
  const newest = options.number ?? nearestDestination(options)?.number ?? 0
  return options.releases
    .filter((one) => one.number > destination.number && one.number <= newest && isAtFault(one, options))
    .map((one) => `${brokenInWords(one)}. The rollback skips it.`)
}

/** Warns of a destination that let clients down without failing, and names the last release before it that did not. */
export function doubtfulReleaseWarnings(releases: readonly Release[], destination: Release): readonly string[] {
  const doubtOf = (release: Release) =>
    verdictOf(release)?.unverified.find(
      ({ kind, awaitsCertificate }) =>
        ['route', 'load-balancer', 'client-errors', 'frequent-errors'].includes(kind) && !awaitsCertificate,
    )
  const doubt = doubtOf(destination)
  if (doubt === undefined || isBroken(destination)) return []
  const sound = lastWorking(releases.filter((one) => one.number < destination.number && !doubtOf(one)))
  const alternative = sound ? ` The last release without such a problem is ${sound.number}.` : ''
  return [`Release ${destination.number} was not verified: ${doubt.what.split('. ')[0]}.${alternative}`]
}

/** Whether a release has broken a check itself, or has failed most of its clients. */
export function hasFailed(release: Release): boolean {
  const ofClients = clientFailuresOf(release, verdictOf(release)?.unverified ?? [])
  return ofClients.length > 0 || failedChecksOf(release).some(({ isInherited }) => !isInherited)
}

/**
 * Names the releases that a rollback passes over because they have changed only sizes or secrets, each with the command that
 * undoes it. Without a destination, it names all of them.
 */
export function skippedReleases(options: RollbackChoice, destination: Release | undefined): readonly string[] {
  const completed = completedReleases(options.releases)
  return completed.flatMap((release, index) => {
    const before = completed[index - 1]
    if (before === undefined || release.number <= (destination?.number ?? 0) || !isPassedOver(before, release, options))
      return []
    return changesOf(before, release, options).flatMap(({ component, sizes, hasOtherSecrets }) => {
      const stays = `Release ${release.number} stays in effect:`
      const ofSizes = sizes.map(({ setting, from, to }) =>
        setting === 'replicas'
          ? `${stays} it has scaled ${component} to ${to}. \`windlass scale ${component} ${from}\` undoes that.`
          : `${stays} it has changed ${setting} of ${component}.${setting === 'storage.size' ? ' A volume cannot shrink.' : ' A deploy of the earlier value undoes that.'}`,
      )
      const undo = `windlass rollback ${before.number} --component ${component} --keep-secrets=false`
      const ofSecrets = `${stays} it has changed a secret of ${component}. \`${undo}\` undoes that.`
      return hasOtherSecrets ? [...ofSizes, ofSecrets] : ofSizes
    })
  })
}

function completedReleases(releases: readonly Release[]): readonly Release[] {
  return releases.filter((one) => (one.status === 'deployed' || one.status === 'applied') && !isHalfway(one, releases))
}

function changesOf(before: Release, after: Release, { only }: RollbackChoice): readonly ComponentChange[] {
  return (only ?? componentNames(after)).map((name) => componentChange(before, after, name)).filter(changesAnything)
}

/** Whether a rollback finds nothing to undo in a release. */
function isPassedOver(before: Release, release: Release, options: RollbackChoice): boolean {
  if (before.description === undefined || (options.only === undefined && differInVersions(before, release)))
    return false
  const changes = changesOf(before, release, options)
  if (hasFailed(release) && (changes.length > 0 || options.only === undefined)) return false
  return changes.every((one) => !one.hasOtherVersion && !(one.hasOtherSecrets && options.keepsSecrets === false))
}

function nearestDestination(options: RollbackChoice): Release | undefined {
  const { releases, only, isEmergency, damaged = [] } = options
  if (isEmergency && lastDeployed(releases)) return lastDeployed(releases)
  const previous = rollbackTarget(options, 'previous')
  const completed = completedReleases(releases)
  const newest = completed.at(-1)
  if (newest === undefined || newest.number < Math.max(...damaged.map(({ number }) => number))) return previous
  const unfinished = unfinishedReleases(releases).filter(({ number }) => number > newest.number)
  if (only ? unfinished.some((one) => changesOf(newest, one, options).length > 0) : previous === newest)
    return only ? newest : previous
  const beforeAttempt = only && releaseBeforeAttempt(releases, only)
  if (beforeAttempt) return beforeAttempt
  const undone = completed.findLast((one, index) => !isPassedOver(completed[index - 1] ?? one, one, options))
  const passed = completed.filter(({ number }) => number > (undone?.number ?? 0))
  // A release that is the same as the one before it has repaired something, and a repeated rollback must not go further.
  const skipsAny = passed.some(
    (one) => changesOf(completed[completed.indexOf(one) - 1] ?? one, one, options).length > 0,
  )
  if (only === undefined && !skipsAny) return previous
  const earlier = completed.filter(({ number }) => number < (undone?.number ?? 0))
  const nearest = lastDeployed(earlier) ?? earlier.at(-1)
  return nearest && (only ?? []).every((name) => componentNames(nearest).includes(name)) ? nearest : undefined
}

/** Finds what ran before the last change of these components, if that is unfinished. Releases of others do not finish it. */
function releaseBeforeAttempt(releases: readonly Release[], names: readonly string[]): Release | undefined {
  const completed = completedReleases(releases)
  const before = (release: Release) => completed.findLast(({ number }) => number < release.number)
  const last = releases.findLast((one) =>
    changedComponents(before(one) ?? one, one).some((name) => names.includes(name)),
  )
  const found = last && isUnfinished(last) ? before(last) : undefined
  return found && names.every((name) => componentNames(found).includes(name)) ? found : undefined
}

/** Whether a release is broken, and the components that return may be the reason. Another one may have broken it before or after. */
function isAtFault(release: Release, options: RollbackChoice): boolean {
  const { only, releases } = options
  if (only === undefined || !isBroken(release)) return isBroken(release)
  if (failedChecksOf(release).some(({ component }) => component === undefined || only.includes(component))) return true
  const completed = completedReleases(releases).filter(({ number }) => number <= release.number)
  const origin = completed.findLast((one, index) => changesOf(completed[index - 1] ?? one, one, options).length > 0)
  return origin !== undefined && hasFailed(origin)
}

function withOwnComponents(release: Release, { only = [] }: RollbackChoice): Release {
  const missing = only.find((name) => !componentNames(release).includes(name))
  if (missing === undefined) return release
  throw new CodedError('ROLLOUT_NO_DESTINATION', `Release ${release.number} has no component ${missing}.`, {
    hint: `Choose another one from \`windlass history\`. To remove it, delete it from the stack file and run \`windlass deploy --component ${missing}\`.`,
    details: { release: release.number },
  })
}

/** Returns the last working release before a broken one, or else the broken one. Throws if only the user may go that far back. */
function pastBroken(broken: Release, options: RollbackChoice): Release {
  const { releases, only = [] } = options
  const working = lastDeployed(
    completedReleases(releases).filter(
      (one) =>
        one.number < broken.number &&
        !isAtFault(one, options) &&
        only.every((name) => componentNames(one).includes(name)),
    ),
  )
  const flags = only.map((name) => ` --component ${name}`).join('')
  const crossed = working && lastingChangeBetween(working, broken)
  if (working === undefined || crossed === undefined) return working ?? broken
  throw new CodedError(
    'ROLLOUT_NO_DESTINATION',
    `${brokenInWords(broken)}. The last working release is ${working.number}, but ${crossed} since then.`,
    {
      hint: `Name the target: \`windlass rollback ${working.number}${flags}\`. With --dry-run, it only shows what that would change.`,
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
  const outputsOf = ({ description }: Release) => description?.outputs ?? {}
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

function namedDestination(number: number, { releases, only, observation }: RollbackChoice): Release {
  const release = releases.find((candidate) => candidate.number === number)
  if (release?.status === 'deployed' || release?.status === 'applied') return release
  // A test pod starts after the jobs that its version needs, and may have made the data unusable for any other.
  const isTested = (name: string) =>
    observation?.resources.some((one) => one.component === name && releaseOfTestPod(releases, one) === release)
  if (release && only?.every(isTested)) return release
  const why = release
    ? `Release ${number} was never successful: it is ${release.status}.`
    : `There is no release ${number}.`
  throw new CodedError('ROLLOUT_NO_DESTINATION', why, {
    hint: 'Choose one that was deployed; `windlass history` lists them.',
    details: { release: number },
  })
}
