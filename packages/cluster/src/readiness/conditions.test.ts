import { expect, test } from 'vitest'
import type { ObjectIndex } from './object-index.ts'
import { type Conditioned, judgeBindings, judgeConditions } from './readiness-of.ts'

const metadata = { name: 'web', uid: 'a', resourceVersion: '1', creationTimestamp: '2026-01-01T00:00:00Z' }
const index = { seen: { nowMs: Date.parse('2026-01-01T01:00:00Z') } } as ObjectIndex
const judged = (status: Conditioned['status']) =>
  judgeConditions({ apiVersion: 'v1', kind: 'HTTPRoute', metadata, status } as Conditioned, index)
const accepted = { type: 'Accepted', status: 'True' }
const resolved = { type: 'ResolvedRefs', status: 'True' }
const unresolved = { type: 'ResolvedRefs', status: 'False', reason: 'BackendNotFound', message: 'no Service api' }

test('a route is ready once every gateway has accepted it and resolved its references', () => {
  expect(judged({ parents: [{ conditions: [accepted, resolved] }] })).toMatchObject({ state: 'ready' })
  expect(
    judged({ parents: [{ conditions: [accepted, resolved] }, { conditions: [accepted, unresolved] }] }),
  ).toMatchObject({ state: 'progressing', reason: 'BackendNotFound', detail: 'no Service api' })
})

test('a route that every gateway rejects has failed, unless it has just been applied', () => {
  const rejecting = { conditions: [{ type: 'Accepted', status: 'False', reason: 'NoMatchingParent' }] }
  expect(judged({ parents: [rejecting] })).toMatchObject({
    state: 'failed',
    detail: expect.stringContaining('sectionName'),
  })
  expect(judged({ parents: [rejecting, { conditions: [accepted] }] })).toMatchObject({ state: 'progressing' })
  const fresh = {
    metadata: { ...metadata, creationTimestamp: '2026-01-01T00:59:50Z' },
    status: { parents: [rejecting] },
  }
  expect(judgeConditions(Object(fresh), index)).toMatchObject({ state: 'progressing' })
})

test('a gateway is ready once its listeners have their certificates', () => {
  const conditions = [accepted, { type: 'Programmed', status: 'True' }]
  expect(judged({ conditions, listeners: [{ conditions: [resolved] }] })).toMatchObject({ state: 'ready' })
  expect(judged({ conditions, listeners: [{ conditions: [unresolved] }] })).toMatchObject({ state: 'progressing' })
})

test('a Kafka that Strimzi creates is not failed, and one that it cannot create is', () => {
  const creating = { type: 'NotReady', status: 'True', reason: 'Creating', message: 'Kafka cluster is being deployed' }
  expect(judged({ conditions: [creating] })).toMatchObject({ state: 'progressing', detail: creating.message })
  const invalid = { ...creating, reason: 'InvalidResourceException', message: 'no listeners' }
  expect(judged({ conditions: [invalid] })).toMatchObject({ state: 'failed', detail: 'no listeners' })
})

test('a policy of the Gateway API is ready once it is accepted for the object that it applies to', () => {
  const refused = { type: 'Accepted', status: 'False', reason: 'TargetNotFound' }
  expect(judged({ ancestors: [{ conditions: [accepted] }] })).toMatchObject({ state: 'ready' })
  expect(judged({ ancestors: [{ conditions: [refused] }] })).toMatchObject({ reason: 'TargetNotFound' })
})

test('a rule that a Prometheus does not accept has failed, unless that may pass', () => {
  const rule = (status: Conditioned['status']) =>
    judgeBindings({ metadata: { ...metadata, generation: 2 }, status } as Conditioned, index)
  const refused = (lastTransitionTime: string, observedGeneration = 2) => {
    const condition = { type: 'Accepted', status: 'False', reason: 'InvalidConfiguration', message: 'parse error' }
    return { bindings: [{ conditions: [{ ...condition, lastTransitionTime, observedGeneration }] }] }
  }
  expect(rule(refused('2026-01-01T00:30:00Z'))).toMatchObject({ state: 'failed', detail: 'parse error' })
  expect(rule(refused('2026-01-01T00:59:50Z'))).toMatchObject({ state: 'progressing' })
  expect(rule(refused('2026-01-01T00:30:00Z', 1))).toMatchObject({ state: 'ready' })
  expect(rule(undefined)).toMatchObject({ state: 'ready' })
})
