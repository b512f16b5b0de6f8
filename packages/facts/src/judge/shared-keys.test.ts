import { expect, test } from 'vitest'
import { votingChain } from '../../testing/voting-chain.ts'
import {
  hadKeyIn,
  type KeyedNode,
  keyedNodes,
  namesKeys,
  stoppedTwinOf,
  twinsOf,
  whySharingKey,
  whyUsingStoppedKey,
} from './shared-keys.ts'

interface Node {
  readonly id?: string
  readonly power?: number
  readonly network?: string
  readonly remoteSigner?: true
  readonly signs?: false
  readonly external?: KeyedNode['spec']['external']
}

function nodeOf(name: string, { id = 'key', power = 1, network, external, ...custom }: Node = {}): KeyedNode {
  return { name, status: { network, custom: { id, power } }, spec: { external, custom } } as KeyedNode
}

const builtIn = { name: 'built-in', status: {}, spec: {} } as KeyedNode

test.each<[Node, Node, boolean]>([
  [{}, {}, true],
  [{}, { id: 'other' }, false],
  [{ id: '' }, { id: '' }, false],
  [{}, { power: 0 }, true],
  [{ power: 0 }, { power: 0 }, false],
  [{}, { network: 'main' }, true],
  [{ network: 'main' }, { network: 'main' }, true],
  [{ network: 'main' }, { network: 'test' }, false],
  [{}, { remoteSigner: true }, true],
  [{ remoteSigner: true }, { remoteSigner: true }, false],
])('%j and %j can sign twice: %s', (first, second, areTwins) => {
  const [a, b] = [nodeOf('a', first), nodeOf('b', second)]
  const nodes = [a, b, builtIn]
  expect(nodes.map((node) => twinsOf(node, nodes))).toEqual(areTwins ? [[b], [a], []] : [[], [], []])
})

test('`signs: false` excuses a pair only if both nodes have it, and had the key before', () => {
  const [a, b] = [nodeOf('a', { signs: false }), nodeOf('b', { signs: false })]
  const shared = 'a has the validator key of b (key), so they can sign twice.'
  const recordOf = (id: string) => hadKeyIn({ a: { id: 'key' }, b: { id } })
  for (const hadKey of [recordOf('key'), hadKeyIn()]) expect(whySharingKey(a, [b], hadKey)).toBeUndefined()
  for (const hadKey of [recordOf('other'), hadKeyIn({}, false)]) expect(whySharingKey(a, [b], hadKey)).toContain(shared)
  expect(whySharingKey(a, [nodeOf('b')], hadKeyIn())).toContain(shared)
  expect(whySharingKey(a, [nodeOf('b', { external: [] })], hadKeyIn())).toContain('If both addresses lead to one node')
})

const recorded = { other: { id: 'other' }, old: { id: 'key', network: 'main' } }

test('a node is the twin of the stopped one with whose key it votes', () => {
  const twinOf = (node: KeyedNode) => stoppedTwinOf(node, ['unknown', 'other', 'old'], recorded)
  expect([nodeOf('new'), builtIn].map(twinOf)).toEqual(['old', undefined])
  for (const node of [{ power: 0 }, { remoteSigner: true }, { network: 'test' }] as const)
    expect(twinOf(nodeOf('new', node))).toBeUndefined()
})

test('a sentry is reported if it has newly got the key of a stopped validator', () => {
  const sentry = nodeOf('sentry', { signs: false })
  expect(whyUsingStoppedKey(sentry, ['old'], recorded)).toContain('the validator key of the stopped old (key)')
  expect(whyUsingStoppedKey(sentry, ['other'], recorded)).toBeUndefined()
  expect(whyUsingStoppedKey(sentry, ['old'], { ...recorded, sentry: { id: 'key' } })).toBeUndefined()
  expect(whyUsingStoppedKey(nodeOf('successor'), ['old'], recorded)).toBeUndefined()
})

test('keys are known only of nodes that answer, on chains that name them', () => {
  const chain = votingChain({ nodes: 'silent a' })
  expect(keyedNodes(chain)).toMatchObject([{ name: 'node-1', spec: chain.spec }])
  const nameless = votingChain({ nodes: 'a', unknown: 'ids' })
  expect([chain.spec, nameless.spec, builtIn.spec, undefined].map(namesKeys)).toEqual([true, false, false, false])
})
