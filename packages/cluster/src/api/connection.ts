import type { IncomingMessage } from 'node:http'
import { isDeepStrictEqual } from 'node:util'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { retryAfterMs } from '@windlass/interfaces/retry-after'
import { agentsFor } from './connection/agents.ts'
import { type Credentials, credentialSource } from './connection/credentials.ts'
import {
  type Agent,
  dateIn,
  type Exchange,
  exchangeOver,
  Fenced,
  orAborted,
  type Permit,
  readBody,
  warningsIn,
} from './connection/exchange.ts'
import { readKubeContext } from './connection/kubeconfig.ts'
import { apiStatus, isUntrusted, notApiServer, refusal, unreachable } from './connection/refusal.ts'
import { isQuotaConflict, isTransient, persist, TransientFailure } from './connection/retry.ts'

export interface ConnectionOptions {
  /** Kubeconfig files; for each entry, the first file that defines it wins. */
  readonly kubeconfigs: readonly string[]
  readonly context: string
  /** Process environment: passed to login plugins, and may name a proxy. */
  readonly environment: NodeJS.ProcessEnv
  /** How long to retry a request while the server is unreachable or cannot answer. */
  readonly patienceMs?: number
  /** The same for a server that has never answered: its address may be wrong. */
  readonly firstPatienceMs?: number
  /** Time limit for one attempt without a reply; longer than an admission webhook may take. */
  readonly attemptMs?: number
}

export interface ApiRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  /** `/api/v1/namespaces/default/pods` */
  readonly path: string
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>
  readonly body?: { readonly type: string; readonly content: unknown }
  readonly accept?: string
  /** Status codes from 400 to return instead of throwing, for example 404 if the object may not exist. */
  readonly answers?: readonly number[]
  /** Whether the request is idempotent. Default: true for all methods except POST. */
  readonly repeatable?: boolean
  /** Fencing: a condition that must hold whenever the request is sent, retries included. */
  readonly permit?: Permit
  readonly signal: AbortSignal
}

interface StreamRequest extends ApiRequest {
  /** Silence after which the connection counts as dead. */
  readonly silenceMs?: number
}

export interface ApiReply {
  readonly status: number
  readonly body: unknown
  /** Warnings that the server returned for an accepted request. */
  readonly warnings: readonly string[]
  /** Server time of the reply, truncated to seconds; for comparison with timestamps that the server wrote. */
  readonly serverTimeMs: number
}

/** Address, credentials and agent for other kinds of connection, such as a WebSocket. */
interface Endpoint extends Credentials {
  readonly server: URL
  /** Undefined if no proxy is used. */
  readonly agent?: Agent | undefined
}

/**
 * A connection to one API server. All requests of Windlass share its few kept-alive sockets.
 *
 * Transient failures (the server is unreachable, busy or failing) are retried with back-off if that is safe. Everything
 * else is thrown as a `CLUSTER_…` error, and an abort as the reason of its signal.
 */
export interface Connection extends Disposable {
  readonly context: string
  /** `https://10.0.0.1:6443` */
  readonly server: string
  /** Requests sent since it was opened, retries included. */
  readonly requests: number
  /** Aborts when the connection is closed; for work that several callers share. */
  readonly closed: AbortSignal
  /** Milliseconds since the epoch by the server's clock, as derived from its replies. */
  now(): number
  request(request: ApiRequest): Promise<ApiReply>
  /** An open-ended reply, such as a watch or a followed log; throws if the connection breaks. */
  stream(request: StreamRequest): Promise<AsyncIterable<Uint8Array>>
  endpoint(): Promise<Endpoint>
}

/** An admission webhook has at most 30 seconds to answer; then the API server replies without it. */
const defaultAttemptMs = 35_000
const userAgent = 'windlass'

/**
 * Connects to the cluster of a kubeconfig context; sends nothing yet. Throws `CLUSTER_CONTEXT_UNKNOWN`,
 * `CLUSTER_KUBECONFIG_INVALID` and `CLUSTER_CREDENTIALS`.
 */
export async function openConnection(options: ConnectionOptions): Promise<Connection> {
  const { kubeconfigs, context, environment, patienceMs = 60_000, firstPatienceMs = 5_000 } = options
  const { attemptMs = defaultAttemptMs } = options
  const readKube = () => readKubeContext(kubeconfigs, context, environment)
  const kube = await readKube()
  const closing = new AbortController()
  let credentials = await credentialSource(kube, environment, closing.signal)
  const agents = await agentsFor(kube, environment)
  /** By how much the server's clock is ahead, for comparison with timestamps that the server wrote. */
  let aheadMs = 0
  let answered = false
  let requests = 0

  const attempt = async (
    request: ApiRequest,
    { agent, signal, answerMs }: { readonly agent: Agent; readonly signal: AbortSignal; readonly answerMs?: number },
  ): Promise<IncomingMessage> => {
    const { method, body, accept = 'application/json', permit } = request
    const send = async (shown: Credentials) => {
      requests++
      const reply = await openPermitted(agent, {
        method,
        url: urlOf(kube.server, request),
        headers: omitEmpty({ accept, 'user-agent': userAgent, 'content-type': body?.type }),
        body: body ? (typeof body.content === 'string' ? body.content : JSON.stringify(body.content)) : undefined,
        credentials: shown,
        permit,
        signal: answerMs === undefined ? signal : AbortSignal.any([signal, AbortSignal.timeout(answerMs)]),
      })
      answered = true
      // `NaN` if the reply has no date. The header has whole seconds.
      const differenceMs = dateIn(reply) + 500 - Date.now()
      if (!Number.isNaN(differenceMs)) aheadMs = Math.abs(differenceMs) < unnoticedMs ? 0 : differenceMs
      return reply
    }
    // A login has no time limit, since the user may have to respond to a prompt.
    const present = await orAborted(credentials(), signal)
    const reply = await send(present)
    if (reply.statusCode !== 401) return reply
    const renewed = await orAborted(credentials(present), signal)
    if (isDeepStrictEqual(renewed, present)) return reply
    reply.resume()
    return send(renewed)
  }

  const describe = (cause: unknown) =>
    unreachable({ server: kube.cluster.server, proxy: agents.proxy, attemptMs, cause })

  const until = <Result>(
    request: ApiRequest,
    once: (signal: AbortSignal) => Promise<Result | TransientFailure>,
  ): Promise<Result> => {
    const signal = AbortSignal.any([request.signal, closing.signal])
    return persist({
      attempt: () =>
        once(signal).catch(async (error: unknown) => {
          if (!answered || !isUntrusted(error)) throw error
          // The authority of a cluster that has answered was replaced: the kubeconfig has the new one now or soon.
          try {
            credentials = await credentialSource(await readKube(), environment, closing.signal)
          } catch (unread) {
            // Programs that replace a kubeconfig empty it first.
            if (isCodedError(unread)) return new TransientFailure(unread)
            throw unread
          }
          return new TransientFailure(describe(error))
        }),
      repeatable: isRepeatable(request),
      patienceMs: () => (answered ? patienceMs : firstPatienceMs),
      describe,
      signal,
    })
  }

  /** Returns a transient failure; throws any other refusal. */
  const transientReply = (request: ApiRequest, reply: IncomingMessage, body: unknown): TransientFailure => {
    const status = reply.statusCode ?? 0
    const { details } = apiStatus(body)
    const { missingUser } = kube
    const error = refusal({ status, body, what: `${request.method} ${request.path}`, missingUser })
    if (!isQuotaConflict(status, details) && !isTransient(status, error.message, isRepeatable(request))) throw error
    return new TransientFailure(error, retryAfterMs(reply.headers['retry-after'] ?? details.retryAfterSeconds))
  }

  return {
    context,
    server: kube.cluster.server,
    closed: closing.signal,
    now: () => Date.now() + aheadMs,
    get requests() {
      return requests
    },
    request: (request) =>
      until(request, async (signal) => {
        const reply = await attempt(request, { agent: agents.short, signal, answerMs: attemptMs })
        const status = reply.statusCode ?? 0
        const body = await readBody(reply)
        const isAnswer = () => request.answers?.includes(status) && !isQuotaConflict(status, apiStatus(body).details)
        if (status >= 400 && !isAnswer()) return transientReply(request, reply, body)
        if (isForeign(request, status, body)) throw notApiServer(kube.cluster.server, reply, body)
        return { status, body, warnings: warningsIn(reply), serverTimeMs: dateIn(reply) }
      }),
    stream: (request) =>
      until(request, async (signal) => {
        const reply = await attempt(request, { agent: agents.long, signal })
        if ((reply.statusCode ?? 0) >= 400) return transientReply(request, reply, await readBody(reply))
        return chunks(reply, signal, request.silenceMs)
      }),
    endpoint: async () => ({
      server: kube.server,
      ...(await credentials()),
      agent: agents.proxy ? agents.long : undefined,
    }),
    [Symbol.dispose]() {
      closing.abort(
        new CodedError('CLUSTER_CLOSED', 'The connection to the cluster was closed during an operation.', {
          hint: 'Applied changes continue in the cluster; run the command again to wait for them.',
        }),
      )
      agents.short.destroy()
      agents.long.destroy()
    },
  }
}

/** Renews the permit until the request is sent. On a host that sleeps or is slow, it may expire again before. */
async function openPermitted(agent: Agent, exchange: Exchange): Promise<IncomingMessage> {
  for (;;) {
    try {
      return await exchangeOver(agent, exchange)
    } catch (error) {
      if (!(error instanceof Fenced) || exchange.permit === undefined) throw error
      await orAborted(exchange.permit.renew(), exchange.signal)
    }
  }
}

/** Whether something else than an API server has answered: a redirect, or text in place of an object. */
function isForeign({ path, accept = 'application/json' }: ApiRequest, status: number, body: unknown): boolean {
  if (status >= 300 && status < 400) return true
  if (typeof body !== 'string' || !accept.startsWith('application/json')) return false
  // An API server also answers with text if a whole API is missing, but it always has this one.
  return status < 300 || (status === 404 && path.startsWith('/api/v1/namespaces'))
}

function isRepeatable({ method, repeatable = method !== 'POST' }: ApiRequest): boolean {
  return repeatable
}

function urlOf(server: URL, { path, query = {} }: ApiRequest): URL {
  const url = new URL(server)
  url.pathname = server.pathname.replace(/\/$/, '') + path
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined) url.searchParams.set(name, String(value))
  }
  return url
}

/** Yields the reply's data until it ends; an abort throws the reason of the signal. */
async function* chunks(
  reply: IncomingMessage,
  signal: AbortSignal,
  silenceMs: number | undefined,
): AsyncGenerator<Uint8Array> {
  if (silenceMs !== undefined) {
    reply.setTimeout(silenceMs, () => reply.destroy(new Error(`no data received for ${silenceMs} ms`)))
  }
  try {
    for await (const chunk of reply) yield chunk
  } catch (error) {
    signal.throwIfAborted()
    throw error
  } finally {
    reply.destroy()
  }
}

/** Smaller differences are ignored: a `Date` header has whole seconds only, and a reply takes time to arrive. */
const unnoticedMs = 2_000
