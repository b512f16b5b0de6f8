import { describe, expect, test } from 'vitest'
import { type AddressBook, createAddressBook } from './address-book.ts'

const noPeers: ReadonlySet<string> = new Set()

function book(bootstrap: readonly string[]) {
  let nowMs = 0
  const addresses = createAddressBook({ bootstrap, ownPeerId: 'self', now: () => nowMs, random: () => 0.5 })
  const due = (connected = noPeers) => addresses.due(connected).map(({ address }) => address)
  return {
    addresses,
    due,
    advance: (ms: number) => {
      nowMs += ms
    },
    nextMs: () => addresses.nextDueMs(noPeers, () => true),
  }
}

function failTimes(addresses: AddressBook, address: string, times: number) {
  for (let time = 0; time < times; time++) addresses.failed(address)
}

describe('the address book', () => {
  test('retries a bootstrap address indefinitely, with back-off up to a limit', () => {
    const { addresses, due, advance, nextMs } = book(['/ip4/10.0.0.1/tcp/1'])
    expect(due()).toEqual(['/ip4/10.0.0.1/tcp/1'])
    addresses.failed('/ip4/10.0.0.1/tcp/1')
    expect(due()).toEqual([])
    expect(nextMs()).toBe(250)
    failTimes(addresses, '/ip4/10.0.0.1/tcp/1', 50)
    expect(nextMs()).toBe(15_000)
    advance(15_000)
    expect(due()).toEqual(['/ip4/10.0.0.1/tcp/1'])
  })

  test('does not dial a connected peer', () => {
    const { addresses, due } = book(['/ip4/10.0.0.1/tcp/1'])
    addresses.learn('/ip4/10.0.0.2/tcp/1/p2p/b', 'b')
    addresses.reached('/ip4/10.0.0.1/tcp/1', 'a')
    expect(due(new Set(['a', 'b']))).toEqual([])
  })

  test('redials a bootstrap peer soon after it disconnected', () => {
    const { addresses, due, advance } = book(['/ip4/10.0.0.1/tcp/1'])
    addresses.reached('/ip4/10.0.0.1/tcp/1', 'a')
    advance(250)
    expect(due()).toEqual(['/ip4/10.0.0.1/tcp/1'])
  })

  test('backs off from a peer that closes each connection at once', () => {
    const { addresses, nextMs, advance } = book(['/ip4/10.0.0.1/tcp/1'])
    const waits = Array.from({ length: 8 }, () => {
      addresses.reached('/ip4/10.0.0.1/tcp/1', 'a')
      return nextMs()
    })
    expect(waits).toEqual([250, 500, 1_000, 2_000, 4_000, 8_000, 15_000, 15_000])
    advance(60_000)
    addresses.reached('/ip4/10.0.0.1/tcp/1', 'a')
    expect(nextMs()).toBe(60_250)
  })

  test('ignores its own address, configured or learned', () => {
    const { addresses, due } = book(['/ip4/10.0.0.1/tcp/1/p2p/self'])
    addresses.learn('/ip4/10.0.0.1/tcp/1/p2p/self', 'self')
    expect(due()).toEqual([])
  })

  test('reports a standalone node if all bootstrap addresses are its own', () => {
    const { addresses, due } = book(['/ip4/10.0.0.1/tcp/1', '/ip4/10.0.0.1/tcp/1/p2p/self'])
    expect(addresses.standalone).toBe(false)
    addresses.ownAddress('/ip4/10.0.0.1/tcp/1')
    expect(addresses.standalone).toBe(true)
    expect(due()).toEqual([])
  })

  test('retries an address that led to itself, because its name may later resolve to another node', () => {
    const { addresses, due, advance } = book(['/dns4/node-1.example/tcp/1'])
    addresses.ownAddress('/dns4/node-1.example/tcp/1')
    advance(60_000)
    expect(due()).toEqual(['/dns4/node-1.example/tcp/1'])
    addresses.failed('/dns4/node-1.example/tcp/1')
    expect(addresses.standalone).toBe(true)
    addresses.reached('/dns4/node-1.example/tcp/1', 'b')
    expect(addresses.standalone).toBe(false)
  })

  test('removes a learned address that never answers', () => {
    const { addresses, nextMs } = book([])
    addresses.learn('/ip4/10.0.0.2/tcp/1/p2p/b', 'b')
    failTimes(addresses, '/ip4/10.0.0.2/tcp/1/p2p/b', 8)
    expect(nextMs()).toBeUndefined()
  })

  test('shares the addresses of reached and of connected peers', () => {
    const { addresses } = book([])
    addresses.learn('/ip4/10.0.0.2/tcp/1/p2p/b', 'b')
    expect(addresses.reachedPeers).toEqual([])
    addresses.reached('/ip4/10.0.0.2/tcp/1/p2p/b', 'b')
    expect(addresses.reachedPeers).toEqual(['b'])
    expect(addresses.shareable(noPeers)).toEqual(['/ip4/10.0.0.2/tcp/1/p2p/b'])
    addresses.failed('/ip4/10.0.0.2/tcp/1/p2p/b')
    expect(addresses.shareable(noPeers)).toEqual([])
    expect(addresses.shareable(new Set(['b']))).toEqual(['/ip4/10.0.0.2/tcp/1/p2p/b'])
  })
})
