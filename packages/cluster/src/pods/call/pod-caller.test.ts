import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test, vi } from 'vitest'
import { never, opened } from '../../../testing/api-server.ts'
import { PodCaller } from './pod-caller.ts'

test('a call ends when aborted, even while the API server tries to reach a lost machine', async () => {
  await using api = await opened([never])
  const scope = { connection: api.connection, namespace: 'one', stack: 'tested' }
  using caller = new PodCaller(scope)
  const patience = new AbortController()
  const request = { method: 'GET', path: '/' } as const
  const call = caller.callPod({ name: 'node-0', uid: 'uid', port: 8080, request, signal: patience.signal })
  await vi.waitFor(() => expect(api.server.received).toHaveLength(1))
  const reason = new Error('waited for long enough')
  patience.abort(reason)
  await expect(call).rejects.toBe(reason)
})

test('a call returns the status of an accepted WebSocket handshake, and closes its connection', async ({ signal }) => {
  await using api = await opened([])
  await using server = createServer().on('upgrade', (_, socket) => {
    socket.on('end', () => socket.end()).resume()
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { address: ip, port } = server.address() as AddressInfo
  using caller = new PodCaller({ connection: api.connection, namespace: 'one', stack: 'tested', isWatcher: true })
  const request = { method: 'GET', path: '/', headers: { connection: 'Upgrade', upgrade: 'websocket' } } as const
  expect(await caller.callPod({ name: 'node-0', uid: 'uid', ip, port, request, signal })).toMatchObject({ status: 101 })
})
