import { expect, test } from 'vitest'
import { shop, stranger } from '../../packages/detect/testing/small-chain.ts'
import { VaultChain, withdrawn } from '../../packages/detect/testing/vault-chain.ts'
import { FaultyProvider } from '../support/chains/faulty-provider.ts'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { Place } from '../support/harness/place.ts'

const patiently = { timeout: 120_000, interval: 1_000 }

test('health fails while alerts wait for their receivers, and test-alert while the monitors are blind', async () => {
  await using place = await Place.make()
  using receiver = await messageReceiver()
  const chain = new VaultChain()
  // The blocks are old, which is no fault on a development chain.
  chain.fault = ({ method }) => (method === 'eth_chainId' ? { result: '0x539' } : undefined)
  await using provider = await FaultyProvider.start(chain)
  const hook = { from: 'file', path: 'hook' }
  const components = {
    detector: {
      kind: 'detector',
      ports: { api: place.ports.api },
      sources: [
        { kind: 'blocks', path: 'mainnet-sample' },
        { kind: 'external-node', urls: [provider.url] },
      ],
      secrets: { hook },
      webhooks: [{ url: receiver.url, secret: 'hook' }],
      config: { forest: { trees: 2 }, monitors: [{ name: 'payouts', address: shop, event: withdrawn }] },
    },
    watcher: {
      kind: 'watcher',
      ports: { api: place.ports.metrics },
      alerts: [{ component: 'detector' }],
      notify: [{ kind: 'webhook', url: hook }],
      afterSeconds: 5,
    },
  }
  place.write('hook', receiver.url)
  place.write('stack.json', JSON.stringify({ name: 'shop', components }))
  await place.done(['deploy', 'stack.json'])
  const reasons = async () => JSON.parse((await place.run(['health', '--json'])).stdout).reasons

  receiver.state.isDown = true
  chain.withdraw(shop, stranger('5'))
  await expect.poll(reasons, patiently).toMatchObject([
    { state: 'degraded', reason: expect.stringContaining('alerts that wait for webhook 1') },
    { state: 'degraded', reason: expect.stringContaining('messages that wait for webhook') },
  ])
  await place.done(['health', '--ignore-external'])

  receiver.state.isDown = false
  await place.done(['test-alert'])
  expect((await place.done(['events'])).stdout).toContain('webhook takes messages again')
  await expect.poll(reasons, patiently).toEqual([])

  chain.fault = () => ({ error: { message: 'internal error' } })
  await expect.poll(reasons, patiently).toMatchObject([{ reason: expect.stringContaining('blind') }])
  expect(await place.run(['test-alert'])).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(/accepted.*A real match would be missed.*blind/s),
  })
}, 600_000)
