import { withCondition } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { type Evidence, storedEvidence } from '../../../findings/collect-evidence.ts'
import { neverStarted } from './started-migrators.ts'

test.each([
  ['ImageNotFound', 0, [], true],
  ['ImageNotFound', 1, [], false],
  ['ImageNotFound', 0, [{ name: 'migrate' }], false],
  ['BackoffLimitExceeded', 0, [], false],
])(
  'a job with %s, %i restarts and the init containers %j never started: %s',
  (reason, restarts, initContainers, expected) => {
    const body = { spec: { template: { spec: { containers: [{ name: 'main' }], initContainers } } } }
    const resource = { id: 'batch/v1/Job/hook', component: 'app', phase: 'core' as const, needs: [], digest: 'a', body }
    const readiness = withCondition({ state: 'failed', reason, detail: '', sinceMs: 0 })
    const replicas = [{ name: 'hook-0', ordinal: 0, digest: 'a', addresses: {}, readiness, restarts }]
    const observation = { atMs: 0, warnings: [], resources: [{ ...resource, readiness, replicas }] }
    expect(neverStarted({ kind: 'job', resource }, observation)).toBe(expected)
    const stored = JSON.stringify(storedEvidence({ observation } as unknown as Evidence))
    expect(neverStarted({ kind: 'job', resource }, JSON.parse(stored).observation)).toBe(expected)
  },
)
