import { setImmediate as nextTurn } from 'node:timers/promises'
import { equalsBytes } from '@ethereumjs/util'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import type { ChainStore } from './chain-store.ts'
import { forgetDroppedWrites, hasDroppedWrites } from './database.ts'
import { checkBody } from './execution-rules.ts'
import { removeFrom } from './rewind.ts'
import { HashSet } from './state/hash-set.ts'
import { walkState } from './state/state-walk.ts'

/** A missing or invalid record of a stored chain. */
interface Damage {
  readonly height: number
  readonly detail: string
}

export interface ChainCheck {
  /** Height of the stored head. */
  readonly height: number
  /** Damage found, lowest height first; empty if the chain and the state of its head are complete. */
  readonly damage: readonly Damage[]
  /** Highest block up to which the chain and its state are complete; `undefined` if there is none. */
  readonly wholeTo: number | undefined
}

const blocksPerTurn = 100

/**
 * Verifies the canonical chain block by block (hashes, parents, transactions, receipts) and every record of the state
 * at its head.
 */
export async function checkChain(store: ChainStore, signal: AbortSignal): Promise<ChainCheck> {
  const stored = await storedHead(store)
  const head = stored ?? (await lastCanonical(store))
  const headDamage = { height: Number(head?.number ?? 0n), detail: 'the record of the head is missing' }
  if (head === undefined) return { height: 0, damage: [headDamage], wholeTo: undefined }
  const height = Number(head.number)
  const blocks = await checkBlocks(store, head, signal)
  let wholeTo = blocks ? blocks.height - 1 : height
  let stateDamage: Damage | undefined
  while (wholeTo >= 0) {
    const missing = await missingState(store, BigInt(wholeTo), signal)
    if (missing === undefined) break
    stateDamage = {
      height: wholeTo,
      detail: `the record ${missing} of the state after block ${wholeTo} is missing or damaged`,
    }
    wholeTo--
  }
  return {
    height,
    damage: [stateDamage, blocks, stored ? undefined : headDamage].filter((damage) => damage !== undefined),
    wholeTo: wholeTo < 0 ? undefined : wholeTo,
  }
}

/** Throws `CHAIN_DATA_UNREADABLE` if writes that the database has dropped leave a hole in the chain or its state. */
export async function refuseHoles(store: ChainStore, dataDir: string): Promise<void> {
  if (!(await hasDroppedWrites(dataDir))) return
  const [damage] = (await checkChain(store, new AbortController().signal)).damage
  if (damage === undefined) return forgetDroppedWrites(dataDir)
  throw new CodedError('CHAIN_DATA_UNREADABLE', `${dataDir} is damaged: ${damage.detail}`, {
    hint: 'Let `windlass resync` fetch the chain of this node from its peers, or restore a backup. Without a stack, `windlass node check --repair` removes the blocks from the damage on.',
    details: { dataDir, height: damage.height },
  })
}

/** Removes all blocks above `height`; the node syncs them again from its peers. */
export async function cutChain(store: ChainStore, height: number): Promise<void> {
  const head = await store.canonicalBlock(BigInt(height))
  if (head) await removeFrom(store, head, BigInt(height) + 1n)
}

interface BlockPosition {
  readonly number: bigint
  readonly hash: Uint8Array
}

/** Finds the height of the head without decoding its block. */
async function storedHead(store: ChainStore): Promise<BlockPosition | undefined> {
  const hash = await store.headHash()
  if (hash) for await (const position of store.blocksFrom(0n)) if (equalsBytes(position.hash, hash)) return position
  return undefined
}

/** Returns the highest block that is still recorded as canonical. */
async function lastCanonical(store: ChainStore): Promise<BlockPosition | undefined> {
  let last: BlockPosition | undefined
  for await (const position of store.blocksFrom(0n)) {
    const canonical = await store.canonicalHash(position.number)
    if (canonical && equalsBytes(canonical, position.hash)) last = position
  }
  return last
}

async function checkBlocks(store: ChainStore, head: BlockPosition, signal: AbortSignal): Promise<Damage | undefined> {
  const { number: height, hash: headHash } = head
  let parentHash: Uint8Array | undefined
  for (let number = 0n; number <= height; number++) {
    signal.throwIfAborted()
    const detail = await blockDamage(store, number, parentHash)
    if (detail !== undefined) return { height: Number(number), detail }
    parentHash = await store.canonicalHash(number)
    if (number % BigInt(blocksPerTurn) === 0n) await nextTurn()
  }
  if (parentHash && equalsBytes(parentHash, headHash)) return undefined
  return { height: Number(height), detail: `the head is ${bytesToHex(headHash)}, which is not the block of its height` }
}

async function blockDamage(
  store: ChainStore,
  number: bigint,
  parentHash: Uint8Array | undefined,
): Promise<string | undefined> {
  const hash = await store.canonicalHash(number)
  if (!hash) return `the hash of block ${number} is missing`
  const name = `block ${number} (${bytesToHex(hash)})`
  const block = await store.block(hash).catch(mayFail({ fallback: null }))
  if (block === null) return `${name} cannot be read`
  if (!block) return `${name} is missing`
  if (!equalsBytes(block.hash(), hash)) return `${name} has the hash ${bytesToHex(block.hash())}`
  if (parentHash && !equalsBytes(block.header.parentHash, parentHash))
    return `${name} does not follow block ${number - 1n}`
  const broken = checkBody(block)
  if (broken) return `${name}: ${broken.detail}`
  const receipts = await store.receipts(hash)
  if (receipts?.length !== block.transactions.length)
    return `${name} has ${receipts?.length ?? 0} receipts for ${block.transactions.length} transactions`
  return (await store.totalDifficulty(hash)) === undefined ? `the total difficulty of ${name} is missing` : undefined
}

async function missingState(store: ChainStore, height: bigint, signal: AbortSignal): Promise<string | undefined> {
  const block = await store.canonicalBlock(height)
  if (!block) return 'of the block'
  const visited = new HashSet()
  const root = block.header.stateRoot
  const damaged = walkState({ root, read: (key) => store.stateNode(key), enter: (key) => visited.add(key) })
  signal.throwIfAborted()
  return damaged.next().value ?? undefined
}
