import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { elapsedText } from '@windlass/interfaces/duration-text'
import { ignoreDamage } from '@windlass/target/record-definition'
import type { LeaseHolder, LeaseLock } from '@windlass/target/target'
import type { TargetAccess, TargetContext } from '../store/target-context.ts'
import { readActions } from './action-history.ts'
import { readRecentReleases } from './history.ts'
import { hasBegun, readPreparedUpgrade } from './prepared-upgrade.ts'

const ttlMs = 30_000
const retryMs = 1_000

interface LockOptions extends TargetContext {
  readonly holder: string
  /** Another lock than that of the release. */
  readonly lock?: LeaseLock | undefined
  /** How long to wait for routine work of the watcher, or for the lease of a killed command; by default not at all. */
  readonly watcherWaitMs?: number | undefined
  /** Whether to wait as long for any other command. */
  readonly queues?: boolean | undefined
  readonly emit?: (event: { readonly type: 'plan-delayed'; readonly reason: string; readonly atMs: number }) => void
}

/**
 * Runs `task` while holding the release's lock. Throws `ROLLOUT_LOCKED` as soon as another command that holds it is known to be
 * alive, and after `watcherWaitMs` if the watcher holds it or this command `queues`.
 *
 * `lost` aborts when the lock was taken over, which only happens to a holder that could not renew it in time. Another
 * command is then at work, and this one must not change anything any more.
 */
export async function withLock<T>(
  options: LockOptions & { readonly task: (lost: AbortSignal) => Promise<T> },
): Promise<T> {
  const { clock, task } = options
  await using lease = await acquire(options)
  const done = new AbortController()
  const renewing = new AbortController()
  const renewal = (async () => {
    while (!done.signal.aborted) {
      await clock.sleep({ ms: ttlMs / 3, signal: done.signal })
      await lease.renew()
    }
  })().catch((error: unknown) => {
    if (!done.signal.aborted) renewing.abort(error)
  })
  try {
    return await task(AbortSignal.any([lease.lost, renewing.signal]))
  } finally {
    done.abort()
    await renewal
  }
}

async function acquire(options: LockOptions) {
  const { target, clock, holder, signal, emit, lock = target.lock, watcherWaitMs = 0, queues } = options
  const untilMs = clock.nowMs() + watcherWaitMs
  let firstSeen: LeaseHolder | undefined
  let announced: string | undefined
  for (;;) {
    const result = await lock.acquire({ holder, ttlMs, signal })
    if (result.state !== 'held') {
      if (queues || !result.wasFree || firstSeen === undefined || isWatcher(firstSeen)) return result.lease
      // A command that has released its lock was alive, and may have outdated what this one has read.
      await result.lease[Symbol.asyncDispose]()
      throw await lockedError(firstSeen, options)
    }
    const { by } = result
    firstSeen ??= by
    const leftMs = untilMs - clock.nowMs()
    const mayBeDead = lock.outlivesHolder && by.expiresAtMs === firstSeen.expiresAtMs
    if (leftMs <= 0 || !(isWatcher(by) ? await doesRoutineWork(options) : queues || mayBeDead))
      throw await lockedError(by, options)
    const work = (isWatcher(by) ? await workOf(by, options) : undefined) ?? announced ?? 'its work'
    const reason =
      isWatcher(by) || queues
        ? `waiting up to ${elapsedText(watcherWaitMs)} for ${by.holder} to finish ${work}`
        : `waiting up to ${elapsedText(ttlMs)} for the lock of ${by.holder}, which expires if that command was killed`
    if (work !== announced) emit?.({ type: 'plan-delayed', reason, atMs: clock.nowMs() })
    announced = work
    await clock.sleep({ ms: Math.min(retryMs, leftMs), signal })
  }
}

/** Whether the watcher holds the lock for a backup or a repair. An upgrade may take days, and is not waited for. */
async function doesRoutineWork(options: LockOptions): Promise<boolean> {
  return (await begunUpgradeHeight(options).catch(mayFail())) === undefined
}

/** Names the running action of a lock's holder, once that is in the history. */
async function workOf({ holder }: LeaseHolder, { target, signal }: TargetAccess): Promise<string | undefined> {
  const actions = await readActions({ records: target.records, signal }).catch(mayFail({ fallback: [] }))
  const action = actions.findLast(({ status, by }) => status === 'running' && by === holder)
  return action && `\`${action.what}\``
}

export function isWatcher({ holder }: Pick<LeaseHolder, 'holder'>): boolean {
  return holder.startsWith('the watcher ')
}

/** An upgrade holds the lock until its network resumes, which may take days. So its hint also says how to take over. */
export async function lockedError(by: LeaseHolder, context: TargetAccess): Promise<CodedError> {
  const details = { holder: by.holder, acquiredAtMs: by.acquiredAtMs, expiresAtMs: by.expiresAtMs }
  const height = isWatcher(by) ? await begunUpgradeHeight(context).catch(mayFail()) : undefined
  if (height !== undefined)
    return new CodedError('ROLLOUT_LOCKED', `The watcher is performing the upgrade at height ${height}.`, {
      hint: 'Wait for its message, or take over with `windlass deploy --cancel-upgrade`.',
      details,
    })
  const work = isWatcher(by) ? await workOf(by, context) : undefined
  const since = new Date(by.acquiredAtMs).toISOString()
  const expires = new Date(by.expiresAtMs).toISOString()
  return new CodedError(
    'ROLLOUT_LOCKED',
    `${by.holder} is ${work ? `running ${work}` : 'changing this release'} since ${since}.`,
    {
      hint: `Wait until it has finished. If its command was killed, the lock expires at ${expires}.`,
      details,
    },
  )
}

async function begunUpgradeHeight({ target, signal }: TargetAccess): Promise<number | undefined> {
  const stored = { records: target.records, signal }
  const prepared = await readPreparedUpgrade(stored).catch(ignoreDamage)
  return prepared && hasBegun(prepared, await readRecentReleases(stored)) ? prepared.height : undefined
}

/** Makes the error for a caller that finds by other means that someone else is changing the release. */
export function busyError(message: string, hint: string): CodedError {
  return new CodedError('ROLLOUT_LOCKED', message, { hint })
}
