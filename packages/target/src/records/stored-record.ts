import { CodedError } from '@windlass/errors/coded-error'
import {
  copyNameOf,
  describeDamage,
  type InspectedRecord,
  isDamage,
  type RecordDefinition,
  recentlyReplaced,
} from './record-definition.ts'
import type { RecordStore } from './record-store.ts'

export interface StoredRecords {
  readonly records: RecordStore
  readonly signal: AbortSignal
}

interface StoredDefinition<Value> extends RecordDefinition<Value> {
  /** The history has many records of this kind, so they are checked only when they are needed. */
  readonly isHistory?: boolean
  /** Only the holder of the lock writes this record, so that holder need not read it twice. */
  readonly isWrittenUnderLock?: boolean
}

/** The contents of the damaged records that were read from each store, by name. Remembering them spares each write a request. */
const damagedContents = new WeakMap<RecordStore, Map<string, unknown>>()

/** Reads and writes one kind of record in the store of a target. */
class StoredRecord<Value> {
  readonly definition: StoredDefinition<Value>

  constructor(definition: StoredDefinition<Value>) {
    this.definition = definition
  }

  nameOf(key: string | number = ''): string {
    return this.definition.name.replace('*', typeof key === 'number' ? String(key).padStart(6, '0') : key)
  }

  /** Returns the key in the name of a record, or undefined if it is of another kind. */
  keyOf(name: string): string | undefined {
    const key = name.slice(this.nameOf().length)
    return this.nameOf(key) === name ? key : undefined
  }

  async inspect({ records, signal }: StoredRecords, key?: string | number): Promise<InspectedRecord<Value>> {
    const name = this.nameOf(key)
    const damaged = (content: unknown, cause: unknown) => {
      damagedContents.set(records, (damagedContents.get(records) ?? new Map()).set(name, content))
      const { message, hint } = describeDamage(this.definition, name)
      return { damage: new CodedError('ROLLOUT_RECORD_INVALID', message, { hint, cause, details: { record: name } }) }
    }
    try {
      const { isWrittenUnderLock = false } = this.definition
      const content = await records.read({ name, isWrittenUnderLock, signal })
      const { data: value, error } = this.definition.schema.optional().safeParse(content)
      if (error) return damaged(content, error)
      damagedContents.get(records)?.delete(name)
      return { value }
    } catch (error) {
      if (!isDamage(error)) throw error
      return damaged(null, error)
    }
  }

  /** Throws `ROLLOUT_RECORD_INVALID` if the definition refuses damage. */
  async read(stored: StoredRecords, key?: string | number): Promise<Value | undefined> {
    const { value, damage } = await this.inspect(stored, key)
    if (damage && this.definition.onDamage === 'refuse') throw damage
    return value
  }

  /** Stores a value, or deletes the record for `undefined`. A record that was read as damaged is copied first. */
  async write({ records, signal }: StoredRecords, value: Value | undefined, key?: string | number): Promise<void> {
    const name = this.nameOf(key)
    const content = damagedContents.get(records)?.get(name)
    if (content !== undefined) {
      if (records.copyDamaged) records.copyDamaged(name)
      else await records.write({ name: copyNameOf(name), value: content, signal })
      damagedContents.get(records)?.delete(name)
    }
    await (value === undefined ? records.remove({ name, signal }) : records.write({ name, value, signal }))
  }
}

/** The records of all loaded modules. */
export const storedRecords: StoredRecord<unknown>[] = []

export function defineRecord<Value>(definition: StoredDefinition<Value>): StoredRecord<Value> {
  const record = new StoredRecord(definition)
  storedRecords.push(record)
  return record
}

/** Names the damaged ones among these records, and those that were replaced lately. */
export async function damagedRecordNotes(stored: StoredRecords, names: readonly string[]): Promise<readonly string[]> {
  const kindOf = (name: string) => storedRecords.find((record) => record.keyOf(name) !== undefined)
  const notes = names.map(async (name) => {
    const replaced = recentlyReplaced(name)
    if (replaced) return `The damaged record ${replaced} was replaced, and copied to ${name}.`
    const record = kindOf(name)
    if (record === undefined || record.definition.isHistory) return []
    const { damage } = await record.inspect(stored, record.keyOf(name))
    return damage ? `${damage.message} ${damage.hint}` : []
  })
  return (await Promise.all(notes)).flat()
}
