import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { bytesToHex } from '@ethereumjs/util'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../testing/start-test-node.ts'
import { seal } from '../../testing/test-ledger.ts'
import { openLedger } from './open-ledger.ts'

/** Data directory of the first release, stored beside the repository. */
const archive = join(import.meta.dirname, '../../../../../shared/released/ffe54f8/local.tar.xz')
const hasArchive = existsSync(archive)

test.skipIf(!hasArchive)(
  `continues the chain that the first release stored${hasArchive ? '' : ' (skipped: its data is missing)'}`,
  async () => {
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
  },
)
