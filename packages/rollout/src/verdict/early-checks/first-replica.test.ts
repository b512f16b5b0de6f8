import { expect, test } from 'vitest'
import type { CourseContext } from './course-context.ts'
import { FirstReplica } from './first-replica.ts'

type Step = Parameters<FirstReplica['before']>

const id = 'apps/v1/Deployment/api'
const api = { id, component: 'api', phase: 'core', needs: [], digest: 'new', body: { spec: { replicas: 2 } } } as const
const serving = (...digests: string[]) => ({
  id,
  replicas: digests.map((digest) => ({ digest, readiness: { state: 'ready' } })),
})

/** Runs operations on a Deployment that gets no test pod, and returns what happens to its hold. */
async function stepsOf(kinds: readonly string[], { hasRequests = true, isOnProbation = false } = {}) {
  const { signal } = new AbortController()
  const steps: string[] = []
  const target = {
    async *watch() {
      for (const digests of [['old'], ['old', 'new'], ['new']]) {
        steps.push(`serving: ${digests.join(', ')}`)
        yield { resources: [serving(...digests)] }
      }
    },
    probation: { begin: async () => steps.push('held'), end: async () => steps.push('admitted') },
  }
  const plan = { operations: [], rendered: { resources: [api], workloads: [] } }
  const context = {
    hasOutage: () => false,
    run: { target, plan, before: { resources: [{ ...serving('old'), isOnProbation }] }, signal },
    requestsFor: async () => (hasRequests ? [{}] : []),
    hasOldVersionFailed: () => false,
    // A callee that has yet to be replaced spares the comparison.
    pending: { awaitsCallee: () => true, whileHeld: (_: unknown, work: () => unknown) => work() },
  }
  const course = new FirstReplica(context as unknown as CourseContext, api)
  for (const kind of kinds) await course.before(...([{ kind }, { signal }] as Step))
  await course.idle()
  return steps
}

test('a Deployment is held from its apply until its first new pod serves', async () => {
  expect(await stepsOf(['apply', 'gate'])).toEqual(['held', 'serving: old', 'serving: old, new', 'admitted'])
})

test.each([
  ['replace-replica', ['admitted']],
  ['gate', []],
  ['remove', []],
])('a hold that a killed command has left ends only before a change of its pods: %s', async (kind, steps) => {
  expect(await stepsOf([kind], { hasRequests: false, isOnProbation: true })).toEqual(steps)
})
