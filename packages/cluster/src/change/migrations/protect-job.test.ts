import { expect, test } from 'vitest'
import type { LiveObject } from '../../api/live/live-object.ts'
import { protectedJob, protectedLike } from './protect-job.ts'

const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'migrate' }, spec: { template: {} } }
const asLive = (object: object) => object as LiveObject

test('a new migration lacks `safe-to-evict`, and the mark for which watchers of 0.5.0 would expect it', () => {
  const created = protectedJob(job, { hasDefaultDeadline: true })
  expect(JSON.stringify(created)).not.toMatch(/safe-to-evict|windlass.dev\/migration/)
  expect(protectedLike(asLive(created), job)).toEqual(created)
})

test('a migration that 0.5.0 has created is wanted as it is, so it does not run again', () => {
  const annotations = {
    'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false',
    'karpenter.sh/do-not-disrupt': 'true',
  }
  const created = {
    ...job,
    metadata: { name: 'migrate', annotations: { 'windlass.dev/migration': 'true' } },
    spec: { podReplacementPolicy: 'Failed', template: { metadata: { annotations } } },
  }
  expect(protectedLike(asLive(created), job)).toEqual(created)
})
