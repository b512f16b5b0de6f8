import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { bytesToHex } from 'viem'
import { expect, test } from 'vitest'
import { openLedger } from '../../packages/chain/src/ledger/open-ledger.ts'
import { temporaryDirectory } from '../../packages/chain/testing/start-test-node.ts'
import { seal } from '../../packages/chain/testing/test-ledger.ts'
import { storedFile } from './stored-releases.ts'

const archive = storedFile('ffe54f8', 'local.tar.xz')

test('continues the chain that the first release stored', async () => {
  await using directory = await temporaryDirectory()
  await promisify(execFile)('tar', ['-xJf', archive, '-C', directory.path, './.windlass/data/node-0'])
  const dataDir = join(directory.path, '.windlass/data/node-0/ledger')
  await using ledger = await openLedger({ dataDir, clock: Date.now })
  const { head: parent } = ledger
  expect(bytesToHex((await ledger.blockByNumber(80n))?.hash() ?? new Uint8Array())).toMatch(/^0x729106b7.*8bc5a$/)
  const { block } = await ledger.assemble({
    parent,
    coinbase: new Uint8Array(20),
    timestampSeconds: parent.header.timestamp + 2n,
    transactions: [],
  })
  expect(await ledger.importBlock({ block: seal(block), source: 'mined' })).toMatchObject({ headChanged: true })
})
