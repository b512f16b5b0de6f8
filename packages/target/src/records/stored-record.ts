import { CodedError } from '@windlass/errors/coded-error'
import {
  copyNameOf,
  describeDamage,
  type InspectedRecord,
  isDamage,
  laterFormatError,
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
  /** Converts content of an earlier format for the schema, and returns any other as it is. The record is not rewritten. */
  readonly convert?: (content: unknown, stored: StoredRecords) => Promise<unknown>
}

interface UnreadableRecord {
  readonly content: unknown
  readonly damage: CodedError
}

/** The records of each store that could not be read, by name. Remembering them spares each write a request. */
const unreadable = new WeakMap<RecordStore, Map<string, UnreadableRecord>>()

/** Throws `ROLLOUT_LATER_FORMAT` if a record that was read from this store, or a file of its target, has a later format. */
export function refuseLaterFormats(records: RecordStore): void {
  for (const { damage } of unreadable.get(records)?.values() ?? [])
    if (damage.code === 'ROLLOUT_LATER_FORMAT') throw damage
  records.refuseLaterFiles?.()
}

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
    const remember = (content: unknown, damage: CodedError) => {
      unreadable.set(records, (unreadable.get(records) ?? new Map()).set(name, { content, damage }))
      return { damage }
    }
    const damageOf = (cause: unknown) => {
      const { message, hint } = describeDamage(this.definition, name)
      return new CodedError('ROLLOUT_RECORD_INVALID', message, { hint, cause, details: { record: name } })
    }
    try {
      const { isWrittenUnderLock = false, convert, schema } = this.definition
      const content = await records.read({ name, isWrittenUnderLock, signal })
      const current = convert ? await convert(content, { records, signal }) : content
      const { data: value, error } = schema.optional().safeParse(current)
      if (error) return remember(content, laterFormatError(this.definition, content, name) ?? damageOf(error))
      unreadable.get(records)?.delete(name)
      return { value }
    } catch (error) {
      if (!isDamage(error)) throw error
      return remember(null, damageOf(error))
    }
  }

  /** Throws `ROLLOUT_RECORD_INVALID` or `ROLLOUT_LATER_FORMAT` if the definition refuses damage. */
  async read(stored: StoredRecords, key?: string | number): Promise<Value | undefined> {
    const { value, damage } = await this.inspect(stored, key)
    if (damage && this.definition.onDamage === 'refuse') throw damage
    return value
  }

  /** Stores a value, or deletes the record for `undefined`. A record that was read as damaged is copied first. */
  async write({ records, signal }: StoredRecords, value: Value | undefined, key?: string | number): Promise<void> {
    const name = this.nameOf(key)
    const replaced = unreadable.get(records)?.get(name)
    if (replaced) {
      if (records.copyDamaged) records.copyDamaged(name)
      else await records.write({ name: copyNameOf(name), value: replaced.content, signal })
      unreadable.get(records)?.delete(name)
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
