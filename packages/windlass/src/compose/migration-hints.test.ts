import type { Stack } from '@windlass/stack/stack'
import { expect, test } from 'vitest'
import { composeMigrationHints } from './migration-hints.ts'

const containers = [
  { service: 'db-init', kind: 'job', image: 'docker.io/library/postgres:15', needs: [] },
  { service: 'db', kind: 'service', image: 'docker.io/library/postgres:15', needs: ['db-init'] },
  { service: 'web', kind: 'service', image: 'shop:1', needs: ['db'] },
  { service: 'seed', kind: 'job', image: 'shop:1', needs: ['db'] },
  { service: 'proxy', kind: 'service', image: 'caddy:2', needs: ['web'] },
]

test.each([
  [undefined, [expect.stringContaining('If web migrates a database')]],
  [{ web: false }, []],
  [true, []],
])('with `migrates: %j`, the setting is suggested only for undecided clients of a database', (migrates, hints) => {
  const stack = { components: { shop: { kind: 'compose', containers, migrates } } } as unknown as Stack
  expect(composeMigrationHints(stack)).toEqual(hints)
})
