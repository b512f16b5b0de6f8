import { loadStack } from '@windlass/stack/load-stack'
import { invalidStack } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import { expect, test } from 'vitest'
import { stageOfJobs } from './job-stage.ts'

async function stackOf(others: object) {
  const contracts = { kind: 'job', run: ['deploy'], outputs: ['address'] }
  const text = JSON.stringify({ name: 'token', components: { contracts, ...others } })
  const loaded = await loadStack({ path: 'windlass.yaml', environment: 'local', readFile: async () => text })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  return loaded.stack
}

const watched = (monitor: string) => ({
  detector: {
    kind: 'detector',
    sources: [{ kind: 'external-node', urls: ['http://127.0.0.1:8545'] }],
    config: { monitors: [{ name: monitor, address: '$(contracts.address)' }] },
  },
  watcher: {
    kind: 'watcher',
    alerts: [{ component: 'detector' }],
    notify: [{ kind: 'webhook', url: { from: 'env', variable: 'URL' }, only: [{ monitors: [monitor] }] }],
  },
})
const open = ['contracts']

test('a watcher waits for a detector or a monitor that it names, unless that runs already', async () => {
  const wanted = await stackOf(watched('mint'))
  const firstAfter = (running: Stack | undefined) => stageOfJobs({ running, wanted, open }, ['detector']).first
  expect(firstAfter(undefined)).toEqual(['contracts'])
  expect(firstAfter(await stackOf(watched('burn')))).toEqual(['contracts'])
  expect(firstAfter(wanted)).toEqual(['contracts', 'watcher'])
})

test('a service waits for a new one that it talks to', async () => {
  const wanted = await stackOf({
    indexer: { kind: 'service', run: ['index', '$(contracts.address)'], ports: { http: 3000 } },
    web: { kind: 'service', run: ['serve'], talksTo: ['indexer'], ports: { http: 4000 } },
  })
  expect(stageOfJobs({ running: undefined, wanted, open }, ['indexer']).first).toEqual(['contracts'])
})
