import type { FailedCheck, Migration } from './known-facts.ts'

/* Paragraphs hold these sentences for readers that have no record of facts, such as a watcher. They must not be reworded. */

export const breakingMigrationRemark =
  'The previous version fails on the data that this release has migrated, so a rollback needs the earlier data too.'

/** Marks a stored release as recovered. */
export const recoveredParagraph =
  'There was no record of the running release, so this one was created from the running state. A failed release is rolled back to it.'

export const failedCheckPattern = /^(failed|still failing) check `(.+?)`: (.*)$/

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
