import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { blockBy, cliqueGenesis, cliqueSigners, signedBy } from '../../../testing/clique-chain.ts'
import { hasGeth, needsGeth, runGeth } from '../../../testing/geth.ts'
import { temporaryDirectory } from '../../../testing/start-test-node.ts'
import type { DevelopmentAccount } from '../../development-account.ts'
import type { Ledger } from '../../ledger/ledger.ts'
import { openLedger } from '../../ledger/open-ledger.ts'
import { exportChainFile, importChainFile } from '../../node/chain-file.ts'
import { withHeaderFields } from '../header-fields.ts'
import { readSnapshotNote, snapshotNote } from './snapshot.ts'

const { signal } = new AbortController()
const sorted = cliqueSigners(3)
/** Both orders give block 1 to the same signer. */
const listed = sorted.toReversed()

async function unsortedChain(epoch = 30_000) {
  const opened = new AsyncDisposableStack()
  onTestFinished(() => opened.disposeAsync())
  const { path } = opened.use(await temporaryDirectory())
  const config = { londonBlock: 3, clique: { period: 5, epoch }, terminalTotalDifficulty: 10 ** 15 }
  const genesisText = JSON.stringify(cliqueGenesis({ signers: listed, timestampSeconds: 1_700_000_000, config }))
  const open = async (name: string, targetGasLimit?: number) =>
    opened.use(await openLedger({ dataDir: join(path, name), genesisText, targetGasLimit, clock: Date.now }))
  return { path, genesisText, open }
}

function nextOf(order: readonly DevelopmentAccount[], { head }: Ledger): DevelopmentAccount {
  const signer = order[Number(head.header.number + 1n) % order.length]
  if (signer === undefined) throw new Error('there are no signers')
  return signer
}

/** Imports a block that claims its turn in this order, whatever the ledger thinks of that. */
async function importInTurn(ledger: Ledger, order: readonly DevelopmentAccount[]) {
  const signer = nextOf(order, ledger)
  const block = signedBy(signer, withHeaderFields(await blockBy(signer, { ledger }), { difficulty: 2n }))
  return ledger.importBlock({ block, source: 'sync' })
}

test.each([
  ['the ascending order', sorted, listed],
  ['the order of the genesis', listed, sorted],
])('the first block that fits only %s decides, also after a restart', async (_name, order, other) => {
  const { open } = await unsortedChain()
  const first = await open('node')
  for (let count = 0; count < 4; count++) expect(await importInTurn(first, order)).toMatchObject({ state: 'imported' })
  await first[Symbol.asyncDispose]()

  const ledger = await open('node')
  const signer = nextOf(order, ledger)
  const block = await blockBy(signer, { ledger })
  expect(block.header.difficulty).toBe(2n)
  expect(nextOf(other, ledger)).not.toBe(signer)
  const outOfTurn = signedBy(signer, withHeaderFields(block, { difficulty: 1n }))
  expect(await ledger.importBlock({ block: outOfTurn, source: 'sync' })).toMatchObject({
    refusal: { reason: 'difficulty' },
  })
})

test('until a block decides, a node signs in the order of the genesis', async () => {
  const ledger = await (await unsortedChain()).open('node')
  await importInTurn(ledger, sorted)
  expect((await blockBy(nextOf(listed, ledger), { ledger })).header.difficulty).toBe(2n)
  expect((await blockBy(nextOf(sorted, ledger), { ledger })).header.difficulty).toBe(1n)
})

test('a checkpoint may decide by the order of its list', async () => {
  const ledger = await (await unsortedChain(1)).open('node')
  const signer = nextOf(sorted, ledger)
  const { extraData } = cliqueGenesis({ signers: sorted, timestampSeconds: 0 })
  const fields = { extraData: Uint8Array.from(Buffer.from(extraData.slice(2), 'hex')) }
  const block = signedBy(signer, withHeaderFields(await blockBy(signer, { ledger }), fields))
  expect(await ledger.importBlock({ block, source: 'sync' })).toMatchObject({ state: 'imported' })
  expect((await blockBy(nextOf(sorted, ledger), { ledger })).header.difficulty).toBe(2n)
})

test('a stored snapshot keeps an open order, and one of 0.5.0 keeps its order', () => {
  const snapshot = { signers: ['0xb', '0xa'], recents: new Map(), votes: [] }
  expect(readSnapshotNote(snapshotNote({ ...snapshot, isOrderOpen: true }))?.isOrderOpen).toBe(true)
  expect(readSnapshotNote('{"signers":["0xb","0xa"],"recents":[],"votes":[]}')).toEqual(snapshot)
})

test.skipIf(!hasGeth)(`go-ethereum accepts a continued chain with a rising gas limit${needsGeth}`, async () => {
  const { path, genesisText, open } = await unsortedChain(4)
  const [genesisFile, file, dataDir] = [join(path, 'genesis.json'), join(path, 'chain.rlp'), join(path, 'geth')]
  await writeFile(genesisFile, genesisText)
  await runGeth('--datadir', dataDir, 'init', genesisFile)
  const passThroughGeth = async (ledger: Ledger) => {
    await exportChainFile({ ledger, file, from: 1n, to: ledger.head.header.number, signal })
    await runGeth('--datadir', dataDir, 'import', file)
    await runGeth('--datadir', dataDir, 'export', file)
  }
  const first = await open('first')
  while (first.head.header.number < 2n) await importInTurn(first, sorted)
  await passThroughGeth(first)

  const ledger = await open('second', 60_000_000)
  expect(await importChainFile({ ledger, file, signal })).toEqual({ imported: 2, known: 1 })
  for (let count = 0; count < 7; count++)
    await ledger.importBlock({ block: await blockBy(nextOf(sorted, ledger), { ledger }), source: 'mined' })
  await passThroughGeth(ledger)
  expect(await importChainFile({ ledger, file, signal })).toEqual({ imported: 0, known: 10 })
  expect(ledger.head.header.gasLimit).toBeGreaterThan(16_100_000n)
})
