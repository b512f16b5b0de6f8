import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { standInImages, standInService, standInStore } from './harness/stacks/stand-in-components.ts'

test('a rollback keeps replicas, volume sizes and secrets, and gets a removed secret back', async () => {
  const fromFile = (path: string) => ({ from: 'file', path })
  const api = { ...standInService, secrets: { token: fromFile('token'), legacy: fromFile('legacy') } }
  await using place = await CommandPlace.make({
    stack: { components: { store: standInStore, api } },
    images: await standInImages(),
  })
  const read = (object: string, path: string) => kubectl(place.namespace, 'get', object, '-o', `jsonpath={${path}}`)
  const secrets = async () => {
    const name = await read('deployment/tested-api', '.spec.template.spec.volumes[*].projected.sources[*].secret.name')
    return [atob(await read(`secret/${name}`, '.data.token')), atob(await read(`secret/${name}`, '.data.legacy'))]
  }
  writeFileSync(join(place.directory, 'token'), 'leaked')
  writeFileSync(join(place.directory, 'legacy'), 'needed')
  await place.ends(0, 'deploy')
  const second = { env: { VERSION: '2' }, secrets: { token: fromFile('token') } }
  place.write({ api: second })
  await place.ends(0, 'deploy')
  writeFileSync(join(place.directory, 'token'), 'new')
  place.write({ api: second, store: { storage: { size: '24Mi' } } })
  await place.ends(0, 'deploy')
  await place.ends(0, 'scale', 'api', '2')

  const store = await read('statefulset/tested-store', '.metadata.uid')
  const { stderr } = await place.ends(0, 'rollback')
  expect(stderr).toContain('`windlass scale api 1` undoes that')
  expect(await read('deployment/tested-api', '.spec.template.spec.containers[0].env[*].name')).not.toContain('VERSION')
  expect(await read('deployment/tested-api', '.spec.replicas')).toBe('2')
  expect(await secrets()).toEqual(['new', 'needed'])
  expect(await read('statefulset/tested-store', '.metadata.uid')).toBe(store)

  place.write({ api: { replicas: 2 }, store: { storage: { size: '24Mi' } } })
  expect((await place.ends(0, 'plan')).stdout).toMatch(/1 component changes.*api changes without restarting/s)

  await kubectl(place.namespace, 'scale', 'deployment/tested-api', '--replicas=1')
  await place.ends(0, 'rollback', '2')
  expect(await read('deployment/tested-api', '.spec.replicas')).toBe('1')
})

const template = `apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ .Release.Name }} }
spec:
  replicas: 1
  selector: { matchLabels: { app: {{ .Release.Name }} } }
  template:
    metadata: { labels: { app: {{ .Release.Name }} } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: app
          image: debian:bookworm-slim
          command: [sleep, infinity]
          env: [{ name: VERSION, value: {{ quote .Values.version }} }]
`

test('a chart among several is deployed and rolled back alone, also beside a cancelled deploy', async () => {
  const names = ['pay', 'shop']
  const chartOf = (name: string) => ({ kind: 'chart', chart: './chart', releaseName: name, values: { version: 1 } })
  await using place = await CommandPlace.make({
    stack: { components: Object.fromEntries(names.map((name) => [name, chartOf(name)])) },
    settings: { rules: { podSecurity: 'unchanged', defaultDeny: false, quota: false, limits: false } },
  })
  mkdirSync(join(place.directory, 'chart/templates'), { recursive: true })
  writeFileSync(join(place.directory, 'chart/Chart.yaml'), 'apiVersion: v2\nname: app\nversion: 1.0.0\n')
  writeFileSync(join(place.directory, 'chart/templates/app.yaml'), template)
  const write = (pay: number, shop: number) =>
    place.write({ pay: { values: { version: pay } }, shop: { values: { version: shop } } })
  const versions = () =>
    kubectl(place.namespace, 'get', 'deployments', ...names, '-o', 'jsonpath={.items[*]..env[0].value}')
  await place.ends(0, 'deploy')

  write(2, 1)
  const cancelled = place.start(['deploy', '--component', 'pay', '--observe', '600'])
  await expect.poll(versions).toBe('2 1')
  write(3, 2)
  const queued = place.start(['deploy', '--component', 'shop'])
  await queued.line(/waiting up to .* for windlass deploy by/)
  cancelled.signal('SIGKILL')
  expect(await queued.ended).toMatchObject({ exitCode: 0 })
  expect(await versions()).toBe('2 2')

  await place.ends(0, 'rollback', '--component', 'pay')
  expect(await versions()).toBe('1 2')
  write(1, 2)
  expect((await place.ends(0, 'plan')).stdout).toContain('Nothing to do')

  await kubectl(place.namespace, 'scale', 'deployment/shop', '--replicas=2')
  await place.ends(0, 'rollback', '--component', 'shop')
  expect(await versions()).toBe('1 1')
  expect(await kubectl(place.namespace, 'get', 'deployment/shop', '-o', 'jsonpath={.spec.replicas}')).toBe('2')

  // A deploy has ended the scaling by hand, so a rollback to the release that had kept it does not bring it back.
  write(1, 3)
  await place.ends(0, 'deploy', '--component', 'shop')
  await place.ends(0, 'rollback', '--component', 'shop')
  expect(await versions()).toBe('1 1')
  expect(await kubectl(place.namespace, 'get', 'deployment/shop', '-o', 'jsonpath={.spec.replicas}')).toBe('1')

  await kubectl(place.namespace, 'rollout', 'undo', 'deployment/shop')
  await kubectl(place.namespace, 'rollout', 'status', 'deployment/shop')
  write(4, 1)
  const { stderr } = await place.ends(0, 'deploy', '--component', 'pay')
  expect([await versions(), stderr]).toEqual(['4 3', expect.stringContaining('shop does not run as its release')])
})

test('a deploy that only repeats a password which kubectl has set does not fail', async () => {
  const app = (password: string) => ({ kind: 'chart', chart: './chart', values: { version: 1, password } })
  await using place = await CommandPlace.make({
    stack: { components: { app: app('first') } },
    settings: { rules: { podSecurity: 'unchanged', defaultDeny: false, quota: false, limits: false } },
  })
  const secret =
    'apiVersion: v1\nkind: Secret\nmetadata: { name: db }\ndata: { password: {{ b64enc .Values.password }} }\n'
  mkdirSync(join(place.directory, 'chart/templates'), { recursive: true })
  writeFileSync(join(place.directory, 'chart/Chart.yaml'), 'apiVersion: v2\nname: app\nversion: 1.0.0\n')
  writeFileSync(
    join(place.directory, 'chart/templates/app.yaml'),
    `${template}          envFrom: [{ secretRef: { name: db } }]\n---\n${secret}`,
  )
  await place.ends(0, 'deploy')
  await kubectl(
    place.namespace,
    'patch',
    'secret/db',
    '--patch',
    JSON.stringify({ stringData: { password: 'second' } }),
  )
  place.write({ app: app('second') })
  await place.ends(0, 'deploy')
  await place.ends(0, 'restart')
  place.write({ app: app('third') })
  expect((await place.ends(1, 'deploy', '--force-conflicts')).stdout).toContain('Secret db has changed since the start')
})
