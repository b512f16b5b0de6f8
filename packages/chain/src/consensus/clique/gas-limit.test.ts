import { expect, test } from 'vitest'
import { blockBy, cliqueGenesis } from '../../../testing/clique-chain.ts'
import { temporaryDirectory } from '../../../testing/start-test-node.ts'
import { developmentAccount } from '../../development-account.ts'
import { openLedger } from '../../ledger/open-ledger.ts'

const signer = developmentAccount(0)
const genesisText = JSON.stringify(cliqueGenesis({ signers: [signer], timestampSeconds: 1_700_000_000 }))

test.each([
  [undefined, [8_000_000n, 8_000_000n, 8_000_000n]],
  [8_010_000, [8_007_811n, 8_010_000n, 8_010_000n]],
  [7_990_000, [7_992_189n, 7_990_000n, 7_990_000n]],
])('with the target %s, the blocks after a limit of 8,000,000 have %s', async (targetGasLimit, limits) => {
  await using directory = await temporaryDirectory()
  await using ledger = await openLedger({ dataDir: directory.path, genesisText, targetGasLimit, clock: Date.now })
  for (const limit of limits) {
    expect(ledger.engine.nextGasLimit(ledger.head.header)).toBe(limit)
    await ledger.importBlock({ block: await blockBy(signer, { ledger }), source: 'mined' })
    expect(ledger.head.header.gasLimit).toBe(limit)
  }
})
