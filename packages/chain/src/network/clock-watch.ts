import { RLP } from '@ethereumjs/rlp'
import type { NetworkParts } from './network-parts.ts'
import { pause } from './pause.ts'
import { readInteger, readMessage } from './rlp-fields.ts'

/** Older nodes do not support it and are left out of the comparison. */
const timeProtocol = '/windlass/time/1'
const maxTimeBytes = 64
/** A slower answer is too inaccurate to compare clocks with. */
const timeoutMs = 4_000
const intervalMs = 15_000
/** Nodes refuse a block whose timestamp is 15 s ahead of their clock, so the limit is below that. */
const maxErrorMs = 10_000

export type ClockWatchOptions = Pick<NetworkParts, 'transport' | 'peers' | 'tasks' | 'logger' | 'now' | 'signal'>

/** Answers time requests of peers and compares this node's clock with theirs. */
export async function startClockWatch(options: ClockWatchOptions) {
  const { transport, peers, tasks, logger, now, signal } = options
  const limits = { maxBytes: maxTimeBytes, timeoutMs, signal }
  let aheadMs = 0

  await transport.handle(timeProtocol, (exchange) =>
    tasks.track(
      exchange.answer(async () => RLP.encode([now()]), limits),
      'answering a time request',
    ),
  )
  const aheadOf = async (peerId: string): Promise<number[]> => {
    const [connection] = transport.connectionsTo(peerId)
    if (connection === undefined) return []
    const sentMs = now()
    try {
      const [theirs] = readMessage(await connection.ask(timeProtocol, RLP.encode([]), limits), { min: 1, max: 1 })
      return [(sentMs + now()) / 2 - Number(readInteger(theirs))]
    } catch {
      return []
    }
  }
  const compare = async (): Promise<void> => {
    const before = clockProblem(aheadMs)
    aheadMs = clockError((await Promise.all(peers.list().map(({ id }) => aheadOf(id)))).flat())
    const problem = clockProblem(aheadMs)
    if (problem !== undefined && before === undefined) logger.warn({ aheadMs: Math.round(aheadMs) }, problem)
    if (problem === undefined && before !== undefined)
      logger.info('the clock of this node agrees with those of its peers again')
  }
  const compareRegularly = async (): Promise<void> => {
    while (true) {
      await pause(intervalMs, signal)
      await compare()
    }
  }
  tasks.track(compareRegularly(), 'comparing the clock with those of peers')
  return {
    /** How far this node's clock is ahead of those of its peers; 0 unless at least two peers contradict it. */
    get aheadMs(): number {
      return aheadMs
    },
  }
}

/**
 * Returns how far a clock is ahead, given its difference to the clock of each peer: the median of all clocks, including
 * itself, so that a minority of wrong clocks has no effect. If two values are in the middle, the smaller error is used.
 */
export function clockError(aheadOfPeersMs: readonly number[]): number {
  const sorted = [0, ...aheadOfPeersMs].toSorted((a, b) => a - b)
  const middle = (sorted.length - 1) / 2
  const [lower = 0, upper = 0] = [sorted[Math.floor(middle)], sorted[Math.ceil(middle)]]
  return Math.abs(lower) < Math.abs(upper) ? lower : upper
}

/** Describes the problem of a clock that is ahead by this much, with the remedy; `undefined` if the error is small. */
export function clockProblem(aheadMs: number): string | undefined {
  if (Math.abs(aheadMs) <= maxErrorMs) return undefined
  const difference = `${Math.round(Math.abs(aheadMs) / 1000)} s ${aheadMs > 0 ? 'ahead of' : 'behind'}`
  return `the clock of this node is ${difference} those of its peers: synchronise it with a time server, for example by chrony`
}
