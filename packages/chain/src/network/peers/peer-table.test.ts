import { describe, expect, test } from 'vitest'
import { createPeerTable, type PeerHead } from './peer-table.ts'

function table() {
  let nowMs = 0
  const peers = createPeerTable({ now: () => nowMs })
  const head = (work: bigint) => ({ hash: new Uint8Array(32).fill(Number(work)), height: work, totalDifficulty: work })
  const against = (work: bigint) => ({
    own: head(work),
    prefers: (candidate: PeerHead, current: PeerHead) => candidate.totalDifficulty > current.totalDifficulty,
  })
  return {
    peers,
    head,
    against,
    join: (id: string, work: bigint) => peers.join({ id, address: `/ip4/127.0.0.1/tcp/1/p2p/${id}`, head: head(work) }),
    advance: (ms: number) => {
      nowMs += ms
    },
  }
}

describe('choosing the peer to sync from', () => {
  test('returns the peer with the highest total difficulty, if it is above ours', () => {
    const { peers, join, against } = table()
    join('a', 5n)
    join('b', 9n)
    expect(peers.best(against(4n))?.id).toBe('b')
    expect(peers.best(against(9n))).toBeUndefined()
  })

  test('skips a peer whose chain was refused, each time for longer', () => {
    const { peers, join, advance, against } = table()
    join('a', 5n)
    peers.refused('a')
    expect(peers.best(against(1n))).toBeUndefined()
    expect(peers.nextRetryMs(against(1n))).toBe(15_000)
    advance(15_000)
    expect(peers.best(against(1n))?.id).toBe('a')
    peers.refused('a')
    expect(peers.nextRetryMs(against(1n))).toBe(45_000)
  })

  test('asks a peer with an early block again when the block is allowed', () => {
    const { peers, join, against } = table()
    join('a', 5n)
    peers.refused('a', 3_000)
    expect(peers.nextRetryMs(against(1n))).toBe(3_000)
    peers.refused('a', 1_000_000)
    expect(peers.nextRetryMs(against(1n))).toBe(30_000)
  })

  test('keeps a refusal when the peer reconnects', () => {
    const { peers, join, against } = table()
    join('a', 5n)
    peers.refused('a')
    peers.leave('a')
    join('a', 6n)
    expect(peers.best(against(1n))).toBeUndefined()
    expect(peers.get('a')?.chain).toBe('refused')
  })

  test('clears a refusal when the peer announces a block that we have', () => {
    const { peers, head, join, against } = table()
    join('a', 5n)
    peers.refused('a')
    peers.announced('a', head(7n), { shared: true })
    expect(peers.get('a')).toMatchObject({ chain: 'shared', head: { height: 7n } })
    expect(peers.best(against(1n))?.id).toBe('a')
  })

  test('ignores the head of a peer that did not deliver, for a short time', () => {
    const { peers, join, advance } = table()
    join('a', 5n)
    peers.undelivered('a')
    expect(peers.get('a')?.undelivered).toBe(true)
    advance(2_000)
    expect(peers.get('a')?.undelivered).toBe(false)
  })
})
