import { CodedError } from '@windlass/errors/coded-error'
import type { Lease, LeaseHolder, LeaseLock } from '@windlass/target/target'
import { directoryChanges } from '../files/directory-changes.ts'
import { keepReserve } from '../files/disk-reserve.ts'
import { type Claim, giveUpClaim, holdsClaim, readClaim, rewriteClaim, takeClaim } from '../files/fenced-claim.ts'
import { protectUnmarkedHome } from '../files/git-protection.ts'
import { ensureHome, type Home } from '../files/home.ts'
import { parseDocument } from '../files/json-document.ts'
import { identifyProcess } from '../processes/process-identity.ts'
import { holderSchema, presentHolder } from '../state/lease-holder.ts'

/** The lock of a home, stored as a file. A lease that expired or whose process has ended is taken over. */
export function createLeaseLock(home: Home, now: () => number, onAcquired?: () => void): LeaseLock {
  return {
    async acquire({ holder, ttlMs, signal }) {
      signal.throwIfAborted()
      ensureHome(home)
      keepReserve(home.root)
      protectUnmarkedHome(home)
      const own = identifyProcess(process.pid)
      for (;;) {
        const previous = readClaim(home.lease)
        const by = presentHolder(home, previous, now())
        if (by !== undefined) return { state: 'held', by }
        const atMs = now()
        const text = JSON.stringify({ holder, acquiredAtMs: atMs, expiresAtMs: atMs + ttlMs, process: own })
        const claim = takeClaim(home.lease, previous, text)
        if (claim === undefined) continue
        onAcquired?.()
        return { state: 'acquired', lease: holdLease(home, claim, now) }
      }
    },
    async inspect({ signal }) {
      signal.throwIfAborted()
      return presentHolder(home, readClaim(home.lease), now())
    },
  }
}

function holdLease(home: Home, claim: Claim, now: () => number): Lease {
  const stored = parseDocument(claim.text, holderSchema, home.lease)
  const ttlMs = stored.expiresAtMs - stored.acquiredAtMs
  const lost = new AbortController()
  const ended = new AbortController()

  const lose = (reason: unknown): void => {
    lost.abort(reason)
    ended.abort()
  }
  const check = (held: boolean): void => {
    if (held || ended.signal.aborted) return
    lose(takenOver(stored.holder, presentHolder(home, readClaim(home.lease), now())))
  }
  const watch = async (): Promise<void> => {
    const directories = [home.lease]
    for await (const _ of directoryChanges(directories, 1_000, ended.signal))
      check(holdsClaim(home.lease, claim.number))
  }
  // A process that cannot tell whether it holds the lock must stop as if it did not.
  watch().catch(lose)

  return {
    holder: stored.holder,
    lost: lost.signal,
    async renew() {
      const renewed = JSON.stringify({ ...stored, expiresAtMs: now() + ttlMs })
      check(rewriteClaim(home.lease, claim.number, renewed))
      lost.signal.throwIfAborted()
    },
    async [Symbol.asyncDispose]() {
      if (ended.signal.aborted) return
      ended.abort()
      giveUpClaim(home.lease, claim.number)
    },
  }
}

function takenOver(holder: string, by: LeaseHolder | undefined): CodedError {
  return new CodedError('LOCAL_LEASE_LOST', `${holder} lost the lock to ${by?.holder ?? 'another command'}.`, {
    hint: 'The lock was not renewed in time. Check what the other command did, then run this one again.',
  })
}
