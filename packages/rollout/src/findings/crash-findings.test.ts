import { expect, test } from 'vitest'
import { crashFindings } from './crash-findings.ts'

test.each([
  [47, 30_000, ['node-0 keeps crashing: it was restarted 47 times, and after 60 s its last run exited with code 134']],
  [47, 121_000, []],
  [1, 30_000, []],
])('a ready replica with %i restarts, %i ms after a run of a minute', (restarts, atMs, facts) => {
  const readiness = { state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 } as const
  const crashes = { restarts, lastEnd: { atMs: 0, detail: 'exited with code 134' }, lastRunMs: 60_000 }
  const replicas = [{ name: 'node-0', ordinal: 0, digest: 'a', addresses: {}, readiness, ...crashes }]
  const resources = [{ id: 'node', component: 'node', digest: 'a', readiness, replicas }]
  const found = crashFindings({ atMs, resources, warnings: [] })
  expect(found.map((finding) => finding.facts)).toEqual(facts)
})
