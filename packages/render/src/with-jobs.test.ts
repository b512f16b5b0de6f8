import { expect, test } from 'vitest'
import { stackOf } from './kubernetes/monitoring/testing/test-stacks.ts'
import { renderKubernetes } from './kubernetes/render-kubernetes.ts'
import { withJobs } from './with-jobs.ts'

type Components = Parameters<typeof stackOf>[0]

const api = { kind: 'service', image: 'api:1', ports: { http: 8080 } }
const migrate = { kind: 'job', image: 'api:1', args: ['migrate'], before: ['api'] }
const smoke = { kind: 'job', image: 'probe:1', after: ['api'] }

/** Ids of the Jobs of a stack. */
function jobsOf(components: Components): readonly string[] {
  const { resources } = renderKubernetes({ stack: stackOf(components) })
  return resources.map(({ id }) => id).filter((id) => id.includes('/Job/'))
}

test('components wait for the jobs that run before them', () => {
  const { components } = withJobs(stackOf({ api, migrate }))
  expect(components['api']?.needs).toEqual(['migrate'])
  expect(components['migrate']?.needs).toEqual([])
})

test('a job without `before` and `after` does not change the others', () => {
  const stack = stackOf({ api, job: { kind: 'job', image: 'job:1' } })
  expect(withJobs(stack)).toBe(stack)
})

test('a job runs again only if a component that it refers to changes', () => {
  const before = jobsOf({ api, migrate, smoke })
  expect(jobsOf({ api, migrate, smoke })).toEqual(before)
  expect(jobsOf({ api: { ...api, replicas: 3 }, migrate, smoke })).toEqual(before)
  expect(jobsOf({ api, migrate, smoke, other: api })).toEqual(before)
  const after = jobsOf({ api: { ...api, env: { LEVEL: 'debug' } }, migrate, smoke })
  expect(after).toHaveLength(2)
  expect(after.filter((id) => before.includes(id))).toEqual([])
})

test.each([
  [{ kind: 'chain' }, { loadBalancers: { p2p: true } }],
  [{ kind: 'cache' }, { config: { eviction: 'allkeys-lru' } }],
])('a job after %j is the same with the former default %j', (component, former) => {
  expect(jobsOf({ api: { ...component, ...former }, smoke })).toEqual(jobsOf({ api: component, smoke }))
})

test('a Job has a limited number of attempts and a time limit', () => {
  const stack = stackOf({ api, migrate: { ...migrate, retries: 0, deadlineSeconds: 60 } })
  const { resources, workloads } = renderKubernetes({ stack })
  const job = resources.find(({ id }) => id.includes('/Job/'))
  expect(job?.body).toMatchObject({ spec: { backoffLimit: 0, activeDeadlineSeconds: 60 } })
  expect(workloads.find(({ resource }) => resource === job?.id)?.rolling).toEqual({ kind: 'once', withinMs: 60_000 })
})
