import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { HealthCheck } from '@windlass/interfaces/health'
import type { Ledger, Refusal } from '../ledger/ledger.ts'
import type { Agreement } from '../network/agreement.ts'
import { clockProblem } from '../network/clock-watch.ts'
import type { Network } from '../network/network.ts'
import type { ChainRescue } from './chain-rescue.ts'
import type { ProgramSettings } from './program-settings.ts'

/** Total difficulty of this node's chain and of the best chain of its peers. */
interface HeadSample {
  readonly ownTotalDifficulty: bigint
  /** Highest total difficulty of all counted chains, including our own. */
  readonly bestTotalDifficulty: bigint
}

interface Progress {
  /** `waiting` means that no head in the network changes. */
  readonly state: 'moving' | 'waiting' | 'stuck'
  /** Time since the peers' chain advanced without this node. */
  readonly leftBehindMs: number
}

type ProgressWatch = ReturnType<typeof createProgressWatch>

/**
 * Distinguishes a stuck node from a stalled network.
 *
 * A node is stuck if the chain of its peers advanced after its own head last changed, and has been ahead for longer
 * than `graceMs`, the time that fetching and executing a block may take. While no head changes, no node is stuck. `now`
 * returns milliseconds.
 */
export function createProgressWatch(graceMs: number, now: () => number) {
  let own: bigint | undefined
  let bestWhenOwnChanged = 0n
  let ownChangedAtMs = now()
  let leftBehindAtMs: number | undefined
  return {
    /** Must be called whenever a head may have changed. */
    sample({ ownTotalDifficulty, bestTotalDifficulty }: HeadSample): void {
      if (ownTotalDifficulty !== own) {
        own = ownTotalDifficulty
        ownChangedAtMs = now()
        bestWhenOwnChanged = bestTotalDifficulty
        leftBehindAtMs = undefined
      } else if (bestTotalDifficulty <= own) {
        // The peer that was ahead has disconnected, or its head no longer counts.
        leftBehindAtMs = undefined
      } else if (bestTotalDifficulty > bestWhenOwnChanged) {
        leftBehindAtMs ??= now()
      }
    },
    read(): Progress {
      const headAgeMs = now() - ownChangedAtMs
      const leftBehindMs = leftBehindAtMs === undefined ? 0 : now() - leftBehindAtMs
      if (leftBehindMs > graceMs) return { state: 'stuck', leftBehindMs }
      const waiting = headAgeMs > graceMs && leftBehindAtMs === undefined
      return { state: waiting ? 'waiting' : 'moving', leftBehindMs }
    },
  }
}

export interface ReadinessFacts {
  readonly peers: number
  readonly minPeers: number
  /** Whether a peer has been connected since the node started. */
  readonly hadPeers: boolean
  readonly uptimeMs: number
  /** Whether no bootstrap address leads to another node, so that this node is a network by itself. */
  readonly standalone: boolean
  readonly maxLagBlocks: number
  readonly agreement: Agreement
  readonly progress: Progress
  /** Time since the time in the latest block; negative if the clock was ahead when the block was made. */
  readonly headAgeMs: number
  /** How far the clock of this node is ahead of those of its peers. */
  readonly clockAheadMs: number
  readonly lastRefusal: Refusal | undefined
}

/** Blocks may be this far ahead of the clock. */
const maxAheadMs = 15_000
/** A node that may run alone looks this long for its peers first. Only they can tell it that it is behind. */
const firstDialMs = 5_000

/** Checks whether a node can serve clients: it has peers, and agrees with them on the head, the rules and the time. */
export function readinessChecks(facts: ReadinessFacts): HealthCheck[] {
  return [peers(facts), lag(facts), progress(facts), agreement(facts), clock(facts)]
}

function peers({ peers, minPeers, hadPeers, uptimeMs, standalone, progress }: ReadinessFacts): HealthCheck {
  if (standalone) return check('peers', true, `${peers} connected, none needed: no bootstrap peer is configured`)
  if (minPeers === 0 && !hadPeers && uptimeMs < firstDialMs) return check('peers', false, 'none has connected yet')
  // Even a node that may start alone serves stale data once it is cut off.
  if (minPeers === 0 && peers === 0 && hadPeers && progress.state === 'waiting')
    return check('peers', false, 'all peers are gone, and the head no longer advances')
  return check('peers', peers >= minPeers, `${peers} connected, ${minPeers} needed`)
}

function lag({ agreement: { lagBlocks }, maxLagBlocks }: ReadinessFacts): HealthCheck {
  const reason = `${lagBlocks} blocks behind the best chain known, ${maxLagBlocks} allowed`
  return check('lag', lagBlocks <= maxLagBlocks, reason)
}

function progress({ progress: { state, leftBehindMs }, headAgeMs }: ReadinessFacts): HealthCheck {
  const age =
    headAgeMs < -maxAheadMs
      ? `the time of the head is ${seconds(-headAgeMs)} ahead of the clock`
      : `the head is ${seconds(Math.max(0, headAgeMs))} old`
  const reasons = {
    moving: age,
    waiting: `${age} and no peer has a newer one: the network is stalled`,
    stuck: `${age}, and the chain of the peers has been ahead for ${seconds(leftBehindMs)}`,
  }
  return check('progress', state !== 'stuck', reasons[state])
}

function agreement({ agreement: { outvoted, shared, refused }, lastRefusal }: ReadinessFacts): HealthCheck {
  const counts = `${shared} peers share this chain, ${refused} are on one that this node refuses`
  const last = lastRefusal && `block ${lastRefusal.height}: ${lastRefusal.reason}: ${lastRefusal.detail}`
  return check('agreement', !outvoted, outvoted && last !== undefined ? `${counts} (${last})` : counts)
}

function clock({ clockAheadMs }: ReadinessFacts): HealthCheck {
  const problem = clockProblem(clockAheadMs)
  return check('clock', problem === undefined, problem ?? 'the clock does not differ from those of most peers')
}

function history(awaitedHeight: number | undefined): HealthCheck[] {
  if (awaitedHeight === undefined) return []
  return [check('history', false, `it waits for a peer to supply block ${awaitedHeight}, its former head`)]
}

function check(name: string, pass: boolean, reason: string): HealthCheck {
  return { name, state: pass ? 'pass' : 'fail', reason }
}

function seconds(ms: number): string {
  return `${Math.round(ms / 1000)} s`
}

/** A node counts as stuck after its peers have been ahead for this many block times, but not before the minimum. */
const graceBlocks = 3
const minGraceMs = 5_000

interface WatchedParts {
  readonly rescue: ChainRescue
  readonly ledger: Ledger
  readonly network: Network
  /** Returns the checks of the JSON-RPC ports. */
  readonly listeners: () => readonly HealthCheck[]
  /** The head from before a resync, while no peer has supplied it. */
  readonly awaited: { readonly height: number | undefined }
}

/** Returns the block that the node refused last, whether or not it could decode it. */
export function lastRefusalOf({ ledger, network }: Pick<WatchedParts, 'ledger' | 'network'>): Refusal | undefined {
  const refusals = [ledger.lastRefusal, network.lastUndecodable].filter((refusal) => refusal !== undefined)
  return refusals.toSorted((a, b) => a.atMs - b.atMs).at(-1)
}

/** Creates the health checks of a node. */
export function createNodeHealth(config: ProgramSettings, clock: () => number) {
  let writeFailure: unknown
  let loss: string | undefined
  let hadPeers = false
  let watched: (WatchedParts & { readonly progress: ProgressWatch; readonly sinceMs: number }) | undefined

  const sample = (): void => {
    if (watched === undefined) return
    const { ownTotalDifficulty, agreement, peers } = watched.network
    hadPeers ||= peers.length > 0
    watched.progress.sample({ ownTotalDifficulty, bestTotalDifficulty: agreement.bestTotalDifficulty })
  }
  const startup = (): HealthCheck =>
    watched
      ? check('startup', true, 'the node has started')
      : check('startup', false, 'the ledger or the network is not open yet')
  const live = (): HealthCheck[] => {
    if (writeFailure === undefined) return [check('ledger', true, 'the ledger can be written')]
    return [check('ledger', false, `the last write failed: ${describeError(writeFailure).message}`)]
  }
  return {
    /** Records the last write to the ledger: why it failed, or `undefined`. */
    wrote(failure: unknown): void {
      writeFailure = failure
    },
    /** Marks the node as started and bases the checks on these parts. */
    watch(parts: WatchedParts): Disposable {
      const graceMs = Math.max(parts.ledger.rules.blockTimeSeconds * 1_000 * graceBlocks, minGraceMs)
      watched = { ...parts, progress: createProgressWatch(graceMs, clock), sinceMs: performance.now() }
      sample()
      const findLoss = async () => {
        loss = await parts.rescue.check()
      }
      const timer = setInterval(() => {
        sample()
        findLoss().catch(mayFail())
      }, 1_000)
      return { [Symbol.dispose]: () => clearInterval(timer) }
    },
    live,
    startup: () => [startup()],
    ready(): HealthCheck[] {
      if (watched === undefined) return [startup()]
      sample()
      const { ledger, network, progress } = watched
      const checks = readinessChecks({
        peers: network.peers.length,
        minPeers: config.readiness.minPeers,
        hadPeers,
        uptimeMs: performance.now() - watched.sinceMs,
        standalone: network.standalone,
        maxLagBlocks: config.readiness.maxLagBlocks,
        agreement: network.agreement,
        progress: progress.read(),
        headAgeMs: clock() - Number(ledger.head.header.timestamp) * 1_000,
        clockAheadMs: network.clockAheadMs,
        lastRefusal: lastRefusalOf(watched),
      })
      const stored = loss ? [check('ledger', false, loss)] : live()
      return [...stored, ...watched.listeners(), ...history(watched.awaited.height), ...checks]
    },
  }
}
