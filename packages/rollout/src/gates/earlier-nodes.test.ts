import type { AnsweringNode } from '@windlass/facts/chain-facts'
import { nodeFindings, stallFindings } from '@windlass/facts/chain-findings'
import { sharedKeyFindings } from '@windlass/facts/shared-key-findings'
import { lackOfPower } from '@windlass/facts/voting-power'
import { chainRequestsSchema } from '@windlass/interfaces/chain-requests'
import { expect, it } from 'vitest'
import { answering, recorded } from '../../testing/recorded-facts.ts'
import { SimulatedClock } from '../../testing/simulated-clock.ts'
import { chainGate } from '../../testing/simulated-release.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { SimulatedWorld } from '../../testing/simulated-world.ts'
import { withSeverity } from '../findings/finding.ts'
import { whyOtherHistory, whyOtherKey } from './earlier-nodes.ts'

const requests = {
  head: { get: '/head', height: 'height' },
  hash: { get: '/{height}', value: 'hash' },
  power: { get: '/head', value: 'power' },
}
const spec = { ...chainGate, custom: { requests, quorum: 'two-thirds' } } as const
const remote = { ...spec, custom: { ...spec.custom, signs: false, remoteSigner: true } } as const

function node(ordinal: number, id: string, power = 1, more: object = {}) {
  const status = { custom: { missingBlocks: 0, id, power } }
  return answering(ordinal, { height: 100, status, ...more }) as AnsweringNode
}

const chainOf = (...nodes: AnsweringNode[]) => ({
  component: 'node',
  resource: 'node',
  spec,
  facts: recorded(0, nodes),
})

it.each([
  ['new', 0, expect.stringContaining('has none now: its key is new instead of a')],
  ['new', 1, undefined],
  ['a', 0, undefined],
])('judges a validator that had the key a, and has the key %s with power %i', (id, power, reason) => {
  const earlier = new Map([[0, { id: 'a', power: 1, hashes: {} }]])
  const replaced = node(0, id, power)
  const chain = chainOf(replaced, node(1, 'b'))
  expect(whyOtherKey(replaced, earlier, chain)).toEqual(reason)
  expect(whyOtherKey(replaced, earlier, { ...chain, spec: remote })).toBeUndefined()
})

it.each([
  [{ hash: 'other' }, expect.stringContaining('its block 1 was first and is other')],
  [{ hash: 'first' }, undefined],
  [{ error: 'pruned' }, undefined],
])('compares the answer %j with the blocks before the release', async (answer, reason) => {
  const clock = new SimulatedClock()
  const target = new SimulatedTarget(new SimulatedWorld(clock))
  target.call = async () => ({ status: 200, body: JSON.stringify(answer) })
  const chain = { target, clock, signal: new AbortController().signal, component: 'node', spec }
  const earlier = new Map([[0, { hashes: { 1: 'first', 500: 'not fetched yet' } }]])
  expect(await whyOtherHistory(node(0, 'a'), earlier, chain)).toEqual(reason)
})

it('reports a key that the nodes of two components share', () => {
  const spare = (id: string) => ({ ...chainOf({ ...node(0, id), name: 'spare-0' }), component: 'spare' })
  expect(sharedKeyFindings([chainOf(node(0, 'a')), spare('a')])).toMatchObject([
    { cause: 'key-shared', replica: 'spare-0' },
  ])
  expect(sharedKeyFindings([chainOf(node(0, 'a')), spare('b')])).toEqual([])
})

it('does not claim that two addresses with one key are two nodes', () => {
  const external = ['node-0', 'node-1'].map((name) => ({ name, addresses: {} }))
  const chain = { ...chainOf(node(0, 'a'), node(1, 'a')), spec: { ...spec, external } }
  expect(sharedKeyFindings([chain]).map(withSeverity)).toMatchObject([
    { state: 'unhealthy', facts: expect.stringContaining('If both addresses lead to one node, name it only once') },
  ])
})

it('reports a shared key unless a remote signer has it, and counts its power once', () => {
  const chain = chainOf(node(0, 'a'), node(1, 'a'), node(2, 'b'), node(3, 'c'))
  expect(sharedKeyFindings([chain]).map(withSeverity)).toMatchObject([
    { cause: 'key-shared', state: 'unhealthy', replica: 'node-1' },
  ])
  expect(sharedKeyFindings([{ ...chain, spec: remote }])).toEqual([])
  const facts = { ...chain.facts, voters: ['a', 'b', 'c'].map((id) => ({ id, power: 1 })) }
  expect(lackOfPower({ facts, spec }, [0])).toBeUndefined()
  expect(lackOfPower({ facts, spec }, [3])).toContain('2 of 3 voting power remain')
})

it('blames only the node that is far ahead on a branch of its own', () => {
  const ahead = node(2, 'c', 1, { height: 900, chain: 'b', compared: [97, 98, 99, 100] })
  expect(nodeFindings(chainOf(node(0, 'a'), node(1, 'b'), ahead))).toMatchObject([
    { cause: 'diverged', replica: 'node-2' },
  ])
})

it.each([
  [2, 0],
  [24, 1],
])('with a newest block %i hours in the future, finds %i stalls', (hours, stalls) => {
  expect(stallFindings(chainOf(node(0, 'a', 1, { headAtMs: hours * 3_600_000 })))).toHaveLength(stalls)
})

it.each([
  ['/latest', false],
  ['/{heigth}', false],
  ['/{hexHeight}', true],
])('whether %s asks for the hash at a height: %s', (get, isValid) => {
  expect(chainRequestsSchema.safeParse({ ...requests, hash: { get, value: 'hash' } }).success).toBe(isValid)
})

it.each([
  [5, 'no-blocks'],
  [40, 'stalled-network'],
])('without new blocks, a validator with %i of 100 voting power reports %s', (power, cause) => {
  const chain = chainOf(node(0, 'a', power, { headAtMs: -3_600_000 }))
  const voters = [
    { id: 'a', power },
    { id: 'stranger', power: 100 - power },
  ]
  expect(stallFindings({ ...chain, facts: { ...chain.facts, voters } }).map(withSeverity)).toMatchObject([
    { cause, state: 'unhealthy' },
  ])
})
