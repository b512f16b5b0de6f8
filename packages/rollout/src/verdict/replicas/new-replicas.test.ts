import { type Observation, type Readiness, withCondition } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import type { OperationOf } from '../../plan/plan.ts'
import { NewReplicas } from './new-replicas.ts'

const states: Readonly<Record<string, Readiness['state']>> = { Ready: 'ready', CrashLoop: 'failed' }
const readinessOf = (reason: string) =>
  withCondition({ state: states[reason] ?? 'progressing', reason, detail: '', sinceMs: 0 })

/** Observes the ready pods `a` and `b`, and then judges each further state ten seconds after the last. */
function observe(kind: string, ...later: readonly Readonly<Record<string, string>>[]) {
  const id = `apps/v1/${kind}/api`
  const observationOf = (reasons: Readonly<Record<string, string>>): Observation => {
    const replicas = Object.entries(reasons).map(([name, reason], ordinal) => ({
      name,
      ordinal,
      digest: 'new',
      readiness: readinessOf(reason),
      restarts: 0,
      addresses: {},
    }))
    const readiness = readinessOf(Object.values(reasons).find((reason) => reason !== 'Ready') ?? 'Ready')
    return {
      atMs: 0,
      warnings: [],
      resources: [{ id, component: 'api', digest: 'new', readiness, replicas, desiredReplicas: replicas.length }],
    }
  }
  const replicas = new NewReplicas({ resources: [], workloads: [] }, observationOf({}), 20_000)
  const gate = { resource: id, scope: { kind: 'component' } } as OperationOf<'gate'>
  replicas.add(gate, observationOf({ a: 'Ready', b: 'Ready' }), 0)
  const failures = later.flatMap(
    (reasons, index) => replicas.judge(observationOf(reasons), [], (index + 1) * 10_000) ?? [],
  )
  return { failures, leftMs: Object.fromEntries(replicas.all.map((one) => [one.first.name, replicas.leftMs(one)])) }
}

test('the successor of an evicted pod is observed for the whole time', () => {
  expect(observe('Deployment', { a: 'Ready', c: 'AddingMachine' }, { a: 'Ready', c: 'Ready' })).toEqual({
    failures: [],
    leftMs: { a: 0, c: 20_000 },
  })
  const ofSet = ['Terminating', 'Starting', 'Ready'].map((b) => ({ a: 'Ready', b }))
  expect(observe('StatefulSet', ...ofSet)).toEqual({ failures: [], leftMs: { a: 0, b: 20_000 } })
})

test('a pod on a lost machine is followed by its successor', () => {
  expect(observe('Deployment', { a: 'Ready', b: 'NodeLost' }, { a: 'Ready', c: 'Ready' })).toEqual({
    failures: [],
    leftMs: { a: 0, c: 20_000 },
  })
})

test('a pod that a restart marks as outdated has stayed up', () => {
  expect(observe('Deployment', { a: 'Ready', b: 'Updating' })).toEqual({
    failures: [],
    leftMs: { a: 10_000, b: 10_000 },
  })
})

test('a successor that cannot start fails the release', () => {
  expect(observe('Deployment', { a: 'Ready', c: 'CrashLoop' }).failures).toMatchObject([
    { detail: expect.stringMatching(/^c .*CrashLoop/) },
  ])
})

test('a pod that an autoscaler has removed is not waited for', () => {
  expect(observe('Deployment', { a: 'Ready' })).toEqual({ failures: [], leftMs: { a: 10_000 } })
})
