import type { Release, ReleaseStatus } from '@windlass/rollout/release'
import { stackSchema } from '@windlass/stack/stack'
import { expect, test } from 'vitest'
import { releaseRows } from './read-releases.ts'

function deployed(number: number, images: { job: string; api: string }): Release {
  return {
    number,
    status: 'deployed',
    intent: { kind: 'deploy' },
    environment: 'local',
    description: stackSchema.parse({
      name: 'shop',
      environment: 'test',
      target: 'local',
      preflight: {},
      components: { job: { kind: 'job', image: images.job }, api: { kind: 'service', image: images.api } },
    }),
    rendered: { resources: [], workloads: [] },
    by: 'a test',
    createdAtMs: number * 1_000,
    finishedAtMs: number * 1_000 + 500,
    operations: [],
  }
}

const rowsAfter = (status: ReleaseStatus) =>
  releaseRows([
    deployed(1, { job: 'job:1', api: 'api:1' }),
    deployed(2, { job: 'job:2', api: 'api:1' }),
    { ...deployed(3, { job: 'job:2', api: 'api:2' }), status, intent: { kind: 'deploy', completes: 2 } },
  ])

test('a deploy that made two releases has one row, with the changes and the time of both', () => {
  expect(rowsAfter('deployed')).toMatchObject([
    { number: 3, what: 'deploy', includes: [2], tookMs: 1_500, changes: ['job: image 1 → 2', 'api: image 1 → 2'] },
    { number: 1 },
  ])
})

test('the first release keeps its row if it still runs, because the second was rolled back', () => {
  expect(rowsAfter('rolled-back').map(({ number }) => number)).toEqual([3, 2, 1])
})
