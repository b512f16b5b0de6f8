import { CodedError } from '@windlass/errors/coded-error'
import type { CallRequest } from '@windlass/interfaces/caller'
import type { Release } from '@windlass/rollout/release'
import { expect, test } from 'vitest'
import { DetectorReader } from './detector-reader.ts'

const release = {
  description: {
    name: 'local',
    environment: 'local',
    target: 'local',
    preflight: {},
    components: {
      detector: { kind: 'detector', image: 'builtin:detect', sources: [{ kind: 'blocks', path: 'mainnet-sample' }] },
    },
  },
} as unknown as Release

test('a detector that does not answer keeps what it answered before', async () => {
  let isAway = false
  const anomaly = {
    ...{ hash: '0x1', severity: 'low', explanation: 'Dust.', detector: 'dusting', score: 0.5, from: '0x2', to: null },
    ...{ value: '1', scoredAtMs: 1 },
  }
  const answers: Readonly<Record<string, unknown>> = {
    '/api/v1/stream/status': { model: null, sources: [], transactionsScored: 7, anomalies: 0 },
    '/api/v1/labels?limit=1': { labels: [] },
  }
  const ask = async (_: string, { path }: CallRequest) => {
    if (isAway) throw new Error('connection refused')
    return answers[path] ?? { total: 1, anomalies: [anomaly] }
  }
  const reader = new DetectorReader(ask)
  const read = async () => (await reader.read(release, new AbortController().signal))[0]
  const before = await read()
  expect(before?.alerts).toHaveLength(1)
  isAway = true
  expect(await read()).toEqual({ ...before, silence: expect.stringContaining('connection refused') })
})

test.each([
  [401, 'The request has no valid API key.', expect.stringMatching(/no valid API key\. .* --key-file FILE/)],
  // As a detector answers that only consumes.
  [404, 'There is no route GET /api/v1/anomalies', undefined],
])('after status %i alerts are missing for this reason', async (status, message, why) => {
  const ask = async (_: string, { path }: CallRequest) => {
    if (path === '/api/v1/stream/status') return { model: null, sources: [], transactionsScored: 7, anomalies: 0 }
    throw new CodedError('DETECT_REFUSED', message, { hint: '', details: { status } })
  }
  const reader = new DetectorReader(ask)
  const [detector] = await reader.read(release, new AbortController().signal)
  expect(detector).toMatchObject({ transactionsScored: 7, alerts: [] })
  expect(detector?.alertsProblem).toEqual(why)
})

test('older serious alerts follow the recent ones, each once', async () => {
  const alert = (hash: string) => ({ hash, severity: 'high', score: 1, from: '', to: null, value: '0', scoredAtMs: 1 })
  const reader = new DetectorReader(async (_, { path }) => {
    const hashes = path.endsWith('list=serious') ? ['0x2', '0x1'] : ['0x3', '0x2']
    if (path.includes('anomalies')) return { total: 2, anomalies: hashes.map(alert) }
    return { model: null, sources: [], transactionsScored: 7, anomalies: 0, labels: [] }
  })
  const [detector] = await reader.read(release, new AbortController().signal)
  expect(detector?.alerts.map(({ hash }) => hash)).toEqual(['0x3', '0x2', '0x1'])
})
