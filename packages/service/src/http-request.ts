import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { systemCode } from '@windlass/errors/describe-error'

interface HttpRequest {
  readonly method: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | null
  readonly signal: AbortSignal
}

/** Sends a request that changes nothing. It takes a fraction of the CPU time of `fetch`, to which it leaves only redirects. */
export async function httpRequest(
  url: URL,
  options: HttpRequest,
): Promise<{ readonly status: number; readonly body: string }> {
  const { method, headers, body, signal } = options
  // An import of `node:http` would load all of `fetch`, and most callers need no TLS.
  const { request: send } = process.getBuiltinModule(url.protocol === 'https:' ? 'node:https' : 'node:http')
  const request = send(url, { method, headers: { 'user-agent': 'windlass', accept: '*/*', ...headers }, signal })
  // An error after the response has begun is thrown while its body is read.
  request.on('error', () => undefined)
  try {
    const [reply] = (await once(request.end(body), 'response')) as [IncomingMessage]
    let text = ''
    await once(
      reply.setEncoding('utf8').on('data', (part: string) => (text += part)),
      'end',
    )
    if (reply.headers.location === undefined) return { status: reply.statusCode ?? 0, body: text }
  } catch (error) {
    // A server may close a kept connection just as it is used again.
    if (request.reusedSocket && systemCode(error) === 'ECONNRESET' && !signal.aborted) return httpRequest(url, options)
    throw error
  }
  const redirected = await fetch(url, options)
  return { status: redirected.status, body: await redirected.text() }
}
