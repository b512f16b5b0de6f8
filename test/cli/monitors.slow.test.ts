import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { type Address, createWalletClient, type Hex, http, parseEther } from 'viem'
import { expect, test, vi } from 'vitest'
import { developmentAccount } from '../../packages/chain/src/development-account.ts'
import { Place } from '../support/harness/place.ts'

const artifactText = (name: string) =>
  readFileSync(new URL(`../support/fixtures/vault/${name}.json`, import.meta.url), 'utf8')
const [Token, VaultProxy, Vault] = ['Token', 'Proxy', 'Vault'].map((name) => JSON.parse(artifactText(name)))

interface Alert {
  readonly hash: string
  readonly source: string
  readonly severity: string
  readonly monitors?: readonly string[]
}

test('each step of the theft from a vault reaches a webhook, with its amounts', async () => {
  const received: Record<string, Alert[]> = { '/all': [], '/pager': [] }
  await using receiver = createServer(async (request, response) => {
    received[request.url ?? '']?.push(((await json(request)) as { data: Alert }).data)
    response.setHeader('connection', 'close').end()
  })
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`
  await using place = await Place.make()
  const chain = { node: { replicas: 1 } }
  await place.done(['deploy', place.writeStack({ components: [chain] })])

  const node = place.node(0)
  const wallet = createWalletClient({ transport: http(`http://127.0.0.1:${place.ports.rpc}`) })
  // The traffic uses the first eight accounts.
  const account = developmentAccount(9).address as Address
  const common = { account, chain: null, gas: 1_000_000n }
  const mined = async (sent: Promise<Hex>) => {
    const receipt = await node.waitForTransactionReceipt({ hash: await sent, pollingInterval: 100 })
    expect(receipt.status).toBe('success')
    return receipt.transactionHash
  }
  const create = async ({ abi, bytecode }: typeof Token) => {
    const hash = await mined(wallet.deployContract({ ...common, abi, bytecode: bytecode.object }))
    return (await node.getTransactionReceipt({ hash })).contractAddress as Address
  }
  const [token, vault, implementation] = [await create(Token), await create(VaultProxy), await create(Vault)]
  const send = (address: Address, { abi }: typeof Token, functionName: string, ...args: unknown[]) =>
    mined(wallet.writeContract({ ...common, address, abi, functionName, args }))
  await send(vault, VaultProxy, 'upgradeTo', implementation)
  await send(token, Token, 'mint', vault, 1_000_000_000n)
  await mined(wallet.sendTransaction({ ...common, to: vault, value: parseEther('10') }))

  place.write('Vault.json', artifactText('Vault'))
  place.write('hook.key', 'only for this test')
  const detector = {
    secrets: { hook: { from: 'file', path: 'hook.key' } },
    webhooks: [
      { url: `${url}/all`, secret: 'hook' },
      { url: `${url}/pager`, secret: 'hook', minSeverity: 'critical' },
    ],
    config: {
      assets: [{ address: token, name: 'GOLD', decimals: 6 }],
      monitors: [
        { name: 'vault', address: vault },
        { name: 'fee', address: vault, abi: 'Vault.json', event: 'FeeChanged', when: { fee: { above: 100 } } },
        { name: 'limit', address: vault, abi: 'Vault.json', view: 'fee', when: { result: { above: '1e3' } } },
      ],
    },
  }
  await place.done(['deploy', place.writeStack({ components: [chain, { detector }] })])
  const alertOf = (hash: string) =>
    vi.waitUntil(() => received['/all']?.find((alert) => alert.hash === hash), { timeout: 120_000 })

  const harmless = await send(vault, Vault, 'setFee', 100n)
  expect(await alertOf(await send(vault, Vault, 'setFee', 2_000n))).toMatchObject({
    monitors: ['fee', 'limit'],
    explanation: expect.stringMatching(/logged FeeChanged\(fee 2000\).* answers fee with result 2000 /),
  })
  expect(await alertOf(await send(vault, VaultProxy, 'upgradeTo', implementation))).toMatchObject({
    severity: 'high',
    explanation: expect.stringContaining(`was upgraded: Upgraded(implementation ${implementation.toLowerCase()})`),
  })
  const tokens = await send(vault, Vault, 'sweep', token, 920_000_000n)
  expect(await alertOf(tokens)).toMatchObject({
    monitors: ['vault'],
    explanation: expect.stringContaining('lost 920 GOLD, 92 % of its balance, to 0x'),
    amounts: [{ amount: '920', token: token.toLowerCase(), name: 'GOLD' }],
    addresses: expect.arrayContaining([{ address: account.toLowerCase(), role: 'recipient' }]),
  })
  const coins = await send(vault, Vault, 'sweepCoins', parseEther('7.5'))
  expect(await alertOf(coins)).toMatchObject({
    explanation: expect.stringContaining('lost 7.5 ETH, 75 % of its balance'),
    amounts: [{ amount: '7.5', token: null, name: 'ETH' }],
  })
  const paged = () => received['/pager']?.map(({ hash }) => hash) ?? []
  await vi.waitUntil(() => paged().includes(tokens) && paged().includes(coins), { timeout: 120_000 })
  expect(received['/pager']?.filter(({ severity }) => severity !== 'critical')).toEqual([])
  expect(received['/all']?.find(({ hash }) => hash === harmless)?.monitors).toBeUndefined()
  expect(new Set(received['/all']?.map(({ source }) => source))).toEqual(new Set(['node']))
}, 600_000)
