import { randomUUID } from 'node:crypto'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { retryAfterMs } from '@windlass/interfaces/retry-after'
import { version } from '@windlass/interfaces/version'
import { z } from 'zod'

const requestTimeoutMs = 5_000
/** Further events are dropped while this many requests are in flight. */
const maxInFlight = 5
/** Minimum interval between two events with the same message. */
const repeatIntervalMs = 60_000
const defaultRetryAfterSeconds = 60

const lineSchema = z.looseObject({
  level: z.string(),
  time: z.string(),
  msg: z.string().optional(),
  err: z.looseObject({ code: z.string(), message: z.string(), stack: z.string().optional() }).optional(),
})
type Line = z.output<typeof lineSchema>

export interface SentryOptions {
  /** DSN of a project: `https://KEY@HOST/PROJECT`. */
  readonly dsn: string
  readonly environment?: string | undefined
  /** Name of this process. */
  readonly name: string
  readonly now: () => number
}

/**
 * Sends logged errors to Sentry or a compatible server. Events that cannot be delivered are dropped, because the log
 * contains the errors.
 */
export class Sentry {
  readonly #options: SentryOptions
  readonly #endpoint: { readonly url: URL; readonly key: string }
  readonly #sentAt = new Map<string, number>()
  readonly #requests = new Set<Promise<void>>()
  #quietUntilMs = 0

  /** @throws CodedError `DETECT_SENTRY_DSN` */
  constructor(options: SentryOptions) {
    this.#options = options
    this.#endpoint = endpointOf(options.dsn)
  }

  /** Processes a line of the log. */
  take(text: string): void {
    // Avoid parsing the other lines, which are the majority.
    if (!/"level":"(error|fatal)"/.test(text)) return
    const line = lineSchema.safeParse(JSON.parse(text)).data
    const nowMs = this.#options.now()
    if (line === undefined || nowMs < this.#quietUntilMs || this.#requests.size >= maxInFlight) return
    const kind = `${line.err?.code} ${line.msg}`
    if (nowMs - (this.#sentAt.get(kind) ?? Number.NEGATIVE_INFINITY) < repeatIntervalMs) return
    this.#sentAt.set(kind, nowMs)
    const request = this.#send(line)
      .catch(mayFail())
      .finally(() => this.#requests.delete(request))
    this.#requests.add(request)
  }

  /** Waits until all events are delivered or dropped. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#requests)
  }

  async #send(line: Line): Promise<void> {
    const { url, key } = this.#endpoint
    const event = this.#eventOf(line)
    const header = { event_id: event.event_id, sent_at: new Date(this.#options.now()).toISOString() }
    const parts = [header, { type: 'event' }, event]
    const reply = await fetch(url, {
      method: 'POST',
      headers: {
        'content-type': 'application/x-sentry-envelope',
        'x-sentry-auth': `Sentry sentry_version=7, sentry_client=windlass/${version}, sentry_key=${key}`,
      },
      body: parts.map((part) => JSON.stringify(part)).join('\n'),
      signal: AbortSignal.timeout(requestTimeoutMs),
    })
    await reply.body?.cancel()
    if (reply.status !== 429) return
    const quietMs = retryAfterMs(reply.headers.get('retry-after')) || 1_000 * defaultRetryAfterSeconds
    this.#quietUntilMs = this.#options.now() + quietMs
  }

  #eventOf({ level, time, msg = '', err, ...facts }: Line) {
    const { environment, name } = this.#options
    return {
      event_id: randomUUID().replaceAll('-', ''),
      timestamp: time,
      platform: 'node',
      level,
      server_name: name,
      logentry: { formatted: msg },
      environment,
      exception: err && { values: [{ type: err.code, value: err.message }] },
      extra: { ...facts, error: err },
    }
  }
}

function endpointOf(dsn: string): { readonly url: URL; readonly key: string } {
  const parsed = URL.parse(dsn)
  const [, path = '', project] = /^(.*\/)(\d+)$/.exec(parsed?.pathname ?? '') ?? []
  if (parsed === null || !/^https?:$/.test(parsed.protocol) || parsed.username === '' || project === undefined)
    throw new CodedError('DETECT_SENTRY_DSN', 'the Sentry DSN is invalid', {
      hint: 'Copy it from the project settings, under Client Keys. It has the form https://KEY@HOST/PROJECT.',
    })
  return { url: new URL(`${path}api/${project}/envelope/`, parsed.origin), key: parsed.username }
}
