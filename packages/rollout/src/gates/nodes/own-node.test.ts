import { heightAfter, secondsUntil } from '@windlass/facts/block-pace'
import { followChain } from '@windlass/facts/follow-chain'
import { judgeChain } from '@windlass/facts/judge-chain'
import { lostBlockNotes } from '@windlass/facts/lost-blocks'
import { ownNodeFindings } from '@windlass/facts/own-node-findings'
import { type Leaving, type Member, whyEveryRestartPauses, whyNeeded } from '@windlass/facts/quorum'
import { consensusRulesSchema } from '@windlass/interfaces/consensus-rules'
import type { NodeDetails } from '@windlass/interfaces/node-status'
import { expect, test } from 'vitest'
import { answering, hashOf, recorded } from '../../../testing/recorded-facts.ts'
import { chainGate as spec } from '../../../testing/simulated-release.ts'

/** `keys` has the key of each replica, or `-` for a stopped one. An absent signer is in upper case. */
function clique(keys: string, signerKeys: string, atMs = 0) {
  const signers = [...signerKeys].map((key) => ({
    address: key.toLowerCase(),
    lastHeight: 90,
    lastTimestampSeconds: 1,
    missedTurns: key === key.toLowerCase() ? 0 : 3,
    maySignNext: true,
  }))
  const nodes = [...keys].flatMap((signer, ordinal) =>
    signer === '-'
      ? []
      : answering(ordinal, { height: 100, status: { details: { signer, signers, otherChains: [] } } }),
  )
  const members = [...keys].map(
    (key, ordinal): Member => ({ ordinal, name: `node-${ordinal}`, state: key === '-' ? 'stopped' : 'ready' }),
  )
  const chain = { component: 'node', resource: 'node', spec, facts: recorded(atMs, nodes) }
  return { members, chain, quorum: keys.length === 1 ? 0 : Math.floor(keys.length / 2) + 1 }
}

const stop: Leaving = { ordinals: [0], outcome: 'stay-stopped' }

test.each<[string, string, Leaving['outcome'], boolean]>([
  ['abc', 'abc', 'stay-stopped', false],
  ['abc', 'abcd', 'stay-stopped', false],
  ['abc', 'abcD', 'stay-stopped', true],
  ['abc', 'abcD', 'removed', true],
  ['abc', 'abcD', 'restarted', true],
  ['abc', 'abcD', 'updated', true],
  ['abc', 'abcd', 'updated', false],
  ['a', 'abcD', 'updated', true],
  ['a', 'abcdE', 'updated', false],
  ['a', 'Abc', 'updated', false],
  ['x', 'abC', 'updated', false],
  ['ab-', 'abc', 'stay-stopped', true],
  ['axy', 'a', 'stay-stopped', true],
  ['xa', 'a', 'stay-stopped', false],
  ['aa', 'a', 'stay-stopped', false],
  ['a', 'a', 'stay-stopped', false],
  ['a', 'abc', 'stay-stopped', false],
  ['a', 'abC', 'stay-stopped', true],
  ['a', 'Abc', 'stay-stopped', false],
  ['a', 'ab', 'updated', false],
])('with the keys %s and the signers %s, node-0 %s is refused: %s', (keys, signers, outcome, isRefused) => {
  expect(whyNeeded(clique(keys, signers), { ...stop, outcome }) !== undefined).toBe(isRefused)
})

test('a stop waits for new blocks of outside signers, but not on a halted chain', () => {
  expect(whyNeeded({ ...clique('a', 'abc'), signedAfterMs: 5_000 }, stop)).toMatchObject({ mayPass: true })
  expect(whyNeeded(clique('a', 'abC', 600_000), stop)).toBeUndefined()
})

test('a restart that is a remedy may pause the chain, and a pause that nothing avoids has a reason', () => {
  const restart: Leaving = { ordinals: [0], outcome: 'updated' }
  expect(whyNeeded({ ...clique('a', 'abC'), mayPause: true }, restart)).toBeUndefined()
  expect(whyNeeded(clique('a', 'abC', 600_000), restart)).toBeUndefined()
  expect(['a', 'ab', 'abC'].map((signers) => whyEveryRestartPauses(clique('a', signers), restart))).toEqual([
    'it has only one signer',
    'it needs 2 of its 2 signers',
    undefined,
  ])
})

test.each([
  ['x', 'abc', 'a', [expect.stringContaining('node-0 was the signer a before this change, and signs nothing now')]],
  ['a', 'abc', 'a', []],
  ['b', 'abc', 'a', []],
  ['a', 'bc', 'a', []],
  ['x', 'abc', undefined, []],
])(
  'with the key %s and the signers %s, a node that signed as %s leaves unverified: %j',
  (key, signers, signer, open) => {
    const lone = { ...spec, minPeers: 0, observeBlocks: 0 }
    const report = judgeChain({
      progress: followChain({ before: undefined, facts: clique(key, signers).chain.facts, spec: lone }),
      spec: lone,
      scope: { kind: 'component' },
      subjects: [0],
      stalledNetwork: 'accept',
      earlier: new Map([[0, { signer, hashes: {} }]]),
    })
    expect(report.state).toBe('pass')
    expect(report.unverified?.map(({ what }) => what) ?? []).toEqual(open)
  },
)

test('health reports only an absent signer', () => {
  expect(ownNodeFindings(clique('abc', 'abcd').chain)).toEqual([])
  expect(ownNodeFindings(clique('abc', 'abcD').chain)).toMatchObject([
    { facts: 'the signer d is absent: 3 of 4 sign, and the chain needs 3' },
  ])
})

const otherChains = [{ address: 'partner', genesisHash: hashOf(0, 'b'), chainId: 1337 }]

test.each<[number, Partial<NodeDetails>, object[]]>([
  [1, { omitted: { hash: '0x1', blocks: 10, ageMs: 30_000 } }, [{ cause: 'transaction-omitted' }]],
  [1, { omitted: { hash: '0x1', blocks: 9, ageMs: 90_000 } }, []],
  [1, { omitted: { hash: '0x1', blocks: 20, ageMs: 5_000 } }, []],
  [0, {}, [{ cause: 'not-joined' }]],
  [0, { otherChains }, [{ state: undefined, facts: expect.stringContaining('partner has another genesis') }]],
  [1, { otherChains }, [{ state: 'healthy' }]],
])('the findings of a node with %i outside peers and %j', (peers, details, findings) => {
  const facts = recorded(0, [answering(0, { height: 9, peers, status: { details: { otherChains: [], ...details } } })])
  const chain = { component: 'node', resource: 'node', spec: { ...spec, outsidePeers: ['partner'] }, facts }
  expect(ownNodeFindings(chain)).toMatchObject(findings)
})

const removal = { from: 1, to: 9, copy: 'ledger.replaced-a', ageMs: 0 }

test.each<[Partial<NodeDetails>, string[]]>([
  [{ removals: [{ ...removal, lostFrom: 7 }] }, ['has lost 3 confirmed blocks (7 to 9)']],
  [{ removals: [{ ...removal, from: 7, lostFrom: 7, returnedTo: 8 }] }, ['has taken its former blocks 7 to 8 back']],
  [{ removals: [{ ...removal, lostFrom: 7 }], awaitedHeight: 9 }, []],
  [{ removals: [removal] }, []],
])('the notes on lost blocks of a node with %j', (details, notes) => {
  const facts = recorded(0, [answering(0, { height: 12, status: { details: { otherChains: [], ...details } } })])
  expect(lostBlockNotes([{ facts }])).toEqual(notes.map((note) => expect.stringContaining(note)))
})

test('the time until a height follows recent blocks, and then the scheduled difficulty', () => {
  const rules = consensusRulesSchema.parse({
    blockTimeSeconds: 2,
    upgrades: [{ height: 111, minimumDifficultyHexDigits: 5 }],
  })
  const schedule = { head: 100, rules, pace: { blockSeconds: 3, hashesPerSecond: 4_096 } }
  expect([110, 112].map((height) => secondsUntil(schedule, height))).toEqual([30, 30 + 2 * 256])
  expect([15, 300].map((seconds) => heightAfter(schedule, seconds))).toEqual([105, 112])
  expect(secondsUntil({ ...schedule, head: 110 }, 111)).toBe(256)
})
