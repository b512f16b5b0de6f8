import { mayFail } from '@windlass/errors/may-fail'
import type { Clock } from '@windlass/facts/clock'
import { namedMatches } from '@windlass/interfaces/alert-text'
import { type TestOutcomes, toleratedRefusalMs, type WatchEvent } from '@windlass/interfaces/watcher-report'
import type { WatchState } from '@windlass/rollout/watch-state'
import type { WatcherTask } from '@windlass/rollout/watcher-task'
import { groupOf, withEarlierMatches } from './alert-messages.ts'
import { callOutside, type Refusal } from './call-outside.ts'
import type { Receiver } from './receivers.ts'

interface OutboxOptions {
  readonly receivers: readonly Receiver[]
  readonly undelivered: WatchState['undelivered']
  readonly clock: Clock
  /** Returns whether a receiver has chosen a message. Without it, each has chosen all. */
  readonly isChosen?: (receiver: Receiver, message: WatchEvent) => boolean
  /** Stores `undelivered`; never rejects. */
  readonly save: () => Promise<void>
  /** The outbox calls this when a receiver begins to refuse messages, and for each message that it gives up. */
  readonly onProblem: (words: string) => void
  /** The outbox calls this when a receiver takes messages again. */
  readonly onRecovery?: (words: string) => void
}

const mostQueued = 200
/** Beyond this many waiting alerts of one group, one counts those between the first and the latest. */
const mostAlertsOfGroup = 20
const firstRetryMs = 2_000
const longestRetryMs = 60_000
/** After this time without any delivery, the heartbeat stops: it is then the only way to reach a person. */
const stuckMs = 15 * 60_000

/**
 * Delivers messages at least once, to each receiver by itself, so that one that is down delays no other. They keep their order,
 * except that the alerts of detectors wait for all other messages, and for more severe alerts.
 */
export class Outbox {
  readonly #options: OutboxOptions
  readonly #failing = new Map<
    string,
    { readonly problem: string; readonly sinceMs: number; readonly attempts: number }
  >()
  /** The refusals with which groups of Telegram have named their new id, by receiver. */
  readonly #moved = new Map<string, Refusal>()
  /** An abort ends the wait of a receiver for its next attempt. */
  readonly #waits = new Map<string, AbortController>()

  constructor(options: OutboxOptions) {
    this.#options = options
  }

  add(message: WatchEvent): void {
    const { receivers, undelivered, isChosen, onProblem } = this.#options
    for (const { name } of receivers.filter((one) => isChosen?.(one, message) !== false && one.request(message))) {
      const queue = withMessage(undelivered[name] ?? [], message)
      undelivered[name] = queue
      const others = queue.filter((other) => !isOfDetector(other))
      if (others.length <= mostQueued) continue
      const minor = others.findIndex(({ severity, type }) => severity !== 'critical' && type !== 'over')
      const [dropped] = queue.splice(Math.max(0, minor), 1)
      onProblem(`Too many messages wait for ${name}, so it does not get this one: ${dropped?.title}`)
    }
  }

  get tasks(): readonly WatcherTask[] {
    return this.#options.receivers.map((receiver) => ({
      name: `deliver to ${receiver.name}`,
      everyMs: 250,
      run: (signal) => this.#deliver(receiver, signal),
    }))
  }

  /** The receivers that do not take messages, in words. */
  get notes(): readonly string[] {
    const { receivers } = this.#options
    if (receivers.length === 0) return ['the watcher has no receivers, so it sends no messages']
    const waiting = [...this.#failing.keys()].map((name) => this.#waitingText(name))
    return [...waiting, ...[...this.#moved].map(([name, { problem }]) => `${name} gets its messages, but ${problem}`)]
  }

  /** The receivers that keep refusing while more than good news waits for them, in words. */
  get undelivered(): readonly string[] {
    const { undelivered, clock } = this.#options
    return [...this.#failing]
      .filter(([, { sinceMs }]) => clock.nowMs() - sinceMs >= toleratedRefusalMs)
      .filter(([name]) => undelivered[name]?.some(({ severity }) => severity !== 'info'))
      .map(([name]) => this.#waitingText(name))
  }

  #waitingText(name: string): string {
    const count = this.#options.undelivered[name]?.length ?? 0
    return `messages that wait for ${name}: ${count}; the last attempt failed: ${this.#failing.get(name)?.problem}`
  }

  #noteAccepted(name: string): void {
    if (this.#failing.delete(name)) this.#options.onRecovery?.(`${name} takes messages again.`)
    this.#waits.get(name)?.abort()
  }

  /** Whether no receiver has taken a message for a long time. */
  get isStuck(): boolean {
    const { receivers, clock } = this.#options
    const isDown = ({ name }: Receiver) => clock.nowMs() - (this.#failing.get(name)?.sinceMs ?? Number.NaN) > stuckMs
    return receivers.length > 0 && receivers.every(isDown)
  }

  /** Sends a message once to every receiver that has chosen it, ahead of those that wait. */
  test(message: WatchEvent, signal: AbortSignal): Promise<TestOutcomes> {
    return Promise.all(
      this.#options.receivers.map(async (receiver) => {
        const { name, request } = receiver
        if (this.#options.isChosen?.(receiver, message) === false) return { receiver: name, isLeftOut: true }
        const made = request(message)
        const refusal = made && (await callOutside(made, signal))
        if (made !== undefined && refusal === undefined) this.#noteAccepted(name)
        return { receiver: name, problem: refusal?.problem }
      }),
    )
  }

  /** Sends one message, and follows a group that has moved. */
  async #send(receiver: Receiver, message: WatchEvent, signal: AbortSignal): Promise<Refusal | undefined> {
    const { name, request } = receiver
    const made = request(message, this.#moved.get(name)?.movedTo)
    const refusal = made && (await callOutside(made, signal))
    if (refusal?.movedTo === undefined || this.#moved.has(name)) return refusal
    this.#moved.set(name, refusal)
    return this.#send(receiver, message, signal)
  }

  /**
   * Sends the first message of a queue, if need be in a short form. A receiver that refuses both may refuse everything, so the
   * message is given up only when the receiver takes another one.
   */
  async #sendFirst(receiver: Receiver, message: WatchEvent, signal: AbortSignal): Promise<Refusal | undefined> {
    const { undelivered, clock, onProblem } = this.#options
    const { name, pauseMs } = receiver
    // One message of each other type is enough to find a receiver that takes only some types.
    const others = [...Map.groupBy(undelivered[name]?.slice(1) ?? [], ({ type }) => type).values()]
    let refusal = await this.#send(receiver, message, signal)
    for (const attempt of [shortened(message), ...others.flatMap((ofType) => ofType.slice(0, 1))]) {
      if (refusal?.kind !== 'wrong-message') break
      const { problem } = refusal
      await clock.sleep({ ms: pauseMs, signal })
      refusal = await this.#send(receiver, attempt, signal)
      if (refusal !== undefined || attempt.id === message.id) continue
      onProblem(`${name} refused a message for good: ${problem}.`)
      undelivered[name] = (undelivered[name] ?? []).filter(({ id }) => id !== attempt.id)
    }
    return refusal
  }

  async #deliver(receiver: Receiver, signal: AbortSignal): Promise<void> {
    const { undelivered, clock, save, onProblem } = this.#options
    const { name, pauseMs } = receiver
    for (let [message] = undelivered[name] ?? []; message !== undefined; [message] = undelivered[name] ?? []) {
      const refusal = await this.#sendFirst(receiver, message, signal)
      if (refusal === undefined) {
        this.#noteAccepted(name)
        undelivered[name] = (undelivered[name] ?? []).filter(({ id }) => id !== message?.id)
        await save()
        await clock.sleep({ ms: pauseMs, signal })
        continue
      }
      const { sinceMs = clock.nowMs(), attempts = 0 } = this.#failing.get(name) ?? {}
      if (attempts === 0) onProblem(`${name} does not take messages, which wait meanwhile: ${refusal.problem}.`)
      this.#failing.set(name, { problem: refusal.problem, sinceMs, attempts: attempts + 1 })
      const ms = refusal.waitMs ?? Math.min(firstRetryMs * 2 ** attempts, longestRetryMs)
      const wait = new AbortController()
      this.#waits.set(name, wait)
      // The next run tries again.
      return clock
        .sleep({ ms: Math.max(ms, pauseMs), signal: AbortSignal.any([signal, wait.signal]) })
        .catch(mayFail({ signal }))
    }
  }
}

/** Returns a queue with one more message in its place. No alert is ever dropped from it. */
function withMessage(queue: readonly WatchEvent[], message: WatchEvent): WatchEvent[] {
  const keyOf = ({ type, alert }: WatchEvent) =>
    type === 'alert' && alert && !alert.isWorse && `${alert.component} ${groupOf(alert)}`
  const ofGroup = keyOf(message) ? queue.filter((other) => keyOf(other) === keyOf(message)) : []
  const [earlier, later] = ofGroup.length < mostAlertsOfGroup ? [] : ofGroup.slice(-namedMatches - 1)
  const kept =
    earlier && later
      ? queue.with(queue.indexOf(later), withEarlierMatches(later, earlier)).filter((one) => one !== earlier)
      : queue
  // The end of an alert has the same turn as that alert, so it never arrives first.
  const turnOf = (one: WatchEvent) => (isOfDetector(one) ? 1 + Number((one.alert ?? one).severity !== 'critical') : 0)
  return [...kept, message].sort((one, other) => turnOf(one) - turnOf(other))
}

function isOfDetector({ type, alert }: WatchEvent): boolean {
  return type === 'alert' || alert !== undefined
}

/** A message without anything that a receiver could object to: its length, or a special character. */
function shortened(message: WatchEvent): WatchEvent {
  const title = message.title.replaceAll(/[^\w .,:%/-]/g, '').slice(0, 100)
  return { ...message, title, matches: undefined, text: 'The whole message was refused. Read it with: windlass events' }
}
