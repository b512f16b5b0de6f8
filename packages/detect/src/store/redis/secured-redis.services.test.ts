import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePort } from '@windlass/interfaces/testing/free-ports'
import { expect, test, vi } from 'vitest'
import { anomaly } from '../../../testing/anomaly.ts'
import { createCertificate } from '../../../testing/certificate.ts'
import { openRedis } from '../../../testing/open-redis.ts'
import { noRedisServer } from '../../../testing/redis-group.ts'
import { startServer } from '../../../testing/started-server.ts'
import { temporaryDirectory } from '../../../testing/temporary-directory.ts'
import { RedisAnomalies } from './redis-anomalies.ts'
import { RedisConnection } from './redis-connection.ts'

test('stores anomalies over TLS with few permissions, and rejects an untrusted certificate', async ({ skip }) => {
  skip(noRedisServer !== undefined, noRedisServer)
  await using directory = await temporaryDirectory()
  const certificate = await createCertificate(directory.path)
  const port = await freePort()
  const settings = [
    'port 0',
    `tls-port ${port}`,
    'bind 127.0.0.1',
    'save ""',
    `dir ${directory.path}`,
    `tls-cert-file ${certificate.certificateFile}`,
    `tls-key-file ${certificate.keyFile}`,
    `tls-ca-cert-file ${certificate.certificateFile}`,
    'user default off',
    'user detector on >secret ~windlass:* +@read +@write +@scripting +@connection -@dangerous +info',
  ]
  const file = join(directory.path, 'redis.conf')
  await writeFile(file, settings.join('\n'))
  const ready = /Ready to accept connections/
  await using _ = await startServer({ command: 'redis-server', arguments: [file], ready })

  const passwordFile = join(directory.path, 'password')
  await writeFile(passwordFile, 'secret')
  const common = { url: `rediss://localhost:${port}`, username: 'detector', passwordFile, keyPrefix: 'windlass:' }
  const tls = { ...certificate, caFile: certificate.certificateFile }
  await using connection = await openRedis({ ...common, tls })
  const anomalies = new RedisAnomalies({ connection, maxSize: 10, ttlMs: 1000, now: () => 0, onEvicted: () => {} })
  await anomalies.add([anomaly(1, 1)])
  expect(await anomalies.list({ limit: 10, skip: 0 })).toEqual({ total: 1, anomalies: [anomaly(1, 1)] })
  await expect(connection.run('answer', (redis) => redis.flushall())).rejects.toMatchObject({
    message: expect.stringContaining('NOPERM'),
  })

  const onAway = vi.fn()
  const config = { ...common, tls: { ...certificate } }
  const onRecovery = () => {}
  await using stranger = await RedisConnection.open({ config, name: 'test', now: Date.now, onAway, onRecovery })
  await vi.waitFor(() => expect(onAway).toHaveBeenCalled(), { timeout: 30_000 })
  expect(stranger.state).toMatchObject({ phase: 'away', lastError: { message: expect.stringMatching(/self.signed/) } })
})
