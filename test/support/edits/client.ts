import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'

const pauseMs = 200
/** A replica that answers this long after it has served a page did not stop during the page load. */
const pageLoadMs = 1_000

interface FailedRequest {
  readonly path: string
  readonly what: string
}

/** Visits the system as a browser and as a caller of its API do. It shares no code with Windlass, and repeats no request. */
export class Client {
  readonly #origin: string
  readonly #host: string
  /** Maps each replica to the time at which its latest request was sent. */
  readonly #lastUsedMs = new Map<unknown, number>()
  readonly #browser: Agent

  /** With `keepAlive`, pages and scripts share a connection as in a browser, and thus reach the same replica of the entry. */
  constructor(origin: string, host: string, { keepAlive = false } = {}) {
    this.#browser = new Agent({ keepAlive })
    this.#origin = origin
    this.#host = host
  }

  async send(path: string, { method = 'GET', cookie = '' } = {}) {
    const atMs = Date.now()
    const agent = path === '/' || path.startsWith('/assets/') ? this.#browser : false
    const options = { method, headers: { host: this.#host, cookie }, agent, signal: AbortSignal.timeout(15_000) }
    try {
      const [response] = (await once(
        request(this.#origin + path, options).end(method === 'POST' ? '{}' : undefined),
        'response',
      )) as [IncomingMessage]
      const { 'x-replica': replica, 'set-cookie': cookies = [] } = response.headers
      this.#lastUsedMs.set(replica, atMs)
      const body = (await response.toArray()).join('')
      return { status: response.statusCode, body, replica, cookie: cookies.map((one) => one.split(';')[0]).join('; ') }
    } catch (error) {
      return { status: 0, body: String(error) }
    }
  }

  /** Requests the paths for as long as a task runs, and returns its result with the requests that have failed. */
  async during<Result>(paths: readonly string[], task: () => Promise<Result>) {
    const failures: FailedRequest[] = []
    const missedScripts: { replica: unknown; atMs: number }[] = []
    let isDone = false
    const visit = async (path: string) => {
      // No proxy repeats a POST that it has sent, and some lose its body when they try another replica.
      const first = await this.send(path, { method: path === '/' ? 'GET' : 'POST' })
      await delay(pauseMs)
      const isPage = path === '/' && first.status === 200
      const last = isPage ? await this.send(`/assets/${first.body}.js`, { cookie: first.cookie }) : first
      if (isPage && last.status === 404 && last.replica)
        missedScripts.push({ replica: first.replica, atMs: Date.now() })
      else if (last.status !== 200) failures.push({ path, what: `${last.status} ${last.body.trim()}` })
    }
    const visiting = paths.map(async (path) => {
      while (!isDone) await visit(path)
    })
    const result = await task().finally(() => {
      isDone = true
    })
    await Promise.all(visiting)
    for (const { replica, atMs } of missedScripts)
      if ((this.#lastUsedMs.get(replica) ?? 0) > atMs + pageLoadMs)
        failures.push({ path: '/', what: 'its script came from another version' })
    return { result, failures }
  }
}
