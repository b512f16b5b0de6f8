import { once } from 'node:events'
import { bigIntMax, equalsBytes } from '@ethereumjs/util'
import { mayFail } from '@windlass/errors/may-fail'
import { firstHeight } from '../schemas/fork-changes.ts'
import type { BlockExchange } from './block-exchange.ts'
import type { NetworkParts } from './network-parts.ts'

/**
 * Returns the height of the highest block of our chain that a peer delivers. An announced head would prove nothing. Peers that
 * have not answered when `signal` aborts do not count.
 */
export async function highestHeldHeight(
  { ledger, peers, exchange }: Pick<NetworkParts, 'ledger' | 'peers'> & { readonly exchange: BlockExchange },
  signal: AbortSignal,
): Promise<bigint> {
  if (signal.aborted) return 0n
  const top = ledger.head.header.number
  const lacks = async (peer: string, height: bigint): Promise<boolean> => {
    if (height === 0n) return false
    const own = await ledger.blockByNumber(height)
    if (own === undefined) return true
    const [theirs] = await exchange
      .fetchBlocks(peer, { locator: [own.header.parentHash], maxBlocks: 1 })
      .catch(mayFail({ fallback: [] }))
    return theirs === undefined || !equalsBytes(theirs.hash(), own.hash())
  }
  let highest = 0n
  const hasHead = Promise.withResolvers<void>()
  const asked = peers.list().map(async ({ id }) => {
    const held = (await lacks(id, top)) ? (await firstHeight(top, (height) => lacks(id, height))) - 1n : top
    highest = bigIntMax(highest, held)
    if (held === top) hasHead.resolve()
  })
  const ended = new AbortController()
  await Promise.race([Promise.allSettled(asked), hasHead.promise, once(signal, 'abort', { signal: ended.signal })])
  ended.abort()
  return highest
}
