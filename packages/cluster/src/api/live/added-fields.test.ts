import { expect, test } from 'vitest'
import { addedFields, ownerOfField, sortAddedFields, withoutFields } from './added-fields.ts'
import type { LiveObject } from './live-object.ts'

const wanted = {
  spec: {
    template: { spec: { containers: [{ name: 'api', image: 'api:1', env: [{ name: 'LEVEL', value: 'info' }] }] } },
  },
}

const variable = (name: string) => ({ [`k:{"name":"${name}"}`]: { '.': {}, 'f:name': {}, 'f:value': {} } })
const podFields = (fields: object) => ({ 'f:spec': { 'f:template': { 'f:spec': fields } } })
const variables = (...names: readonly string[]) =>
  podFields({ 'f:containers': { 'k:{"name":"api"}': { 'f:env': Object.assign({}, ...names.map(variable)) } } })

function live(...entries: readonly (readonly [manager: string, fields: object, subresource?: string])[]): LiveObject {
  const managedFields = entries.map(([manager, fieldsV1, subresource]) => ({
    manager,
    fieldsV1: fieldsV1 as Record<string, never>,
    ...(subresource !== undefined && { subresource }),
  }))
  return { metadata: { name: 'api', uid: '1', resourceVersion: '1', creationTimestamp: '', managedFields } }
}

const foundIn = (object: LiveObject) => addedFields(object, wanted).map(ownerOfField)

test('fields that only kubectl has set were added by hand', () => {
  const object = live(
    ['windlass', variables('LEVEL')],
    ['kubectl-set', variables('DEBUG')],
    ['kubectl-patch', { ...podFields({ 'f:tolerations': {} }) }],
  )
  expect(foundIn(object)).toEqual([
    { owner: 'kubectl-set', field: '.spec.template.spec.containers[name="api"].env[name="DEBUG"]' },
    { owner: 'kubectl-patch', field: '.spec.template.spec.tolerations' },
  ])
})

test.each([
  ['changed, and not added', live(['windlass', {}], ['kubectl-set', variables('LEVEL')])],
  ['set by a controller', live(['windlass', {}], ['sidecar-injector', variables('DEBUG')])],
  ['also set by a controller', live(['kubectl-edit', variables('DEBUG')], ['sidecar-injector', variables('DEBUG')])],
  ['labels and annotations', live(['kubectl-edit', { 'f:metadata': { 'f:labels': { 'f:team': {} } } }])],
  [
    'the time of a restart',
    live(['kubectl-rollout', { 'f:spec': { 'f:template': { 'f:metadata': { 'f:annotations': { 'f:at': {} } } } } }]),
  ],
  ['the number of replicas', live(['kubectl-edit', { 'f:spec': { 'f:replicas': {} } }])],
  ['a status', live(['kubectl-edit', { 'f:status': { 'f:replicas': {} } }, 'status'])],
])('fields that were not added by hand: %s', (_what, object) => {
  expect(foundIn(object)).toEqual([])
})

test('added fields stay only in charts and manifests, except for those of `kubectl rollout`', () => {
  const object = live(
    ['windlass', {}],
    ['kubectl-set', variables('DEBUG')],
    ['kubectl-rollout', { 'f:spec': { 'f:paused': {} } }],
  )
  const [hotFix, pause] = [{ owner: 'kubectl-set' }, { owner: 'kubectl-rollout' }]
  expect(sortAddedFields(object, wanted, false)).toMatchObject({ removed: [hotFix, pause], staying: [] })
  expect(sortAddedFields(object, wanted, true)).toMatchObject({ removed: [pause], staying: [hotFix] })
})

test('a variable was added by hand as a whole, also after `rollout undo` has set its value', () => {
  const owning = (fields: object) =>
    podFields({ 'f:containers': { 'k:{"name":"api"}': { 'f:env': { 'k:{"name":"HOT"}': fields } } } })
  const object = live(
    ['kubectl-set', owning({ '.': {}, 'f:name': {} })],
    ['kubectl', owning({ 'f:value': {} })],
    ['windlass', variables('LEVEL')],
  )
  expect(foundIn(object)).toEqual([
    { owner: 'kubectl-set', field: '.spec.template.spec.containers[name="api"].env[name="HOT"]' },
  ])
})

test('an object without its added fields has all others', () => {
  const object = live(['windlass', variables('LEVEL')], ['kubectl-set', variables('DEBUG')])
  const [container] = wanted.spec.template.spec.containers
  const env = [...(container?.env ?? []), { name: 'DEBUG', value: '1' }]
  const changed = { spec: { template: { spec: { containers: [{ ...container, env }], priority: 0 } } } }
  const paths = addedFields(object, wanted).map(({ path }) => path)
  expect(withoutFields(changed, paths)).toEqual({
    spec: { template: { spec: { ...wanted.spec.template.spec, priority: 0 } } },
  })
})
