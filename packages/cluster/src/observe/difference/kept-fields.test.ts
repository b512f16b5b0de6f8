import { expect, test } from 'vitest'
import type { LiveObject } from '../../api/live/live-object.ts'
import { keptFieldNotes } from './kept-fields.ts'

const inContainer = (fields: object) => ({
  'f:spec': { 'f:template': { 'f:spec': { 'f:containers': { 'k:{"name":"api"}': fields } } } },
})

function notesOn(added: object, labels = {}) {
  const kind = { apiVersion: 'apps/v1', kind: 'Deployment' }
  const object = { metadata: { name: 'api', managedFields: [{ manager: 'kubectl-set', fieldsV1: added }] } }
  const body = { ...kind, metadata: { labels }, spec: { template: { spec: { containers: [{ name: 'api' }] } } } }
  const wanted = {
    id: 'apps/v1/Deployment/api',
    component: 'shop',
    phase: 'core',
    needs: [],
    digest: '',
    body,
  } as const
  return keptFieldNotes([{ kind, object: object as unknown as LiveObject }], [wanted], {
    context: 'live',
    namespace: 'shop',
  })
}

const hotFix = inContainer({ 'f:env': { '.': {}, 'k:{"name":"WITHDRAWALS"}': { 'f:value': {} } } })

test('a variable is named with the command that removes it', () => {
  expect(notesOn(hotFix)).toEqual([
    'Deployment api keeps the variable WITHDRAWALS, which kubectl-set has added and its files lack. ' +
      'To remove it: kubectl --context live -n shop set env deployment/api -c api WITHDRAWALS-',
  ])
})

test.each([
  [{ 'f:spec': { 'f:minReadySeconds': {} } }, `--type merge -p '{"spec":{"minReadySeconds":null}}'`],
  [inContainer({ 'f:args': {} }), `-p '{"spec":{"template":{"spec":{"containers":[{"name":"api","args":null}]}}}}'`],
  [
    inContainer({ 'f:volumeMounts': { 'k:{"mountPath":"/tmp"}': {} } }),
    `"volumeMounts":[{"mountPath":"/tmp","$patch":"delete"}]`,
  ],
])('any other field is removed by a patch', (added, patch) => {
  expect(notesOn(added)).toEqual([expect.stringContaining(patch)])
})

test('the objects of a service keep nothing', () => {
  const labels = (kind: string) => ({ 'app.kubernetes.io/managed-by': 'windlass', 'app.kubernetes.io/component': kind })
  expect([notesOn(hotFix, labels('service')).length, notesOn(hotFix, labels('chart')).length]).toEqual([0, 1])
})
