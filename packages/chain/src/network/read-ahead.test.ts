import { Block } from '@ethereumjs/block'
import { createLegacyTx } from '@ethereumjs/tx'
import { describe, expect, test } from 'vitest'
import { blocksOn, firstBlock } from '../../testing/block-chain.ts'
import { heldLedger } from '../../testing/memory-ledger.ts'
import { developmentAccount } from '../development-account.ts'
import { headerOfSerialized } from '../ledger/encoding/block-encoding.ts'
import { blockDecoder, headerDecoder } from './block-codec.ts'
import { type BlockExchange, blocksAfter } from './block-exchange.ts'
import { readAhead, syncFrom } from './block-sync.ts'

const chain = blocksOn(firstBlock(), 200)
const { signal } = new AbortController()

/** Syncs from the peer `main`, while `others` can serve blocks too. */
async function sync(options: {
  readonly others?: Readonly<Record<string, readonly Block[]>>
  /** Replaces the blocks that a peer sends. */
  readonly sends?: (peerId: string, blocks: readonly Block[]) => readonly Block[]
  readonly sendsHeaders?: boolean
}) {
  const { others = {}, sends = (_, blocks) => blocks, sendsHeaders = true } = options
  const own = heldLedger()
  const ledgers = new Map(Object.entries({ main: chain, ...others }).map(([id, blocks]) => [id, heldLedger(blocks)]))
  const asked = { blocks: new Map<string, number>(), headers: 0 }
  const ledgerOf = (peerId: string) => {
    const ledger = ledgers.get(peerId)
    if (ledger === undefined) throw new Error('connection reset')
    return ledger
  }
  const exchange: BlockExchange = {
    async fetchBlocks(peerId, request) {
      asked.blocks.set(peerId, (asked.blocks.get(peerId) ?? 0) + 1)
      return sends(peerId, (await blocksAfter(ledgerOf(peerId), request)).map(blockDecoder(own.forks)))
    },
    async fetchHeaders(peerId, request) {
      asked.headers++
      if (!sendsHeaders) throw new Error('unknown protocol')
      return (await blocksAfter(ledgerOf(peerId), request, headerOfSerialized)).map(headerDecoder(own.forks))
    },
  }
  const fetchBlocks = readAhead({
    ...{ exchange, peerId: 'main', helpers: [...Object.keys(others), 'gone'] },
    checkSeal: own.engine.checkSeal,
  })
  return { outcome: await syncFrom(own, fetchBlocks, signal), own, asked }
}

describe('prefetching', () => {
  test('fetches blocks from several peers and returns them in order', async () => {
    const { outcome, own, asked } = await sync({ others: { a: chain, b: chain.slice(0, 100) } })
    expect(outcome).toEqual({ state: 'done', imported: 200 })
    expect(own.head.hash()).toEqual(chain.at(-1)?.hash())
    expect([...asked.blocks.keys()].toSorted()).toEqual(['a', 'b', 'gone', 'main'])
    expect(asked.blocks.get('gone')).toBe(1)
  })

  test('rejects blocks from helpers that are on another chain or send other transactions', async () => {
    const { common } = firstBlock()
    const { privateKey } = developmentAccount(0)
    const transaction = createLegacyTx({ gasLimit: 21_000n, gasPrice: 10n ** 9n }, { common }).sign(privateKey)
    const { outcome, own } = await sync({
      others: { fork: blocksOn(firstBlock(), 200, 1), liar: chain },
      sends: (peerId, blocks) =>
        peerId === 'liar'
          ? blocks.map(({ header }) => new Block(header, [transaction], [], undefined, { common }))
          : blocks,
    })
    expect(outcome).toEqual({ state: 'done', imported: 200 })
    expect((await own.blockByNumber(150n))?.transactions).toEqual([])
  })

  test('requests one batch at a time from a node of the first release', async () => {
    const { outcome, asked } = await sync({ sendsHeaders: false, others: { a: chain } })
    expect(outcome).toEqual({ state: 'done', imported: 200 })
    expect(asked.headers).toBe(1)
    expect([...asked.blocks.keys()]).toEqual(['main'])
  })
})
