import type { Ledger } from '../ledger/ledger.ts'
import type { PeerHead } from './peers/peer-table.ts'

/**
 * Checks an announced head against our ledger. If we have the block, its known total difficulty replaces the announced.
 */
export async function verifiedHead(
  ledger: Pick<Ledger, 'totalDifficulty'>,
  head: PeerHead,
): Promise<{ readonly head: PeerHead; readonly shared: boolean }> {
  const known = await ledger.totalDifficulty(head.hash)
  return known === undefined ? { head, shared: false } : { head: { ...head, totalDifficulty: known }, shared: true }
}
