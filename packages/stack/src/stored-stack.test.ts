import { expect, test } from 'vitest'
import { storedStack } from './stored-stack.ts'

test('an older component gets its defaults, and an unknown setting hides nothing', () => {
  const newer = { kind: 'service', image: 'api:2', signs: true, fromTheFuture: 1 }
  const { components } = storedStack({ components: { older: { kind: 'service', image: 'api:1' }, newer } })
  expect(components).toMatchObject({ older: { needs: [], replicas: 1 }, newer })
  expect(storedStack(null).components).toEqual({})
})
