import type { BlockHeader } from '@ethereumjs/block'
import type { BlockReader, ConsensusEngine } from './engine.ts'

/** Difficulty of a block whose signer was in turn, and of any other. */
export const cliqueDifficulty = { inTurn: 2n, outOfTurn: 1n }

interface Vote {
  readonly signer: string
  /** Height of the block with the vote. */
  readonly height: number
  readonly candidate: string
  readonly authorize: boolean
}

/** The signers of a Clique chain after a block, with their pending votes. Immutable. */
export interface Snapshot {
  /** Addresses in the order of their turns. That is ascending, unless the chain follows an unsorted list in its genesis. */
  readonly signers: readonly string[]
  /** Set while every block so far fits both the order of the genesis and the ascending one. */
  readonly isOrderOpen?: boolean | undefined
  /** Signers of the latest blocks by height, which must wait before they sign again. */
  readonly recents: ReadonlyMap<number, string>
  readonly votes: readonly Vote[]
}

/** The interface of Clique: that of every engine, and its signers with their votes. */
export interface CliqueEngine extends ConsensusEngine {
  readonly name: 'clique'
  /** Minimum time between two blocks. */
  readonly periodSeconds: number
  /** Votes that this node casts from now on, by address in lower case. Changes are lost when the node stops. */
  readonly votes: Map<string, boolean>
  /** Returns the signers after a stored block. */
  snapshotAfter(header: BlockHeader, block: BlockReader): Promise<Snapshot>
}

export function isClique(engine: ConsensusEngine): engine is CliqueEngine {
  return engine.name === 'clique'
}
