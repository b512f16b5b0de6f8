import type { WatchEvent } from '@windlass/interfaces/watcher-report'
import { type ObservedResource, withCondition } from '@windlass/target/observation'
import { expect, it } from 'vitest'
import type { Release } from '../records/release.ts'
import { stillFailing } from '../verdict/open-checks/unused-changes.ts'
import { Watch } from './watch.ts'
import { watchStateSchema } from './watch-state.ts'

const [api, web, report] = ['apps/v1/Deployment/api', 'apps/v1/Deployment/web', 'batch/v1/CronJob/report']
const service = 'v1/Service/api'
const ids = [service, api, web, report]
const shared = { component: 'tree', digest: 'a' }
const release: Release = {
  number: 1,
  status: 'deployed',
  intent: { kind: 'deploy' },
  environment: 'live',
  by: 'a test',
  createdAtMs: 0,
  description: undefined,
  operations: [],
  rendered: {
    resources: ids.map((id) => ({ ...shared, id, phase: 'application', needs: [], body: {} })),
    workloads: [],
  },
}

function observed(id: string, isBroken: boolean): ObservedResource {
  const state = isBroken ? 'failed' : 'ready'
  const readiness = withCondition({
    state,
    reason: isBroken ? 'CrashLoop' : 'Ready',
    detail: 'exited with code 1',
    sinceMs: 0,
  })
  const pod = { ordinal: 0, name: `${id.split('/').at(-1)}-x`, digest: 'a', readiness, restarts: 0, addresses: {} }
  return { ...shared, id, readiness, replicas: id.startsWith('apps/') ? [pod] : [] }
}

it.each([
  ['one after the other', [service, api]],
  ['at once', []],
])('two workloads of one component that fail %s have an incident each', (_, first) => {
  const messages: WatchEvent[] = []
  let atMs = 1
  const watch = new Watch({
    state: watchStateSchema.parse({ sinceMs: atMs }),
    figures: [],
    words: { windlass: (command) => `windlass ${command}` },
    uses: { tree: [] },
    afterMs: 30_000,
    nowMs: () => atMs,
    send: (message) => messages.push(message),
  })
  for (const broken of [first, [service, api, report], [report]])
    for (let look = 0; look < 5; look++, atMs += watch.everyMs) {
      const resources = ids.map((id) => observed(id, broken.includes(id)))
      watch.look({
        atMs,
        gaps: [],
        chains: [],
        endpoints: undefined,
        survey: undefined,
        releases: [release],
        holder: 'free',
        observation: { atMs, resources, warnings: [] },
      })
    }
  expect(messages).toMatchObject([
    {
      type: 'problem',
      text: expect.stringContaining('Still serving: web. Not serving: api.\nNext: windlass logs api'),
    },
    { type: 'problem', title: expect.stringContaining('CronJob/report') },
    { type: 'over', incident: messages[0]?.incident, text: expect.stringContaining('Still serving: api, web.') },
  ])
})

it('a release that leaves an adopted workload failing is not verified', () => {
  const observation = { atMs: 0, warnings: [], resources: ids.map((id) => observed(id, id === api)) }
  expect(stillFailing(release.rendered, observation)).toEqual([
    { what: 'Deployment api is still failing (CrashLoop)', command: 'windlass restart api', kind: 'still-failing' },
  ])
})
