import { createLogger } from '@windlass/service/logger'
import { expect, test } from 'vitest'
import { heldLedger } from '../../testing/memory-ledger.ts'
import { temporaryDirectory } from '../../testing/start-test-node.ts'
import { startNetwork } from './start-network.ts'

test('a node behind a proxy shares its announced addresses and not those that it listens on', async () => {
  await using directory = await temporaryDirectory()
  await using network = await startNetwork({
    ledger: heldLedger(),
    pool: {
      add: async () => ({ state: 'known' }),
      onAdded: () => () => {},
      get: () => undefined,
      all: () => [],
      pendingFor: () => [],
    },
    dataDir: directory.path,
    listen: { host: '127.0.0.1', port: 0 },
    announcedAddresses: ['/dns4/node-0.example/tcp/8545'],
    ...{ bootstrapPeers: [], maxPeers: 1, onPeerRefused: () => {}, clock: Date.now },
    logger: createLogger({ name: 'test', level: 'error' }),
  })
  expect(network.addresses).toEqual([expect.stringMatching(/^\/dns4\/node-0\.example\/tcp\/8545\/p2p\/12D3KooW/)])
})
