import { join } from 'node:path'
import { RLP } from '@ethereumjs/rlp'
import { bytesToHex } from '@ethereumjs/util'
import { expect, test, vi } from 'vitest'
import { simulateNetwork } from '../../testing/simulated-transport.ts'
import { startTestNode, temporaryDirectory } from '../../testing/start-test-node.ts'
import { openTestLedger, transfer } from '../../testing/test-ledger.ts'
import { TransactionPool } from '../pool/transaction-pool.ts'
import { createPeerTable } from './peers/peer-table.ts'
import { maxRequestsPerRound, poolHashesProtocol, servePoolExchange } from './pool-exchange.ts'

test('a new peer gets the pool, also behind a gap, and a peer with another genesis is named', async () => {
  await using directory = await temporaryDirectory()
  await using signing = await openTestLedger()
  const named = (name: string) => ({ name, dataDir: join(directory.path, name), mining: false })
  await using first = await startTestNode(named('first'))
  for (const nonce of [0n, 5n])
    await first.call('eth_sendRawTransaction', bytesToHex(transfer(signing, { from: 0, nonce }).serialize()))
  const { addresses: bootstrapPeers, genesisHash } = await first.status()

  await using stranger = await startTestNode({
    ...named('stranger'),
    bootstrapPeers,
    consensus: { gasLimit: 9_000_000 },
  })
  await expect.poll(stranger.status).toMatchObject({ details: { otherChains: [{ genesisHash }] } })
  await using second = await startTestNode({ ...named('second'), bootstrapPeers })
  await expect.poll(second.status).toMatchObject({ poolTransactions: 2 })
})

test('only a peer is served, within its limit, and an unreadable announcement is an offence', async () => {
  await using ledger = await openTestLedger()
  await using pool = new TransactionPool({ ledger, maxTransactions: 10 })
  const network = simulateNetwork({ latencyMs: () => 0 })
  const transport = network.attach('server')
  const stop = new AbortController()
  const { signal } = stop
  let nowMs = 0
  const now = () => nowMs
  const peers = createPeerTable({ now })
  const report = vi.fn(() => stop.abort())
  const tasks = { track: (work: Promise<unknown>) => void work.catch(() => undefined), settled: async () => {} }
  await servePoolExchange({ transport, ledger, pool, peers, peerBans: { report }, tasks, now, signal })
  await transport.listen()
  const limits = { maxBytes: 1_000, timeoutMs: 60_000, signal }
  const connection = await network.attach('client').connect(network.addressOf('server'), limits)
  const hash = new Uint8Array(32)
  const wanted = async (item = hash) =>
    RLP.decode(await connection?.ask(poolHashesProtocol, RLP.encode([item]), limits))

  expect(await wanted()).toEqual([])
  peers.join({ id: 'client', address: '', head: { hash, height: 0n, totalDifficulty: 0n } })
  for (let request = 0; request < maxRequestsPerRound; request++) expect(await wanted()).toEqual([hash])
  expect(await wanted()).toEqual([])
  nowMs += 2_000
  expect(await wanted()).toEqual([hash])
  await expect(wanted(new Uint8Array(3))).rejects.toThrow()
  expect(report).toHaveBeenCalledWith('client', 'unreadable-message')
})
