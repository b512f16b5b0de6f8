import { migratorsOf } from '../../plan/data/may-migrate.ts'
import type { FailedCheck, Migration } from '../known-facts.ts'
import { changedBy, type Release } from '../release.ts'
import { breakingMigrationRemark, failedCheckPattern } from '../released-sentences.ts'
import { unverifiedIn } from './open-checks.ts'

/* Windlass 0.5.0 and earlier had no record of facts, and kept what they knew about a release as sentences in its paragraph. */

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
