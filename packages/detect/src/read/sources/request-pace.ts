import type { RefusalKind, RpcRefusal } from './rpc-answer.ts'

/** Maximum number of calls in one request, as go-ethereum accepts by default. */
const maxCalls = 1_000
/** Number of calls in a request that hardly any provider refuses without saying so. */
const usualCalls = 32
/** Number of successful requests after which the batch size is doubled again. */
const requestsBeforeGrowth = { afterSize: 100, afterRate: 8 }
/** Pauses after a refusal, if the node names none. */
export const firstPauseMs = 1_000
const maxPauseMs = 60_000

/** How many calls a node accepts in one request, and when. It is learnt from the node's refusals. */
export class RequestPace {
  #callsAtOnce: number
  readonly #maxCalls: number
  #accepted = 0
  /** Number of accepted requests after which `callsAtOnce` doubles. */
  #growsAfter = requestsBeforeGrowth.afterSize
  #refusals = 0
  #lastRefusal: string | undefined
  /** The end of the pause, as `performance.now()` counts. */
  #pausedUntilMs = 0

  /** @param isSingle Whether the transport cannot send several calls at once. */
  constructor(isSingle: boolean | undefined) {
    this.#maxCalls = isSingle ? 1 : maxCalls
    this.#callsAtOnce = this.#maxCalls
  }

  get callsAtOnce(): number {
    return this.#callsAtOnce
  }

  /** Time until the node accepts calls again. */
  get pausedMs(): number {
    return Math.max(0, this.#pausedUntilMs - performance.now())
  }

  /** Number of consecutive refusals because of a limit. */
  get refusals(): number {
    return this.#refusals
  }

  /** The message of the last of them. */
  get lastRefusal(): string | undefined {
    return this.#lastRefusal
  }

  endPause(): void {
    this.#pausedUntilMs = 0
  }

  noteAccepted(): void {
    this.#refusals = 0
    if (++this.#accepted % this.#growsAfter === 0) this.#callsAtOnce = Math.min(this.#maxCalls, 2 * this.#callsAtOnce)
  }

  /** Notes a request without an answer. Some gateways refuse a large one by dropping the connection, or some calls. */
  noteUnanswered(calls: number): void {
    if (calls > usualCalls) this.#halve(calls, requestsBeforeGrowth.afterRate)
  }

  /** Pauses for as long as a refusal demands. */
  pauseAfter({ kind, message, retryAfterMs }: RpcRefusal): void {
    if (!isLimit(kind) && retryAfterMs === undefined) return
    this.#lastRefusal = message
    this.#pausedUntilMs = performance.now() + (retryAfterMs ?? pauseMs(kind, this.#refusals))
    this.#refusals++
  }

  /** Makes requests smaller if a refusal calls for that. Returns whether another attempt can succeed. */
  adaptTo({ kind }: RpcRefusal, calls: number): boolean {
    if (isLimit(kind)) {
      if (this.#refusals > 1) this.#halve(calls, requestsBeforeGrowth.afterRate)
      return true
    }
    const isTooLarge = kind === 'size' ? calls > 1 : kind === 'other' && calls > usualCalls
    if (isTooLarge) this.#halve(calls, requestsBeforeGrowth.afterSize)
    return isTooLarge
  }

  #halve(refusedCalls: number, growsAfter: number): void {
    if (refusedCalls === 1) return
    this.#callsAtOnce = Math.ceil(refusedCalls / 2)
    this.#growsAfter = growsAfter
  }
}

function isLimit(kind: RefusalKind): boolean {
  return kind === 'rate' || kind === 'quota'
}

function pauseMs(kind: RefusalKind, refused: number): number {
  return kind === 'quota' ? maxPauseMs : Math.min(firstPauseMs * 2 ** refused, maxPauseMs)
}
