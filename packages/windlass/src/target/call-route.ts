import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { connect, type Socket } from 'node:net'
import type { SecureContext, TLSSocket } from 'node:tls'
import { describeError, systemCode } from '@windlass/errors/describe-error'
import { type RouteEndpoint, type RouteReply, type RouteRequest, servedName } from '@windlass/target/ingress-route'

/** A firewall may drop the packets for the address of a cluster, and no command should wait long for that. */
const connectMs = 2_000
const keptErrorLength = 1_000
const keptBodyLength = 4_000_000
/** A good response may be a large file or an endless stream, so only this much of it is read. */
const inspectedBody = { ms: 750, bytes: 1_000_000 }
/** Browsers accept far more than the 16 KiB of Node.js, and cookies or a security policy can need it. */
const maxHeaderBytes = 256 * 1_024
/** Servers end a handshake with these alerts if they have no certificate for a name. */
const lacksCertificate = /ALERT_INTERNAL_ERROR|UNRECOGNIZED_NAME/

let secureContext: SecureContext | undefined

/** Sends a request through a route, and follows no redirect. It connects to the address of the ingress, so it needs no DNS record for the host. */
export async function callRoute(
  route: RouteEndpoint,
  request: RouteRequest,
  { timeoutMs, signal: outer }: { readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<RouteReply> {
  if (route.address === undefined) return { kind: 'unreachable', detail: 'it has no address' }
  const signal = AbortSignal.any([outer, AbortSignal.timeout(timeoutMs)])
  // Each wait below rejects with the error of its socket.
  const plain = connect(route.address).on('error', () => undefined)
  let isConnected = false
  try {
    await once(plain, 'connect', {
      signal: route.isLocal ? signal : AbortSignal.any([signal, AbortSignal.timeout(connectMs)]),
    })
    isConnected = true
    const servername = servedName(route.host)
    const sent = { ...request, headers: { host: servername, 'user-agent': 'windlass', ...request.headers } }
    if (!route.isSecure) return await send(plain, sent, signal)
    const needsTrust = request.holdsSecret === true && !route.isLocal
    const secure = await shakeHands(plain, { servername, needsTrust }, signal)
    const fault = certificateFault(secure, servername)
    if (fault) return fault
    if (needsTrust && !secure.authorized)
      return { kind: 'untrusted', detail: `the certificate of ${route.host} is not trusted with a secret` }
    return await send(secure, sent, signal)
  } catch (error) {
    outer.throwIfAborted()
    if (isConnected && signal.aborted) return { kind: 'silent', detail: `no response within ${timeoutMs / 1_000} s` }
    const code = systemCode(error) ?? describeError(error).message
    if (lacksCertificate.test(code)) return { kind: 'no-certificate', detail: 'every handshake fails' }
    const { host, port } = route.address
    return { kind: 'unreachable', detail: `${code === 'ABORT_ERR' ? 'no connection' : code} at ${host}:${port}` }
  } finally {
    plain.destroy()
  }
}

/** Clients may trust a private authority that this machine does not know, so the handshake accepts any. */
async function shakeHands(
  socket: Socket,
  { servername, needsTrust }: { readonly servername: string; readonly needsTrust: boolean },
  signal: AbortSignal,
): Promise<TLSSocket> {
  const tls = process.getBuiltinModule('node:tls')
  secureContext ??= tls.createSecureContext({ ca: [] })
  const secure = tls.connect({
    socket,
    servername,
    secureContext: needsTrust ? undefined : secureContext,
    rejectUnauthorized: false,
  })
  await once(
    secure.on('error', () => undefined),
    'secureConnect',
    { signal },
  )
  return secure
}

function certificateFault(socket: TLSSocket, name: string): RouteReply | undefined {
  const certificate = socket.getPeerX509Certificate()
  if (certificate?.checkHost(name) === undefined)
    return { kind: 'no-certificate', detail: 'the ingress shows one for another name' }
  const { validToDate } = certificate
  if (validToDate.getTime() > Date.now()) return undefined
  return { kind: 'expired-certificate', detail: `it expired on ${validToDate.toISOString().slice(0, 10)}` }
}

async function send(socket: Socket, sent: RouteRequest, signal: AbortSignal): Promise<RouteReply> {
  // An `import` would also evaluate all of `fetch`.
  const { request } = process.getBuiltinModule('node:http')
  const { method, path, headers, needsBody } = sent
  const reply = await new Promise<IncomingMessage>((resolve, reject) => {
    request({ createConnection: () => socket, method, path, headers, maxHeaderSize: maxHeaderBytes, signal }, resolve)
      .on('upgrade', resolve)
      .on('error', reject)
      .end(sent.body)
  })
  const status = reply.statusCode ?? 0
  if (status === 101) return { kind: 'answer', status, body: '' }
  const { location, via } = reply.headers
  let body = ''
  if (redirectsToItself(reply, sent)) return { kind: 'answer', status, body, defect: 'a redirect to itself' }
  if (status < 400 && !needsBody) {
    const page: Buffer[] = []
    if (/^text\/html/i.test(reply.headers['content-type'] ?? '')) reply.on('data', (chunk: Buffer) => page.push(chunk))
    const defect = (await isTruncated(reply)) && !signal.aborted ? 'a truncated body' : undefined
    return { kind: 'answer', status, body: Buffer.concat(page).toString(), location, defect }
  }
  for await (const chunk of reply.setEncoding('utf8')) {
    body += chunk
    if (body.length >= (needsBody ? keptBodyLength : keptErrorLength)) break
  }
  return { kind: 'answer', status, body, location, via }
}

/** Whether a client would repeat the same request forever. After a POST or with a new cookie, its next request differs. */
function redirectsToItself({ statusCode = 0, headers, socket }: IncomingMessage, sent: RouteRequest): boolean {
  if (![301, 302, 303, 307, 308].includes(statusCode) || headers.location === undefined) return false
  if (sent.method !== 'GET' || headers['set-cookie']) return false
  const url = URL.parse(`${'encrypted' in socket ? 'https' : 'http'}://${sent.headers?.['host']}${sent.path}`)
  return url !== null && URL.parse(headers.location, url.href)?.href === url.href
}

/** Whether the connection closes before the body is complete. */
async function isTruncated(reply: IncomingMessage): Promise<boolean> {
  if (reply.headers['content-type']?.startsWith('text/event-stream')) return false
  const { promise, resolve } = Promise.withResolvers<boolean>()
  const timer = setTimeout(resolve, inspectedBody.ms, false)
  let bytes = 0
  reply.on('data', (chunk: Buffer) => {
    bytes += chunk.length
    if (bytes >= inspectedBody.bytes) resolve(false)
  })
  reply.on('close', () => resolve(!reply.complete))
  return promise.finally(() => clearTimeout(timer))
}
