import { isDeepStrictEqual } from 'node:util'
import { isRecord } from '@windlass/interfaces/json-text'
import type { FieldOwner } from '@windlass/target/difference'
import { fieldManager } from '../ownership.ts'
import { type FieldSet, type OwnedField, ownerOfField, valueAt } from './added-fields.ts'
import type { LiveObject } from './live-object.ts'

/*
 * Server-side apply removes a field only when its last owner lets go, and `kubectl set env` makes kubectl an owner. Helm removes
 * what the previous release had, even if others share it. Windlass does the same by taking such fields over just before it applies.
 */

type FieldPath = readonly string[]

/** The keys that all managers have at one place of an object, and the values there. */
interface Place {
  readonly sets: readonly FieldSet[]
  readonly live: unknown
  readonly previous: unknown
  readonly wanted: unknown
}

/** Without an owner, `replicas` falls to 1. A value that others have written into a Secret may exist nowhere else. */
function isProtected(kind: unknown, [top, below]: FieldPath): boolean {
  return (top === 'f:spec' && below === 'f:replicas') || (kind === 'Secret' && top === 'f:data')
}

/**
 * Settings that are removed as a whole, because a part of them is invalid or keeps them in force. The API server credits their
 * defaults to the manager that has added them, so those would pass for that manager's own keys.
 */
const indivisible =
  /^f:(\w+Probe|preStop|postStart|exec|grpc|httpGet|tcpSocket|valueFrom|\w+Ref|\w+Profile|strategy|updateStrategy|rollingUpdate|behavior|sessionAffinityConfig)$/

/** Finds the fields of other managers that `previous` has set and `wanted` lacks. A map keeps the keys that only others have set. Pure. */
export function droppedFields(live: LiveObject, previous: unknown, wanted: unknown): readonly OwnedField[] {
  const sets = (live.metadata.managedFields ?? []).map(({ fieldsV1 = {} }) => fieldsV1 as FieldSet)
  const paths = droppedPaths({ sets, live, previous, wanted })
  const removable = paths.filter((path) => !isProtected(valueAt(wanted, 'f:kind'), path))
  return fieldsOfOthers(live).flatMap(({ owner, below: fields }) =>
    removable.flatMap((path) => {
      const below = path.reduce<FieldSet | undefined>((set, key) => set?.[key] as FieldSet | undefined, fields)
      return below ? { owner, path, below } : []
    }),
  )
}

function droppedPaths(place: Place): readonly FieldPath[] {
  return keysAt(place).flatMap((key) => {
    const inner = placeBelow(place, key)
    // Charts render an empty list for what they leave to others.
    if (isUnset(inner.previous) || isDeepStrictEqual(inner.previous, []) || inner.live === undefined) return []
    if (isUnset(inner.wanted) && (isSingle(key, inner) || !hasOthersKeys(inner))) return [[key]]
    return droppedPaths(inner).map((path) => [key, ...path])
  })
}

/** Whether a field goes as a whole: an item of a list, a plain value, or an indivisible setting. */
function isSingle(key: string, { live }: Place): boolean {
  return !key.startsWith('f:') || typeof live !== 'object' || indivisible.test(key)
}

/** Whether a map or a list has entries, at any depth, that the previous release has not set. */
function hasOthersKeys(place: Place): boolean {
  // An atomic map, such as `nodeSelector`, has no keys in a field set.
  const keys = isRecord(place.live) ? Object.keys(place.live).map((name) => `f:${name}`) : keysAt(place)
  return keys.some((key) => {
    const inner = placeBelow(place, key)
    if (inner.live === undefined) return false
    return isUnset(inner.previous) || (!isSingle(key, inner) && hasOthersKeys(inner))
  })
}

function keysAt({ sets }: Place): readonly string[] {
  return [...new Set(sets.flatMap(Object.keys))].filter((key) => key !== '.')
}

function placeBelow({ sets, live, previous, wanted }: Place, key: string): Place {
  return {
    sets: sets.flatMap((set) => (key in set ? [set[key] as FieldSet] : [])),
    live: valueAt(live, key),
    previous: valueAt(previous, key),
    wanted: valueAt(wanted, key),
  }
}

function isUnset(value: unknown): boolean {
  return value === undefined || value === null
}

function fieldsOfOthers({ metadata: { managedFields = [] } }: LiveObject): readonly OwnedField[] {
  return managedFields
    .filter(({ manager = '', subresource }) => subresource === undefined && !manager.startsWith(fieldManager))
    .map(({ manager = '', fieldsV1 = {} }) => ({ owner: manager, path: [], below: fieldsV1 }))
}

/** Finds the fields that `takes` names in a live object. Pure. */
export function takenFields(live: LiveObject, takes: readonly FieldOwner[]): readonly OwnedField[] {
  const search = (one: OwnedField): readonly OwnedField[] => {
    const { field } = ownerOfField(one)
    const named = takes.filter((taken) => taken.owner === one.owner && taken.field.startsWith(field))
    if (named.length === 0) return []
    if (one.path.length > 0 && named.some((taken) => taken.field === field)) return [one]
    return Object.entries(one.below).flatMap(([key, below]) =>
      key === '.' ? [] : search({ ...one, path: [...one.path, key], below: below as FieldSet }),
    )
  }
  return fieldsOfOthers(live).flatMap(search)
}

/**
 * Finds the fields of other managers that applying `wanted` with these `takes` removes: those that it lacks. A dry run does not
 * show their removal, so pass its result and their paths to `withoutFields`. Pure.
 */
export function removedFields(live: LiveObject, wanted: unknown, takes: readonly FieldOwner[]): readonly OwnedField[] {
  return takenFields(live, takes).filter(
    ({ path }) => isUnset(path.reduce(valueAt, wanted)) && !isProtected(valueAt(wanted, 'f:kind'), path),
  )
}
