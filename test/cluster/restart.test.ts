import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'

const image = 'node:24-bookworm-slim'
const resources = { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '1', memory: '256Mi' } }
const serve = "http.createServer((_, reply) => reply.end()).listen(8080); process.on('SIGTERM', process.exit)"

test('a restart runs a job again, and then replaces every pod of the service that needs it', {
  tags: 'rare',
}, async () => {
  const migrate = { kind: 'job', image, resources, before: ['api'], pod: { command: ['true'] } }
  const api = { kind: 'service', image, resources, replicas: 2, ports: { http: 8080 } }
  const components = { migrate, api: { ...api, pod: { command: ['node', '-e', serve] } } }
  await using place = await CommandPlace.make({ stack: { components } })
  await place.ends(0, 'deploy')
  const before = await place.names('/api/v1', 'pods')
  const { restarted } = await place.json<{ restarted: readonly string[] }>('restart')
  expect(restarted.map((name) => name.split('-')[1])).toEqual(['migrate', 'api', 'api'])
  await expect
    .poll(async () => (await place.names('/api/v1', 'pods')).filter((name) => before.includes(name)))
    .toEqual([])
  await place.ends(0, 'health')
})
