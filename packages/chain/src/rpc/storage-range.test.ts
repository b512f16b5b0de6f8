import { bytesToHex } from '@ethereumjs/util'
import { expect, test } from 'vitest'
import { blockBy, cliqueGenesis, cliqueSigners } from '../../testing/clique-chain.ts'
import { temporaryDirectory } from '../../testing/start-test-node.ts'
import { createTestRpc } from '../../testing/test-rpc.ts'
import { developmentAccount } from '../development-account.ts'
import { openLedger } from '../ledger/open-ledger.ts'
import { TransactionPool } from '../pool/transaction-pool.ts'

const contract = `0x${'cc'.repeat(20)}`
const word = (value: number) => `0x${value.toString(16).padStart(64, '0')}`
/** Hashes of the slots 0, 1 and 2. */
const hashes = [
  '0x290decd9548b62a8d60345a988386fc84ba6bc95484008f6362f93160ef3e563',
  '0xb10e2d527612073b26eecdfd717e6a320cf44b4afac2b0732d9fcbe2b7fa0cf6',
  '0x405787fa12a823e0f2b7631cc41b3ba8828b3321ca811111fa75cd3aa3bb5ace',
] as const

test('debuggers read the storage of a contract in parts', async () => {
  await using directory = await temporaryDirectory()
  const genesis = cliqueGenesis({ signers: cliqueSigners(1), timestampSeconds: 1_700_000_000 })
  const alloc = { [contract]: { balance: '0', storage: { '0x00': '0x07', '0x01': '0x08', '0x02': '0x0900' } } }
  const genesisText = JSON.stringify({ ...genesis, alloc })
  await using ledger = await openLedger({ dataDir: directory.path, genesisText, clock: Date.now })
  await using pool = new TransactionPool({ ledger, maxTransactions: 10 })
  const rpc = createTestRpc({ ledger, pool })
  const block = await blockBy(developmentAccount(0), { ledger })
  await ledger.importBlock({ block, source: 'mined' })
  const range = async (address: string, start: string, count: number) => {
    const params = [bytesToHex(block.hash()), 0, address, start, count]
    const request = { jsonrpc: '2.0', id: 1, method: 'debug_storageRangeAt', params }
    return JSON.parse(String(await rpc.read(JSON.stringify(request)).answer())).result
  }

  expect(await range(contract, word(0), 2)).toEqual({
    storage: { [hashes[0]]: { key: null, value: word(7) }, [hashes[2]]: { key: null, value: word(0x900) } },
    nextKey: hashes[1],
  })
  expect(await range(contract, hashes[1], 1000)).toEqual({
    storage: { [hashes[1]]: { key: null, value: word(8) } },
    nextKey: null,
  })
  expect(await range(`0x${'dd'.repeat(20)}`, '0x', 1000)).toEqual({ storage: null, nextKey: null })
})
