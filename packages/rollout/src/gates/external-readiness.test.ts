import type { NodeFacts } from '@windlass/facts/chain-facts'
import { type ChainReadiness, judgeReadiness, withdrawnNodes } from '@windlass/facts/readiness'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { expect, test } from 'vitest'

const spec = {
  custom: { requests: {}, quorum: 'none' },
  external: [],
  minPeers: 1,
  maxLagBlocks: 2,
  blockTimeSeconds: 1,
  observeBlocks: 3,
  upgradeHeights: [],
} as unknown as ChainGateSpec

/** `12` is a node at that height, `12f` one on a fork, `12p` one without peers, `-` a silent one, and `?` one that refuses. */
function nodeOf(word: string, ordinal: number): NodeFacts {
  const name = `n${ordinal}`
  if (word === '-') return { name, ordinal, state: 'silent', reason: 'no connection' }
  if (word === '?') return { name, ordinal, state: 'silent', reason: 'HTTP 403', isUnseen: true }
  const height = Number.parseInt(word, 10)
  const hashes = Array.from({ length: height + 1 }, (_, at) => `${at}${word.endsWith('f')}`)
  const peers = word.endsWith('p') ? [] : [{}]
  const status = { name, height, headHash: hashes[height], peers, custom: { missingBlocks: 0, forkBlocks: 0 } }
  return { name, ordinal, state: 'answers', notReady: [], hashes, status } as unknown as NodeFacts
}

function after(looks: readonly string[]): ChainReadiness {
  let readiness: ChainReadiness | undefined
  for (const [second, look] of looks.entries())
    readiness = judgeReadiness(readiness, { atMs: second * 1_000, nodes: look.split(' ').map(nodeOf) }, spec)
  return readiness as ChainReadiness
}

const ready = ['1 1 1', '4 4 4']
const stall = Array(100).fill('4 4 4')

test.for([
  ['a new judge waits for blocks', ['1 1 1', '2 2 2'], 'undecided undecided undecided'],
  ['a node that refuses the judge is removed', [...ready, '5 5 ?'], 'ready ready not-ready'],
  ['a judge that all refuse removes none', [...ready, '? ? ?'], 'ready ready ready'],
  ['a fork is removed at once', [...ready, '5 5 5f'], 'ready ready not-ready'],
  ['a longer fork removes no other node', [...ready, '5 5 20f'], 'ready ready not-ready'],
  ['a node at the limit of lag stays', [...ready, '7 5 4'], 'ready ready not-ready'],
  [
    'a node that hovers at that limit does not flap',
    [...ready, '7 7 4', '8 8 6', '10 10 7', '11 11 9'],
    'ready ready not-ready',
  ],
  ['it returns after three blocks', [...ready, '7 7 4', '8 8 8', '11 11 11'], 'ready ready ready'],
  ['a stall removes no node, and admits none', [...ready, '4 4 -', ...stall], 'ready ready not-ready'],
  ['the last node stays without its peers', [...ready, '4p - -'], 'ready not-ready not-ready'],
  ['of two that differ, the ready one stays', ['1 1', '4 4', '5 -', '6 6f', '9 20f'], 'ready not-ready'],
] as const)('%s', ([, looks, states]) => {
  expect([...after(looks).nodes.values()].map(({ state }) => state).join(' ')).toBe(states)
})

test('an own entry keeps the best node if none is ready', () => {
  expect([...withdrawnNodes(after(['- - -', '4 5 -']), []).keys()]).toEqual(['n0', 'n2'])
  expect(withdrawnNodes(after(['- - -']), []).size).toBe(0)
})
