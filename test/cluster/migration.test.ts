import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'

const resources = { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '1', memory: '256Mi' } }
const serve = 'http.createServer((_, reply) => reply.end()).listen(8080)'
const podOf = (script: string) => ({
  command: ['node', '-e', `process.on('SIGTERM', process.exit); ${script}`],
  preStopSeconds: 1,
  startupSeconds: 5,
})

test('neither its probe nor the time limit stops a database that migrates', { tags: 'rare' }, async () => {
  const program = { image: 'node:24-bookworm-slim', resources, ports: { http: 8080 }, pod: podOf(serve) }
  const db = { ...program, kind: 'database', replicas: 1, dataPath: '/data', storage: { size: '1Gi' } }
  await using place = await CommandPlace.make({ stack: { components: { db } } })
  await place.ends(0, 'deploy')
  // A second start fails, because the directory exists.
  const migrate = `fs.mkdirSync('/data/half'); console.log('converting'); process.once('SIGUSR2', () => ${serve}); setInterval(Date, 1000)`
  place.write({ db: { pod: podOf(migrate) } })
  expect((await place.ends(1, 'deploy', '--timeout', '40')).stdout).toMatch(/nothing was stopped.*converting/s)
  await place.ends(0, 'exec', 'db', '--', 'sh', '-c', 'kill -USR2 1')
  await place.ends(0, 'deploy')
})
