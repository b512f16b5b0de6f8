import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runDetector, type Settings } from '../../testing/running-detector.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { addressFrom, hotWallet, monthEndSeconds, usdcTransfer, WalletChain } from '../../testing/wallet-chain.ts'
import { detectorConfigSchema } from '../schemas/detector-config.ts'

const roles = ['announcer', 'labeller'] as const
const ownAddresses = [{ name: 'hot wallet', address: hotWallet, announces: true }]
const bodyOf = ({ from, nonce, to, input }: ReturnType<typeof usdcTransfer>) => ({ from, nonce, to, data: input })

async function start(dataDir: string, chain: WalletChain) {
  const apiKeys = roles.map((role) => ({ name: role, role, keyFile: join(dataDir, `${role}.key`) }))
  for (const { role, keyFile } of apiKeys) await writeFile(keyFile, role)
  const sources: Settings['sources'] = [
    { kind: 'blocks', path: 'mainnet-sample' },
    { kind: 'node', urls: [chain.url], pollIntervalMs: 50 },
  ]
  const settings = { sources, apiKeys, ownAddresses, forest: { trees: 5 }, accounts: 4_096 }
  const detector = await runDetector({ dataDir, settings, now: () => 1_000 * (monthEndSeconds - 1) })
  const ask = async (role: string, path: string, body?: object) => {
    const headers = { authorization: `Bearer ${role}`, 'content-type': 'application/json', connection: 'close' }
    const request = body ? { method: 'POST', headers, body: JSON.stringify(body) } : { headers }
    const reply = await fetch(`${detector.url}/api/v1/${path}`, request)
    return { status: reply.status, body: await reply.json() }
  }
  return { ...detector, ask }
}

test('a running detector pages for the payment that was not announced before its restart', async () => {
  await using directory = await temporaryDirectory()
  await using chain = await WalletChain.start()
  const ordered = usdcTransfer({ to: addressFrom('customer'), dollars: 5 })
  const stolen = { ...usdcTransfer({ to: addressFrom('thief'), dollars: 5 }), nonce: 1 }
  {
    await using first = await start(directory.path, chain)
    await expect.poll(async () => (await first.status()).sources.at(-1)?.height).toBe(0)
    expect(await first.ask('announcer', 'announcements', bodyOf(ordered))).toEqual({
      status: 200,
      body: { isRequired: true },
    })
    expect((await first.ask('labeller', 'announcements', bodyOf(stolen))).status).toBe(403)
    expect((await first.ask('announcer', 'anomalies')).status).toBe(403)
    await expect.poll(async () => (await first.ask('announcer', 'predict', ordered)).status).toBe(200)
    for (const [wrong, text] of [
      [{ from: addressFrom('stranger') }, 'is not among the `ownAddresses`'],
      [{ nonce: undefined }, 'nonce: missing'],
      [{ input: '0x' }, 'input'],
    ] as const)
      expect(await first.ask('announcer', 'announcements', { ...bodyOf(ordered), ...wrong })).toMatchObject({
        status: 400,
        body: { message: expect.stringContaining(text) },
      })
  }
  chain.mine(ordered)
  chain.mine(stolen)
  await using second = await start(directory.path, chain)
  await expect
    .poll(async () => (await second.ask('labeller', 'anomalies?severity=critical')).body)
    .toMatchObject({ anomalies: [{ hash: stolen.hash, detector: 'unannounced', own: ['hot wallet'] }] })
  expect((await second.ask('announcer', 'announcements', bodyOf(stolen))).status).toBe(409)
})

test.each([
  ['a contract is refused', '0x6001', 503],
  ['a wallet that delegates is accepted', `0xef0100${'1'.repeat(40)}`, 200],
])('%s', async (_, code, status) => {
  await using directory = await temporaryDirectory()
  await using chain = await WalletChain.start()
  chain.code = code
  await using detector = await start(directory.path, chain)
  await expect.poll(() => detector.status()).toMatchObject({ model: {}, sources: [{ phase: 'done' }, { height: 0 }] })
  await expect.poll(async () => (await detector.get('/health/ready')).status).toBe(status)
  const open = await detector.text('/health/ready')
  expect(open.includes('is a contract')).toBe(status === 503)
  expect(open).not.toMatch(/0x\w{40}/)
})

test('the setting needs a key that may announce', () => {
  const config = { name: 'detector', dataDir: '.', sources: [{ kind: 'blocks', path: 'mainnet-sample' }], ownAddresses }
  expect(detectorConfigSchema.safeParse(config).error?.issues).toMatchObject([{ path: ['apiKeys'] }])
})
