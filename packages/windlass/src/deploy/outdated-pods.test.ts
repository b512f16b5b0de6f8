import { renderStack } from '@windlass/render/render-stack'
import { loadStack } from '@windlass/stack/load-stack'
import { invalidStack } from '@windlass/stack/problem'
import { electsMasterAnnotation, followsPasswordAnnotation } from '@windlass/target/pod-traits'
import { expect, test } from 'vitest'
import { outdatedCaches } from './outdated-pods.ts'

const text = `name: shop
components:
  plain: { kind: cache }
  protected: { kind: cache, password: { from: existing, name: cache, key: password } }
  replicated: { kind: cache, replicas: 3 }
environments:
  test: { target: { kubernetes: { context: test, namespace: shop } } }
`

test('only earlier caches with replicas or a password that can rotate are outdated', async () => {
  const loaded = await loadStack({ path: 'windlass.yaml', readFile: async () => text, environment: 'test' })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  const rendered = await renderStack(loaded.stack)
  expect(outdatedCaches({ description: loaded.stack, rendered })).toEqual([])
  const outdatedWithout = (...annotations: string[]) => {
    const earlier = JSON.stringify(rendered, (key, value) => (annotations.includes(key) ? undefined : value))
    return outdatedCaches({ description: loaded.stack, rendered: JSON.parse(earlier) }).map(({ name }) => name)
  }
  expect(outdatedWithout(electsMasterAnnotation)).toEqual(['replicated'])
  expect(outdatedWithout(electsMasterAnnotation, followsPasswordAnnotation)).toEqual(['protected', 'replicated'])
})
