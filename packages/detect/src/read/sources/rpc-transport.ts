import { retryAfterMs } from '@windlass/interfaces/retry-after'
import { untilAborted } from '../waiting/wait.ts'

interface RpcRequest {
  readonly id: number
  readonly method: string
  readonly params: readonly unknown[]
}

export interface RpcReply {
  /** The HTTP status; 200 over a WebSocket. */
  readonly status: number
  readonly json: unknown
  /** The delay from the header Retry-After. */
  readonly retryAfterMs?: number | undefined
}

/** A connection to a node for one request at a time. */
export interface RpcTransport {
  /** Whether the server accepts no batches. */
  readonly isSingle?: true
  /** Sends a call, or a batch of calls as a list. */
  ask(request: RpcRequest | readonly RpcRequest[], signal: AbortSignal): Promise<RpcReply>
  close(): void
}

/** Creates the transport for an address that starts with `http:`, `https:`, `ws:` or `wss:`. */
export function createTransport(address: string): RpcTransport {
  const url = new URL(address)
  const credentials = decodeURIComponent(`${url.username}:${url.password}`)
  // `fetch` rejects an address with credentials, with an error that contains them.
  url.username = ''
  url.password = ''
  const headers = credentials === ':' ? {} : { authorization: `Basic ${Buffer.from(credentials).toString('base64')}` }
  return url.protocol.startsWith('ws') ? webSocketTransport(url, headers) : httpTransport(url, headers)
}

/** Shorter parts of a path or query are words such as `mainnet`. */
const shortestKey = 12

/** Returns the parts of an address that may be a key. */
export function keysOf(address: string): string[] {
  const { username, password, pathname, searchParams } = new URL(address)
  const parts = [username, ...pathname.split('/'), ...searchParams.values()]
  return [decodeURIComponent(password), ...parts.filter(({ length }) => length >= shortestKey)]
}

type Headers = Readonly<Record<string, string>>

function httpTransport(url: URL, headers: Headers): RpcTransport {
  return {
    ask: (request, signal) =>
      fetchReply(url, {
        method: 'POST',
        headers: { 'content-type': 'application/json', ...headers },
        body: JSON.stringify(request),
        signal,
      }),
    close: () => {},
  }
}

/** Sends an HTTP request. The JSON of the reply is `undefined` if a gateway in front of the node sent something else. */
export async function fetchReply(url: URL, request: RequestInit): Promise<RpcReply> {
  const reply = await fetch(url, request)
  const json: unknown = await reply.json().catch((error: unknown) => {
    if (!(error instanceof SyntaxError)) throw error
  })
  return { status: reply.status, json, retryAfterMs: retryAfterMs(reply.headers.get('retry-after')) }
}

function webSocketTransport(url: URL, headers: Headers): RpcTransport {
  let latest: WebSocket | undefined
  return {
    async ask(request, signal) {
      const socket = latest?.readyState === WebSocket.OPEN ? latest : new WebSocket(url, { headers })
      latest = socket
      const answer = Promise.withResolvers<unknown>()
      const closed = () => new Error('the connection was closed')
      const send = () => socket.send(JSON.stringify(request))
      socket.onopen = send
      socket.onerror = (event) => answer.reject(event.error ?? closed())
      socket.onclose = () => answer.reject(closed())
      socket.onmessage = ({ data }) => {
        try {
          const json: unknown = JSON.parse(String(data))
          // A message with a method is the notification of a subscription.
          if (typeof json !== 'object' || json === null || !('method' in json)) answer.resolve(json)
        } catch (error) {
          answer.reject(error)
        }
      }
      if (socket.readyState === WebSocket.OPEN) send()
      try {
        return { status: 200, json: await untilAborted(answer.promise, signal) }
      } catch (error) {
        // A late response would be mistaken for that to the next request.
        socket.close()
        throw error
      }
    },
    close: () => latest?.close(),
  }
}
