import { isSecretObject, secretNamesOf } from '@windlass/target/object-traits'
import { isSetValuesId, type Rendered, type Resource } from '@windlass/target/resource'
import { isKind, nameInId, withoutContentHash } from '@windlass/target/resource-id'
import type { AnyOperation } from '../action-operation.ts'
import { changedKeys, changesValues } from '../changed-settings.ts'

const newerValuesNote = 'The newer values are not in effect.'

/** Lists the Secrets of own components whose values differ from those in `previous`. They are named after their content. */
function returningSecrets(rendered: Rendered, previous: Rendered | undefined): readonly Resource[] {
  const present = new Map(previous?.resources.map(({ id }) => [withoutContentHash(id), id]))
  return rendered.resources.filter(
    ({ id, body }) => isSecretObject(body) && (present.get(withoutContentHash(id)) ?? id) !== id,
  )
}

/** Warns that a rollback to `release` restores former secrets, which have often been revoked. */
export function returningSecretWarnings(
  rendered: Rendered,
  previous: Rendered | undefined,
  release: number,
): readonly string[] {
  return returningSecrets(rendered, previous).map(({ component, body }) => {
    const keys = secretNamesOf(body)?.join(', ') ?? 'all of them'
    return `${component} gets the secrets of release ${release} again: ${keys}. ${newerValuesNote}`
  })
}

/** Whether an operation changes the values of an adopted Secret, which keeps its name. */
function changesSecretValues(operation: AnyOperation): boolean {
  const { resource } = operation
  return isKind(resource, 'Secret') && !isSetValuesId(resource) && changesValues(operation)
}

/** Whether the target has found keys of an adopted Secret whose values an operation changes. */
export function changesSecretKeys(operation: AnyOperation): boolean {
  return changesSecretValues(operation) && changedKeys(operation) !== undefined
}

/** Names the keys of adopted Secrets that the operations of a rollback to `release` revert. */
export function revertedKeyWarnings(
  operations: readonly AnyOperation[],
  release: number,
  compared?: ReadonlyMap<string, unknown>,
): readonly string[] {
  return operations.filter(changesSecretValues).flatMap((one) => {
    // Only the place where its values are stored may differ.
    if (changedKeys(one) === undefined && compared?.has(one.resource)) return []
    const keys = changedKeys(one)?.join(', ') ?? 'all of them'
    return `Secret ${nameInId(one.resource)} gets the values of release ${release} again: ${keys}. ${newerValuesNote}`
  })
}
