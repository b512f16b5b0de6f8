import type { FieldOwner } from '@windlass/target/difference'
import type { Connection } from '../../api/connection.ts'
import { type OwnedField, valueAt } from '../../api/live/added-fields.ts'
import { isItem } from '../../api/live/applied-fields.ts'
import { readObject } from '../../api/live/collection.ts'
import { takenFields } from '../../api/live/dropped-fields.ts'
import type { LiveObject } from '../../api/live/live-object.ts'

interface Overwritten extends OwnedField {
  readonly value: unknown
}

interface Apply {
  readonly connection: Connection
  readonly path: string
  /** The object as its files describe it. */
  readonly object: unknown
  readonly takes: readonly FieldOwner[]
  readonly signal: AbortSignal
}

/**
 * Remembers the values of others that this command overwrites. If its release was the first to set such a field and is rolled back,
 * the value returns to its owner. Otherwise a hot fix would be lost, or left as a variable without a value.
 */
export class OverwrittenValues {
  /** By the path of their object. */
  readonly #values = new Map<string, readonly Overwritten[]>()

  /** Gives back the remembered values that the object lacks, and remembers those that it is about to overwrite. */
  async beforeApply(apply: Apply): Promise<void> {
    const { connection, path, object, takes, signal } = apply
    const isWanted = (field: OwnedField) => field.path.reduce(valueAt, object) !== undefined
    const { kept = [], due = [] } = Object.groupBy(this.#values.get(path) ?? [], (one) =>
      isWanted(one) ? 'kept' : 'due',
    )
    for (const one of due) await giveBack(apply, one)
    const live = takes.length > 0 ? await readObject({ connection, path, signal }) : undefined
    const taken = live ? takenFields(live, takes).filter(isWanted) : []
    const overwritten = taken.map((field) => ({ ...field, value: field.path.reduce<unknown>(valueAt, live) }))
    this.#values.set(path, [...kept, ...overwritten.filter(({ value }) => value !== undefined)])
  }
}

async function giveBack({ connection, path, signal }: Apply, { owner, path: keys, value }: Overwritten): Promise<void> {
  for (;;) {
    const live = await readObject({ connection, path, signal })
    const pointer = live && pointerTo(live, keys)
    if (live === undefined || pointer === undefined) return
    const content = [
      { op: 'replace', path: '/metadata/resourceVersion', value: live.metadata.resourceVersion },
      { op: 'replace', path: pointer, value },
    ]
    const body = { type: 'application/json-patch+json', content }
    // A value that the object no longer accepts must not block the rollback.
    const request = {
      method: 'PATCH',
      path,
      query: { fieldManager: owner },
      body,
      answers: [409, 422],
      signal,
    } as const
    // With a conflict, the object has changed since it was read.
    if ((await connection.request(request)).status !== 409) return
  }
}

/** Returns the JSON pointer of a field; `undefined` if the object lacks it. */
function pointerTo(live: LiveObject, keys: readonly string[]): string | undefined {
  let [pointer, value]: [string, unknown] = ['', live]
  for (const key of keys) {
    const step = Array.isArray(value) ? String(value.findIndex((item) => isItem(key, item))) : key.slice(2)
    pointer += `/${step.replaceAll('~', '~0').replaceAll('/', '~1')}`
    value = valueAt(value, key)
  }
  return value === undefined ? undefined : pointer
}
