import { digestOf } from '@windlass/target/canonical-json'
import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { differOnlyInPrograms } from './revision.ts'

function resourceWith(environment: Readonly<Record<string, string>>): Resource {
  const body = { kind: 'processes', environment }
  return { id: 'processes/node', component: 'node', phase: 'core', needs: [], body, digest: digestOf(body) }
}

test.each<[Record<string, string>, boolean]>([
  [{ WINDLASS_REVISION: 'program:geth@2' }, true],
  [{ WINDLASS_REVISION: 'password/FILE@2 program:geth@2' }, false],
  [{ WINDLASS_REVISION: 'program:geth@2', LEVEL: 'debug' }, false],
  [{}, false],
])('whether %j changes only an installed program is %s', (environment, expected) => {
  expect(differOnlyInPrograms(resourceWith({}), resourceWith(environment))).toBe(expected)
})
