import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { cliqueGenesis, cliqueSigners } from '../../testing/clique-chain.ts'
import { temporaryDirectory } from '../../testing/start-test-node.ts'
import { importChain } from './data-directory.ts'
import { hasLedger, openNodeLedger } from './node-ledger.ts'

const genesisWith = (config: Record<string, unknown>) =>
  cliqueGenesis({ signers: cliqueSigners(1), timestampSeconds: 0, config })
const genesis = genesisWith({ istanbulBlock: null, berlinBlock: null, zeroBaseFee: true })

test('a lone signer begins no chain with a gap in its forks, but continues an imported one', async () => {
  await using directory = await temporaryDirectory()
  const dataDir = directory.path
  const start = { dataDir, genesis, signsAlone: true, clock: Date.now }
  await expect(openNodeLedger(start)).rejects.toMatchObject({
    code: 'CHAIN_FORKS_MISSING',
    hint: expect.stringContaining('istanbulBlock: 0, berlinBlock: 0'),
  })
  expect(await hasLedger(dataDir)).toBe(false)

  const [genesisFile, file] = [join(dataDir, 'genesis.json'), join(dataDir, 'empty.rlp')]
  await writeFile(genesisFile, JSON.stringify(genesis))
  await writeFile(file, '')
  const warnings: string[] = []
  const { signal } = new AbortController()
  await importChain({ dataDir, genesisFile, file, signal, onWarning: (warning) => warnings.push(warning) })
  expect(warnings).toEqual([
    expect.stringContaining('leaves out istanbulBlock, berlinBlock'),
    expect.stringContaining('no effect: config.zeroBaseFee'),
  ])
  await using ledger = await openNodeLedger(start)
  expect(ledger.common.isActivatedEIP(2929)).toBe(false)
})

test('a chain stays the same without a key that has no effect', async () => {
  await using directory = await temporaryDirectory()
  const open = (config: Record<string, unknown>) =>
    openNodeLedger({ dataDir: directory.path, genesis: genesisWith(config), clock: Date.now })
  await (await open({ zeroBaseFee: true, clique: { period: 5, epochlength: 9 } }))[Symbol.asyncDispose]()
  await using ledger = await open({})
  expect(ledger.genesisWarnings).toEqual([])
})
