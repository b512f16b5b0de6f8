import { expect, test } from 'vitest'
import { ownerOfField } from './added-fields.ts'
import { droppedFields, removedFields } from './dropped-fields.ts'

/** An object whose fields in `fieldsV1` belong to kubectl. */
const edited = (content: object, fieldsV1: object) =>
  Object({ ...content, metadata: { managedFields: [{ manager: 'kubectl-edit', fieldsV1 }] } })

function dropped(live: object, fieldsV1: object, previous: object, wanted: object = { spec: {} }) {
  const object = edited({ spec: live }, { 'f:spec': fieldsV1 })
  const takes = droppedFields(object, { spec: previous }, wanted).map(ownerOfField)
  // The apply must find again what the plan has named.
  expect(removedFields(object, wanted, takes).map(ownerOfField)).toEqual(takes)
  return takes.map(({ field }) => field)
}

const item = (name: string) => ({ [`k:{"name":"${name}"}`]: { '.': {}, 'f:name': {}, 'f:value': {} } })
const [a, ab] = [
  { name: 'A', value: '1' },
  { name: 'AB', value: '1' },
]

test('an item goes, and one that the files never had stays', () => {
  const fields = { 'f:env': { '.': {}, ...item('A'), ...item('AB') } }
  expect(dropped({ env: [a, ab] }, fields, { env: [a] })).toEqual(['.spec.env[name="A"]'])
  expect(dropped({ env: [a, ab] }, fields, { env: [a] }, { spec: { env: [a] } })).toEqual([])
  expect(dropped({ args: ['-v'] }, { 'f:args': {} }, { args: [] })).toEqual([])
})

test('a map goes only if it has no keys of others', () => {
  const fields = { 'f:limits': { '.': {}, 'f:cpu': {}, 'f:memory': {} } }
  const live = { limits: { cpu: '1', memory: '1Gi' } }
  expect(dropped(live, fields, { limits: { cpu: '2' } })).toEqual(['.spec.limits.cpu'])
  expect(dropped(live, fields, live)).toEqual(['.spec.limits'])
  const atomic = { 'f:nodeSelector': {} }
  expect(dropped({ nodeSelector: { disk: 'ssd', zone: 'a' } }, atomic, { nodeSelector: { disk: 'ssd' } })).toEqual([])
})

test('a probe goes with its defaults', () => {
  const fields = { 'f:livenessProbe': { '.': {}, 'f:exec': {}, 'f:periodSeconds': {} } }
  const live = { livenessProbe: { exec: {}, periodSeconds: 10 } }
  expect(dropped(live, fields, { livenessProbe: { exec: {} } })).toEqual(['.spec.livenessProbe'])
})

test('the number of replicas and the values of a Secret are never taken', () => {
  expect(dropped({ replicas: 3 }, { 'f:replicas': {} }, { replicas: 3 })).toEqual([])
  const data = { token: 'MQ==' }
  const live = edited({ data }, { 'f:data': { 'f:token': {} } })
  expect(droppedFields(live, { data }, { kind: 'Secret', data: {} })).toEqual([])
  expect(droppedFields(live, { data }, { kind: 'ConfigMap', data: {} })).toHaveLength(1)
})
