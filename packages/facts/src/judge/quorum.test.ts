import { expect, test } from 'vitest'
import { type VotingChain, votingChain } from '../../testing/voting-chain.ts'
import { type Leaving, type Member, needInWords, whyNeeded } from './quorum.ts'

interface Case extends Partial<VotingChain>, Partial<Leaving> {
  /** The members are ready by default. */
  readonly states?: readonly Member['state'][]
  readonly second?: Partial<Member>
  readonly quorum?: number
  readonly returning?: readonly number[]
}

/** Asks whether the first member may stay stopped, unless the case says otherwise. */
function needOf({
  nodes,
  states = [],
  second,
  quorum = 2,
  returning,
  ordinals = [0],
  outcome = 'stay-stopped',
  ...rest
}: Case) {
  const chain = nodes === undefined ? undefined : votingChain({ nodes, ...rest })
  const length = Math.max(states.length, chain?.facts.nodes.length ?? 0)
  const members = Array.from({ length }, (_, ordinal): Member => {
    const member = { ordinal, name: `node-${ordinal}`, state: states[ordinal] ?? 'ready' }
    return ordinal === 1 ? { ...member, ...second } : member
  })
  return whyNeeded({ members, quorum, chain, returning }, { ordinals, outcome })
}

function answerTo(given: Case): string {
  const need = needOf(given)
  return need ? `${need.of} ${need.mayPass ? 'for now' : 'for good'}` : 'spared'
}

test.each<[Case, string]>([
  [{ states: ['ready', 'ready', 'unknown'] }, 'spared'],
  [{ states: ['ready', 'ready', 'progressing'] }, 'replicas for now'],
  [{ states: ['ready', 'ready', 'failed'] }, 'replicas for good'],
  [{ states: ['ready', 'ready', 'stopped'], outcome: 'restarted' }, 'replicas for good'],
  [{ states: ['ready', 'ready', 'failed'], returning: [2] }, 'spared'],
  [{ states: ['ready', 'ready', 'failed'], ordinals: [1, 2] }, 'replicas for good'],
  [{ states: ['ready', 'failed', 'failed'] }, 'spared'],
  [{ states: ['ready', 'failed', 'failed'], outcome: 'updated' }, 'replicas for good'],
  [{ states: ['failed', 'failed'], outcome: 'updated' }, 'spared'],
  [{ states: ['ready', 'ready'], outcome: 'restarted' }, 'spared'],
  [{ states: ['ready', 'ready'], outcome: 'updated' }, 'replicas for good'],
  [{ states: ['ready', 'missing'], outcome: 'restarted' }, 'replicas for now'],
  [{ states: ['ready'], quorum: 1, outcome: 'get-other-data' }, 'spared'],
  [{ states: ['ready'], quorum: 1, outcome: 'copied' }, 'replicas for good'],
])('a group that counts replicas, %j: %s', (given, answer) => expect(answerTo(given)).toBe(answer))

test.each<[Case, string]>([
  [{ nodes: 'x y! z' }, 'replicas for now'],
  [{ nodes: 'x y! z', second: { addsBlocks: true } }, 'spared'],
  [{ nodes: 'x a! z' }, 'spared'],
  [{ nodes: 'x unseen unseen' }, 'replicas for now'],
  [{ nodes: 'x unseen', states: ['ready', 'failed'] }, 'spared'],
  [{ nodes: 'x silent silent' }, 'spared'],
  [{ nodes: 'x', states: ['ready', 'ready', 'ready'] }, 'spared'],
])('answers count more than readiness, %j: %s', (given, answer) => {
  expect(answerTo({ ...given, custom: { quorum: 'none' } })).toBe(answer)
})

test.each<[Case, string]>([
  [{ nodes: 'a sentry', ordinals: [0, 1] }, 'power for good'],
  [{ nodes: 'sentry a', ordinals: [1] }, 'power for good'],
  [{ nodes: 'sentry', absent: 'a' }, 'spared'],
  [{ nodes: 'a', absent: 'a' }, 'spared'],
  [{ nodes: 'a', headAgeSeconds: 3_600 }, 'spared'],
  [{ nodes: 'a', unknown: 'signatures' }, 'power for good'],
  [{ nodes: 'a!', unknown: 'signatures' }, 'spared'],
  [{ nodes: 'a a!', unknown: 'signatures' }, 'power for now'],
  [{ nodes: 'a b', unknown: 'ids' }, 'power for good'],
  [{ nodes: 'a a d', absent: 'bc' }, 'spared'],
  [{ nodes: 'a', powers: { a: 1 } }, 'power for good'],
  [{ nodes: 'a', powers: { a: 1 }, outcome: 'restarted' }, 'spared'],
  [{ nodes: 'a', unknown: 'voters', outcome: 'updated' }, 'spared'],
  [{ nodes: 'a b', unknown: 'voters', outcome: 'updated' }, 'unknown-power for now'],
  [{ nodes: 'd b', absent: 'b', returning: [1] }, 'power for now'],
  [{ nodes: 'd b', absent: 'b', states: ['ready', 'failed'] }, 'power for now'],
  [{ nodes: 'd b', absent: 'b', states: ['ready', 'failed'], returning: [1] }, 'spared'],
  [{ nodes: 'd', absent: 'a', states: ['ready', 'ready'], ordinals: [1] }, 'power for good'],
  [{ nodes: 'unseen', unknown: 'voters' }, 'unknown-power for now'],
  [{ nodes: 'unseen', unknown: 'voters', states: ['progressing'] }, 'spared'],
  [{ nodes: 'silent', unknown: 'voters' }, 'spared'],
  [{ nodes: 'silent b', absent: 'c' }, 'power for good'],
  [{ nodes: 'silent b', absent: 'acd' }, 'spared'],
  [{ nodes: 'silent b', states: ['failed'] }, 'spared'],
  [{ nodes: 'silent b', states: ['progressing'] }, 'power for good'],
  [{ nodes: 'silent b', states: ['progressing'], absent: 'c' }, 'spared'],
])('a chain with voting power, %j: %s', (given, answer) => expect(answerTo(given)).toBe(answer))

test('a need names each member that cannot be relied on, or the halt of the chain', () => {
  const inWords = (given: Case) => needInWords(needOf(given) ?? expect.fail(), 'node-0')
  expect(inWords({ states: ['ready', 'ready', 'ready', 'stopped', 'failed'], second: { isUnreliable: true } })).toBe(
    '1 of 2 other replicas that must serve are ready; node-1 may not stay ready; node-3 is stopped; node-4 is not ready',
  )
  expect(inWords({ nodes: 'a' })).toMatch(/^the chain would halt without node-0: validators with 60 of 100 /)
})
