import { createHash, createHmac } from 'node:crypto'
import { setTimeout as waitFor } from 'node:timers/promises'
import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { type Choice, isAtLeast, isChosen } from '@windlass/interfaces/alert-choice'
import { type TestOutcomes, toleratedRefusalMs } from '@windlass/interfaces/watcher-report'
import type { Logger } from '@windlass/service/logger'
import { type Delivery, Outbox } from './outbox.ts'
import { type Anomaly, anomalyOf, jsonOf } from './scored-transaction.ts'
import type { Severity } from './severity.ts'

const firstDelayMs = 1_000
const maxDelayMs = 10 * 60 * 1000
/** With the delays between them, the attempts take about an hour and a half. */
const maxAttempts = 18
/** The alerts of monitors and critical ones are retried for this long, whatever the number of attempts. */
const importantRetryMs = 7 * 24 * 3_600_000
/** Shorter than the shutdown timeout of a process, because requests in flight are not aborted. */
const requestTimeoutMs = 5_000

interface Webhook {
  readonly url: string
  /** Key that signs each request. */
  readonly secret: string
  /** Alerts of a lower severity are not sent. */
  readonly minSeverity?: Severity | undefined
  readonly only?: Choice | undefined
  /** Whether it hears when a reorganisation undoes an alert, or a condition ends. */
  readonly withdrawals?: boolean | undefined
}

export interface WebhooksOptions {
  readonly webhooks: readonly Webhook[]
  /** Stores undelivered alerts across restarts. */
  readonly directory: string
  /** The names of the sources that each start reads again. A webhook gets one alert for each of their transactions, ever. */
  readonly fileSources?: ReadonlySet<string>
  readonly logger: Logger
  readonly now: () => number
}

/**
 * Sends alerts to webhooks, signed as standardwebhooks.com specifies. A failed request is retried with increasing
 * delays. When all attempts have failed, the delivery is kept in a list, from which it can be retried. If the disk fails, alerts
 * are delivered from memory.
 */
export class Webhooks {
  readonly #options: WebhooksOptions
  readonly #outbox: Outbox
  readonly #byTarget: ReadonlyMap<string, Webhook>
  #wakeUp = Promise.withResolvers<void>()

  private constructor(options: WebhooksOptions) {
    this.#options = options
    this.#byTarget = new Map(options.webhooks.toReversed().map((webhook) => [digestOf(webhook.url), webhook]))
    this.#outbox = new Outbox(options.directory)
  }

  static async open(options: WebhooksOptions): Promise<Webhooks> {
    const webhooks = new Webhooks(options)
    await webhooks.#outbox.load()
    for (const delivery of webhooks.#pending.filter(({ target }) => !webhooks.#byTarget.has(target)))
      await webhooks.#handOver(delivery)
    for (const target of webhooks.#byTarget.keys()) webhooks.#retryNow(target)
    return webhooks
  }

  /** Gives a delivery whose webhook is gone to the new webhooks that choose its alert: the user may have corrected a URL. */
  async #handOver(delivery: Delivery): Promise<void> {
    const { alert, withdraws, knownTargets = [] } = delivery
    const successors = [...this.#byTarget]
      .filter(([target, webhook]) => !knownTargets.includes(target) && wants(webhook, anomalyOf(alert)))
      .filter(([, { withdrawals }]) => withdraws === undefined || withdrawals)
    for (const [index, [target, { url, withdrawals }]] of successors.entries()) {
      // The last one keeps the ID and so replaces the file. A crash before that loses nothing.
      const id = index === successors.length - 1 ? delivery.id : digestOf(`${delivery.id} ${target}`)
      const queued = { id, target, host: new URL(url).host, alert }
      if (withdrawals && withdraws === undefined && alert.blockHash !== null)
        this.#outbox.sent.set({ ...queued, isWithdrawn: false })
      this.#queue({ ...queued, withdraws })
      await this.#trySave()
    }
  }

  get #pending(): Delivery[] {
    const isImportant = ({ monitors, severity, scoredAtMs }: Delivery['alert']) =>
      (monitors !== undefined || severity === 'critical') && this.#options.now() - scoredAtMs < importantRetryMs
    return this.#outbox.deliveries.filter(({ attempts, alert }) => attempts < maxAttempts || isImportant(alert))
  }

  /** The webhooks that keep refusing alerts, each in one sentence. */
  get undelivered(): string[] {
    const { webhooks, now } = this.#options
    const byTarget = Map.groupBy(this.#pending, ({ target }) => target)
    return webhooks.flatMap((webhook, index) => {
      const target = digestOf(webhook.url)
      const waiting = byTarget.get(target) ?? []
      const refused = waiting.find(
        ({ lastError, alert }) => lastError && now() - alert.scoredAtMs >= toleratedRefusalMs,
      )
      if (refused === undefined) return []
      return `alerts that wait for ${nameOf(webhook, index)}: ${waiting.length}; the last attempt failed: ${refused.lastError}`
    })
  }

  /** Deliveries of which all attempts failed, oldest first. */
  get failed(): readonly Delivery[] {
    return this.#outbox.deliveries.filter(({ attempts }) => attempts >= maxAttempts)
  }

  /** Whether so many deliveries wait only in memory that the sources have to pause. */
  get isFull(): boolean {
    return this.#outbox.isFull
  }

  /** Returns once every undelivered alert is on disk. Rejects while the disk fails; then call again. */
  save(): Promise<void> {
    return this.#outbox.save()
  }

  /** Queues alerts. They survive a crash once {@link save} has returned. */
  async add(alerts: readonly Anomaly[]): Promise<void> {
    const { webhooks, fileSources } = this.#options
    for (const alert of alerts)
      for (const { url, withdrawals } of webhooks.filter((webhook) => wants(webhook, alert))) {
        const target = digestOf(url)
        const fileKey = fileSources?.has(alert.source) ? digestOf(`${target} ${alert.transaction.hash}`) : undefined
        if (fileKey !== undefined && this.#outbox.ofFiles.has(fileKey)) continue
        const queued = { id: this.#idOf(target, alert), target, host: new URL(url).host, alert: jsonOf(alert) }
        if (withdrawals && alert.blockHash !== null) {
          this.#outbox.sent.set({ ...queued, isWithdrawn: false })
          // An alert that is delivered after a crash must still be withdrawn.
          await this.#trySave()
        }
        if (!this.#outbox.has(queued.id)) this.#queue(queued)
        if (fileKey !== undefined) this.#outbox.ofFiles.add(fileKey)
        await this.#trySave()
      }
    this.#wake()
  }

  /** Sends an alert once to each webhook that has chosen it, ahead of those that wait. */
  test(alert: Anomaly): Promise<TestOutcomes> {
    const { webhooks, now } = this.#options
    return Promise.all(
      webhooks.map(async (webhook, index) => {
        const receiver = nameOf(webhook, index)
        if (!wants(webhook, alert)) return { receiver, isLeftOut: true }
        const delivery = { id: this.#idOf(digestOf(webhook.url), alert), alert: jsonOf(alert) }
        const problem = await send(webhook, delivery, Math.floor(now() / 1000)).then(() => undefined, reasonOf)
        if (problem === undefined) this.#retryNow(digestOf(webhook.url))
        return { receiver, problem }
      }),
    )
  }

  /** Queues a withdrawal of each alert that a reorganisation has undone, for the webhooks that want them. */
  async withdraw(isUndone: (alert: Delivery['alert']) => boolean): Promise<void> {
    const { webhooks } = this.#options
    for (const sent of this.#outbox.sent.all) {
      const { isWithdrawn, id, target, host, alert } = sent
      if (isWithdrawn || !isUndone(alert)) continue
      if (!webhooks.some(({ url, withdrawals }) => withdrawals && digestOf(url) === target)) continue
      // The alert must not arrive after its withdrawal. An attempt that seemed to fail may still have reached the receiver.
      this.#outbox.remove(id)
      this.#queue({ id: digestOf(`withdraw ${id}`), withdraws: id, target, host, alert })
      this.#outbox.sent.set({ ...sent, isWithdrawn: true })
      await this.#trySave()
      this.#wake()
    }
  }

  /** An alert keeps its ID when its transaction is scored again, unless it says something else or was withdrawn. */
  #idOf(target: string, alert: Anomaly): string {
    const { severity, detector, monitors, amounts, addresses, summary } = alert
    const { hash } = alert.transaction
    const withdrawn = this.#outbox.sent.all.findLast(
      (one) => one.isWithdrawn && one.target === target && one.alert.hash === hash,
    )
    const content = [target, hash, severity, detector, monitors, amounts, addresses, withdrawn?.id]
    return digestOf(JSON.stringify(summary === undefined ? content : [...content, summary.matches]))
  }

  /**
   * Queues a failed delivery again.
   *
   * @throws CodedError `DETECT_DELIVERY_UNKNOWN`
   */
  async retry(id: string): Promise<Delivery> {
    const delivery = this.failed.find((one) => one.id === id)
    if (delivery === undefined)
      throw new CodedError('DETECT_DELIVERY_UNKNOWN', `there is no failed delivery ${id}`, {
        hint: 'List the failed deliveries to see their IDs.',
      })
    const retried = { ...delivery, attempts: 0, dueAtMs: this.#options.now() }
    this.#outbox.set(retried)
    await this.#trySave()
    this.#wake()
    return retried
  }

  #retryNow(target: string): void {
    for (const delivery of this.#pending) if (delivery.target === target) delivery.dueAtMs = this.#options.now()
    this.#wake()
  }

  #wake(): void {
    this.#wakeUp.resolve()
    this.#wakeUp = Promise.withResolvers()
  }

  /** Delivers queued alerts until `signal` aborts, to each webhook by itself, so that one that hangs delays no other. */
  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const targets = new Set([...this.#byTarget.keys(), ...this.#outbox.deliveries.map(({ target }) => target)])
    await Promise.all([...targets].map((target) => this.#keepDelivering(target, signal)))
  }

  async #keepDelivering(target: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const pending = this.#pending.filter((delivery) => delivery.target === target)
      const [next] = pending.sort((left, right) => left.dueAtMs - right.dueAtMs)
      const delayMs = next === undefined ? maxDelayMs : next.dueAtMs - this.#options.now()
      if (next !== undefined && delayMs <= 0) await this.#deliver(next)
      else {
        const done = new AbortController()
        const timer = waitFor(delayMs, undefined, { signal: AbortSignal.any([signal, done.signal]) }).catch(mayFail())
        await Promise.race([timer, this.#wakeUp.promise])
        done.abort()
      }
    }
  }

  async #deliver(delivery: Delivery): Promise<void> {
    const { logger, now } = this.#options
    const webhook = this.#byTarget.get(delivery.target)
    try {
      if (webhook === undefined) throw new Error('the webhook is no longer configured')
      await send(webhook, delivery, Math.floor(now() / 1000))
      this.#outbox.remove(delivery.id)
    } catch (error) {
      // It was withdrawn meanwhile.
      if (!this.#outbox.has(delivery.id)) return
      const attempts = delivery.attempts + 1
      const lastError = reasonOf(error)
      const dueAtMs = now() + Math.min(firstDelayMs * 2 ** (attempts - 1), maxDelayMs)
      this.#outbox.set({ ...delivery, attempts, dueAtMs, lastError })
      await this.#trySave()
      const facts = { host: delivery.host, transaction: delivery.alert.hash, attempts, reason: lastError }
      if (attempts === 1 || attempts === maxAttempts) logger.warn(facts, 'cannot deliver an alert')
    }
  }

  #queue(delivery: Omit<Delivery, 'attempts' | 'dueAtMs'>): void {
    const knownTargets = [...this.#byTarget.keys()]
    this.#outbox.set({ ...delivery, knownTargets, attempts: 0, dueAtMs: this.#options.now() })
  }

  /** A failure delays no alert. It recurs in {@link save}, and so keeps the position of the source from advancing. */
  #trySave(): Promise<void> {
    return this.save().catch(mayFail())
  }
}

function nameOf({ url }: Webhook, index: number): string {
  return `webhook ${index + 1} at ${new URL(url).host}`
}

/** Returns whether a webhook gets an alert. It gets a recovery if it has asked for these, and chose the alerts that it ends. */
function wants({ minSeverity, only, withdrawals }: Webhook, alert: Anomaly): boolean {
  if (alert.recovery !== undefined && !withdrawals) return false
  const { severity } = alert.recovery ?? alert
  return isAtLeast(severity, minSeverity) && (only === undefined || isChosen(only, { ...alert, severity }))
}

function reasonOf(error: unknown): string {
  const { cause, ...described } = describeError(error)
  return (cause ?? described).message
}

async function send(
  webhook: Webhook,
  delivery: Pick<Delivery, 'id' | 'alert' | 'withdraws'>,
  atSeconds: number,
): Promise<void> {
  const timestamp = new Date(atSeconds * 1000).toISOString()
  const { withdraws, alert: data } = delivery
  const type = data.recovery === undefined ? 'alert' : 'alert.recovered'
  const body = JSON.stringify({
    type: withdraws === undefined ? type : 'alert.withdrawn',
    timestamp,
    withdraws,
    data,
  })
  const reply = await fetch(webhook.url, {
    method: 'POST',
    // A redirect would send the alert to an address that is not configured.
    redirect: 'error',
    headers: {
      'content-type': 'application/json',
      'webhook-id': delivery.id,
      'webhook-timestamp': `${atSeconds}`,
      'webhook-signature': signatureOf(webhook.secret, `${delivery.id}.${atSeconds}.${body}`),
    },
    body,
    signal: AbortSignal.timeout(requestTimeoutMs),
  })
  await reply.body?.cancel()
  if (!reply.ok) throw new Error(`HTTP status ${reply.status}`)
}

/** Signs as Standard Webhooks specifies, with the decoded secret. A secret that is not base64 is used as it is written. */
export function signatureOf(secret: string, signed: string): string {
  const encoded = secret.replace(/^whsec_/, '')
  const isBase64 = encoded.length % 4 === 0 && /^[A-Za-z0-9+/]+={0,2}$/.test(encoded)
  const key = isBase64 ? Buffer.from(encoded, 'base64') : secret
  return `v1,${createHmac('sha256', key).update(signed).digest('base64')}`
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 32)
}
