import { expect, test } from 'vitest'
import { commandNameOf, findWorkload } from './workload-names.ts'

const resources = [
  { id: 'apps/v1/Deployment/api', component: 'shop' },
  { id: 'apps/v1/Deployment/shop', component: 'shop' },
  { id: 'apps/v1/StatefulSet/db', component: 'shop' },
  { id: 'batch/v1/CronJob/db', component: 'shop' },
  { id: 'v1/Service/api', component: 'shop' },
  { id: 'apps/v1/Deployment/stack-web', component: 'web' },
  { id: 'processes/bot', component: 'bot' },
]

test.each([
  ['api', 'apps/v1/Deployment/api'],
  ['deployment/shop', 'apps/v1/Deployment/shop'],
  ['StatefulSet/db', 'apps/v1/StatefulSet/db'],
  ['shop', undefined],
  ['db', undefined],
  ['service/api', undefined],
])('%s means the workload %s', (word, id) => {
  expect(findWorkload(word, resources)?.id).toBe(id)
})

test('advice names a workload where its component has several, and adds the kind where the name is taken', () => {
  const names = resources.map((resource) => commandNameOf(resource, resources))
  expect(names).toEqual(['api', 'deployment/shop', 'statefulset/db', 'cronjob/db', 'shop', 'web', 'bot'])
})
