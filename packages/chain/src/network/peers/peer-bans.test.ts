import { expect, test } from 'vitest'
import { createPeerBans } from './peer-bans.ts'

function createTestBans() {
  let nowMs = 0
  const bans: number[] = []
  const addresses: Readonly<Record<string, string>> = { a: '/ip4/8.8.4.4/tcp/1', b: '/ip4/10.0.0.1/tcp/1' }
  const addressOf = (peerId: string): string => addresses[peerId] ?? '/ip4/10.0.0.1/tcp/2'
  const peerBans = createPeerBans({
    now: () => nowMs,
    addressesOf: (peerId) => [addressOf(peerId)],
    onBanned: (_, { forMs }) => bans.push(forMs / 60_000),
  })
  return {
    peerBans,
    isBanned: (peerId: string, address = addressOf(peerId)) => peerBans.isBanned({ peerId, address }),
    bans,
    advance: (minutes: number) => {
      nowMs += minutes * 60_000
    },
  }
}

test('bans a peer that keeps sending invalid data, each time for longer', () => {
  const { peerBans, isBanned, bans, advance } = createTestBans()
  peerBans.report('a', 'invalid-seal')
  expect(isBanned('a')).toBe(false)
  peerBans.report('a', 'invalid-seal')
  expect(isBanned('a')).toBe(true)
  expect(isBanned('b')).toBe(false)
  advance(10)
  expect(isBanned('a')).toBe(false)
  for (let times = 0; times < 5; times++) peerBans.report('a', 'unreadable-message')
  advance(19)
  expect(isBanned('a')).toBe(true)
  expect(bans).toEqual([10, 20])
})

test('offences expire', () => {
  const { peerBans, bans, advance } = createTestBans()
  for (let hours = 0; hours < 100; hours++) {
    peerBans.report('a', 'invalid-seal')
    advance(60)
  }
  expect(bans).toEqual([])
})

test('a banned peer cannot reconnect from its public address with another identity', () => {
  const { peerBans, isBanned, advance } = createTestBans()
  for (const peer of ['a', 'a', 'b', 'b']) peerBans.report(peer, 'invalid-seal')
  expect(isBanned('new', '/ip4/8.8.4.4/tcp/9')).toBe(true)
  expect(isBanned('new', '/ip4/8.8.4.5/tcp/9')).toBe(false)
  // Nodes on one machine or in one cluster share a private address.
  expect(isBanned('new', '/ip4/10.0.0.1/tcp/9')).toBe(false)
  advance(10)
  expect(isBanned('new', '/ip4/8.8.4.4/tcp/9')).toBe(false)
})
