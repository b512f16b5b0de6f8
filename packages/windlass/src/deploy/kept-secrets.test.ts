import { digestOf } from '@windlass/target/canonical-json'
import { type Resource, secretSourcesAnnotation, storedValuesAnnotation } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { withPresentSecrets } from './kept-secrets.ts'

function resourceOf(kind: string, name: string, fields: { annotations?: object; spec?: object }): Resource {
  const body = { kind, metadata: { name, annotations: fields.annotations ?? {} }, spec: fields.spec ?? {} }
  return { id: `v1/${kind}/${name}`, component: 'app', phase: 'core', needs: [], body, digest: digestOf([body]) }
}

function keep(resources: Resource[], applied: Resource[], stores: Record<string, object> = {}) {
  const storedValues = {
    filled: async <Body>(body: Body) => ({
      ...body,
      data: stores[Object(body).metadata.annotations[storedValuesAnnotation]],
    }),
    async nameOf(_: string, data: object) {
      stores['merged'] = data
      return 'merged'
    },
  }
  const release = { rendered: { resources, workloads: [] }, description: resources.map(({ body }) => body) }
  return withPresentSecrets(release, { applied, storedValues, signal: new AbortController().signal })
}

const adopted = (store: string) => resourceOf('Secret', 'logins', { annotations: { [storedValuesAnnotation]: store } })

function own(hash: string, key: string, image = 'api:1'): Resource[] {
  const annotations = { [secretSourcesAnnotation]: JSON.stringify({ [key]: 'env KEY' }) }
  return [
    resourceOf('Secret', `api-${hash}`, { annotations }),
    resourceOf('Pod', 'api', { spec: { image, secretName: `api-${hash}` } }),
  ]
}

test('an adopted Secret keeps its present values, and gets removed keys back', async () => {
  const stores = { first: { password: 'old', removed: 'x' }, second: { password: 'new' } }
  const { rendered, description } = await keep([adopted('first')], [adopted('second')], stores)
  expect(stores).toMatchObject({ merged: { password: 'new', removed: 'x' } })
  const { body } = adopted('merged')
  expect(rendered.resources).toMatchObject([{ body, digest: digestOf(body) }])
  expect(description).toEqual([body])
})

test('an own component returns to its image with the present Secret, and stays if only that differed', async () => {
  const [old, rotated] = [own('aaaaaaaaaa', 'key'), own('bbbbbbbbbb', 'key')]
  expect((await keep(old, rotated)).rendered.resources).toEqual(rotated)
  const { rendered } = await keep(old, own('bbbbbbbbbb', 'key', 'api:2'))
  expect(rendered.resources[1]?.body).toEqual(rotated[1]?.body)
  await expect(keep(old, own('bbbbbbbbbb', 'other'))).rejects.toThrow('it lacks key')
})
