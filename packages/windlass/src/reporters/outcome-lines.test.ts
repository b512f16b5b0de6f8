import { failed } from '@windlass/rollout/verdict-schema'
import { expect, test } from 'vitest'
import { servingLine } from './outcome-lines.ts'

const serving = ['auth', 'db', 'gateway', 'payments'].map((component) => ({ component, replicas: 1 }))
const verdict = { ...failed, serving, cause: { kind: 'gate-failed', component: 'gateway', what: '' } }

test.each([
  [['auth'], 'auth, gateway, 2 unchanged components'],
  [['auth', 'payments'], 'auth, db, gateway, payments'],
  [undefined, 'auth, db, gateway, payments'],
])('after a change of %j, the line about what serves names %s', (changed, names) => {
  expect(servingLine(verdict, changed)).toBe(`Serving now: ${names}.`)
})
