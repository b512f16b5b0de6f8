import type { ClientResponse } from '@windlass/target/ingress-route'
import { expect, test } from 'vitest'
import { TrafficReader } from './release-source.ts'

const { signal } = new AbortController()
const at = (minute: number) => (1_000 + minute) * 60_000
const response = (minute: number, route: string, status: number) => ({
  atMs: at(minute),
  route,
  backend: 'api',
  status,
})

test('counts each response once, by route and minute, and forgets it after an hour', async () => {
  const log: ClientResponse[] = [
    response(-70, 'shop/', 200),
    response(0.1, 'shop/', 404),
    response(2.1, 'shop/api', 502),
  ]
  const reader = new TrafficReader({ routes: { clientResponses: async () => log } })
  await reader.read(at(2.5), signal)
  // The log is rotated, and has lost the minute that was counted already.
  log.splice(0, 2)
  log.push(response(2.9, 'shop/api', 200))
  expect(await reader.read(at(3.5), signal)).toEqual({
    timesMs: [0, 1, 2, 3].map(at),
    routes: [
      { name: 'shop/', requests: [1, 0, 0, 0], errors: [0, 0, 0, 0] },
      { name: 'shop/api', requests: [0, 0, 2, 0], errors: [0, 0, 1, 0] },
    ],
  })
  expect(await reader.read(at(62), signal)).toBeNull()
})

test('has nothing for a target without a log', async () => {
  expect(await new TrafficReader({}).read(at(0), signal)).toBeNull()
})
