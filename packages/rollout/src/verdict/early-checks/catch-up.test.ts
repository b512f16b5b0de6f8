import type { CallOptions } from '@windlass/interfaces/caller'
import { expect, test } from 'vitest'
import { SimulatedClock } from '../../../testing/simulated-clock.ts'
import type { CourseContext } from './course-context.ts'
import { FirstReplica } from './first-replica.ts'

type Step = Parameters<FirstReplica['before']>

const slot = (ordinal: number) => ({ ordinal, name: `indexer-${ordinal}`, ports: { api: 8080 }, environment: {} })
const ready = (ordinal: number, digest: string) => ({ ...slot(ordinal), digest, readiness: { state: 'ready' } })
const body = { kind: 'processes', program: 'app', replicas: [slot(0)], sideBySide: { spare: slot(1) }, probes: {} }
const indexer = {
  id: 'processes/indexer',
  component: 'indexer',
  phase: 'core',
  needs: [],
  digest: 'new',
  body,
} as const
const follows = { port: 'api', get: '/', metric: 'height', chain: 'node', maxLagBlocks: 5, stallSeconds: 60 }

/**
 * Replaces an indexer that has no test requests. The old version is at height 100, and the new one adds ten blocks a second.
 * Returns the height of the new version when its hold began and ended.
 */
async function heightsOfHold(settings: object): Promise<readonly string[]> {
  const clock = new SimulatedClock()
  const { signal } = new AbortController()
  const startedMs = clock.nowMs()
  const newHeight = () => (clock.nowMs() - startedMs) / 100
  const observationOf = (...replicas: object[]) => ({ resources: [{ id: indexer.id, replicas }] })
  const before = observationOf(ready(0, 'old'))
  let observation = before
  const steps: string[] = []
  const target = {
    observe: async () => observation,
    call: async ({ replica }: CallOptions) => ({ status: 200, body: `height ${replica === 0 ? 100 : newHeight()}\n` }),
    probation: {
      begin: async () => steps.push(`held at ${newHeight()}`),
      end: async () => steps.push(`admitted at ${newHeight()}`),
    },
  }
  const plan = {
    intent: { kind: 'deploy' },
    operations: [{ kind: 'replace-replica', resource: indexer.id }],
    rendered: {
      resources: [indexer],
      workloads: [{ component: 'indexer', resource: indexer.id, gates: [], ...settings }],
    },
  }
  const context = {
    hasOutage: () => false,
    run: { target, plan, before, clock, signal, emit: () => undefined },
    requestsFor: async () => [],
    pending: { whileHeld: (_: unknown, work: () => unknown) => work() },
  }
  const course = new FirstReplica(context as unknown as CourseContext, indexer)
  await course.before(...([{ kind: 'apply' }, { signal }] as Step))
  observation = observationOf(ready(0, 'old'), ready(1, 'new'))
  await course.before(...([{ kind: 'replace-replica' }, { signal }] as Step))
  return steps
}

test('an indexer without test requests gets clients only when it has caught up', async () => {
  expect(await heightsOfHold({ follows })).toEqual(['held at 0', 'admitted at 100'])
})

test('a service without test requests that follows no chain is not held', async () => {
  expect(await heightsOfHold({})).toEqual([])
})
