import { withCondition } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { crashFindings, memoryKillNotes } from './crash-findings.ts'

test.each([
  [47, 30_000, ['node-0 keeps crashing: it was restarted 47 times, and after 60 s its last run exited with code 134']],
  [47, 121_000, []],
  [1, 30_000, []],
])('a ready replica with %i restarts, %i ms after a run of a minute', (restarts, atMs, facts) => {
  const readiness = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })
  const crashes = { restarts, lastEnd: { atMs: 0, detail: 'exited with code 134' }, lastRunMs: 60_000 }
  const replicas = [{ name: 'node-0', ordinal: 0, digest: 'a', addresses: {}, readiness, ...crashes }]
  const resources = [{ id: 'node', component: 'node', digest: 'a', readiness, replicas }]
  const found = crashFindings({ atMs, resources, warnings: [] })
  expect(found.map((finding) => finding.facts)).toEqual(facts)
})

test.each([
  [true, 59, [expect.stringContaining('api-0 ran out of memory and was killed 59 min ago')]],
  [true, 61, []],
  [false, 1, []],
])('the notes on a replica that ended (out of memory: %j) %i minutes ago', (wasKilled, minutes, notes) => {
  const readiness = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })
  const end = { lastEnd: { atMs: 0, detail: '' }, wasOutOfMemory: wasKilled || undefined }
  const replicas = [{ name: 'api-0', ordinal: 0, digest: 'a', addresses: {}, readiness, restarts: 1, ...end }]
  const resources = [{ id: 'api', component: 'api', digest: 'a', readiness, replicas }]
  expect(memoryKillNotes({ atMs: minutes * 60_000, resources, warnings: [] })).toEqual(notes)
})
