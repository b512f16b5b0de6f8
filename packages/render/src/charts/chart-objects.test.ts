import { describe, expect, test } from 'vitest'
import { type ChartObject, chartObjectsIn, withFormerValues } from './chart-objects.ts'

test('the objects of a list are objects of the chart', () => {
  const item = 'apiVersion: v1, kind: ConfigMap, metadata: { name: settings }'
  const output = `---\n# Source: chart/empty.yaml\n---\napiVersion: v1\nkind: List\nitems: [{ ${item} }]\n`
  expect(chartObjectsIn(output)).toEqual({
    objects: [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } }],
    hooks: [],
  })
  expect(() => chartObjectsIn('kind: ConfigMap')).toThrow(/metadata/)
})

test('the programs among the hooks of an install are no objects of the chart; other hooks are, and tests are left out', () => {
  const hook = (kind: string, name: string, events: string) =>
    `---\napiVersion: v1\nkind: ${kind}\nmetadata: { name: ${name}, annotations: { helm.sh/hook: "${events}" } }\n`
  const { objects, hooks } = chartObjectsIn(
    hook('Secret', 'password', 'pre-install') +
      hook('Pod', 'migrate', 'pre-install, pre-upgrade') +
      hook('Pod', 'try', 'test') +
      hook('Job', 'clean', 'post-delete'),
  )
  expect(objects.map(({ metadata }) => metadata.name)).toEqual(['password'])
  expect(hooks.map(({ metadata }) => metadata.name)).toEqual(['migrate'])
})

test('a hook may have a generated name', () => {
  const hook = (events: string) =>
    `---\napiVersion: v1\nkind: Pod\nmetadata: { generateName: try-, annotations: { helm.sh/hook: ${events} } }\n`
  expect(chartObjectsIn(hook('test'))).toEqual({ objects: [], hooks: [] })
  expect(chartObjectsIn(hook('pre-install')).hooks.map(({ metadata }) => metadata.name)).toEqual(['try'])
})

describe('a password that a chart generates', () => {
  const chart = (password: string, { image = 'store:1', user = 'app' } = {}): readonly ChartObject[] => [
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'store' }, data: { password, user } },
    {
      ...{ apiVersion: 'apps/v1', kind: 'Deployment' },
      metadata: { name: 'store', annotations: { 'checksum/secret': `${password} ${user}` } },
      image,
    },
  ]
  const deployed = (changes: object) => withFormerValues(chart('new', changes), chart('other', changes), chart('first'))

  test('stays that of the former release, also if the chart changes', () => {
    expect(deployed({})).toEqual(chart('first'))
    expect(deployed({ image: 'store:2' })[0]).toEqual(chart('first')[0])
  })

  test('does not keep the pods from a restart if the rest of the Secret changes', () => {
    const [secret, deployment] = deployed({ user: 'other' })
    expect(secret).toMatchObject({ data: { password: 'first', user: 'other' } })
    expect(deployment?.metadata).toMatchObject({ annotations: { 'checksum/secret': 'new other' } })
  })
})

test('a value of a workload keeps its random part while the rest changes, and a time stays whole', () => {
  const objectsWith = (url: string, at: string) => [
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'api' }, spec: { url, at } },
  ]
  const former = objectsWith('db://app:q7Hs2kLp@old-host/shop', '2026-01-01 10:00:00.1')
  const rendered = objectsWith('db://app:Zx81mNbv@new-host/shop', '2026-02-02 11:00:00.2')
  const again = objectsWith('db://app:Rt55yUio@new-host/shop', '2026-02-02 11:00:00.3')
  expect(withFormerValues(rendered, again, former)).toEqual(
    objectsWith('db://app:q7Hs2kLp@new-host/shop', '2026-01-01 10:00:00.1'),
  )
})

test('the report of a download before the first object is skipped', () => {
  const report = 'Pulled: registry.example/app:1.0.0\nDigest: sha256:0123\n'
  const { objects } = chartObjectsIn(`${report}---\n{ apiVersion: v1, kind: Service, metadata: { name: app } }\n`)
  expect(objects).toMatchObject([{ kind: 'Service' }])
})
