import { type Stack, stackSchema } from '@windlass/stack/stack'
import { digestOf } from '@windlass/target/canonical-json'
import { type Resource, storedValuesAnnotation } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { keptInUndo } from './edited-secrets.ts'
import { withPresentSecrets } from './kept-secrets.ts'

function resourceOf(kind: string, name: string, fields: { annotations?: object; spec?: object }): Resource {
  const body = {
    apiVersion: 'v1',
    kind,
    metadata: { name, annotations: fields.annotations ?? {} },
    spec: fields.spec ?? {},
  }
  return { id: `v1/${kind}/${name}`, component: 'app', phase: 'core', needs: [], body, digest: digestOf([body]) }
}

function chartOf(resources: readonly Resource[]): Stack {
  const shop = { kind: 'chart', chart: './shop', objects: resources.map(({ body }) => body) }
  return stackSchema.parse({ name: 'shop', environment: 'test', target: 'local', preflight: {}, components: { shop } })
}

function keep(resources: Resource[], applied: Resource[], stores: Record<string, object> = {}) {
  const storedValues = {
    filled: async <Body>(body: Body) => ({
      ...body,
      data: stores[Object(body).metadata.annotations[storedValuesAnnotation]],
    }),
    setByOthers: async () => ({}),
    async nameOf(_: string, data: object) {
      stores['merged'] = data
      return 'merged'
    },
  }
  const release = { rendered: { resources, workloads: [] }, description: chartOf(resources) }
  return withPresentSecrets(release, { applied, storedValues, signal: new AbortController().signal })
}

const adopted = (store: string) => resourceOf('Secret', 'logins', { annotations: { [storedValuesAnnotation]: store } })

test('an adopted Secret keeps its present values, and gets removed keys back', async () => {
  const stores = { first: { password: 'old', removed: 'x' }, second: { password: 'new' } }
  const { rendered, description } = await keep([adopted('first')], [adopted('second')], stores)
  expect(stores).toMatchObject({ merged: { password: 'new', removed: 'x' } })
  const { body } = adopted('merged')
  expect(rendered.resources).toMatchObject([{ body, digest: digestOf(body) }])
  expect(description?.components).toMatchObject({ shop: { objects: [body] } })
})

test('the undo of a rollback gets the running Secret with the value that kubectl has set, under its digest', async () => {
  const running = adopted('second')
  const stored: object[] = []
  const storedValues = {
    filled: async <Body>(body: Body) => ({ ...body, data: { password: 'old', user: 'app' } }),
    setByOthers: async () => ({ password: 'rotated' }),
    async nameOf(_: string, data: object) {
      stored.push(data)
      return 'merged'
    },
  }
  const release = { rendered: { resources: [running], workloads: [] }, description: undefined }
  const kept = await keptInUndo(release, { applied: [], storedValues, signal: new AbortController().signal })
  expect(kept).toMatchObject([{ body: adopted('merged').body, digest: running.digest }])
  expect(stored).toEqual([{ password: 'rotated', user: 'app' }])
})
