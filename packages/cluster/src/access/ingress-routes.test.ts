import { expect, test } from 'vitest'
import { resemblesOwnError } from './ingress-routes.ts'

test.each([
  [503, '', true],
  [500, '', true],
  [404, '', true],
  [401, '401 Unauthorized\n', true],
  [204, '', false],
  [401, '{"error":"no token"}', false],
  [503, 'in maintenance', false],
])('status %i with the body %j may come from the entry: %s', (status, body, isOwn) => {
  expect(resemblesOwnError({ status, body })).toBe(isOwn)
})
