import { Readable } from 'node:stream'
import { z } from 'zod'
import { hashSchema } from '../read/transactions/hex.ts'
import type { AnomalyStore } from '../store/anomaly-store.ts'
import { newAnomalies } from '../store/new-anomalies.ts'
import { jsonOf } from '../store/scored-transaction.ts'
import { deliverySchema, type Webhooks } from '../store/webhooks.ts'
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
