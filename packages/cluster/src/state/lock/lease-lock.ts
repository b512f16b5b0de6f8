import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Lease, LeaseHolder, LeaseLock, LeaseResult } from '@windlass/target/target'
import type { Permit } from '../../api/connection/exchange.ts'
import type { Connection } from '../../api/connection.ts'
import { informer } from '../../api/live/informer.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import { holderOf, LeaseApi, parseLease, type StoredLease, type WantedLease } from './lease-api.ts'

interface KubernetesLockOptions {
  /** Milliseconds since the epoch. */
  readonly now: () => number
  readonly delay: (ms: number, signal: AbortSignal) => Promise<void>
  readonly randomId: () => string
}

/**
 * The lock of a release: the Lease `windlass-<stack>` in its namespace, which is created empty if it does not exist
 * yet.
 *
 * If several clients try at once, the API server accepts exactly one write over the version that they all saw. A lease
 * that was not renewed in time is taken over; {@link ageOf} explains whose clock decides. As a fencing permit, the lock
 * holds unless another holder may have taken over the lease that was acquired here.
 */
export class KubernetesLock implements LeaseLock, Permit {
  readonly outlivesHolder = true
  readonly #api: LeaseApi
  readonly #options: KubernetesLockOptions
  #held: HeldLease | undefined

  constructor(scope: NamespaceScope, options: KubernetesLockOptions) {
    this.#api = new LeaseApi(scope, options.now)
    this.#options = options
  }

  async acquire({ holder, ttlMs, signal }: Parameters<LeaseLock['acquire']>[0]): Promise<LeaseResult> {
    const api = this.#api
    const acquisition = this.#options.randomId()
    for (;;) {
      const { found, serverTimeMs } = await api.read(signal)
      // An earlier attempt may have succeeded although its reply was lost.
      if (found?.acquisition === acquisition) return this.#acquired(found)
      if (found !== undefined && !(await this.#hasExpired(found, serverTimeMs, signal)))
        return { state: 'held', by: holderOf(found) }
      const atMs = this.#options.now()
      const transitions = found === undefined ? 0 : found.transitions + 1
      const wanted: WantedLease = { acquisition, holder, ttlMs, acquiredAtMs: atMs, renewedAtMs: atMs, transitions }
      const stored = await (found === undefined ? api.create(wanted, signal) : api.replace(found, wanted, signal))
      if (stored !== undefined) return { ...this.#acquired(stored), wasFree: found === undefined }
    }
  }

  async inspect({ signal }: { readonly signal: AbortSignal }): Promise<LeaseHolder | undefined> {
    const { found, serverTimeMs } = await this.#api.read(signal)
    return found === undefined || ageOf(found, serverTimeMs).state === 'expired' ? undefined : holderOf(found)
  }

  holds(): boolean {
    return this.#held?.isCertain() ?? true
  }

  /** The lease that was acquired here, until it is released or another holder may have taken it over. */
  get lease(): Lease | undefined {
    return this.#held?.isCertain() && !this.#held.hasEnded() ? this.#held : undefined
  }

  async renew(): Promise<void> {
    await this.#held?.renew()
  }

  #acquired(stored: StoredLease): { readonly state: 'acquired'; readonly lease: Lease } {
    this.#held = holdLease(this.#api, stored)
    return { state: 'acquired', lease: this.#held }
  }

  /** A lease that is renewed while it is watched gets a new version, so that the takeover of the old one fails. */
  async #hasExpired(found: StoredLease, serverTimeMs: number, signal: AbortSignal): Promise<boolean> {
    const age = ageOf(found, serverTimeMs)
    if (age.state === 'unsure') await this.#options.delay(age.watchMs, signal)
    return age.state !== 'living'
  }
}

/** Whether a lease has expired. If `unsure`, watching the lease for `watchMs` settles it. */
type LeaseAge =
  | { readonly state: 'living' }
  | { readonly state: 'expired' }
  | { readonly state: 'unsure'; readonly watchMs: number }

/** Both compared times are truncated to seconds. */
const errorMs = 1_000

/**
 * Judges a lease by the clock of the API server alone: the time at which it wrote the lease, and the time of its reply.
 *
 * The holder's own timestamps are ignored, since its clock may be wrong, and so may the clock of this host. If the
 * difference of two times in whole seconds is not conclusive, or the server has no such times, the lease must stay
 * unchanged for the rest of its possible lifetime, measured here from now on. Its version shows whether it was renewed.
 */
export function ageOf(lease: Pick<StoredLease, 'writtenAtMs' | 'ttlMs'>, serverTimeMs: number): LeaseAge {
  const { writtenAtMs = Number.NaN, ttlMs } = lease
  const ageMs = serverTimeMs - writtenAtMs
  if (Number.isNaN(ageMs)) return { state: 'unsure', watchMs: ttlMs }
  if (ageMs + errorMs <= ttlMs) return { state: 'living' }
  const leastMs = Math.max(0, ageMs - errorMs)
  return leastMs >= ttlMs ? { state: 'expired' } : { state: 'unsure', watchMs: ttlMs - leastMs }
}

/** The same connection with fenced writes: they are sent only while `permit` holds. */
export function permittedWrites(connection: Connection, permit: Permit): Connection {
  return {
    ...connection,
    get requests() {
      return connection.requests
    },
    request(request) {
      const isWrite = request.method !== 'GET' && request.query?.['dryRun'] === undefined
      return connection.request(isWrite ? { ...request, permit } : request)
    },
  }
}

/** A lock that cannot be released within this time is left to expire. */
const releaseMs = 5_000
/** Time limit for finding out why the lock was lost: its holder must stop soon in any case. */
const lookMs = 1_000

interface HeldLease extends Lease {
  /** Whether no other holder can have taken it over yet. Also true after its release: nothing is left to protect. */
  isCertain(): boolean
  /** Whether it was released or lost. */
  hasEnded(): boolean
}

/**
 * A lease that was acquired. `lost` aborts as soon as the Lease turns out to be gone or to belong to another holder.
 *
 * A lease that was merely not renewed in time is not lost: while the API server is down, no other process can take it.
 * But a process that was suspended or cut off cannot tell whether others could reach the server; its next renewal
 * shows.
 */
function holdLease(api: LeaseApi, acquired: StoredLease): HeldLease {
  const { holder, acquisition } = acquired
  let stored = acquired
  const lost = new AbortController()
  const ended = new AbortController()

  const lose = (reason: unknown): void => {
    if (ended.signal.aborted) return
    ended.abort()
    lost.abort(reason)
  }
  const check = async (found: StoredLease | undefined): Promise<void> => {
    if (found?.acquisition === acquisition) return
    const wentWithNamespace =
      found === undefined &&
      (await api.isNamespaceGoing(AbortSignal.timeout(lookMs)).catch(mayFail({ fallback: false })))
    lose(wentWithNamespace ? namespaceGoing(holder) : leaseLost(holder, found?.holder))
  }
  const follow = async (): Promise<void> => {
    const signal = AbortSignal.any([ended.signal, api.followed.connection.closed])
    for await (const { objects } of informer({ ...api.followed, signal })) {
      const [lease] = objects.values()
      await check(lease && parseLease(lease))
    }
  }
  // A process that cannot tell whether it holds the lock must stop as if it did not.
  follow().catch(lose)

  return {
    holder,
    lost: lost.signal,
    isCertain() {
      if (ended.signal.aborted) return !lost.signal.aborted
      return api.now() - stored.renewedAtMs < stored.ttlMs
    },
    hasEnded: () => ended.signal.aborted,
    async renew() {
      for (;;) {
        lost.signal.throwIfAborted()
        const renewed = await api.replace(stored, { ...stored, renewedAtMs: api.now() }, ended.signal)
        if (renewed !== undefined) {
          stored = renewed
          return
        }
        // Other clients may write to the Lease too, which changes only its version.
        const { found } = await api.read(ended.signal)
        await check(found)
        stored = found ?? stored
      }
    },
    async [Symbol.asyncDispose]() {
      if (ended.signal.aborted) return
      ended.abort()
      await api.remove(stored, AbortSignal.timeout(releaseMs)).catch(mayFail())
    },
  }
}

function leaseLost(holder: string, by: string | undefined): CodedError {
  const how = by === undefined ? 'its Lease was deleted' : `${by} took it over`
  return new CodedError('CLUSTER_LEASE_LOST', `${holder} lost the lock: ${how}.`, {
    hint: 'It was not renewed in time, or was deleted. Check what the other command did, then run this one again.',
  })
}

function namespaceGoing(holder: string): CodedError {
  return new CodedError('CLUSTER_NAMESPACE_TERMINATING', `${holder} lost the lock: its namespace is being deleted.`, {
    hint: 'Find out who deletes it. When it is gone, run the command again to recreate everything.',
  })
}
