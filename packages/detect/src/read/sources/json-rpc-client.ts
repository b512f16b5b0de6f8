import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { pause, type Wait } from '../waiting/wait.ts'
import { firstPauseMs, RequestPace } from './request-pace.ts'
import { answersOf, type RpcAnswer, RpcRefusal, wrongAnswer } from './rpc-answer.ts'
import { createTransport, keysOf, type RpcTransport } from './rpc-transport.ts'

export interface RpcCall {
  readonly method: string
  readonly params: readonly unknown[]
  /** Whether a node may refuse this call without failing its batch. The result is `undefined` then. */
  readonly isOptional?: boolean
}

export interface JsonRpcClientOptions {
  /** Tried in order. The client keeps using the address that answered last. */
  readonly urls: readonly string[]
  readonly timeoutMs: number
  /** Creates the transport for an address, if it is not a JSON-RPC node. */
  readonly connect?: ((url: string) => RpcTransport) | undefined
  /** The callback runs for every address that fails, even if another one then answers. */
  readonly onFailure: (error: unknown) => void
  /** Waits until a node accepts calls again. */
  readonly wait?: Wait | undefined
}

export const requestTimeoutMs = 10_000

/** After a longer pause, or after more refusals in a row, the source is reported as away. */
const maxWaitMs = 10_000
const maxRefusals = 5

/**
 * Sends JSON-RPC calls to the first available one of several nodes. If a node limits the rate of calls, waits as long as
 * it asks for, and sends smaller batches.
 */
export class JsonRpcClient implements Disposable {
  readonly #options: JsonRpcClientOptions
  readonly #nodes: readonly KnownNode[]
  #current = 0

  constructor(options: JsonRpcClientOptions) {
    this.#options = options
    const { urls, connect = createTransport } = options
    this.#nodes = urls.map((url) => {
      const transport = connect(url)
      const { host } = new URL(url)
      return {
        host,
        keys: keysOf(url),
        transport,
        pace: new RequestPace(transport.isSingle),
        methods: new RefusedMethods(),
      }
    })
  }

  /** Host of the current node, without the rest of the address, which may contain a key. */
  get node(): string {
    return this.#node.host
  }

  /** The whole address of the current node. It may contain a key, so it must not be shown. */
  get url(): string {
    return this.#options.urls[this.#current] ?? ''
  }

  /** Time until a node accepts calls again. */
  get pausedMs(): number {
    return Math.min(...this.#nodes.map(({ pace }) => pace.pausedMs))
  }

  get #node(): KnownNode {
    return this.#nodes[this.#current] as KnownNode
  }

  /** Switches to the next node. */
  switchNode(): void {
    this.#current = (this.#current + 1) % this.#nodes.length
  }

  /**
   * Returns the results of `calls` in order, all from one node, with as few requests as the node accepts.
   *
   * @throws CodedError `DETECT_NODE_AWAY` if all nodes fail; `details.failures` contains the error of each.
   */
  async batch(calls: readonly RpcCall[], signal: AbortSignal): Promise<unknown[]> {
    const failures: CodedError[] = []
    for (let tried = 0; tried < this.#nodes.length; tried++) {
      try {
        const answers = await Array.fromAsync(this.#askAll(calls, { retries: true }, signal))
        const failure = answers.find((answer, index) => answer.failure && !calls[index]?.isOptional)?.failure
        if (failure !== undefined) throw wrongAnswer(this.node, failure.message)
        return answers.map(({ result }) => result)
      } catch (error) {
        signal.throwIfAborted()
        const failure = failureOf(this.node, error)
        this.#options.onFailure(failure)
        failures.push(failure)
        this.switchNode()
      }
    }
    const reasons = failures.map(({ message }) => message).join('; ')
    const isLimited = failures.every(({ code }) => code === 'DETECT_NODE_LIMIT')
    throw new CodedError('DETECT_NODE_AWAY', `no node answers ${calls[0]?.method}: ${reasons}`, {
      hint: isLimited
        ? limitHint
        : 'Check that a node is running at one of these addresses, can be reached from here, and accepts your key if it needs one.',
      cause: failures.at(-1),
      details: { failures: failures.map((failure) => describeError(failure)) },
    })
  }

  /**
   * Returns the current node's answer to each call of an optional method. If the node refuses such a method, with whatever
   * code, other calls are neither paused nor sent in smaller batches, and the refusal is remembered.
   */
  async answers(calls: readonly RpcCall[], signal: AbortSignal): Promise<RpcAnswer[]> {
    const { methods } = this.#node
    const answers = new Map<RpcCall | undefined, RpcAnswer>()
    for (const call of calls) {
      const failure = methods.suspensionOf(call.method)
      if (failure !== undefined) answers.set(call, { failure })
    }
    const sent = calls.filter((call) => !answers.has(call))
    const first = await this.#attempt(sent, { retries: false }, signal)
    for (const [index, answer] of first.answers.entries()) answers.set(sent[index], answer)
    const isTimeout = first.error instanceof Error && first.error.name === 'TimeoutError'
    for (const [method, group] of Map.groupBy(sent, (call) => call.method)) {
      const failed = group.filter((call) => answers.get(call)?.failure)
      if (first.error instanceof RpcRefusal && failed.length > 0) {
        const retried = await this.#retryMethod(failed, signal)
        for (const [index, answer] of retried.entries()) answers.set(failed[index], answer)
      }
      const results = group.map((call) => answers.get(call) ?? {})
      methods.record(method, results, isTimeout ? this.#options.timeoutMs : undefined)
    }
    return calls.map((call) => answers.get(call) ?? {})
  }

  /** Returns the current node's answer to each call, and waits for its limits to end as {@link batch} does. */
  async #requiredAnswers(calls: readonly RpcCall[], signal: AbortSignal): Promise<RpcAnswer[]> {
    return (await this.#attempt(calls, { retries: true }, signal)).answers
  }

  /**
   * Repeats the calls of one method after a refusal. Providers use the same errors for a rate limit and for a method that
   * they do not offer. A query of the head tells the two apart, because only a real limit affects it too.
   */
  async #retryMethod(calls: readonly RpcCall[], signal: AbortSignal): Promise<RpcAnswer[]> {
    const { wait = pause } = this.#options
    const [head] = await this.#requiredAnswers([{ method: 'eth_blockNumber', params: [] }], signal)
    if (head?.failure) return Array(calls.length).fill({ failure: { ...head.failure, kind: 'request' } })
    const probe = () => this.#attempt(calls.slice(0, 1), { retries: false }, signal)
    let first = await probe()
    // A limit on compute units lets the cheap query of the head pass.
    const throttle = first.error instanceof RpcRefusal && first.error.kind === 'rate' ? first.error : undefined
    if (throttle !== undefined && calls.every(({ method }) => this.#node.methods.isWorking(method))) {
      await wait(Math.min(throttle.retryAfterMs ?? firstPauseMs, maxWaitMs), signal)
      first = await probe()
    }
    if (first.error !== undefined) return calls.flatMap(() => first.answers)
    const others = await this.#requiredAnswers(calls.slice(1), signal)
    // If a limit still holds for the required methods, their next call will show it.
    this.#node.pace.endPause()
    return [...first.answers, ...others]
  }

  /** Sends calls to the current node. If a request fails, returns its error, and a failure for each unanswered call. */
  async #attempt(
    calls: readonly RpcCall[],
    { retries }: { readonly retries: boolean },
    signal: AbortSignal,
  ): Promise<{ readonly answers: RpcAnswer[]; readonly error?: unknown }> {
    const answers: RpcAnswer[] = []
    try {
      for await (const { result, failure, revert } of this.#askAll(calls, { retries }, signal))
        answers.push({
          result,
          revert,
          failure: failure && { ...failure, message: `${this.node} answered ${failure.message}` },
        })
      return { answers }
    } catch (error) {
      signal.throwIfAborted()
      const { cause, message } =
        error instanceof RpcRefusal ? wrongAnswer(this.node, error.message, error) : failureOf(this.node, error)
      const kind = cause instanceof RpcRefusal && cause.kind !== 'reverted' ? cause.kind : 'request'
      return { answers: calls.map((_, index) => answers[index] ?? { failure: { kind, message } }), error }
    }
  }

  /** Switches to another node whose result of a call is better, if one answers in time. Returns whether it did. */
  async switchIf(call: RpcCall, isBetter: (result: unknown) => boolean, signal: AbortSignal): Promise<boolean> {
    const others = this.#nodes.filter((node) => node !== this.#node && node.pace.pausedMs === 0)
    // The present node works, so a failure of another one does not matter yet.
    const answers = await Promise.all(
      others.map((node) => this.#ask(node, [call], signal).catch(mayFail({ fallback: [] }))),
    )
    const better = others.find((_, index) => isBetter(answers[index]?.[0]?.result))
    if (better !== undefined) this.#current = this.#nodes.indexOf(better)
    return better !== undefined
  }

  [Symbol.dispose](): void {
    for (const { transport } of this.#nodes) transport.close()
  }

  /** Yields the answers in order. Without `retries`, it throws the first {@link RpcRefusal}. */
  async *#askAll(
    calls: readonly RpcCall[],
    { retries }: { readonly retries: boolean },
    signal: AbortSignal,
  ): AsyncGenerator<RpcAnswer> {
    const node = this.#node
    const { pace } = node
    let answered = 0
    while (answered < calls.length) {
      if (pace.pausedMs > 0) await this.#waitForPause(node, signal)
      const some = calls.slice(answered, answered + pace.callsAtOnce)
      try {
        yield* await this.#ask(node, some, signal)
        answered += some.length
        pace.noteAccepted()
      } catch (error) {
        const isRefusal = error instanceof RpcRefusal
        if (!isRefusal && !signal.aborted) pace.noteUnanswered(some.length)
        if (!isRefusal || !retries) throw error
        pace.pauseAfter(error)
        if (!pace.adaptTo(error, some.length)) throw wrongAnswer(node.host, error.message, error)
      }
    }
  }

  /** @throws CodedError `DETECT_NODE_LIMIT` if another node is ready, the pause is long, or pauses have not helped. */
  async #waitForPause(node: KnownNode, signal: AbortSignal): Promise<void> {
    const { wait = pause } = this.#options
    const { pausedMs, refusals } = node.pace
    const isOtherReady = this.#nodes.some((other) => other !== node && other.pace.pausedMs === 0)
    if (isOtherReady || pausedMs > maxWaitMs || refusals > maxRefusals) throw limited(node, pausedMs)
    await wait(pausedMs, signal)
    node.pace.endPause()
  }

  /** Sends a single call without a list, because some nodes reject even a list of one. */
  async #ask(node: KnownNode, calls: readonly RpcCall[], signal: AbortSignal): Promise<RpcAnswer[]> {
    const requests = calls.map(({ method, params }, id) => ({ jsonrpc: '2.0', id, method, params }))
    const [first] = requests
    const timeout = AbortSignal.timeout(this.#options.timeoutMs)
    const request = requests.length === 1 && first !== undefined ? first : requests
    return answersOf(await node.transport.ask(request, AbortSignal.any([signal, timeout])), node, calls)
  }
}

interface KnownNode {
  readonly host: string
  readonly keys: readonly string[]
  readonly transport: RpcTransport
  readonly methods: RefusedMethods
  readonly pace: RequestPace
}

const limitHint =
  'Nothing is read from this provider until its limit ends. If that lasts, use a larger plan or another address, or raise pollIntervalMs.'

function limited({ host, pace }: KnownNode, pausedMs: number): CodedError {
  const seconds = Math.ceil(pausedMs / 1_000)
  return new CodedError('DETECT_NODE_LIMIT', `${host} accepts no more calls for ${seconds} s: ${pace.lastRefusal}`, {
    hint: limitHint,
    details: { node: host },
  })
}

function failureOf(node: string, error: unknown): CodedError {
  if (error instanceof CodedError) return error
  // The error of fetch only says that it failed; its cause contains the reason.
  const { cause, ...described } = describeError(error)
  // The error of a WebSocket has no message at all.
  const reason = (cause ?? described).message
  return new CodedError(
    'DETECT_NODE_UNREACHABLE',
    `${node} cannot be reached: ${reason || 'it accepts no WebSocket'}`,
    {
      hint: 'Check that a node is running there and can be reached from here.',
      cause: reason ? error : undefined,
      details: { node },
    },
  )
}

type Failure = NonNullable<RpcAnswer['failure']>

/** A method is suspended after this many consecutive refusals, for a time that doubles with each further one. */
const toleratedRefusals = 3
const firstSuspensionMs = 1_000
/** A method that has worked before is probably only throttled, and a block may be waiting for it. */
const maxSuspensionMs = { neverServed: 10 * 60_000, served: 5_000 }

/** A node that refuses these calls for one block, range or contract may still serve them for another. */
const selectiveMethod = /^eth_(call|getLogs|getBalance|getCode|getStorageAt|getTransactionCount|getBlockByNumber)$/
const parameterWords = /prun|archive|missing trie|histor|state|not found|unknown block/i

/** Remembers which optional methods one node refuses, so that they are retried rarely. */
class RefusedMethods {
  readonly #served = new Set<string>()
  readonly #working = new Set<string>()
  readonly #refused = new Map<string, { readonly count: number; readonly untilMs: number; readonly failure: Failure }>()

  /** Returns the last refusal of a method while that method is suspended. */
  suspensionOf(method: string): Failure | undefined {
    const refusal = this.#refused.get(method)
    return refusal !== undefined && performance.now() < refusal.untilMs ? refusal.failure : undefined
  }

  /** Returns whether the node served the latest calls of a method. */
  isWorking(method: string): boolean {
    return this.#working.has(method)
  }

  /**
   * Records the responses to the calls of one method.
   *
   * @param timedOutMs How long the node left them unanswered, if it did.
   */
  record(method: string, answers: readonly RpcAnswer[], timedOutMs?: number): void {
    const failure = answers[0]?.failure
    if (failure === undefined || answers.some((answer) => !answer.failure || answer.failure.kind === 'reverted')) {
      this.#served.add(method)
      this.#working.add(method)
      this.#refused.delete(method)
      return
    }
    this.#working.delete(method)
    if (timedOutMs === undefined && !this.#concernsMethod(method, failure)) return
    const count = (this.#refused.get(method)?.count ?? 0) + 1
    const backOffMs = count < toleratedRefusals ? 0 : firstSuspensionMs * 2 ** (count - toleratedRefusals)
    const suspensionMs = Math.min(
      timedOutMs === undefined ? backOffMs : timedOutMs * 2 ** count,
      this.#served.has(method) ? maxSuspensionMs.served : maxSuspensionMs.neverServed,
    )
    this.#refused.set(method, { count, failure, untilMs: performance.now() + suspensionMs })
  }

  #concernsMethod(method: string, { kind, message }: Failure): boolean {
    if (kind === 'request' || (kind !== 'method' && selectiveMethod.test(method))) return false
    if (kind === 'rate' || kind === 'quota') return true
    return !this.#served.has(method) && (kind === 'method' || !parameterWords.test(message))
  }
}
