import type { IDeployment } from 'kubernetes-models/apps/v1'
import type { IJob } from 'kubernetes-models/batch/v1'
import type { IPod } from 'kubernetes-models/v1'
import { expect, test } from 'vitest'
import { seenOnly } from '../../testing/see-release.ts'
import type { Live } from '../api/live/live-object.ts'
import { ObjectIndex } from './object-index.ts'
import { judgeDeployment, judgeJob, restartBudgetOf } from './workloads.ts'

const metadata = { name: 'topics', uid: 'u', resourceVersion: '1', creationTimestamp: '2026-01-01T00:00:00Z' }

test('the restart budget of a Job is its number of retries, but never less than the default', () => {
  expect(restartBudgetOf({ metadata })).toBe(2)
  expect(restartBudgetOf({ metadata, spec: { backoffLimit: 5 } })).toBe(5)
  expect(restartBudgetOf({ metadata, spec: { backoffLimit: 0 } })).toBe(2)
})

const ownedBy = (uid: string) => ({ ...metadata, uid: `of-${uid}`, ownerReferences: [{ kind: '', name: '', uid }] })
const podOf = (owner: string, status: object): Live<IPod> => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: ownedBy(owner),
  status,
})

test.each([
  ['old', 'progressing'],
  ['new', 'ready'],
])('a Deployment whose present revision has the %s digest is %s', (digest, state) => {
  const marks = (value: string) => ({ 'deployment.kubernetes.io/revision': '1', 'windlass.dev/digest': value })
  const deployment: Live<IDeployment> = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { ...metadata, generation: 2, annotations: marks('new') },
    status: { observedGeneration: 2 },
  }
  const revisions = [{ metadata: { ...ownedBy('u'), annotations: marks(digest) } }]
  const pods = [podOf('of-u', { conditions: [{ type: 'Ready', status: 'True' }] })]
  expect(judgeDeployment(deployment, new ObjectIndex(seenOnly({ revisions, pods })))).toMatchObject({
    readiness: { state },
    replicas: [{ digest }],
  })
})

test.each([
  [{}, 'progressing'],
  [{ refusalMs: 15_000 }, 'failed'],
])('a Job that a quota refuses says so, and with the limits %j it is %s', (limits, state) => {
  const job: Live<IJob> = { apiVersion: 'batch/v1', kind: 'Job', metadata }
  const at = metadata.creationTimestamp
  const refusal = { reason: 'FailedCreate', message: 'exceeded quota: q', firstTimestamp: at, lastTimestamp: at }
  const involvedObject = { kind: 'Job', uid: 'u' }
  const events = [{ apiVersion: 'v1', kind: 'Event', metadata, involvedObject, ...refusal }] as const
  const seen = seenOnly({ events, nowMs: Date.parse(at) + 600_000, limits })
  expect(judgeJob(job, new ObjectIndex(seen)).readiness).toMatchObject({ state, detail: refusal.message })
})

test('a sidecar is named only once it alone keeps a Job alive', () => {
  const job: Live<IJob> = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata,
    spec: { template: { spec: { containers: [{ name: 'migrate' }] } } },
  }
  const detailWith = (state: object) => {
    const containerStatuses = [
      { name: 'migrate', state },
      { name: 'proxy', state: { running: {} } },
    ]
    return judgeJob(job, new ObjectIndex(seenOnly({ pods: [podOf('u', { containerStatuses })] }))).readiness.detail
  }
  expect(detailWith({ running: {} })).not.toContain('sidecar')
  expect(detailWith({ terminated: { exitCode: 0 } })).toContain('the sidecar proxy keeps the job alive')
})
