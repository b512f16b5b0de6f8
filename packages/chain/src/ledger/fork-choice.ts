import type { Block } from '@ethereumjs/block'
import { equalsBytes } from '@ethereumjs/util'
import { CodedError } from '@windlass/errors/coded-error'
import type { BlockReader } from '../consensus/engine.ts'
import type { HeadChange } from './ledger.ts'

/** Returns what changes when `head` replaces the head `before`. The ancestors of both must be stored. */
export async function headChange(before: Block, head: Block, block: BlockReader): Promise<HeadChange> {
  const dropped: Block[] = []
  const added = [head]
  let [from, to] = [before, await parentOf(head, block)]
  while (!equalsBytes(from.hash(), to.hash())) {
    if (from.header.number >= to.header.number) {
      dropped.unshift(from)
      from = await parentOf(from, block)
    } else {
      added.unshift(to)
      to = await parentOf(to, block)
    }
  }
  return { head, dropped, added }
}

async function parentOf(child: Block, block: BlockReader): Promise<Block> {
  const parent = await block(child.header.parentHash)
  if (parent) return parent
  throw new CodedError('CHAIN_BLOCK_MISSING', `the parent of block ${child.errorStr()} is not in the database`, {
    hint: 'The database is damaged: remove the data directory and let the node sync again.',
  })
}
