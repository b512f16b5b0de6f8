import { once } from 'node:events'
import { mkdtempDisposable, readFile } from 'node:fs/promises'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createServer } from 'node:tls'
import { expect, test, vi } from 'vitest'
import { hasOpenssl, writeAuthority } from '../../packages/cluster/testing/certificates.ts'
import type { Watching } from '../../packages/rollout/src/tasks/watcher-task.ts'
import { certificateAges } from '../../packages/windlass/src/watcher/expiry-tasks.ts'

test('the watcher warns of an expiring certificate whose host has no DNS record', async ({ skip, signal }) => {
  if (!hasOpenssl) skip('openssl is not installed')
  const host = 'shop.invalid'
  await using directory = await mkdtempDisposable(join(tmpdir(), 'windlass-expiry-'))
  const { certificate, key } = await writeAuthority(directory.path, host)
  const files = { cert: await readFile(certificate), key: await readFile(key) }
  await using server = createServer(files, (socket) => socket.destroy()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
  const setFound = vi.fn()
  const watching = {
    config: { certificates: [{ component: 'entry', host, port: 443 }] },
    target: {
      routes: {
        ingressRoutes: async () => [{ host, isSecure: true, address }],
      },
      observe: async () => ({ resources: [] }),
    },
    watch: { setFound },
    words: { windlass: String },
    // The certificate lasts for 48 hours.
    clock: { nowMs: () => Date.now() + 44 * 3_600_000 },
  }
  await certificateAges(watching as unknown as Watching).run(signal)
  expect(setFound.mock.lastCall).toMatchObject(['certificates', [{ facts: expect.stringContaining('expires on') }], []])
})
