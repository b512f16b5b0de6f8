import { expect, test } from 'vitest'
import { impliedEnvironment, omittedComponents } from './environments.ts'

const here = { target: 'local' }
const cluster = { target: { kubernetes: { context: 'c', namespace: 'shop' } } }

test.each([
  [{ production: cluster, laptop: here }, 'laptop'],
  [{ laptop: here, local: cluster }, 'local'],
  [{ laptop: here, server: here }, 'local'],
  [{ production: cluster }, 'local'],
])('only a single environment on this machine stands in for local: %j', (environments, expected) => {
  expect(impliedEnvironment({ environments })).toBe(expected)
})

test('a component that no environment runs does not count as omitted', () => {
  const components = { api: { kind: 'service' }, cache: { kind: 'cache' }, old: { kind: 'service', enabled: false } }
  const laptop = { ...here, overrides: { kinds: { cache: { enabled: false } } } }
  expect(omittedComponents({ components, environments: { cluster, laptop } }, 'laptop')).toEqual(['cache'])
})
