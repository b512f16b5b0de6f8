import { expect, test } from 'vitest'
import { simulate } from '../../../testing/simulation.ts'
import type { VerifiedRun } from '../verified-run.ts'
import type { Comparison } from './compare-replicas.ts'
import { checkUnderTraffic } from './under-traffic.ts'
import { findReplicaPair } from './version-pair.ts'

const workload = {
  id: 'processes/api',
  component: 'api',
  phase: 'application',
  needs: [],
  digest: 'new',
  body: {},
} as const
const readiness = { state: 'ready', condition: { kind: 'ready' } }
const replicas = ['new', 'old'].map((digest, ordinal) => ({ name: `api-${ordinal}`, ordinal, digest, readiness }))
const request = { method: 'GET', path: '/' }
const tests = [{ name: '/', component: 'api', backend: 'api', backends: ['api'], port: 'http', prefix: '/', request }]

interface Call {
  readonly second: number
  readonly isNew: boolean
  readonly hasClients: boolean
}

test.each<[string, (call: Call) => boolean, object]>([
  ['never', () => false, { hasFailed: false, withdrawals: [], seconds: 20 }],
  [
    'now and then',
    ({ isNew, second }) => isNew && second % 3 === 0,
    { hasFailed: false, withdrawals: [], seconds: 20 },
  ],
  ['together with the old one', ({ second }) => second >= 5, { hasFailed: false, withdrawals: [], seconds: 20 }],
  [
    'for a while',
    ({ isNew, second }) => isNew && second >= 5 && second < 15,
    { hasFailed: false, withdrawals: [7], seconds: 35 },
  ],
  ['from the last moment on', ({ isNew, second }) => isNew && second >= 20, { hasFailed: true, withdrawals: [22] }],
  ['only with clients', ({ isNew, hasClients }) => isNew && hasClients, { hasFailed: true, withdrawals: [3, 6, 9] }],
])('a new replica that fails %s', async (_, fails, expected) => {
  const { clock } = simulate()
  const startedMs = clock.nowMs()
  const second = () => (clock.nowMs() - startedMs) / 1_000
  const withdrawals: number[] = []
  let hasClients = true
  const target = {
    observe: async () => ({ resources: [{ id: workload.id, replicas }] }),
    call: async ({ replica }: { replica: number }) => ({
      status: fails({ second: second(), isNew: replica === 0, hasClients }) ? 500 : 200,
      body: '',
    }),
    probation: {
      begin() {
        withdrawals.push(second())
        hasClients = false
      },
      end() {
        hasClients = true
      },
    },
  }
  const run = {
    target,
    clock,
    signal: new AbortController().signal,
    emit: () => undefined,
    plan: { rendered: { resources: [workload], workloads: [] }, operations: [] },
    observe: { defaultMs: 20_000 },
  } as unknown as VerifiedRun
  const comparison = { tests, findPair: () => findReplicaPair(run, workload), awaitsOthers: () => false }
  const failed = await checkUnderTraffic(run, workload, comparison as unknown as Comparison)
  expect({ hasFailed: failed !== undefined, withdrawals, seconds: second() }).toMatchObject(expected)
  expect(hasClients).toBe(failed === undefined)
})
