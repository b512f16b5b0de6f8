import { rm } from 'node:fs/promises'
import { type BlockHeader, createBlockHeader, type HeaderData } from '@ethereumjs/block'
import { concatBytes } from '@ethereumjs/util'
import secp256k1 from 'secp256k1'
import { expect, onTestFinished, test } from 'vitest'
import { blockBy, cliqueGenesis, cliqueSigners } from '../../../testing/clique-chain.ts'
import { temporaryDirectory } from '../../../testing/test-ledger.ts'
import { openLedger } from '../../ledger/open-ledger.ts'
import { isClique } from '../clique-engine.ts'
import { createCliqueEngine } from './engine.ts'
import { cliqueSealHash, signedHeaderOf, voteNonce } from './header-fields.ts'
import { applyHeader, signingProblem } from './snapshot.ts'

const signers = cliqueSigners(3)
const addresses = signers.map(({ address }) => address)
const [zero, candidate, rival] = [`0x${'00'.repeat(20)}`, `0x${'01'.repeat(20)}`, `0x${'ab'.repeat(20)}`] as const
const ones = new Uint8Array(32).fill(1)
const nowMs = 2_000_000
const signerAt = (height: bigint) => signers[Number(height) % signers.length] ?? expect.fail()
const listOfBytes = (length: number) => ({ extraData: new Uint8Array(32 + length + 65) })

/** Opens a chain that began at second 1000, and has a checkpoint at every fourth block. */
async function openChain(config: object = {}) {
  const dataDir = await temporaryDirectory()
  const genesis = cliqueGenesis({
    signers,
    timestampSeconds: 1_000,
    config: { clique: { period: 5, epoch: 4 }, ...config },
  })
  const ledger = await openLedger({ dataDir, genesisText: JSON.stringify(genesis), clock: () => nowMs })
  onTestFinished(async () => {
    await ledger[Symbol.asyncDispose]()
    await rm(dataDir, { recursive: true })
  })
  const engine = isClique(ledger.engine) ? ledger.engine : expect.fail()
  const next = () => blockBy(signerAt(ledger.head.header.number + 1n), { ledger })
  const growTo = async (height: bigint) => {
    while (ledger.head.header.number < height)
      expect(await ledger.importBlock({ block: await next(), source: 'sync' })).toMatchObject({ state: 'imported' })
  }
  return { ledger, engine, next, growTo }
}

function changed(header: BlockHeader, fields: HeaderData): BlockHeader {
  return createBlockHeader({ ...header, ...fields }, { common: header.common, skipConsensusFormatValidation: true })
}

function sealed(header: BlockHeader): BlockHeader {
  const { signature, recid } = secp256k1.ecdsaSign(cliqueSealHash(header), signerAt(header.number).privateKey)
  return changed(header, { extraData: concatBytes(header.extraData.subarray(0, -65), signature, Uint8Array.of(recid)) })
}

const blobs = { target: 3, max: 6, baseFeeUpdateFraction: 3_338_477 }
const everyFork = {
  ...Object.fromEntries(['shanghai', 'cancun', 'prague', 'osaka', 'amsterdam'].map((fork) => [`${fork}Time`, 1_005])),
  blobSchedule: { cancun: blobs, prague: blobs, osaka: blobs },
}

test.each<[string, HeaderData, string]>([
  ['a vote to add', { coinbase: candidate, nonce: voteNonce.authorize }, 'valid'],
  ['a vote to remove', { coinbase: candidate }, 'valid'],
  ['a nonce that is no vote', { nonce: ones.subarray(0, 8) }, 'vote'],
  ['a vote at a checkpoint', { number: 4n, nonce: voteNonce.authorize }, 'vote'],
  ['a candidate at a checkpoint', { number: 4n, coinbase: candidate }, 'vote'],
  ['signers at a checkpoint', { number: 4n, ...listOfBytes(40) }, 'valid'],
  ['signers outside a checkpoint', listOfBytes(40), 'signers'],
  ['a part of an address', listOfBytes(19), 'extra-data'],
  ['too little extra data', listOfBytes(-20), 'extra-data'],
  ['a mix hash', { mixHash: ones }, 'mix-hash'],
  ['uncles', { uncleHash: ones }, 'uncles'],
  ['withdrawals', { withdrawalsRoot: ones }, 'withdrawals-root'],
  ['a beacon root', { parentBeaconBlockRoot: ones }, 'beacon-root'],
  ['a slot', { slotNumber: 1n }, 'slot-number'],
])('the format of a header with %s is checked', async (_, fields, result) => {
  const { engine, next } = await openChain(everyFork)
  const broken = engine.checkSeal(sealed(changed((await next()).header, fields)))
  expect(broken ? broken.reason : 'valid').toBe(result)
})

test.each<[HeaderData, string, RegExp]>([
  [{ difficulty: 1n }, 'difficulty', /expected 2, found 1$/],
  [{ timestamp: 1_019n }, 'timestamp', /found 1019$/],
  [{ timestamp: 3_000n }, 'timestamp', /clock, found 3000$/],
  [listOfBytes(0), 'signers', /found none$/],
  [listOfBytes(50 * 20), 'signers', /found (0x0{40}(, |$)){50}$/],
  [listOfBytes(51 * 20), 'signers', /found 51 accounts$/],
])('a checkpoint that does not fit its chain is refused (%#)', async (fields, reason, detail) => {
  const { ledger, engine, next, growTo } = await openChain()
  await growTo(3n)
  const header = sealed(changed((await next()).header, fields))
  const broken = await engine.checkHeader({ header, parent: ledger.head.header, block: ledger.blockByHash, nowMs })
  expect(broken).toMatchObject({ reason, detail: expect.stringMatching(detail) })
})

test('a missing signature, and that of a stranger, count as forged', async () => {
  const { engine, next } = await openChain()
  const forged = { reason: 'signer', isForged: true }
  expect(engine.checkSeal(changed((await next()).header, listOfBytes(0)))).toMatchObject(forged)
  expect(signingProblem({ signers: addresses, recents: new Map(), votes: [] }, candidate, 1)).toMatchObject(forged)
})

test('the fork choice prefers the heavier branch, then the shorter one, then the lower hash', async () => {
  const { engine } = await openChain()
  const tip = (totalDifficulty: bigint, height: bigint, hash: number) => ({
    totalDifficulty,
    height,
    hash: Uint8Array.of(hash),
  })
  const bestFirst = [tip(9n, 7n, 9), tip(8n, 4n, 8), tip(8n, 5n, 1), tip(8n, 5n, 2)]
  for (const [rank, one] of bestFirst.entries())
    expect(bestFirst.map((other) => engine.prefers(one, other))).toEqual(bestFirst.map((_, other) => rank < other))
})

test('a node rotates its open votes, and casts none at a checkpoint', async () => {
  const { ledger, engine, growTo } = await openChain()
  const leaving = signerAt(0n).address
  engine.votes.set(signerAt(1n).address, true).set(candidate, true).set(leaving, false).set(rival, true)
  const cast = []
  for (const height of [1n, 2n, 3n, 4n]) {
    await growTo(height)
    cast.push(signedHeaderOf(ledger.head.header).vote)
  }
  expect(cast).toEqual([
    { candidate: leaving, authorize: false },
    { candidate: rival, authorize: true },
    { candidate, authorize: true },
    undefined,
  ])
  const forZero = sealed(changed(ledger.head.header, { nonce: voteNonce.authorize }))
  expect(signedHeaderOf(forZero).vote).toEqual({ candidate: zero, authorize: true })
})

test('the opposite vote cancels a pending one, and is cast only by its signer', async () => {
  const { ledger, engine, growTo } = await openChain({ clique: { period: 5, epoch: 100 } })
  const pending = async () => (await engine.snapshotAfter(ledger.head.header, ledger.blockByHash)).votes
  engine.votes.set(signerAt(0n).address, false)
  await growTo(1n)
  engine.votes.set(signerAt(0n).address, true)
  await growTo(3n)
  expect(signedHeaderOf(ledger.head.header).vote).toBeUndefined()
  expect(await pending()).toHaveLength(1)
  await growTo(4n)
  expect(await pending()).toEqual([])
})

test('a majority of signed votes adds a signer in the order of addresses', async () => {
  const { ledger, engine, growTo } = await openChain()
  engine.votes.set(candidate, true)
  await growTo(2n)
  const snapshot = await engine.snapshotAfter(ledger.head.header, ledger.blockByHash)
  expect(snapshot).toMatchObject({ signers: [candidate, ...addresses], votes: [] })
})

test('a restarted engine knows its configured votes and the recent signers, and names a missing block', async () => {
  const { ledger, growTo } = await openChain()
  const settings = { periodSeconds: 5, epochBlocks: 4, agreedSigners: new Map(), votes: { '0xAB': true } }
  const restarted = () => createCliqueEngine(settings, ledger.forks)
  expect([...restarted().votes]).toEqual([['0xab', true]])
  for (const height of [3n, 4n, 5n]) {
    await growTo(height)
    const recents = new Map([height - 1n, height].map((one) => [Number(one), signerAt(one).address]))
    expect(await restarted().snapshotAfter(ledger.head.header, ledger.blockByHash)).toEqual({
      signers: addresses,
      recents,
      votes: [],
    })
  }
  await expect(restarted().snapshotAfter(ledger.head.header, async () => undefined)).rejects.toMatchObject({
    message: expect.stringMatching(/^block 4 is missing/),
    hint: expect.stringContaining('--repair'),
  })
})

test('a removal that shortens the wait forgets the oldest recent signer', () => {
  const vote = { candidate: 'B', authorize: false }
  const before = { signers: ['A', 'B'], recents: new Map([[1, 'A']]), votes: [{ ...vote, signer: 'A', height: 1 }] }
  expect(applyHeader(before, { number: 2, signer: 'B', vote }, 100).recents).toEqual(new Map([[2, 'B']]))
})

test('a new block waits for the period, and only the first of London doubles the gas limit', async () => {
  const { ledger, engine, growTo } = await openChain({ londonBlock: 1 })
  const prepare = () =>
    engine.prepare({
      parent: ledger.head,
      block: ledger.blockByHash,
      coinbase: new Uint8Array(20),
      timestampSeconds: 0n,
    })
  expect(await prepare()).toMatchObject({ timestamp: 1_005n, gasLimit: 16_000_000n, difficulty: 1n })
  await growTo(1n)
  expect(await prepare()).toMatchObject({ timestamp: 1_010n, gasLimit: 16_000_000n })
  expect(engine.nextGasLimit(ledger.head.header)).toBe(16_000_000n)
})

test.each([
  [4, [4]],
  [9, [4, 3]],
])('signers that are agreed from block %i on leave the recent blocks %j at block 4', async (from, heights) => {
  const { ledger, growTo } = await openChain()
  await growTo(4n)
  const settings = { periodSeconds: 5, epochBlocks: 4, agreedSigners: new Map([[from, addresses]]), votes: {} }
  const engine = createCliqueEngine(settings, ledger.forks)
  const { recents } = await engine.snapshotAfter(ledger.head.header, ledger.blockByHash)
  expect([...recents.keys()]).toEqual(heights)
})

test('a checkpoint leaves no votes', () => {
  const votes = [{ signer: 'A', height: 3, candidate: 'C', authorize: true }]
  expect(applyHeader({ signers: ['A', 'B'], recents: new Map(), votes }, { number: 4, signer: 'B' }, 4).votes).toEqual(
    [],
  )
})
