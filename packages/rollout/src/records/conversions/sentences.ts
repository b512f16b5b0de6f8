import type { Unverified, UnverifiedKind } from '@windlass/facts/gate-state'
import type { FailedCheck } from '../failed-checks.ts'

/* Up to format 11, the paragraph of a release or an action held facts as sentences, and for some of them it was the only place. */

const openCheckLine = /^not verified: (.*); run `([^`]+)`$/
const failedCheckLine = /^(failed|still failing) check `(.+?)`: (.*)$/
const breakingMigrationLine =
  'The previous version fails on the data that this release has migrated, so a rollback needs the earlier data too.'
const recoveredLine =
  'There was no record of the running release, so this one was created from the running state. A failed release is rolled back to it.'

/** Format 8 stored a failed check as an open one. */
const failureOfOpenCheck =
  /^((?:the entry answers )?(.+?) (?:fails its check|answers|with|gives|cannot be reached).*), but the release was not rolled back, because /

/** These words show the kind of a check in a paragraph, and in a verdict of format 7 or earlier. */
const wordsOfKinds: readonly (readonly [UnverifiedKind, RegExp])[] = [
  ['first-start', /^a first deploy does not wait/],
  ['unread-settings', / has changed since the start of /],
  ['no-backups', / cannot be backed up: /],
  ['stopped-replica', /^\S+ is stopped, and (has not run the change|signs nothing)$/],
  ['unchecked-key', /^Windlass could not check whether a key of /],
]

/** Separates the facts in a paragraph from the `rest`. */
export function factsIn(paragraph = '') {
  const lines = paragraph.split('\n')
  const unverified = lines.flatMap((line) => {
    const [, what, command] = openCheckLine.exec(line) ?? []
    return what === undefined || command === undefined ? [] : withFields({ what, command, kind: 'unknown' })
  })
  const marked = lines.flatMap((line): FailedCheck | [] => {
    const [, kind, name, what] = failedCheckLine.exec(line) ?? []
    return name === undefined || what === undefined ? [] : { name, what, isInherited: kind !== 'failed' }
  })
  const open = unverified.flatMap((check): FailedCheck | [] => {
    const [, what, name] = failureOfOpenCheck.exec(check.what) ?? []
    return name === undefined || what === undefined ? [] : { name, what, isInherited: false }
  })
  const isFact = (line: string) =>
    openCheckLine.test(line) || failedCheckLine.test(line) || line === breakingMigrationLine
  return {
    unverified,
    failedChecks: [...marked, ...open],
    hasBreakingMigration: paragraph.includes(breakingMigrationLine) || undefined,
    isRecovered: paragraph === recoveredLine,
    rest: lines.filter((line) => !isFact(line)).join('\n') || undefined,
  }
}

/** Adds the fields that only the words of a check held. */
export function withFields(check: Unverified): Unverified {
  const { what, pods, replica } = check
  const [kindOfWords = check.kind] = wordsOfKinds.find(([, words]) => words.test(what)) ?? []
  const kind = check.kind === 'unknown' ? kindOfWords : check.kind
  if (kind === 'unread-settings')
    return { ...check, kind, pods: pods ?? what.split(' since the start of ')[1]?.split(', ') }
  if (kind === 'stopped-replica') return { ...check, kind, replica: replica ?? what.split(' ')[0] }
  if (/^the certificate of \S+ has not arrived yet$/.test(what)) return { ...check, kind, awaitsCertificate: true }
  return { ...check, kind }
}
