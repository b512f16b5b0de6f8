import type { Logger } from '@windlass/service/logger'
import type { NetworkLedger } from './network-ledger.ts'
import type { AddressBook } from './peers/address-book.ts'
import type { PeerBans } from './peers/peer-bans.ts'
import type { PeerTable } from './peers/peer-table.ts'
import type { RefusedBlocks } from './refused-blocks.ts'
import type { TaskSet } from './task-set.ts'
import type { Transport } from './transport.ts'

/** What the parts of a network share. */
export interface NetworkParts {
  readonly transport: Transport
  readonly ledger: NetworkLedger
  readonly peers: PeerTable
  readonly peerBans: PeerBans
  readonly book: AddressBook
  readonly refusedBlocks: RefusedBlocks
  readonly tasks: TaskSet
  readonly maxPeers: number
  readonly logger: Logger
  /** Milliseconds since the epoch. */
  readonly now: () => number
  readonly signal: AbortSignal
}
