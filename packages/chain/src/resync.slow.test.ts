import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { bytesToHex } from '@ethereumjs/util'
import {
  awaitedHeightFile,
  handoverPaths,
  handoverSchema,
  vanishedHeadFile,
  vanishedHeadText,
} from '@windlass/interfaces/block-removal'
import { nodeDetailsHeader } from '@windlass/interfaces/node-status'
import { expect, onTestFinished, test } from 'vitest'
import { blockBy, cliqueGenesis, cliqueSigners } from '../testing/clique-chain.ts'
import { startTestNode, type TestNode, temporaryDirectory } from '../testing/start-test-node.ts'
import { openNodeLedger } from './node/node-ledger.ts'

const signers = cliqueSigners(1)
const genesis = cliqueGenesis({ signers, timestampSeconds: 1_700_000_000, config: { clique: { period: 1 } } })

/** The only signer has five blocks, and its partner the first ones of them. */
async function consortium(partnerHeight: bigint) {
  const opened = new AsyncDisposableStack()
  onTestFinished(() => opened.disposeAsync())
  const { path } = opened.use(await temporaryDirectory())
  for (const [name, height] of [
    ['signer', 5n],
    ['partner', partnerHeight],
  ] as const) {
    await using ledger = await openNodeLedger({ dataDir: join(path, name), genesis, clock: Date.now })
    while (ledger.head.header.number < height)
      for (const signer of signers)
        await ledger.importBlock({ block: await blockBy(signer, { ledger }), source: 'mined' })
  }
  const signerKeyFile = join(path, 'key')
  for (const { privateKey } of signers) await writeFile(signerKeyFile, bytesToHex(privateKey))
  const dataDir = join(path, 'signer')
  const ledger = join(dataDir, 'ledger')
  let resyncs = 0
  return {
    ledger,
    startSigner: (bootstrapPeers: readonly string[] = []) =>
      startTestNode({ name: 'signer', dataDir, bootstrapPeers, settings: { genesis, signerKeyFile } }),
    startPartner: async () =>
      opened.use(await startTestNode({ name: 'partner', dataDir: join(path, 'partner'), settings: { genesis } })),
    /** Does what the data tool does, and returns the path of the copy. */
    async resync(): Promise<string> {
      const copy = `${ledger}.replaced-${(Date.now() + resyncs++).toString(36)}`
      await rename(ledger, copy)
      await mkdir(ledger)
      return copy
    },
    copies: async () => (await readdir(dataDir)).filter((name) => name.startsWith('ledger.replaced-')),
  }
}

async function ask(node: TestNode, step: keyof typeof handoverPaths) {
  const request = { method: 'POST', headers: { [nodeDetailsHeader]: 'true' } }
  return handoverSchema.parse(await (await fetch(`${node.metrics.url}${handoverPaths[step]}`, request)).json())
}

test('a signer stays paused once a peer has its head', async () => {
  const { startSigner, startPartner } = await consortium(3n)
  const partner = await startPartner()
  await using signer = await startSigner(partner.network.addresses)
  await signer.until(({ height }) => height > 5)
  const { height, heldHeight } = await ask(signer, 'pause')
  expect(heldHeight).toBe(height)
  expect(await signer.status()).toMatchObject({ height, mining: false, headHash: (await partner.status()).headHash })
})

test('a signer without a peer resumes, and a request without the header pauses nothing', async () => {
  const { startSigner } = await consortium(0n)
  await using signer = await startSigner()
  expect((await fetch(`${signer.metrics.url}${handoverPaths.pause}`, { method: 'POST' })).status).toBe(403)
  const paused = await ask(signer, 'pause')
  expect(paused.heldHeight).toBe(0)
  expect(await signer.until(({ height }) => height > paused.height)).toMatchObject({ mining: true })
})

test('after a resync, a signer continues only on its former head', async () => {
  const { startSigner, startPartner, resync, copies } = await consortium(5n)
  await resync()
  {
    await using alone = await startSigner()
    expect(await alone.notReadyFor()).toContain('history')
    expect(await ask(alone, 'check')).toEqual({ height: 0, heldHeight: 0, awaitedHeight: 5 })
  }
  await using signer = await startSigner((await startPartner()).network.addresses)
  await signer.until(({ height }) => height > 5)
  expect(await copies()).toEqual([])
})

test('a shorter chain does not end the wait, nor does a second resync, but giving up does', async () => {
  const { startSigner, startPartner, resync, copies } = await consortium(3n)
  const peers = (await startPartner()).network.addresses
  for (const _ of ['first', 'second']) {
    await resync()
    await using signer = await startSigner(peers)
    await signer.until(({ height, syncing }) => height === 3 && !syncing)
    await ask(signer, 'check')
    expect(await signer.status()).toMatchObject({ height: 3, mining: false, details: { awaitedHeight: 5 } })
  }
  {
    await using signer = await startSigner(peers)
    await ask(signer, 'giveUp')
    const { details } = await signer.until(({ height }) => height > 5)
    expect(details?.removals?.[0]).toMatchObject({ lostFrom: 4, to: 5, copy: (await copies())[0] })
  }
  await using restarted = await startSigner(peers)
  expect(await restarted.notReadyFor()).not.toContain('history')
})

test('a consent gives up only the blocks that it has named', async () => {
  const { startSigner, resync, ledger } = await consortium(3n)
  await resync()
  await writeFile(join(ledger, awaitedHeightFile), '3')
  await using signer = await startSigner()
  expect((await signer.status()).details?.awaitedHeight).toBe(3)
})

test('the height of a ledger that cannot be opened is awaited too', async () => {
  const { startSigner, resync } = await consortium(0n)
  await rm(join(await resync(), 'CURRENT'))
  await using signer = await startSigner()
  expect((await signer.status()).details?.awaitedHeight).toBe(5)
})

test('a vanished head is awaited only on its own chain, and until it is given up', async () => {
  const { startSigner, startPartner, ledger } = await consortium(0n)
  const { genesisHash } = await (await startPartner()).status()
  const startAfterLoss = async (head: object) => {
    await rm(ledger, { recursive: true })
    await writeFile(join(ledger, '..', vanishedHeadFile), JSON.stringify(head))
    return startSigner()
  }
  {
    await using signer = await startAfterLoss({ genesisHash: '0x00', height: 5 })
    expect((await signer.status()).details?.awaitedHeight).toBeUndefined()
  }
  await using signer = await startAfterLoss({ genesisHash, height: 5 })
  expect(await signer.status()).toMatchObject({ height: 0, mining: false, details: { awaitedHeight: 5 } })
  await ask(signer, 'giveUp')
  const { details } = await signer.until(({ height }) => height > 0)
  expect(details?.removals).toMatchObject([{ lostFrom: 1, to: 5, hasVanished: true }])
})

test('vanished blocks that were given up are counted from the last one that a peer had, until their note is deleted', async () => {
  const { startSigner, startPartner, ledger } = await consortium(3n)
  const peers = (await startPartner()).network.addresses
  await rm(ledger, { recursive: true })
  await writeFile(join(ledger, '..', vanishedHeadFile), vanishedHeadText({ height: 5 }))
  {
    await using signer = await startSigner(peers)
    await signer.until(({ height }) => height === 3)
  }
  await writeFile(join(ledger, awaitedHeightFile), '0')
  for (const isLast of [false, true]) {
    await using signer = await startSigner(peers)
    const { removals = [] } = (await signer.until(({ height }) => height > 5)).details ?? {}
    expect(removals).toMatchObject([{ lostFrom: 4, to: 5, hasVanished: true }])
    if (!isLast) continue
    await rm(join(ledger, '..', removals[0]?.copy ?? ''))
    expect((await signer.status()).details?.removals).toBeUndefined()
  }
})
