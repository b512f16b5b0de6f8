import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createHttpServer } from '@windlass/service/http-server'
import { createLogger } from '@windlass/service/logger'
import { expect, onTestFinished, test } from 'vitest'
import { runDetector, type Settings } from '../testing/running-detector.ts'
import { temporaryDirectory } from '../testing/temporary-directory.ts'
import {
  addressFrom,
  custodian,
  hashFrom,
  hotWallet,
  ledgerText,
  monthEndSeconds,
  usdc,
  usdcTransfer,
  WalletChain,
  walletMonth,
} from '../testing/wallet-chain.ts'
import { predictionSchema } from './analyse/record-verdict.ts'
import { modelFileSchema } from './publish/schemas/model.ts'
import { scoreFile } from './scan/score-file.ts'

const month = walletMonth(300)
const stranger = addressFrom('stranger')
const sweep = usdcTransfer({ to: custodian, dollars: 200_000 })
const theft = usdcTransfer({ to: stranger, dollars: 150_000 })
const patience = { timeout: 120_000, interval: 250 }

/** Prepares a node and a directory, in which detectors can be started one after the other. */
async function walletSetup() {
  const directory = await temporaryDirectory()
  const chain = await WalletChain.start()
  onTestFinished(() => directory[Symbol.asyncDispose]())
  onTestFinished(() => chain[Symbol.asyncDispose]())
  const path = join(directory.path, 'month.csv')
  const start = async (ledger = ledgerText(month), more: Settings = {}) => {
    await writeFile(path, ledger)
    const settings: Settings = {
      sources: [
        { kind: 'blocks', path },
        { kind: 'node', urls: [chain.url], pollIntervalMs: 50 },
      ],
      ownAddresses: [{ name: 'hot wallet', address: hotWallet }],
      forest: { trees: 50 },
      accounts: 8_192,
      ...more,
    }
    const detector = await runDetector({ dataDir: join(directory.path, 'data'), settings })
    await expect
      .poll(() => detector.status(), patience)
      .toMatchObject({ sources: [{ phase: 'done' }, { height: chain.height }] })
    const scored = async () => (await detector.status()).sources[1]?.transactionsScored ?? 0
    return {
      ...detector,
      predict: async (body: object) =>
        predictionSchema.parse((await detector.send('POST', '/api/v1/predict', body)).body),
      /** Returns how many rows each reading of the file has added. */
      seeded: () =>
        detector.logged.filter((line) => line.includes('added the file')).map((line) => JSON.parse(line).transactions),
      /** Lets the node deliver a transaction, and returns its alert. */
      async deliver(transaction: typeof sweep) {
        const before = await scored()
        chain.mine(transaction)
        await expect.poll(scored, patience).toBe(before + 1)
        return (await detector.anomalies('?limit=1000')).anomalies.find(({ hash }) => hash === transaction.hash)
      },
    }
  }
  return { chain, path, start }
}

test('a month of a wallet screens its withdrawals', async () => {
  await using detector = await (await walletSetup()).start()
  const { predict } = detector
  expect(await predict(usdcTransfer({ to: stranger, dollars: 50 }))).toMatchObject({
    isAnomaly: false,
    history: { kind: 'live', knowsPayer: true },
  })
  expect(await predict(sweep)).toMatchObject({ isAnomaly: false })
  expect(await predict({ from: hotWallet, to: stranger, value: `${10n ** 18n}` })).toMatchObject({ isAnomaly: false })
  const verdict = await predict(theft)
  expect(verdict.severity).toMatch(/high|critical/)
  expect(verdict.explanation).toMatch(/^\d+ times this wallet's usual payment, to a new recipient\.$/)
  expect((await predict({ from: hotWallet, to: usdc, data: theft.input })).score).toBe(verdict.score)
  expect((await predict(usdcTransfer({ to: stranger, dollars: 9e8 }))).score).toBeGreaterThan(verdict.score)
  const lookAlike = `${custodian.slice(0, 6)}${'a'.repeat(32)}${custodian.slice(-4)}`
  expect(await predict(usdcTransfer({ to: lookAlike, dollars: 50 }))).toMatchObject({
    isAnomaly: true,
    finding: { detector: 'poisoned-payment' },
  })
  expect(await predict({ ...theft, chainId: 137 })).toMatchObject({ history: null })
  for (const typo of [{ amount: '5' }, { value: '0', calldta: theft.input }, {}])
    expect((await detector.send('POST', '/api/v1/predict', { from: hotWallet, to: usdc, ...typo })).status).toBe(400)
})

test('a webhook gets no alert of the history, and a label knows the payments of a quiet transaction', async () => {
  const { path, start } = await walletSetup()
  await using receiver = createHttpServer({
    logger: createLogger({ name: 'test', level: 'error' }),
    port: 0,
    lingerMs: 0,
  })
  const received: string[] = []
  receiver.app.post<{ Body: { data: { hash: string } } }>('/', ({ body }) => received.push(body.data.hash))
  const { url } = await receiver.listen({ signal: new AbortController().signal })
  const secretFile = `${path}.secret`
  await writeFile(secretFile, 'a secret of the receiver')
  await using detector = await start(undefined, { webhooks: [{ url, secretFile, only: [{ own: true }] }] })
  expect((await detector.anomalies()).anomalies).toContainEqual(expect.objectContaining({ own: ['hot wallet'] }))
  expect(await detector.deliver(sweep)).toBeUndefined()
  await detector.deliver(theft)
  await expect.poll(() => received, patience).toEqual([theft.hash])
  await detector.send('POST', '/api/v1/labels', { hash: sweep.hash, label: 'attack' })
  expect((await detector.get('/api/v1/labels')).body).toMatchObject({
    labels: [{ transaction: { payments: [{ from: hotWallet, to: custodian, amount: '200000' }] } }],
  })
})

test('the usual sweep raises no alert, and predictions follow blocks and labels', async () => {
  await using detector = await (await walletSetup()).start()
  expect(await detector.deliver(sweep)).toBeUndefined()
  const before = await detector.predict(theft)
  expect(await detector.deliver(theft)).toMatchObject({ severity: 'high', own: ['hot wallet'] })
  const after = await detector.predict(theft)
  expect(after.isAnomaly).toBe(true)
  expect(after.score).not.toBe(before.score)
  await detector.send('POST', '/api/v1/labels', { hash: theft.hash, label: 'benign' })
  expect(await detector.predict(theft)).toMatchObject({ isAnomaly: false })
  expect(await detector.deliver(usdcTransfer({ to: addressFrom('thief'), dollars: 150_000 }))).toMatchObject({
    severity: 'high',
  })
  await detector.send('POST', '/api/v1/labels', { hash: theft.hash, label: 'attack' })
  expect(await detector.predict(usdcTransfer({ to: stranger, dollars: 50 }))).toMatchObject({
    isAnomaly: true,
    finding: { detector: 'known-attacker' },
  })
})

test('each row counts once, whether a restart, a longer export or the node brings it again', async () => {
  const { start } = await walletSetup()
  const rowNamed = (name: string) => ({
    hash: hashFrom(name),
    timestamp: monthEndSeconds,
    from: hotWallet,
    to: addressFrom(name),
    dollars: 70,
  })
  {
    await using first = await start()
    expect(first.seeded()).toEqual([month.length])
    await first.deliver(usdcTransfer(rowNamed('delivered')))
  }
  {
    await using restarted = await start()
    expect(restarted.seeded()).toEqual([])
    expect(await restarted.predict(sweep)).toMatchObject({
      isAnomaly: false,
      history: { kind: 'live', knowsPayer: true },
    })
  }
  await using longer = await start(ledgerText([...month, rowNamed('delivered'), rowNamed('exported')]))
  expect(longer.seeded()).toEqual([1])
  const before = await longer.predict(theft)
  await longer.deliver(usdcTransfer(rowNamed('exported')))
  expect(await longer.predict(theft)).toEqual(before)
})

test('a file is added again after a reorganisation has undone it', async () => {
  const { chain, start } = await walletSetup()
  chain.mine(usdcTransfer({ to: stranger, dollars: 1 }))
  {
    await using without = await start(ledgerText(month, { chain_id: () => 137 }))
    await without.deliver(usdcTransfer({ to: stranger, dollars: 2 }))
  }
  await using detector = await start()
  chain.replaceHead(usdcTransfer({ to: stranger, dollars: 3 }))
  await expect.poll(detector.seeded, patience).toEqual([month.length, month.length])
  expect(await detector.deliver(sweep)).toBeUndefined()
})

test('neither a file of another chain nor the bundled sample seeds a history', async () => {
  const { chain, start } = await walletSetup()
  {
    await using detector = await start(ledgerText(month, { chain_id: () => 137 }))
    expect((await detector.status()).notes).toContainEqual(expect.stringMatching(/no live source follows Polygon/))
    expect((await detector.predict(sweep)).history?.knowsPayer).not.toBe(true)
  }
  await using detector = await start('', {
    sources: [
      { kind: 'blocks', path: 'mainnet-sample' },
      { kind: 'node', urls: [chain.url] },
    ],
  })
  expect(detector.seeded()).toEqual([])
})

test.for([
  { past: 'a payment', row: {}, label: 'benign', isAnomaly: false },
  { past: 'a labelled attack', row: {}, label: 'attack', isAnomaly: true },
  { past: 'a test payment', row: { dollars: 10 }, label: 'benign', isAnomaly: true },
  { past: 'an incoming transfer', row: { from: stranger, to: hotWallet }, label: 'benign', isAnomaly: true },
])(
  'after $past in the file, a large payment to that address is an anomaly: $isAnomaly',
  async ({ row, label, isAnomaly }) => {
    const past = {
      hash: hashFrom('past'),
      timestamp: monthEndSeconds - 700_001,
      from: hotWallet,
      to: stranger,
      dollars: 150_000,
      ...row,
    }
    const ledger = ledgerText([...month, past], { label: (one) => (one === past ? label : 'benign') })
    await using detector = await (await walletSetup()).start(ledger)
    expect(await detector.predict(theft)).toMatchObject({ isAnomaly })
  },
)

test('a file gets the score that the running detector gives', async () => {
  const { path, start } = await walletSetup()
  await using detector = await start()
  const model = modelFileSchema.parse((await detector.get('/api/v1/models/active/file')).body)
  const input = { kind: 'file', path: `${path}.jsonl` } as const
  await writeFile(input.path, JSON.stringify({ ...theft, blockNumber: 1 }))
  const options = { input, model, signal: new AbortController().signal }
  const { score, explanation } = await detector.predict(theft)
  expect((await scoreFile({ ...options, historyPath: path })).transactions).toMatchObject([
    { isAnomaly: true, score, explanation },
  ])
  expect((await scoreFile(options)).notes).toContainEqual(expect.stringContaining('--history'))
})
