import { expect, test } from 'vitest'
import type { LiveObject } from '../api/live/live-object.ts'
import { extendedHold, isHeld, restoredSpec, withHold } from './held-rollout.ts'

const wanted = (spec: object) => ({ kind: 'Deployment', metadata: {}, spec })

function live(spec: object, { manager = 'windlass', annotations = {} } = {}): LiveObject {
  const fieldsV1 = { 'f:spec': Object.fromEntries(Object.keys(spec).map((field) => [`f:${field}`, {}])) }
  const metadata = { name: 'api', uid: '1', resourceVersion: '1', creationTimestamp: '', annotations }
  return { metadata: { ...metadata, managedFields: [{ manager, fieldsV1 }] }, spec } as LiveObject
}

test.each([{}, { minReadySeconds: 45 }, { progressDeadlineSeconds: 60 }, { progressDeadlineSeconds: 5 }])(
  'with %j, a hold stays valid, and between 8 and 45 seconds ahead of the new pod',
  (own) => {
    let spec: { minReadySeconds?: number; progressDeadlineSeconds?: number } = withHold(wanted(own), 'new').spec
    for (let readySeconds = 0; readySeconds < 900; readySeconds += 2) {
      const { minReadySeconds = 0, progressDeadlineSeconds = 600 } = spec
      expect(minReadySeconds).toBeLessThan(progressDeadlineSeconds)
      expect(minReadySeconds - readySeconds).toSatisfy((lead: number) => lead >= 8 && lead <= 45)
      spec = { ...spec, ...extendedHold(live(spec), wanted(own), readySeconds) }
    }
  },
)

test('a hold that is taken over is not shortened', () => {
  const abandoned = live({ minReadySeconds: 70 }, { annotations: { 'windlass.dev/held-revision': 'new' } })
  const specs = ['new', 'newer'].map((digest) => withHold(wanted({}), digest, abandoned).spec)
  expect(specs).toEqual([{ minReadySeconds: 100 }, { minReadySeconds: 30 }])
})

test('the deadline of a chart stays for as long as the hold fits below it, because Helm would reset it', () => {
  const own = wanted({ progressDeadlineSeconds: 60 })
  expect(extendedHold(live({ minReadySeconds: 50 }), own, 45)).toEqual({ minReadySeconds: 59 })
})

test.each([
  [{ minReadySeconds: 80, progressDeadlineSeconds: 140 }, {}, { minReadySeconds: 0, progressDeadlineSeconds: 600 }],
  [{ minReadySeconds: 30 }, { minReadySeconds: 5 }, { minReadySeconds: 5 }],
  [
    { strategy: { rollingUpdate: { maxUnavailable: '100%' } } },
    {},
    { strategy: { rollingUpdate: { maxUnavailable: '25%' } } },
  ],
])('%j is a leftover only if Windlass has set it, and the files do not', (present, own, restored) => {
  expect(restoredSpec(live(present), wanted(own))).toEqual(restored)
  expect(restoredSpec(live(present), wanted(present))).toEqual({})
  expect(restoredSpec(live(present, { manager: 'kubectl-edit' }), wanted(own))).toEqual({})
})

test('an annotation that `kubectl rollout undo` has copied back is no hold', () => {
  const annotations = { 'windlass.dev/digest': 'a', 'windlass.dev/held-revision': 'a' }
  const specs = [{}, { minReadySeconds: 30 }]
  expect(specs.map((spec) => isHeld(live(spec, { annotations })))).toEqual([false, true])
})
