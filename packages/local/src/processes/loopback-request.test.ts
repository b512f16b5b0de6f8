import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { loopbackRequest } from './loopback-request.ts'

test('repeatable requests share a connection, and get another if it was closed meanwhile', async ({ signal }) => {
  await using server = createServer(({ socket }, response) => response.end(String(socket.remotePort)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const ask = async (isRepeatable: boolean) =>
    (await loopbackRequest({ port, method: 'GET', path: '/', isRepeatable, signal })).body
  const first = await ask(true)
  expect(await ask(true)).toBe(first)
  expect(await ask(false)).not.toBe(first)
  server.closeAllConnections()
  expect(await ask(true)).not.toBe(first)
})
