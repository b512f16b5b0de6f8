import { z } from 'zod'

/* How Windlass's own node and the commands agree on blocks that leave its chain. */

/** The node keeps its chain in this directory of its data. */
export const ledgerDirectory = 'ledger'

/** A file in a ledger with the height of its head in eight bytes, followed by the hash. It can be read while the node runs. */
export const reportedHeadFile = 'reported-head'

/**
 * A file in the ledger that a resync has begun. It holds the height above which the node awaits none of its former blocks,
 * because the user has given them up. The node writes 0 once its wait has ended.
 */
export const awaitedHeightFile = 'awaited-height'

/** A file in a ledger with the hash of its genesis block. */
export const genesisHashFile = 'genesis-hash'

/** A file in a data directory whose ledger is gone. It holds a {@link ChainHead}, which the node awaits from its peers. */
export const vanishedHeadFile = 'vanished-head.json'

/** A head without the hash of a genesis is one of the chain that the node is set up for. */
export const chainHeadSchema = z.object({ genesisHash: z.string().optional(), height: z.int().min(1) })

export type ChainHead = z.infer<typeof chainHeadSchema>

/** The content of a {@link vanishedHeadFile}. */
export function vanishedHeadText(head: ChainHead): string {
  return JSON.stringify({ version: 1, ...head })
}

/**
 * The name of the snapshot that a node saves when its ledger is deleted, in its data directory. If that is gone too, the name
 * follows its path and a dot. It ends in `.part` until the snapshot is complete.
 */
export function rescueName(nowMs: number, height: bigint): string {
  return `rescued-${nowMs.toString(36)}-to-${height}.snapshot`
}

export const rescueNamePattern = /^rescued-[0-9a-z]+-to-\d+\.snapshot(\.part)?$/

/** Routes on the metrics port that answer with a {@link Handover}. They take a POST from loopback with the header for details. */
export const handoverPaths = {
  /** Waits briefly for a peer to have the head. */
  check: '/handover/check',
  /** Stops producing first. If a peer has the head, the node stays paused for long enough to be stopped. */
  pause: '/handover/pause',
  /** Ends the wait for the head from before a resync. */
  giveUp: '/handover/give-up',
} as const

export const handoverWaitMs = 5_000

export const handoverSchema = z.object({
  height: z.int().min(0),
  /** The highest block of this chain that a connected peer has. */
  heldHeight: z.int().min(0),
  /** The head from before an earlier resync, if the node still waits for it. */
  awaitedHeight: z.int().optional(),
  /** Whether it waits because its data has vanished, so that there is no copy. */
  hasVanished: z.boolean().optional(),
})

export type Handover = z.infer<typeof handoverSchema>

/** Blocks that a new genesis, new rules or a resync have taken from a node, or that have vanished and were given up. */
export const removalSchema = z.object({
  from: z.int(),
  to: z.int(),
  /** The name of their copy in the data directory. */
  copy: z.string(),
  /** Whether they have vanished, so that `copy` is only a note. */
  hasVanished: z.boolean().optional(),
  ageMs: z.number(),
  /** The time since a peer's chain has ended the wait for them, if that was after the start of the node. */
  waitEndedAgeMs: z.number().optional(),
  /** The first of them that no peer has supplied or replaced. If omitted, the network had a chain in their place, and the copy is deleted. */
  lostFrom: z.int().optional(),
  /** The last block of the former chain that the node has taken back in their place from an earlier copy. */
  returnedTo: z.int().optional(),
})

export type Removal = z.infer<typeof removalSchema>

/** The names of the copies, before their time and height are known. */
export const copyNames = {
  rewind: 'removed-….rlp',
  resync: `${ledgerDirectory}.replaced-…`,
  undo: `${ledgerDirectory}.rejected-…`,
} as const

/** `115 confirmed blocks (150 to 264)` */
export function blocksInWords(from: number | bigint, to: number | bigint): string {
  const count = Number(to) - Number(from) + 1
  return count === 1 ? `1 confirmed block (${to})` : `${count} confirmed blocks (${from} to ${to})`
}

/** `its former blocks 150 to 264` */
export function formerBlocksInWords(from: number, to: number): string {
  return from === to ? `its former block ${to}` : `its former blocks ${from} to ${to}`
}

/** Begins the error of a node that does not start, because its blocks contradict its genesis. */
export function contradictionText(from: bigint, to: bigint): string {
  const count = to === from ? '1 stored block contradicts' : `${to - from + 1n} stored blocks contradict`
  return `${count} the genesis file, from block ${from} on`
}

/** Finds a {@link contradictionText} in the log of a node, and returns its blocks. */
export function contradictedBlocksIn(log: string): { readonly from: number; readonly to: number } | undefined {
  const [, count, from] = /(\d+) stored blocks? contradicts? the genesis file, from block (\d+) on/.exec(log) ?? []
  return count === undefined ? undefined : { from: Number(from), to: Number(from) + Number(count) - 1 }
}
