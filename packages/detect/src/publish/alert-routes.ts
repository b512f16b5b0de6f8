import { Readable } from 'node:stream'
import { setTimeout as waitFor } from 'node:timers/promises'
import { mayFail } from '@windlass/errors/may-fail'
import { z } from 'zod'
import { hashSchema } from '../read/transactions/hex.ts'
import type { AnomalyStore } from '../store/anomaly-store.ts'
import { deliverySchema } from '../store/outbox.ts'
import { type Anomaly, jsonOf } from '../store/scored-transaction.ts'
import type { Webhooks } from '../store/webhooks.ts'
import { route, type ServerApp } from './requests.ts'

const streamed = route('reader', 'Sends new alerts as server-sent events; Last-Event-ID continues after one', {
  answer: z.string(),
})

/**
 * Adds the route that streams new alerts to connected clients.
 *
 * @param signal Ends the streams, which would otherwise keep the server from closing.
 */
export function addAlertStreamRoute(app: ServerApp, anomalies: AnomalyStore, signal: AbortSignal): void {
  app.get('/api/v1/alerts/stream', streamed, (request, reply) => {
    const { data: afterHash } = hashSchema.safeParse(request.headers['last-event-id'])
    const disconnected = new AbortController()
    request.raw.once('close', () => disconnected.abort())
    const events = eventsOf({ anomalies, afterHash, signal: AbortSignal.any([signal, disconnected.signal]) })
    return reply
      .header('content-type', 'text/event-stream')
      .header('cache-control', 'no-store')
      .send(Readable.from(events, { objectMode: false }))
  })
}

async function* eventsOf(options: Parameters<typeof newAnomalies>[0]): AsyncGenerator<string> {
  yield 'retry: 2000\n\n'
  for await (const anomaly of newAnomalies(options)) {
    // A comment as a keep-alive for proxies and clients.
    if (anomaly === undefined) yield ':\n\n'
    else
      yield `id: ${anomaly.transaction.hash}\nevent: ${anomaly.recovery ? 'recovery' : 'alert'}\ndata: ${JSON.stringify(jsonOf(anomaly))}\n\n`
  }
}

const params = z.object({ id: z.string() })
const failedSchema = z.object({ deliveries: z.array(deliverySchema) })

const failed = route('admin', 'Lists the alerts that could not be delivered to a webhook', { answer: failedSchema })
const retried = route('admin', 'Retries the delivery of an alert', { params, answer: deliverySchema })

/** Adds the routes for alerts that this process could not deliver. */
export function addWebhookRoutes(app: ServerApp, webhooks: Webhooks): void {
  app.get('/api/v1/webhooks/failed', failed, () => ({ deliveries: webhooks.failed }))
  app.post<{ Params: z.output<typeof params> }>('/api/v1/webhooks/failed/:id/retry', retried, ({ params }) =>
    webhooks.retry(params.id),
  )
}

const pollMs = 1_000
const pageSize = 20
const rememberedHashes = 10_000

/**
 * Yields the anomalies of all replicas from now on, or after the transaction `afterHash`. Yields `undefined` about once
 * a second as a keep-alive. Ends when `signal` aborts; rejects if the store is unavailable.
 */
export async function* newAnomalies(options: {
  readonly anomalies: AnomalyStore
  readonly afterHash?: string | undefined
  readonly signal: AbortSignal
}): AsyncGenerator<Anomaly | undefined> {
  const { anomalies, afterHash, signal } = options
  const last = afterHash === undefined ? undefined : await anomalies.find(afterHash)
  const { anomalies: latest } = await anomalies.list({ limit: pageSize, skip: 0 })
  const index = latest.findIndex(({ transaction }) => transaction.hash === afterHash)
  // Remember several, because a reorganisation may drop the latest ones.
  let known = new Set((last === undefined ? latest : index < 0 ? [last] : latest.slice(index)).map(keyOf))
  while (!signal.aborted) {
    const found = await listUntil(known, anomalies)
    for (const anomaly of found) {
      known.add(keyOf(anomaly))
      yield anomaly
    }
    if (known.size > rememberedHashes) known = new Set([...known].slice(-rememberedHashes / 2))
    yield undefined
    await waitFor(pollMs, undefined, { signal }).catch(mayFail())
  }
}

/** Includes the time, because a transaction that is scored again in another block is a new anomaly. */
function keyOf({ transaction, scoredAtMs }: Anomaly): string {
  return `${transaction.hash} ${scoredAtMs}`
}

/** Returns the anomalies listed after the latest known one, in order of arrival. */
async function listUntil(known: ReadonlySet<string>, anomalies: AnomalyStore): Promise<Anomaly[]> {
  const found: Anomaly[] = []
  while (true) {
    const page = (await anomalies.list({ limit: pageSize, skip: found.length })).anomalies
    const end = page.findIndex((anomaly) => known.has(keyOf(anomaly)))
    found.push(...page.slice(0, end === -1 ? page.length : end))
    if (end !== -1 || page.length < pageSize) return found.reverse()
  }
}
