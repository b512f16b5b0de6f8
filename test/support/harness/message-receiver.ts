import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

interface ReceivedMessage {
  readonly id: string
  readonly type: string
  readonly severity: string
  readonly title: string
  readonly text: string
}

/** A webhook for a watcher, which also counts its heartbeats. */
export async function messageReceiver(host = '127.0.0.1', wantedPort = 0) {
  const messages: ReceivedMessage[] = []
  const state = { heartbeats: 0, isDown: false }
  const server = createServer(async (request, reply) => {
    const body = await text(request)
    if (request.method === 'GET') state.heartbeats++
    else if (!state.isDown) messages.push(JSON.parse(body))
    reply.writeHead(state.isDown ? 503 : 200).end()
  }).listen(wantedPort, host)
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return {
    port,
    url: `http://${host}:${port}/hook`,
    messages,
    state,
    /** The messages about problems and their ends. */
    incidents: () => messages.filter(({ type }) => ['problem', 'worse', 'over'].includes(type)),
    [Symbol.dispose]() {
      server.close()
      server.closeAllConnections()
    },
  }
}
