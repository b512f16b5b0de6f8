import type { Unverified, UnverifiedKind } from '@windlass/facts/gate-state'
import { unverifiedPattern } from '../../plan/unverified.ts'

/** These words show the kind of a check in a paragraph, and in a verdict that 0.3.0 or earlier has stored without one. */
const formerWords: readonly (readonly [UnverifiedKind, RegExp])[] = [
  ['first-start', /^a first deploy does not wait/],
  ['unread-settings', / has changed since the start of /],
  ['no-backups', / cannot be backed up: /],
  ['stopped-replica', /^\S+ is stopped, and (has not run the change|signs nothing)$/],
  ['unchecked-key', /^Windlass could not check whether a key of /],
]

/** Reads the list that `withUnverified` has stored. */
export function unverifiedIn(paragraph: string | undefined): readonly Unverified[] {
  return (paragraph?.split('\n') ?? []).flatMap((line) => {
    const [, what, command] = unverifiedPattern.exec(line) ?? []
    if (what === undefined || command === undefined) return []
    return migratedCheck({ what, command, kind: 'unknown' })
  })
}

/** Adds the fields that earlier versions (up to format 7) held only in the words of a check. */
export function migratedCheck(check: Unverified): Unverified {
  const { what, pods, replica } = check
  const [formerKind = check.kind] = formerWords.find(([, words]) => words.test(what)) ?? []
  const kind = check.kind === 'unknown' ? formerKind : check.kind
  if (kind === 'unread-settings')
    return { ...check, kind, pods: pods ?? what.split(' since the start of ')[1]?.split(', ') }
  if (kind === 'stopped-replica') return { ...check, kind, replica: replica ?? what.split(' ')[0] }
  return { ...check, kind }
}
