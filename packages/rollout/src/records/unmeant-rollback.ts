import { CodedError } from '@windlass/errors/coded-error'
import { listed } from '@windlass/interfaces/wording'
import { componentChange, differInVersions } from './component-state.ts'
import type { Release } from './release.ts'
import { type RollbackChoice, skippedReleases } from './rollback-destination.ts'

/** Throws `ROLLOUT_NO_DESTINATION` if a rollback without a number would not undo what its user has done last. */
export function refuseUnmeantRollback(choice: RollbackChoice, destination: Release): void {
  const error = revivalError(choice, destination) ?? editError(choice, destination)
  if (error) throw error
}

/** Says that the edits of nodes' settings stay, which the releases after the destination have applied. */
export function keptEditWarnings(choice: RollbackChoice, destination: Release): readonly string[] {
  return choice.releases
    .filter(({ number }) => number > destination.number)
    .flatMap((release) => editText(release, choice) ?? [])
}

/** After a scaling or a new secret, a user expects `rollback` to undo that change, not to restore a withdrawn version. */
function revivalError(choice: RollbackChoice, destination: Release): CodedError | undefined {
  const undone = choice.releases.findLast(
    (one) => one.number > destination.number && one.status === 'deployed' && one.intent.kind === 'rollback',
  )
  const isLastVersion =
    undone && choice.releases.every((one) => one.number <= undone.number || !differ(undone, one, choice))
  const skipped = isLastVersion && differ(destination, undone, choice) ? skippedReleases(choice, undone) : []
  if (undone === undefined || skipped.length === 0) return undefined
  const flags = (choice.only ?? []).map((name) => ` --component ${name}`).join('')
  return new CodedError(
    'ROLLOUT_NO_DESTINATION',
    `Nothing was changed: this would bring back what release ${undone.number} has rolled back.`,
    {
      hint: `${skipped.join(' ')} If you do want that version back, run \`windlass rollback ${destination.number}${flags}\`.`,
    },
  )
}

function editError(choice: RollbackChoice, destination: Release): CodedError | undefined {
  const newest = choice.releases.at(-1)
  const text = newest && !differ(destination, newest, choice) ? editText(newest, choice) : undefined
  if (text === undefined) return undefined
  return new CodedError('ROLLOUT_NO_DESTINATION', text, { hint: 'Revert that edit, and run `windlass deploy`.' })
}

function differ(before: Release, after: Release, { only }: RollbackChoice): boolean {
  return only
    ? only.some((name) => componentChange(before, after, name).hasOtherVersion)
    : differInVersions(before, after)
}

function editText({ number, operations }: Release, { only }: RollbackChoice): string | undefined {
  const edits = operations
    .filter(({ kind, component }) => kind === 'replace-replica' && (only?.includes(component) ?? true))
    .flatMap(({ component, difference }) => difference.map(({ path }) => `${path} of ${component}`))
  if (edits.length === 0) return undefined
  return `Release ${number} has applied your edit of ${listed([...new Set(edits)])}, which no rollback takes back.`
}
