import { expect, test } from 'vitest'
import { blockBy, cliqueGenesis, cliqueSigners } from '../../../testing/clique-chain.ts'
import { temporaryDirectory } from '../../../testing/start-test-node.ts'
import type { DevelopmentAccount } from '../../development-account.ts'
import type { ImportResult, Ledger, RemovedBlocks } from '../../ledger/ledger.ts'
import { openLedger } from '../../ledger/open-ledger.ts'
import { isClique, type Snapshot } from '../clique-engine.ts'

const accounts = cliqueSigners(6)
const [first, second, third, fourth, ...others] = accounts
if (!first || !second || !third || !fourth) throw new Error('there are six accounts')
const namesOf = (signers: readonly DevelopmentAccount[]) => signers.map(({ address }) => address)

/** Returns a genesis file with four signers and, from `block` on, the agreed ones. */
function genesisText(agreed?: { readonly block: number; readonly signers: readonly DevelopmentAccount[] }): string {
  const transitions = agreed && { clique: [{ block: agreed.block, validators: namesOf(agreed.signers).toReversed() }] }
  return JSON.stringify(
    cliqueGenesis({
      ...{ signers: [first, second, third, fourth].filter((account) => account !== undefined) },
      timestampSeconds: 1_700_000_000,
      config: { clique: { period: 5, epoch: 4 }, transitions },
    }),
  )
}

async function open(dataDir: string, text: string): Promise<Ledger & AsyncDisposable> {
  return openLedger({ dataDir, genesisText: text, clock: Date.now })
}

/** Adds a block of each signer. */
async function extend(ledger: Ledger, ...signers: readonly DevelopmentAccount[]): Promise<ImportResult | undefined> {
  let result: ImportResult | undefined
  for (const signer of signers)
    result = await ledger.importBlock({ block: await blockBy(signer, { ledger }), source: 'gossip' })
  return result
}

async function signersOf(ledger: Ledger) {
  if (!isClique(ledger.engine)) throw new Error('the chain is not Clique')
  return ledger.engine.snapshotAfter(ledger.head.header, ledger.blockByHash.bind(ledger))
}

test('a chain that lost half of its signers continues with the agreed ones', async () => {
  await using directory = await temporaryDirectory()
  const [dataDir, otherDir] = [`${directory.path}/one`, `${directory.path}/other`]
  {
    await using ledger = await open(dataDir, genesisText())
    await extend(ledger, second, first)
    // The two remaining signers signed the latest blocks and may not sign again.
    for (const signer of [first, second])
      expect(await extend(ledger, signer)).toMatchObject({ refusal: { reason: 'signer' } })
  }
  const agreed = genesisText({ block: 3, signers: [first, second, ...others] })
  const names = namesOf([first, second, ...others])
  let snapshot: Snapshot
  {
    await using ledger = await open(dataDir, agreed)
    expect(ledger.rewind).toBeUndefined()
    expect(await extend(ledger, third)).toMatchObject({ refusal: { reason: 'signer' } })
    // Each may sign at once; after that they take turns.
    expect(await extend(ledger, first, second)).toEqual({ state: 'imported', headChanged: true })
    expect(await extend(ledger, first)).toMatchObject({ refusal: { reason: 'signer' } })
    snapshot = await signersOf(ledger)
    expect(snapshot.signers).toEqual(names)
  }
  // After a restart, the signers are read from the checkpoint at height 4.
  await using ledger = await open(dataDir, agreed)
  expect(await signersOf(ledger)).toEqual(snapshot)
  expect(await extend(ledger, ...others)).toEqual({ state: 'imported', headChanged: true })

  // A node without the transition reports it and does not count the peer as dishonest.
  await using other = await open(otherDir, genesisText())
  for (const height of [1n, 2n, 3n]) {
    const block = await ledger.blockByNumber(height)
    if (block) await other.importBlock({ block, source: 'sync' })
  }
  expect(other.head.header.number).toBe(2n)
  expect(other.lastRefusal).toMatchObject({
    reason: 'signers',
    detail: `block 3 changes the signers to ${names.join(', ')}: config.transitions.clique of this node's genesis file has no such entry`,
  })
  expect(other.lastRefusal?.isForged).toBeUndefined()
})

test('nodes with other agreed signers reject the first block and report the difference', async () => {
  await using directory = await temporaryDirectory()
  await using one = await open(`${directory.path}/one`, genesisText({ block: 1, signers: [first] }))
  await using other = await open(`${directory.path}/other`, genesisText({ block: 1, signers: [second] }))
  await using none = await open(`${directory.path}/none`, genesisText())
  const importInto = async (from: Ledger) =>
    one.importBlock({ block: await blockBy(second, { ledger: from }), source: 'gossip' })
  for (const [from, listed] of [
    [other, second.address],
    [none, 'none'],
  ] as const) {
    const result = await importInto(from)
    expect(result).toMatchObject({
      refusal: {
        reason: 'signers',
        detail: `signers that block 1 lists: expected ${first.address}, found ${listed}; all nodes need the same config.transitions.clique in their genesis files`,
      },
    })
    expect(result).not.toHaveProperty('refusal.isForged')
  }
})

test('a node removes blocks of other signers from the agreed height on only with consent, and saves them first', async () => {
  await using directory = await temporaryDirectory()
  const dataDir = directory.path
  {
    await using ledger = await open(dataDir, genesisText())
    await extend(ledger, second, third, fourth)
  }
  const agreed = genesisText({ block: 2, signers: [first] })
  await expect(open(dataDir, agreed)).rejects.toMatchObject({
    message: expect.stringMatching(/2 stored blocks contradict .* config.transitions/),
    hint: expect.stringContaining('2 confirmed blocks (2 to 3) would be lost'),
  })
  const saved: bigint[] = []
  const keepRemoved = async ({ from, to }: RemovedBlocks) => void saved.push(from, to)
  await using ledger = await openLedger({ dataDir, genesisText: agreed, clock: Date.now, mayRewind: true, keepRemoved })
  expect(ledger.rewind).toMatchObject({ from: 3n, to: 1n, reason: 'rules-changed' })
  expect(saved).toEqual([2n, 3n])
  expect(await extend(ledger, first)).toMatchObject({ state: 'imported' })
})
