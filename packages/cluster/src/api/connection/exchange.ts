import { addAbortListener } from 'node:events'
import type { Agent as HttpAgent, IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { text } from 'node:stream/consumers'
import { mayFail } from '@windlass/errors/may-fail'
import { LineBuffer } from '@windlass/interfaces/line-buffer'
import type { Credentials } from './credentials.ts'

/** Node's HTTP client. An `import` would also evaluate all of `fetch`: a tenth of a second of CPU time per command. */
export const { Agent, request } = process.getBuiltinModule('node:http')
export type Agent = HttpAgent

/** Fencing: a condition that must hold whenever a request is sent. */
export interface Permit {
  holds(): boolean
  /** Makes the condition hold again, or throws the reason why it cannot. */
  renew(): Promise<void>
}

export interface Exchange {
  readonly method: string
  readonly url: URL
  readonly headers: Readonly<Record<string, string>>
  readonly body?: string | undefined
  readonly credentials: Credentials
  readonly permit?: Permit | undefined
  readonly signal: AbortSignal
}

/** The request was fenced: it was not sent, because its permit no longer held. */
export class Fenced extends Error {}

/** Sends a request; resolves when the headers of the reply have arrived. Throws {@link Fenced}. */
export function exchangeOver(agent: Agent, exchange: Exchange): Promise<IncomingMessage> {
  const { method, url, headers, body, credentials, permit, signal } = exchange
  const length = body === undefined ? {} : { 'content-length': String(Buffer.byteLength(body)) }
  return new Promise((resolve, reject) => {
    const sent = (url.protocol === 'https:' ? httpsRequest : request)(
      url,
      { ...credentials.tls, method, agent, signal, headers: { ...headers, ...length, ...credentials.headers } },
      resolve,
    )
    sent.once('error', reject)
    // Some proxies refuse to connect: their reply must not be taken for the API server's.
    sent.once('proxyConnect', ({ statusCode = 200 }: { readonly statusCode?: number }) => {
      if (statusCode !== 200) sent.destroy(new Error(`it answers ${statusCode}`))
    })
    // Check right before the write: the process may have been suspended, or have waited for a socket, until now.
    sent.once('socket', () => {
      if (permit?.holds() === false) sent.destroy(new Fenced())
    })
    sent.end(body)
  })
}

/** Splits a stream of text into lines, including a last line without a line break. */
export async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  const lines = new LineBuffer()
  for await (const chunk of chunks) yield* lines.push(decoder.decode(chunk, { stream: true }))
  if (lines.unfinished !== '') yield lines.unfinished
}

/** Reads the whole body of a reply: parsed JSON if the server declares it as such, otherwise text. */
export async function readBody(reply: IncomingMessage): Promise<unknown> {
  const body = await text(reply)
  return reply.headers['content-type']?.startsWith('application/json') ? JSON.parse(body) : body
}

/** Texts of `Warning` headers of the form `299 - "text"`. */
export function warningsIn(reply: IncomingMessage): readonly string[] {
  const fields = String(reply.headers.warning ?? '').matchAll(/\b299 \S+ ("(?:[^"\\]|\\.)*")/g)
  return [...fields].map(([, quoted = '""']) => quoted.slice(1, -1).replaceAll(/\\(.)/g, '$1'))
}

/** Time of the reply by the server's clock, in milliseconds since the epoch; `NaN` if the reply has no date. */
export function dateIn(reply: IncomingMessage): number {
  return Date.parse(reply.headers.date ?? '')
}

/** Awaits shared work until this caller aborts; the work itself continues. */
export async function orAborted<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> {
  // If this caller has aborted, it no longer handles a failure of the work; callers that still wait receive it.
  work.catch(mayFail())
  signal.throwIfAborted()
  const { promise: aborted, reject } = Promise.withResolvers<never>()
  using _ = addAbortListener(signal, () => reject(signal.reason))
  return await Promise.race([work, aborted])
}
