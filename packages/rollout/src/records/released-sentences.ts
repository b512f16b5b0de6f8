import { migratorsOf } from '../plan/data/may-migrate.ts'
import { unverifiedIn } from '../plan/unverified.ts'
import type { FailedCheck, Migration } from './known-facts.ts'
import { changedBy, type Release } from './release.ts'

/*
 * Windlass 0.5.0 and earlier kept what they knew about a release as sentences in its paragraph. This file converts them for releases
 * without a record of facts, and still writes them for the commands and watchers of those versions. They must not be reworded.
 */

export const breakingMigrationRemark =
  'The previous version fails on the data that this release has migrated, so a rollback needs the earlier data too.'

const failedCheckPattern = /^(failed|still failing) check `(.+?)`: (.*)$/
/** Format 8 (0.4.0) stored such a failure as an open check. */
const openCheckPattern =
  /^((?:the entry answers )?(.+?) (?:fails its check|answers|with|gives|cannot be reached).*), but the release was not rolled back, because /

export function failedChecksIn(paragraph: string | undefined): readonly FailedCheck[] {
  const marked = (paragraph?.split('\n') ?? []).flatMap((line) => {
    const [, kind, name, what] = failedCheckPattern.exec(line) ?? []
    return name === undefined || what === undefined ? [] : { name, what, isInherited: kind !== 'failed' }
  })
  const former = unverifiedIn(paragraph).flatMap((check) => {
    const [, what, name] = openCheckPattern.exec(check.what) ?? []
    return name === undefined || what === undefined ? [] : { name, what, isInherited: false }
  })
  return [...marked, ...former]
}

/** Lists the migrations of a release without recorded facts. Every one that it has planned counts as started. */
export function migrationsIn(release: Release): readonly Migration[] {
  const { paragraph, operations, createdAtMs, finishedAtMs = createdAtMs } = release
  const isBreaking = paragraph?.includes(breakingMigrationRemark) ?? false
  const jobs = [...migratorsOf(release).values()].filter(({ kind }) => kind === 'job')
  const applied = changedBy([{ ...release, operations: operations.filter((one) => !('hasRun' in one && one.hasRun)) }])
  const planned = jobs.filter(({ resource }) => applied.includes(resource.id))
  // A release may only have completed the one that ran the job.
  return (isBreaking && planned.length === 0 ? jobs : planned).map(({ resource: { id, component }, others }) => ({
    job: id,
    component,
    stores: [component, ...others],
    atMs: finishedAtMs,
    oldVersion: isBreaking ? 'fails' : 'untested',
    passed: [],
    broken: [],
  }))
}

/** Replaces the failed checks in the paragraph of a release. */
export function withFailedCheckLines(
  paragraph: string | undefined,
  checks: readonly FailedCheck[],
): string | undefined {
  const others = paragraph?.split('\n').filter((line) => !failedCheckPattern.test(line)) ?? []
  const lines = checks.map(
    ({ name, what, isInherited }) =>
      `${isInherited ? 'still failing' : 'failed'} check \`${name}\`: ${what.replaceAll(/\s+/g, ' ')}`,
  )
  return [...new Set(lines), ...others].join('\n').trim() || undefined
}

/** Returns the line for the paragraph of a release with these migrations, if one of them has broken the old version. */
export function migrationRemarks(migrations: readonly Migration[]): readonly string[] {
  return migrations.some(({ oldVersion }) => oldVersion === 'fails') ? [breakingMigrationRemark] : []
}

/** Whether an open check only says that a certificate was on its way, which is no fault of its release. */
export function isOrderedCertificate(what: string): boolean {
  return /^the certificate of \S+ has not arrived yet$/.test(what)
}
