import { createHash, randomBytes, timingSafeEqual } from 'node:crypto'
import { Readable } from 'node:stream'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { createHttpServer, type HttpServer } from '@windlass/service/http-server'
import { createLogger } from '@windlass/service/logger'
import { z } from 'zod'
import { type Answers, type DashboardSource, questionSchemas } from './answers.ts'
import { LiveSections } from './live-sections.ts'
import { readPageFiles } from './page-files.ts'

export interface DashboardOptions {
  readonly source: DashboardSource
  /** 0 takes a free one. */
  readonly port: number
  /** Lets a browser in; a random one if left out. */
  readonly token?: string | undefined
  readonly signal: AbortSignal
}

/** A page at work, until it is disposed of. */
export interface Dashboard extends AsyncDisposable {
  /** With the token that lets a browser in. */
  readonly url: string
}

const headers = {
  'cache-control': 'no-store',
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
}

/**
 * Serves the page on loopback. The address has a random token: the first visit exchanges it for a cookie, and without
 * either, or under another host name, nothing is served.
 *
 * Throws what opening the port throws.
 */
export async function startDashboard(options: DashboardOptions): Promise<Dashboard> {
  const { source, port } = options
  const closing = new AbortController()
  const signal = AbortSignal.any([options.signal, closing.signal])
  const logger = createLogger({ name: 'dashboard', level: 'error', stream: { write: () => undefined } })
  const server = createHttpServer({ logger, port, lingerMs: 0, drainTimeoutMs: 1_000 })
  const { token = randomBytes(24).toString('base64url') } = options
  // Browsers send a cookie to every port of a host, so other servers on this machine would get it without a path that
  // only we have. With the same token it stays, and so do open tabs.
  const path = `/${createHash('sha256').update(`path of ${token}`).digest('base64url').slice(0, 16)}`
  let cookie = ''
  let hosts: readonly string[] = []

  server.app.addHook('onRequest', async (request, reply) => {
    reply.headers(headers)
    if (!hosts.includes(request.headers.host ?? ''))
      return reply.code(421).send('Unknown host name. If you forward the port, use the same number on both sides.')
    const given = new URL(request.url, 'http://page').searchParams.get('token')
    if (given !== null && isSame(given, token)) {
      const attributes = `Path=${path}; HttpOnly; SameSite=Strict`
      return reply
        .code(303)
        .headers({ 'set-cookie': `${cookie}=${token}; ${attributes}`, location: `${path}/` })
        .send()
    }
    const held = (request.headers.cookie ?? '').split('; ').find((one) => one.startsWith(`${cookie}=`))
    if (held === undefined || !isSame(held.slice(cookie.length + 1), token))
      return reply.code(401).type('text/plain').send('Open the address that windlass printed: it has a token.')
  })

  // Prepared before the first visit, which would have to wait.
  const files = readPageFiles()
  // Reported to those who ask for it.
  files.catch(mayFail())
  const served = { '/': ['html', 'html'], '/page.css': ['css', 'css'], '/page.js': ['javascript', 'script'] } as const
  const sections = new LiveSections({ source: source.live, signal })
  // So is the connection to the target.
  void sections.refresh('overview')
  const addRoutes = async (app: HttpServer['app']) => {
    for (const [route, [type, name]] of Object.entries(served))
      app.get(route, async (_request, reply) => reply.type(`text/${type}; charset=utf-8`).send((await files)[name]))
    app.get('/live', (request, reply) => {
      const left = new AbortController()
      request.raw.once('close', () => left.abort())
      return reply
        .type('text/event-stream')
        .send(Readable.from(sections.follow(AbortSignal.any([signal, left.signal])), { objectMode: false }))
    })
    for (const name of Object.keys(questionSchemas) as (keyof Answers)[])
      app.post(`/ask/${name}`, async ({ body }, reply) => {
        try {
          const answer = await ask(source, name, { question: body, signal })
          if (name === 'run') await sections.refresh('task')
          if (name === 'label') await sections.refresh('detectors')
          return reply.type('application/json').send(JSON.stringify(answer ?? null))
        } catch (error) {
          // A coded error is the answer to a request that cannot be met; any other is a fault of the server.
          if (error instanceof CodedError) reply.code(422)
          throw error
        }
      })
  }
  for (const prefix of ['', path]) server.app.register(addRoutes, { prefix })

  const address = await server.listen({ signal })
  cookie = `windlass-${address.port}`
  hosts = [`127.0.0.1:${address.port}`, `localhost:${address.port}`]
  return {
    url: `${address.url}/?token=${token}`,
    async [Symbol.asyncDispose]() {
      closing.abort()
      await server[Symbol.asyncDispose]()
    },
  }
}

async function ask(source: DashboardSource, name: keyof Answers, asked: { question: unknown; signal: AbortSignal }) {
  const { question, signal } = asked
  const parsed = questionSchemas[name].safeParse(question)
  if (!parsed.success)
    throw new CodedError('DASHBOARD_QUESTION_INVALID', `The page cannot ask this: ${z.prettifyError(parsed.error)}`, {
      hint: 'Reload the page: it may belong to another version.',
    })
  return source.answers[name](parsed.data as never, signal)
}

/** Compares in a time that says nothing about where two texts differ. */
function isSame(one: string, other: string): boolean {
  const digest = (text: string) => createHash('sha256').update(text).digest()
  return timingSafeEqual(digest(one), digest(other))
}
