import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Block } from '@ethereumjs/block'
import { RLP } from '@ethereumjs/rlp'
import { bigIntToUnpaddedBytes, equalsBytes } from '@ethereumjs/util'
import { CodedError } from '@windlass/errors/coded-error'
import { recordKeys } from '../chain-records.ts'
import type { ChainStore } from '../chain-store.ts'
import { isCodeKey } from './code-key.ts'
import { HashSet } from './hash-set.ts'
import { walkState } from './state-walk.ts'

/**
 * A snapshot contains a chain up to one block, the state after it, and the states of the blocks before it, because a
 * reorg may still replace the last blocks. It is a sequence of RLP lists:
 *
 * 1. format, consensus rules (JSON), genesis file (empty if there is none), height and hash of the last block
 * 2. for each block from 1 on: the block and its receipts as stored
 * 3. the states in parts: trie nodes and contract code
 * 4. an empty list; if it is missing, the snapshot is truncated
 *
 * It contains no keys: the reader derives them from the content, which also verifies it.
 */
export const snapshotFormat = 'windlass snapshot 1'

const bytesPerPart = 2 ** 18

/** Number of earlier blocks whose states are included: the depth of the "safe" block below the head. */
const earlierStates = 12

/** Streams a snapshot of `head`, whose records must stay in the database until it ends. */
export async function* writeSnapshot(store: ChainStore, head: Block): AsyncGenerator<Uint8Array> {
  const { rules, genesisText = '' } = await store.definition()
  const text = [snapshotFormat, JSON.stringify(rules), genesisText].map((part) => Buffer.from(part))
  yield RLP.encode([...text, bigIntToUnpaddedBytes(head.header.number), head.hash()])
  const hashes = await canonicalHashes(store, head)
  for (const hash of hashes) {
    const records = await Promise.all(
      [recordKeys.block(hash), recordKeys.receipts(hash)].map((key) => store.record(key)),
    )
    yield RLP.encode(records.map((record) => record ?? new Uint8Array()))
  }
  const visited = new HashSet()
  yield* stateParts(store, head.header.stateRoot, visited)
  for (const hash of hashes.slice(-1 - earlierStates, -1).toReversed()) {
    const root = (await store.block(hash))?.header.stateRoot
    if (root === undefined || !store.hasState(root)) break
    yield* stateParts(store, root, visited)
  }
  yield RLP.encode([])
}

/** Returns the hashes of the canonical blocks from 1 to `head`. */
async function canonicalHashes(store: ChainStore, head: Block): Promise<readonly Uint8Array[]> {
  const hashes: Uint8Array[] = []
  for (let number = 1n; number <= head.header.number; number++) {
    const hash = await store.canonicalHash(number)
    if (hash !== undefined) hashes.push(hash)
  }
  const last = hashes.at(-1)
  if (last === undefined || equalsBytes(last, head.hash())) return hashes
  throw new CodedError('CHAIN_SNAPSHOT_INTERRUPTED', 'the chain was reorganised while its snapshot was written', {
    hint: 'Ask for the snapshot again.',
  })
}

async function* stateParts(store: ChainStore, root: Uint8Array, visited: HashSet): AsyncGenerator<Uint8Array> {
  let part: [nodes: Uint8Array[], code: Uint8Array[]] = [[], []]
  let bytes = 0
  const records = walkState({
    root,
    read(key) {
      const record = store.stateNode(key)
      if (record !== undefined) {
        part[isCodeKey(key) ? 1 : 0].push(record)
        bytes += record.length
      }
      return record
    },
    enter: (key) => visited.add(key),
    pause: () => bytes > bytesPerPart,
  })
  for (const missing of records) {
    if (missing !== undefined)
      throw new CodedError('CHAIN_STATE_MISSING', `the record ${missing} of the state is missing or damaged`, {
        hint: 'Stop the node and run `windlass node check --repair` on its data directory.',
      })
    yield RLP.encode(part)
    part = [[], []]
    bytes = 0
    await nextTurn()
  }
  yield RLP.encode(part)
}
