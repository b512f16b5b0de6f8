import type { Block } from '@ethereumjs/block'
import { bytesToHex } from '@ethereumjs/util'
import { expect, test } from 'vitest'
import { cliqueGenesis, signedBy } from '../../../testing/clique-chain.ts'
import { testRules } from '../../../testing/test-ledger.ts'
import { developmentAccount } from '../../development-account.ts'
import { emptyBlock } from '../../ledger/stored-ledger.ts'
import { defineChain } from '../chain-definition.ts'
import { isClique } from '../clique-engine.ts'
import type { EngineNotes } from '../engine.ts'
import { genesisBlock } from '../genesis.ts'
import { parseGenesisFile } from '../genesis-file.ts'

const signer = developmentAccount(0)
const file = parseGenesisFile(
  JSON.stringify(cliqueGenesis({ signers: [signer], timestampSeconds: 1_700_000_000 })),
  'genesis.json',
)

test('after a restart, the signers are known without reading every block since the checkpoint', async () => {
  const kept = new Map<string, string>()
  const notes: EngineNotes = {
    read: async (hash) => kept.get(bytesToHex(hash)),
    write: async (hash, note) => {
      kept.set(bytesToHex(hash), note)
    },
  }
  const blocks = new Map<string, Block>()
  const restart = async () => {
    const chain = await defineChain({ rules: testRules(), file, notes })
    if (!isClique(chain.engine)) throw new Error('the genesis file names another engine')
    return { ...chain, engine: chain.engine }
  }
  const before = await restart()
  const block = async (hash: Uint8Array) => blocks.get(bytesToHex(hash))
  let head = genesisBlock(before.genesis, before.forks, new Uint8Array(32))
  blocks.set(bytesToHex(head.hash()), head)
  for (let height = 1n; height <= 1030n; height++) {
    const header = await before.engine.prepare({
      ...{ parent: head, block, coinbase: Buffer.from(signer.address.slice(2), 'hex') },
      timestampSeconds: head.header.timestamp + 1n,
    })
    head = signedBy(signer, emptyBlock(header, before.forks.at(header)))
    blocks.set(bytesToHex(head.hash()), head)
  }

  const after = await restart()
  let reads = 0
  const counted = (hash: Uint8Array) => {
    reads++
    return block(hash)
  }
  expect(await after.engine.snapshotAfter(head.header, counted)).toEqual(
    await before.engine.snapshotAfter(head.header, block),
  )
  expect(reads).toBe(6)
})
