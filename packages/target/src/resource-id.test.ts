import { expect, test } from 'vitest'
import { hasKindName, isInGroup, isKind, kindInId, nameInId, objectId } from './resource-id.ts'

const knative = 'serving.knative.dev/v1/Service/web'

test('a kind of another group has only the name of a built-in kind', () => {
  expect(isKind(objectId('Service', 'web'), 'Deployment', 'Service')).toBe(true)
  expect(isKind(knative, 'Service')).toBe(false)
  expect(hasKindName(knative, 'Service')).toBe(true)
  expect([kindInId(knative), nameInId(knative)]).toEqual(['Service', 'web'])
})

test('kinds and groups match as a whole', () => {
  expect(isKind('v1/ServiceAccount/web', 'Service')).toBe(false)
  expect(hasKindName('batch/v1/CronJob/report', 'Job')).toBe(false)
  expect(isInGroup('apps.kruise.io/v1beta1/StatefulSet/db', 'apps')).toBe(false)
  expect(isInGroup('autoscaling/v2/HorizontalPodAutoscaler/web', 'apps', 'autoscaling')).toBe(true)
})
