import { expect, test } from 'vitest'
import { z } from 'zod'
import type { RecordStore } from './record-store.ts'
import { damagedRecordNotes, defineRecord, refuseLaterFormats } from './stored-record.ts'

const schema = z.object({ version: z.literal(1) })
const notes = defineRecord({ name: 'notes-of-*', schema, onDamage: 'ignore', loss: 'The notes are gone.' })
const roles = defineRecord({
  name: 'roles',
  schema,
  onDamage: 'refuse',
  loss: 'The roles are unknown.',
  remedy: 'Choose one.',
})

function storeWith(entries: object) {
  const values = new Map(Object.entries(entries))
  const records: RecordStore = {
    list: async () => [...values.keys()],
    read: async ({ name }) => values.get(name),
    write: async ({ name, value }) => void values.set(name, value),
    remove: async ({ name }) => void values.delete(name),
  }
  return { values, records, signal: new AbortController().signal }
}

test('a damaged record is named, and copied once before it is replaced', async () => {
  const stored = storeWith({ 'notes-of-db': { version: 'x' }, 'notes-of-api': { version: 1 } })
  expect(await notes.read(stored, 'db')).toBeUndefined()
  expect(await damagedRecordNotes(stored, [...stored.values.keys()])).toEqual([
    expect.stringMatching(/notes-of-db.*The notes are gone/),
  ])
  for (const key of ['db', 'db', 'api']) await notes.write(stored, { version: 1 }, key)
  expect([...stored.values.values()]).toEqual([{ version: 1 }, { version: 1 }, { version: 'x' }])
  expect(await damagedRecordNotes(stored, [...stored.values.keys()])).toEqual([
    expect.stringContaining('notes-of-db was replaced'),
  ])
})

test.each([{ version: 2 }, { format: 12 }])('after reading %j, changes are refused', async (content) => {
  const stored = storeWith({ 'notes-of-db': content })
  await notes.read(stored, 'db')
  expect(() => refuseLaterFormats(stored.records)).toThrow(expect.objectContaining({ code: 'ROLLOUT_LATER_FORMAT' }))
})

test.each([{ version: 0 }, { version: '2' }, null])('%j is only damage', async (content) => {
  const stored = storeWith({ 'notes-of-db': content })
  expect((await notes.inspect(stored, 'db')).damage?.code).toBe('ROLLOUT_RECORD_INVALID')
  expect(() => refuseLaterFormats(stored.records)).not.toThrow()
})

test.each([
  [{ format: 5, size: 1 }, 'ROLLOUT_LATER_FORMAT'],
  [{ format: 4, size: 'x' }, 'ROLLOUT_RECORD_INVALID'],
  [{ format: 3, size: 1 }, 'ROLLOUT_RECORD_INVALID'],
])('%j in a record of format 4 is %s', async (content, code) => {
  const schema = z.object({ format: z.literal(4), size: z.int() })
  const sizes = defineRecord({ name: 'sizes', schema, onDamage: 'ignore', loss: 'The sizes are gone.' })
  expect((await sizes.inspect(storeWith({ sizes: content }))).damage?.code).toBe(code)
})

test('a record that refuses damage throws its remedy, but may be missing', async () => {
  await expect(roles.read(storeWith({ roles: {} }))).rejects.toMatchObject({
    code: 'ROLLOUT_RECORD_INVALID',
    hint: 'Choose one.',
  })
  expect(await roles.read(storeWith({}))).toBeUndefined()
})
