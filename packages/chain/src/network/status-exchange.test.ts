import { generateKeyPair } from '@libp2p/crypto/keys'
import { createLogger } from '@windlass/service/logger'
import { expect, test } from 'vitest'
import { simulatedLedger } from '../../testing/memory-ledger.ts'
import { proofOfWorkChain, simulatedRules } from '../../testing/simulated-chain.ts'
import { openTestLedger } from '../../testing/test-ledger.ts'
import { createLibp2pHost, type Libp2pHost } from './libp2p-host.ts'
import { libp2pTransport } from './libp2p-transport.ts'
import { createAddressBook } from './peers/address-book.ts'
import { createPeerBans } from './peers/peer-bans.ts'
import { createPeerTable } from './peers/peer-table.ts'
import { createStatusExchange } from './status-exchange.ts'
import { encodeStatus } from './status-message.ts'

async function startHost(): Promise<Libp2pHost & AsyncDisposable> {
  const privateKey = await generateKeyPair('Ed25519')
  const host = await createLibp2pHost({ privateKey, host: '127.0.0.1', port: 0, maxPeers: 5, topics: [] })
  await host.start()
  return Object.assign(host, { [Symbol.asyncDispose]: async () => host.stop() })
}

test('disconnects a silent peer on all connections, including those that the peer opened', async () => {
  await using ledger = await openTestLedger()
  await using host = await startHost()
  // It does not support our protocol and therefore never answers.
  await using silent = await startHost()
  const [address] = silent.getMultiaddrs()
  const [ownAddress] = host.getMultiaddrs()
  if (address === undefined || ownAddress === undefined) throw new Error('a host has no listen address')
  await host.dial(address)
  await silent.dial(ownAddress, { force: true })
  await expect.poll(() => host.getConnections().map(({ direction }) => direction)).toEqual(['outbound', 'inbound'])

  const now = () => 0
  const statusExchange = createStatusExchange({
    ...{ ledger, maxPeers: 5 },
    transport: libp2pTransport(host, { host: '127.0.0.1', port: 0 }),
    peers: createPeerTable({ now }),
    peerBans: createPeerBans({ now, addressesOf: () => [], onBanned: () => {} }),
    book: createAddressBook({ bootstrap: [], ownPeerId: host.peerId.toString(), now, random: () => 0.5 }),
    onStatus: () => {},
    onPeerRefused: () => {},
    logger: createLogger({ name: 'test', level: 'error' }),
    signal: new AbortController().signal,
  })
  for (let silence = 1; silence < 3; silence++) await statusExchange.refresh(silent.peerId.toString())
  expect(host.getConnections()).toHaveLength(2)
  await statusExchange.refresh(silent.peerId.toString())
  expect(host.getConnections()).toEqual([])
})

test('limits the peers of a public subnet, but not those of a private one', async () => {
  const now = () => 0
  const { definition: chain } = await proofOfWorkChain()
  const ledger = simulatedLedger({ chain, rules: simulatedRules, blocks: [], clock: now, working: async () => {} })
  await using host = await startHost()
  const peers = createPeerTable({ now })
  const refusals: string[] = []
  const statusExchange = createStatusExchange({
    ...{ ledger, peers, maxPeers: 8 },
    transport: libp2pTransport(host, { host: '127.0.0.1', port: 0 }),
    peerBans: createPeerBans({ now, addressesOf: () => [], onBanned: () => {} }),
    book: createAddressBook({ bootstrap: [], ownPeerId: 'self', now, random: () => 0.5 }),
    onStatus: () => {},
    onPeerRefused: (reason, peerId) => refusals.push(`${peerId}: ${reason}`),
    logger: createLogger({ name: 'test', level: 'error' }),
    signal: new AbortController().signal,
  })
  const headHash = ledger.genesis.hash()
  const genesis = { chainId: 1337n, genesisHash: headHash, headHash, height: 0n, totalDifficulty: 1n, addresses: [] }
  /** Simulates a peer that connects from `ip` and sends its status. */
  const connectFrom = (ip: string) =>
    statusExchange.answer({
      connection: {
        ...{ peerId: ip, address: `/ip4/${ip}/tcp/50000`, direction: 'inbound', open: true },
        ask: async () => new Uint8Array(),
        close: async () => {},
        abort: () => {},
      },
      answer: async (respond) => void (await respond(encodeStatus(genesis))),
    })
  for (const subnet of ['10.0.0', '8.8.4']) for (const last of [1, 2, 3]) await connectFrom(`${subnet}.${last}`)
  expect(refusals).toEqual(['8.8.4.3: subnet-full'])
  expect(peers.size).toBe(5)
})
