import { concat, type Hex, pad, toHex, zeroAddress } from 'viem'
import { generatePrivateKey, privateKeyToAccount } from 'viem/accounts'
import { expect, test } from 'vitest'
import { hasGeth, needsGeth, startGeth } from '../../packages/chain/testing/geth.ts'
import { runDetector } from '../../packages/detect/testing/running-detector.ts'
import { temporaryDirectory } from '../../packages/detect/testing/temporary-directory.ts'
import { monitorLines } from '../../packages/windlass/src/reporters/monitor-lines.ts'
import { FaultyProvider } from '../support/chains/faulty-provider.ts'
import { mineTransaction } from '../support/chains/mine-transaction.ts'

/** Creates a contract that logs nothing. A call with two words stores the second in the slot of the first; others return slot 0. */
const silentContract = concat(['0x60188060095f395ff3', '0x36604014600f575f545f5260205ff3', '0x5b6020355f35550000'])
const implementationSlot = '0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc'
const patiently = { timeout: 60_000 }

test.runIf(hasGeth)(`a monitor names its controls, and sees them change without an event${needsGeth}`, async () => {
  await using directory = await temporaryDirectory()
  await using data = await temporaryDirectory()
  await using geth = await startGeth(directory.path)
  await using provider = await FaultyProvider.start(geth)
  const [from] = (await geth.call('eth_accounts')).result as [Hex]
  const send = (transaction: object) => mineTransaction(geth, from, transaction)
  const { contractAddress: market } = await send({ data: silentContract })
  const store = (slot: Hex, value: Hex) => send({ to: market, data: concat([pad(slot), pad(value)]) })
  await store('0x00', from)
  await store(implementationSlot, market)
  const wallet = privateKeyToAccount(generatePrivateKey())
  const delegate = async (address: Hex, nonce: number) => {
    const { r, s, yParity = 0 } = await wallet.signAuthorization({ address, chainId: 0, nonce })
    const signature = { r: toHex(BigInt(r)), s: toHex(BigInt(s)), yParity: toHex(yParity) }
    return send({ to: from, authorizationList: [{ ...signature, address, chainId: '0x0', nonce: toHex(nonce) }] })
  }
  const monitors = [
    { name: 'market', address: market },
    { name: 'hot wallet', address: wallet.address },
  ]
  const sources = [{ kind: 'node' as const, urls: [provider.url], pollIntervalMs: 50 }]
  await using detector = await runDetector({ dataDir: data.path, settings: { sources, monitors } })
  await expect
    .poll(async () => monitorLines((await detector.status()).monitors ?? []), patiently)
    .toContain(`  recognised controls: code, owner() ${from}, implementation ${market}`)
  await expect.poll(async () => (await detector.status()).sources[0]?.phase, patiently).toBe('reading')

  const thief = pad('0x0bad', { size: 20 })
  await store('0x05', thief)
  const takeover = await store('0x00', thief)
  const upgrade = await store(implementationSlot, thief)
  const delegation = await delegate(thief, 0)
  await delegate(zeroAddress, 1)
  const alerts = async () => (await detector.anomalies()).anomalies.filter((one) => one.monitors).reverse()
  await expect.poll(alerts, patiently).toMatchObject([
    { hash: takeover.transactionHash, severity: 'high', matches: [{ arguments: { previous: from, owner: thief } }] },
    { hash: upgrade.transactionHash, matches: [{ kind: 'implementation' }] },
    {
      blockNumber: `${Number(delegation.blockNumber)}`,
      explanation: expect.stringContaining(`from none to an EIP-7702 delegation to ${thief}`),
    },
    { monitors: ['hot wallet'], explanation: expect.stringContaining('to none') },
  ])
})
