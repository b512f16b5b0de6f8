import type { RecordStore } from '@windlass/target/record-store'
import { expect, test } from 'vitest'
import { chainRelease, stackOf } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { recordName } from '../records/release.ts'
import { summarizedRecords, watcherRecords } from './release-summary.ts'

const { signal } = new AbortController()

function store() {
  const values = new Map<string, unknown>()
  const records: RecordStore = {
    list: async ({ prefix }) => [...values.keys()].filter((name) => name.startsWith(prefix)).toSorted(),
    read: async ({ name }) => values.get(name),
    write: async ({ name, value }) => void values.set(name, value),
    remove: async ({ name }) => void values.delete(name),
  }
  return { ...records, values, create: async () => undefined }
}

/** The stores after a command has written a release with a Secret and these components. */
async function written(components: object) {
  const { deploy, releases } = simulate()
  await deploy(chainRelease({}))
  const [release] = await releases()
  const { resources = [] } = release?.rendered ?? {}
  const secret = { ...resources[0], id: 'v1/Secret/db', body: { stringData: { password: 'hunter2' } } }
  const rendered = { ...release?.rendered, resources: [...resources, secret] }
  const value = {
    ...release,
    rendered,
    description: stackOf({ ...components, api: { kind: 'service', image: 'api', env: { PASSWORD: 'hunter2' } } }),
  }
  const shared = { summary: store(), repairs: store() }
  const records = summarizedRecords(store(), shared)
  await records.write({ name: recordName('release', 1), value, signal })
  return { records, ...shared }
}

test('the summary of a release names its Secrets, without their content or the description', async () => {
  const { summary } = await written({ watcher: { kind: 'watcher' } })
  const text = JSON.stringify([...summary.values])
  expect(text).toContain('v1/Secret/db')
  expect(text).not.toContain('hunter2')
})

test('a release without a watcher has no summary', async () => {
  expect((await written({})).summary.values.size).toBe(0)
})

test('commands take nothing but actions from what a watcher can write', async () => {
  const { records, ...shared } = await written({ watcher: { kind: 'watcher' } })
  const forged = recordName('release', 2)
  shared.repairs.values.set(forged, {})
  await watcherRecords(shared).write({ name: 'action-record-1', value: {}, signal })
  expect(await records.read({ name: forged, signal })).toBeUndefined()
  expect(await records.list({ prefix: 'release', signal })).not.toContain(forged)
  expect(await records.list({ prefix: 'action-', signal })).toEqual(['action-record-1'])
})
