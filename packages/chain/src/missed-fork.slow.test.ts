import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { rewindConsentFile } from '@windlass/interfaces/rewind-consent'
import { createLogger } from '@windlass/service/logger'
import { expect, onTestFinished, test } from 'vitest'
import { blockBy, cliqueGenesis, cliqueSigners } from '../testing/clique-chain.ts'
import { startTestNode, temporaryDirectory } from '../testing/start-test-node.ts'
import { rewindChain } from './node/data-directory.ts'
import { openNodeLedger } from './node/node-ledger.ts'
import { openRemovedData } from './node/removed-data.ts'

const signers = cliqueSigners(1)
const timestampSeconds = 1_700_000_000
const withoutFork = cliqueGenesis({ signers, timestampSeconds })
/** The forks begin with block 4. */
const forkSeconds = timestampSeconds + 18
const withFork = cliqueGenesis({
  signers,
  timestampSeconds,
  config: { shanghaiTime: forkSeconds, cancunTime: forkSeconds },
})
type Genesis = typeof withFork

/** The member has five blocks without the forks, and its partner nine with them. */
async function consortium() {
  const opened = new AsyncDisposableStack()
  onTestFinished(() => opened.disposeAsync())
  const { path } = opened.use(await temporaryDirectory())
  const fill = async (name: string, genesis: Genesis, height: bigint) => {
    await using ledger = await openNodeLedger({ dataDir: join(path, name), genesis, clock: Date.now })
    while (ledger.head.header.number < height)
      for (const signer of signers)
        await ledger.importBlock({ block: await blockBy(signer, { ledger }), source: 'mined' })
  }
  await fill('member', withoutFork, 5n)
  await fill('partner', withFork, 9n)
  const start = (name: string, genesis: Genesis, bootstrapPeers: readonly string[] = []) =>
    startTestNode({ name, dataDir: join(path, name), bootstrapPeers, mining: false, settings: { genesis } })
  const dataDir = join(path, 'member')
  return {
    dataDir,
    fill,
    start,
    startPartner: async () => opened.use(await start('partner', withFork)).network.addresses,
    consentTo: ({ config }: Genesis) => writeFile(join(dataDir, rewindConsentFile), JSON.stringify(config)),
    removedData: async () =>
      (await readdir(dataDir)).filter((name) => /^(removed-.*\.rlp$|ledger\.replaced-)/.test(name)),
  }
}

test('a member that has missed a fork says so, and returns with a consent for that genesis', async () => {
  const { start, startPartner, consentTo, removedData } = await consortium()
  const peers = await startPartner()
  {
    await using member = await start('member', withoutFork, peers)
    const { lastRefusal } = await member.until(({ outvoted }) => outvoted)
    expect(lastRefusal).toMatchObject({ height: 4, reason: 'fork', detail: expect.stringContaining('Cancun') })
    expect(await member.notReadyFor()).toContain('agreement')
  }
  await consentTo(withoutFork)
  await expect(start('member', withFork, peers)).rejects.toThrow(
    /2 stored blocks contradict the genesis file, from block 4 on: .* config.shanghaiTime, config.cancunTime/,
  )

  await consentTo(withFork)
  {
    await using member = await start('member', withFork, peers)
    expect((await member.until(({ height }) => height === 9)).rewind).toMatchObject({ from: 5, to: 3 })
    await expect.poll(removedData).toEqual([])
    expect((await member.status()).details?.removals).toEqual([expect.not.objectContaining({ lostFrom: 4 })])
  }
  await expect(start('member', withoutFork, peers)).rejects.toThrow('6 stored blocks contradict')
})

test('a rewind for a mistyped fork is undone by the old genesis', async () => {
  const { dataDir, start, removedData } = await consortium()
  const genesisFile = join(dataDir, 'genesis.json')
  await writeFile(genesisFile, JSON.stringify(withFork))
  expect(await rewindChain({ dataDir, genesisFile })).toMatchObject({ removedBlocks: 2, height: 3 })
  {
    await using member = await start('member', withFork)
    const [copy] = await removedData()
    expect((await member.status()).details?.removals).toMatchObject([{ from: 4, lostFrom: 4, to: 5, copy }])
  }

  await using member = await start('member', withoutFork)
  expect(await member.status()).toMatchObject({ height: 5 })
  expect(await removedData()).toEqual([])
})

test('a node reports its return to a former chain beside the loss, until the user deletes the copy', async () => {
  const { dataDir, fill, start, consentTo, removedData } = await consortium()
  await consentTo(withFork)
  await fill('member', withFork, 7n)
  await consentTo(withoutFork)
  await using member = await start('member', withoutFork)
  const [copy = ''] = await removedData()
  expect((await member.status()).details?.removals).toMatchObject([{ lostFrom: 4, to: 7, returnedTo: 5, copy }])
  await rm(join(dataDir, copy))
  expect((await member.status()).details?.removals).toBeUndefined()
})

test('a longer chain that the node takes back does not count as that of its peers, also after a restart', async () => {
  const { fill, start, consentTo, removedData } = await consortium()
  await consentTo(withFork)
  await fill('member', withFork, 4n)
  await consentTo(withoutFork)
  for (const _ of ['return', 'restart']) {
    await using member = await start('member', withoutFork)
    expect((await member.status()).details?.removals).toMatchObject([{ lostFrom: 4, to: 4, returnedTo: 5 }])
    expect(await removedData()).toHaveLength(1)
  }
})

test('the record of a return has a version, and one of 0.7.0 still keeps the copy', async () => {
  const { dataDir, fill, start, consentTo, removedData } = await consortium()
  await consentTo(withFork)
  await fill('member', withFork, 4n)
  await consentTo(withoutFork)
  await (await start('member', withoutFork))[Symbol.asyncDispose]()
  const record = join(dataDir, `${await removedData()}.returned-to`)
  expect(JSON.parse(await readFile(record, 'utf8'))).toEqual({ version: 1, height: 5 })
  await writeFile(record, '5')
  await using member = await start('member', withoutFork)
  expect((await member.status()).details?.removals).toMatchObject([{ lostFrom: 4, to: 4, returnedTo: 5 }])
})

test.each([4n, 5n])(
  'a start that is interrupted at block %s of a former chain does not make that count as the chain of the peers',
  async (height) => {
    const { dataDir, fill, start, consentTo, removedData } = await consortium()
    await consentTo(withFork)
    await fill('member', withFork, 4n)
    await consentTo(withoutFork)
    {
      await using ledger = await openNodeLedger({ dataDir, genesis: withoutFork, clock: Date.now })
      const interruption = new AbortController()
      ledger.onHead(({ head }) => {
        if (head.header.number === height) interruption.abort(new Error('killed'))
      })
      const logger = createLogger({ name: 'test', level: 'error' })
      const options = { dataDir, ledger, logger, clock: Date.now, genesisText: async () => undefined }
      await expect(openRemovedData({ ...options, signal: interruption.signal })).rejects.toThrow('killed')
      expect(ledger.head.header.number).toBe(height)
    }
    await using member = await start('member', withoutFork)
    expect((await member.status()).details?.removals).toMatchObject([{ lostFrom: 4, to: 4, returnedTo: 5 }])
    expect(await removedData()).toHaveLength(1)
    expect(await readdir(dataDir)).not.toContain('rewound-to')
  },
)

test.each([
  ['is deleted once a peer has supplied a longer chain', (timestampSeconds + 60) * 1_000, 0],
  ['stays if the longer chain was made after the resync', timestampSeconds * 1_000, 1],
])('the ledger from before a resync %s', async (_outcome, resyncMs, kept) => {
  const { dataDir, start, startPartner, removedData } = await consortium()
  await rename(join(dataDir, 'ledger'), join(dataDir, `ledger.replaced-${resyncMs.toString(36)}`))
  await mkdir(join(dataDir, 'ledger'))
  {
    // Its head is no block of today's chain, so it awaits only the one before the fork.
    await using member = await start('member', withFork)
    expect((await member.status()).details?.awaitedHeight).toBe(3)
  }
  expect(await removedData()).toHaveLength(1)
  {
    await using member = await start('member', withFork, await startPartner())
    await member.until(({ height }) => height === 9)
  }
  expect(await removedData()).toHaveLength(kept)
})
