import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'

export interface FaultyLink extends Disposable {
  readonly port: number
  /** Returns how many connections clients have opened so far. */
  connections(): number
  /** Drops all further data of the open connections, and closes none of them. New connections work. */
  silence(): void
}

/** Forwards a new port on loopback to another one, at a limited speed if one is given. */
export async function faultyLink(
  port: number,
  { bytesPerSecond }: { readonly bytesPerSecond?: number } = {},
): Promise<FaultyLink> {
  const sockets: Socket[] = []
  let silent = new Set<Socket>()

  async function forward(from: Socket, to: Socket): Promise<void> {
    try {
      for await (const chunk of from) {
        if (bytesPerSecond !== undefined) await delay((1_000 * chunk.length) / bytesPerSecond)
        if (!silent.has(from)) to.write(chunk)
      }
    } catch {
      // A reset ends the connection like any other close.
    }
    if (!silent.has(from)) to.end()
  }

  const server = createServer((client) => {
    const upstream = connect(port, '127.0.0.1')
    sockets.push(client, upstream)
    void forward(client, upstream)
    void forward(upstream, client)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    connections: () => sockets.length / 2,
    silence() {
      silent = new Set(sockets)
    },
    [Symbol.dispose]() {
      for (const socket of sockets) socket.destroy()
      server.close()
    },
  }
}
