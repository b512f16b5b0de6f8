import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'

const resources = { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '1', memory: '256Mi' } }
const serve = "http.createServer((_, reply) => reply.end()).listen(8080); process.on('SIGTERM', process.exit)"
const pod = { command: ['node', '-e', serve], preStopSeconds: 1 }
const program = { image: 'node:24-bookworm-slim', resources, ports: { http: 8080 }, pod }

interface Status {
  readonly rows: readonly { readonly replica: string; readonly readiness: { readonly reason: string } }[]
}

test('a service and the middle replica of a database stay stopped over releases', { tags: 'rare' }, async () => {
  const api = { ...program, kind: 'service', replicas: 2 }
  const db = { ...program, kind: 'service', replicas: 3, storage: { size: '1Gi' } }
  await using place = await CommandPlace.make({ stack: { components: { api, db } } })
  const stopped = async () => {
    const { rows } = await place.json<Status>('status')
    return rows.flatMap(({ replica, readiness }) =>
      readiness.reason === 'StoppedByUser' ? replica.replace(/^\w+-/, '') : [],
    )
  }
  await place.ends(0, 'deploy')
  await place.ends(0, 'stop', 'api')
  await place.ends(0, 'stop', 'db-1')
  await place.ends(0, 'health')
  await place.ends(0, 'set', 'config', 'api', 'version=2')
  await place.ends(0, 'set', 'config', 'db', 'version=2')
  expect(await stopped()).toEqual(['api-0', 'api-1', 'db-1'])
  await place.ends(0, 'start', 'api')
  await place.ends(0, 'start', 'db')
  expect(await stopped()).toEqual([])
  await place.ends(0, 'health')
})
