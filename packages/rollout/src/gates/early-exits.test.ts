import { type ObservedReplica, withCondition } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { awaitedByExits, EarlyExits } from './early-exits.ts'

const readiness = withCondition({ state: 'progressing', reason: 'BackOff', detail: '', sinceMs: 0 })
const crashing = { ordinal: 0, name: 'api-0', digest: 'new', readiness, restarts: 0, addresses: {} }
const ready = { ...crashing, readiness: withCondition({ ...readiness, state: 'ready', reason: 'Ready' }) }
const exits = (...codes: number[]) =>
  codes.map((code, atMs) => [
    { ...crashing, restarts: atMs + 1, lastEnd: { atMs, detail: `exited with code ${code}` } },
  ])

const service = (name: string, body: object = {}): Resource => ({
  id: `processes/${name}`,
  component: name,
  phase: 'application',
  needs: [],
  digest: 'new',
  body,
})

/** Judges the API. With `database`, its exits count only once these replicas are ready. */
function lastVerdict(observations: readonly ObservedReplica[][], database?: readonly ObservedReplica[]) {
  const follower = new EarlyExits('new', database ? [service('db')] : [])
  const observed = (name: string, replicas: readonly ObservedReplica[]) => ({ ...service(name), readiness, replicas })
  const observation = { atMs: 0, warnings: [], resources: [observed('db', database ?? [])] }
  return observations.map((replicas) => follower.judge(observed('api', replicas), observation)).at(-1)
}

test('four equal exits fail a version that has never been ready', () => {
  expect(lastVerdict(exits(1, 1, 1, 1))).toBe('api-0 exited with code 1, 4 times, and has never been ready')
})

test.each([
  ['three exits that are seen twice', [...exits(1, 1, 1), ...exits(1, 1, 1)]],
  ['different exits', exits(1, 2, 1, 2)],
  ['exits after it was ready', [[ready], ...exits(1, 1, 1, 1)]],
  ['exits beside a serving replica', exits(1, 1, 1, 1).map((one) => [...one, { ...ready, digest: 'old' }])],
])('%s fail nothing', (_, observations) => {
  expect(lastVerdict(observations)).toBeUndefined()
})

const readySince = (sinceMs: number) => ({ ...ready, readiness: { ...ready.readiness, sinceMs } })

test.each([
  ['is still starting', crashing, false],
  ['still runs its old version', { ...ready, digest: 'old' }, false],
  ['was ready only for the last three', readySince(3), false],
  ['was ready for the last four', readySince(2), true],
])('six equal exits beside a database that %s', (_, database, hasFailed) => {
  expect(lastVerdict(exits(1, 1, 1, 1, 1, 1), [database]) !== undefined).toBe(hasFailed)
})

/** Plans to replace the API of a compose project, its proxy afterwards, and a database at the same time if it is described. */
function planWith(database?: { readonly health?: object }): RunnablePlan {
  const container = (name: string, settings: object = {}) => {
    const lists = { command: [], options: [], networks: [], published: [], mounts: [], needs: [], follows: [] }
    const names = { project: 'shop', directory: '/shop', service: name, number: 1, name, image: name, variables: {} }
    const compose = {
      ...lists,
      ...names,
      pull: 'never',
      kind: 'service',
      restart: 'always',
      stopGraceMs: 0,
      ...settings,
    }
    return service(name, {
      kind: 'processes',
      program: name,
      replicas: [{ name, ordinal: 0, ports: {}, environment: {}, compose }],
      probes: {},
      restart: { policy: 'always', budget: 6, windowMs: 1 },
      stopGraceMs: 0,
    })
  }
  const resources = [container('api'), container('proxy'), ...(database ? [container('db', database)] : [])]
  const workloads = resources.map(({ id, component }) => ({
    resource: id,
    component,
    rolling: { kind: 'together' },
    gates: [{ kind: 'replicas-ready' }],
  }))
  const operations = resources.flatMap(({ id: resource, component }) => [
    { id: `apply:${component}`, kind: 'apply', resource, after: component === 'proxy' ? ['gate:api'] : [] },
    { id: `gate:${component}`, kind: 'gate', resource, after: [`apply:${component}`] },
  ])
  return { rendered: { resources, workloads }, operations, intent: { kind: 'deploy' } } as unknown as RunnablePlan
}

test.each([
  ['count at once, although its proxy restarts too', undefined, []],
  ['wait for a database with a probe', { health: {} }, ['db']],
  ['use the whole restart budget beside a database without a probe', {}, undefined],
])('the exits of a compose service %s', (_, database, awaited) => {
  expect(awaitedByExits(planWith(database), 'processes/api')?.map(({ component }) => component)).toEqual(awaited)
})
