import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Redis } from 'ioredis'
import { untilAborted } from '../../read/waiting/wait.ts'
import type { RedisConfig } from '../../schemas/detector-config.ts'
import { createRedis } from './create-redis.ts'
import { KnownAddresses } from './known-addresses.ts'

/** Time for the first connection at the start, after which the process goes on without. */
const firstConnectionMs = 2_000
/** Silence shows only while a response is due, so an idle connection needs a ping. */
const heartbeatMs = 2_000

export interface RedisConnectionOptions {
  readonly config: RedisConfig
  /** The policy to set at each connection. A server that has restarted, or a new master, may have another. */
  readonly eviction?: string | undefined
  /** Client name that the server shows for the connection. */
  readonly name: string
  readonly now: () => number
  /** The callback runs when the connection is lost, and with the first error if it could not be established after the start. */
  readonly onAway: (error: unknown) => void
  readonly onRecovery: () => void
}

/** State of the connection. */
export type RedisState =
  | {
      readonly phase: 'up'
      /** The error of each purpose whose last command failed. */
      readonly refused: ReadonlyMap<string, unknown>
    }
  | {
      readonly phase: 'away'
      readonly sinceMs: number
      /** Whether the connection has been up since the process started. */
      readonly wasUp: boolean
      readonly lastError?: unknown | undefined
    }

/** The hint for a refusal, by the first word of the answer. */
const hints: Readonly<Record<string, string>> = {
  OOM: 'Give Redis more memory, or let it evict old data: maxmemory and maxmemory-policy.',
  MISCONF: 'Redis cannot save its data: free space on its disk.',
  NOPERM: 'Allow the user of the detector all commands on its keys.',
  MOVED: 'Use a single server or Sentinels: the detector does not support a Redis Cluster with several masters.',
}

/** The only connection of this process to Redis. It survives outages of the server. */
export class RedisConnection implements AsyncDisposable {
  readonly #redis: Redis
  readonly #options: Omit<RedisConnectionOptions, 'config'>
  readonly #refused = new Map<string, unknown>()
  readonly #heartbeat: NodeJS.Timeout
  /** Each function rejects a command that waits for its response. */
  readonly #pending = new Set<(error: Error) => void>()
  #state: RedisState

  private constructor(redis: Redis, addresses: KnownAddresses, options: RedisConnectionOptions) {
    this.#redis = redis
    this.#options = options
    this.#state = { phase: 'away', sinceMs: options.now(), wasUp: false }
    redis
      .on('ready', () => this.#noteUp())
      .on('close', () => this.#noteAway())
      .on('close', () => this.#rejectPending())
      .on('error', (error: unknown) => this.#noteAway(error))
    this.#heartbeat = setInterval(
      () => Promise.allSettled([redis.ping(), addresses.refresh(redis)]),
      heartbeatMs,
    ).unref()
  }

  /**
   * Starts to connect. Goes on if the server does not answer soon. Throws like {@link createRedis}.
   *
   * @throws CodedError `DETECT_REDIS_CLUSTER` if the server is one of several masters, which share the keys.
   */
  static async open(options: RedisConnectionOptions): Promise<RedisConnection> {
    const addresses = new KnownAddresses()
    const redis = await createRedis(options.config, options.name, addresses)
    const connection = new RedisConnection(redis, addresses, options)
    const outcome = Promise.withResolvers<void>()
    for (const event of ['ready', 'close', 'error']) redis.once(event, () => outcome.resolve())
    await untilAborted(outcome.promise, AbortSignal.timeout(firstConnectionMs)).catch(mayFail())
    // Other servers refuse the command.
    const cluster = await connection.#untilClosed(redis.cluster('INFO')).catch(mayFail({ fallback: '' }))
    if (Number(/cluster_size:(\d+)/.exec(String(cluster))?.[1] ?? 1) === 1) return connection
    await connection[Symbol.asyncDispose]()
    throw new CodedError('DETECT_REDIS_CLUSTER', 'this Redis is a cluster of several masters', {
      hint: hints.MOVED ?? '',
    })
  }

  get state(): RedisState {
    return this.#state
  }

  /**
   * Runs a command.
   *
   * @param purpose Completes "Redis does not …".
   * @throws CodedError `DETECT_REDIS_AWAY` if the server cannot be reached or rejects the command.
   */
  async run<Result>(purpose: string, command: (redis: Redis) => Promise<Result>): Promise<Result> {
    try {
      const result = await this.#untilClosed(command(this.#redis))
      this.#refused.delete(purpose)
      return result
    } catch (cause) {
      const { state } = this
      const known = state.phase === 'away' ? state.lastError : undefined
      const { message } = describeError(known ?? cause)
      const hint =
        hints[message.split(' ')[0] ?? ''] ?? 'Try again later: the detector reconnects as soon as Redis answers.'
      const error = new CodedError('DETECT_REDIS_AWAY', `Redis does not ${purpose}: ${message}`, { hint, cause })
      if (state.phase === 'up') this.#refused.set(purpose, error)
      throw error
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#redis.removeAllListeners().on('error', () => {})
    this.#redis.disconnect()
    clearInterval(this.#heartbeat)
    this.#rejectPending()
  }

  /** Waits for a response until the connection closes. The client itself never settles a command that it does not send again. */
  #untilClosed<Result>(response: Promise<Result>): Promise<Result> {
    const { promise, resolve, reject } = Promise.withResolvers<Result>()
    this.#pending.add(reject)
    response.then(resolve, reject)
    return promise.finally(() => this.#pending.delete(reject))
  }

  #rejectPending(): void {
    for (const reject of this.#pending) reject(new Error('the connection was closed'))
  }

  #noteUp(): void {
    this.#refused.clear()
    this.#state = { phase: 'up', refused: this.#refused }
    const { eviction, onRecovery } = this.#options
    onRecovery()
    // A refusal is reported with the state.
    if (eviction !== undefined)
      this.run('take its eviction policy', (redis) => redis.config('SET', 'maxmemory-policy', eviction)).catch(
        mayFail(),
      )
  }

  #noteAway(error?: unknown): void {
    const { state } = this
    const isNew = state.phase === 'up'
    const lastError = error ?? (isNew ? undefined : state.lastError)
    this.#state = {
      phase: 'away',
      sinceMs: isNew ? this.#options.now() : state.sinceMs,
      wasUp: isNew || state.wasUp,
      lastError,
    }
    if (isNew || (error !== undefined && !state.wasUp && state.lastError === undefined)) this.#options.onAway(error)
  }
}
