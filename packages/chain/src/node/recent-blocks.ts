import type { BlockHeader } from '@ethereumjs/block'
import type { CliqueSigner, MiningPace, NodeDetails } from '@windlass/interfaces/node-status'
import { isClique } from '../consensus/clique-engine.ts'
import { decodeHeader, headerOfSerialized } from '../ledger/encoding/block-encoding.ts'
import type { Ledger } from '../ledger/ledger.ts'

type Production = Pick<NodeDetails, 'pace' | 'gasLimit' | 'signers' | 'votes'>

/** Number of turns of each Clique signer that are read. */
const recentTurns = 5
/** The mean of this many proof-of-work block times has a standard error of 14 %. */
const paceBlocks = 50
const minPaceBlocks = 3

/** Returns a function that describes how the recent blocks were produced. It reads them once for each head. */
export function createProductionReader(ledger: Ledger): () => Promise<Production> {
  const byHead = new WeakMap<BlockHeader, Production>()
  return async () => {
    const { header } = ledger.head
    const production = byHead.get(header) ?? (await readProduction(ledger, header))
    byHead.set(header, production)
    return production
  }
}

async function readProduction(ledger: Ledger, head: BlockHeader): Promise<Production> {
  const { engine } = ledger
  if (engine.name === 'proof-of-work') return { pace: miningPace(await headersUpTo(ledger, head, paceBlocks + 1)) }
  if (!isClique(engine)) return {}
  const { signers, votes } = await engine.snapshotAfter(head, ledger.blockByHash)
  const blocks = (await headersUpTo(ledger, head, recentTurns * signers.length)).map((header) => ({
    height: Number(header.number),
    timestampSeconds: Number(header.timestamp),
    signer: engine.author(header).toString(),
    admitted: header.nonce.some(Boolean) ? header.coinbase.toString() : undefined,
  }))
  return {
    gasLimit: Number(head.gasLimit),
    signers: signerActivity(signers, blocks),
    votes: votes.map(({ candidate, authorize }) => ({ candidate, authorize })),
  }
}

/** Reads the newest headers, oldest first. The genesis block is left out, because it has no producer. */
async function headersUpTo(ledger: Ledger, head: BlockHeader, maxCount: number): Promise<readonly BlockHeader[]> {
  const count = Math.min(maxCount, Number(head.number))
  const blocks = await ledger.serializedBlocks({ from: head.number - BigInt(count) + 1n, count })
  return blocks.map((block) => decodeHeader(headerOfSerialized(block), ledger.forks))
}

interface SignedBlock {
  readonly height: number
  readonly timestampSeconds: number
  readonly signer: string
  /** The account that the block votes to add. */
  readonly admitted?: string | undefined
}

/** Finds each signer's last block and the turns that it has missed since. Signers are in the order of their turns, blocks oldest first. */
export function signerActivity(signers: readonly string[], blocks: readonly SignedBlock[]): CliqueSigner[] {
  const headHeight = blocks.at(-1)?.height ?? 0
  const waitBlocks = Math.floor(signers.length / 2)
  return signers.map((address, position) => {
    const { height: lastHeight, timestampSeconds: lastTimestampSeconds } =
      blocks.findLast(({ signer }) => signer === address) ?? {}
    const admittedHeight = blocks.findLast(({ admitted }) => admitted === address)?.height ?? 0
    const barredUntil = Math.max(admittedHeight, lastHeight === undefined ? 0 : lastHeight + waitBlocks)
    const missed = blocks.filter(({ height }) => height > barredUntil && height % signers.length === position)
    return {
      address,
      lastHeight,
      lastTimestampSeconds,
      missedTurns: missed.length,
      maySignNext: headHeight >= barredUntil,
    }
  })
}

/** A block that took this many times as long for its difficulty as the median one includes a time without miners. */
const pauseFactor = 12

/** Estimates the block time and the hash rate of all miners from consecutive headers, leaving out pauses of the chain. */
export function miningPace(headers: readonly Pick<BlockHeader, 'timestamp' | 'difficulty'>[]): MiningPace | undefined {
  const blocks = headers.slice(1).map(({ timestamp, difficulty }, index) => {
    const seconds = Number(timestamp - (headers[index]?.timestamp ?? timestamp))
    const hashes = Number(difficulty)
    // Timestamps are whole seconds, so fast blocks seem to take no time.
    return { seconds, hashes, secondsPerHash: Math.max(1, seconds) / hashes }
  })
  const median = blocks.map((block) => block.secondsPerHash).toSorted((a, b) => a - b)[blocks.length >> 1] ?? 0
  const mined = blocks.filter(({ secondsPerHash }) => secondsPerHash <= pauseFactor * median)
  const seconds = mined.reduce((sum, block) => sum + block.seconds, 0)
  const hashes = mined.reduce((sum, block) => sum + block.hashes, 0)
  if (mined.length < minPaceBlocks || seconds === 0) return undefined
  return { blockSeconds: seconds / mined.length, hashesPerSecond: hashes / seconds }
}
