import { areAllWell, mayStop } from '@windlass/facts/answers'
import { collectChainFacts } from '@windlass/facts/chain-facts'
import { externalNodes } from '@windlass/facts/chain-spec'
import type { ExternalChain } from '@windlass/facts/external-chain'
import { type ChainReadiness, judgeReadiness } from '@windlass/facts/readiness'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { expect, test } from 'vitest'
import { SimulatedClock } from '../../testing/simulated-clock.ts'
import { chainGate } from '../../testing/simulated-release.ts'

const requests = { head: { get: '/head', height: 'height' }, hash: { get: '/{height}', value: 'hash' } }
const forkHeight = 90

/** `a` follows the branch a, `a+50` is that far ahead, `a=95` stops at that height, and `-` is silent. */
function chainOf(nodes: string, references: string, networkHeight: number): ExternalChain {
  const spec: ChainGateSpec = {
    ...chainGate,
    minPeers: 0,
    custom: { requests, quorum: 'none' },
    external: nodes.split(' ').map((rpc, index) => ({ name: `n${index}`, addresses: { rpc } })),
    reference: references.split(' '),
  }
  const target: ExternalChain['target'] = {
    call: () => Promise.reject(new Error('there is no replica')),
    async callReference(address, { path }) {
      const [, branch, lead = 0, end = Infinity] = /^(\w)(?:\+(\d+)|=(\d+))?$/.exec(String(address)) ?? []
      if (branch === undefined) throw new Error('no connection')
      const height = Math.min(networkHeight + Number(lead), Number(end))
      const hash = Number(path.slice(1)) < forkHeight ? path : branch + path
      return { status: 200, body: JSON.stringify({ height, hash }) }
    },
  }
  return { target, clock: new SimulatedClock(), signal: new AbortController().signal, component: 'node', spec }
}

test.for([
  ['one forked reference removes no node', 'a a a', 'b', 'n0 n1 n2'],
  ['nor does one that is far ahead', 'a a a', 'b+50', 'n0 n1 n2'],
  ['a node below the fork is no witness', 'a a a=80', 'b', 'n0 n1'],
  ['a sibling on the side of the reference decides', 'a a b', 'b', 'n2'],
  ['nodes that stop on their branch leave', 'a=110 a=110', 'b', ''],
  ['the majority of a list removes all', 'a a a', 'b b a', ''],
  ['its minority removes none', 'a a', 'b+50 a a', 'n0 n1'],
  ['a tie removes none', 'a a', 'a b', 'n0 n1'],
  ['the only answer of three is no majority', 'a a', 'b - -', 'n0 n1'],
] as const)('%s', async ([, nodes, references, ready]) => {
  let readiness: ChainReadiness | undefined
  for (let height = 100; height <= 130; height += 5) {
    const chain = chainOf(nodes, references, height)
    const facts = await collectChainFacts({ ...chain, replicas: externalNodes(chain.spec) })
    readiness = judgeReadiness(readiness, { ...facts, atMs: height * 2_000 }, chain.spec)
  }
  const names = [...(readiness?.nodes ?? [])].filter(([, { state }]) => state === 'ready').map(([name]) => name)
  expect(names.join(' ')).toBe(ready)
})

test.for([
  ['b', 'n0, n1 and the reference node disagree about block 99'],
  ['b b a', 'n0 has other blocks than the reference node'],
  ['a b a', 'reference 2 of 3 does not count: it has other blocks'],
] as const)('with the references %s, the answer says: %s', async ([references, reason]) => {
  expect((await areAllWell(chainOf('a a', references, 100))).reasons[0]).toContain(reason)
})

test.for([
  ['adds blocks', 1, 'no'],
  ['stands still', 0, 'yes'],
] as const)('may the last node stop, if it has no peer and %s', async ([, blocksPerSecond, answer]) => {
  const base = chainOf('a -', '', 100)
  const custom = { requests: { ...requests, peers: { get: '/head', value: 'peers' } }, quorum: 'none' } as const
  const spec = { ...base.spec, minPeers: 1, quorum: 1, reference: undefined, custom }
  const target: ExternalChain['target'] = {
    ...base.target,
    async callReference(address, { path }) {
      if (address === '-') throw Object.assign(new Error('connection refused'), { code: 'ECONNREFUSED' })
      const height = 100 + blocksPerSecond * Math.floor(base.clock.nowMs() / 1_000)
      return { status: 200, body: JSON.stringify({ height, hash: path, peers: 0 }) }
    },
  }
  expect(await mayStop({ name: 'n0', ordinal: 0 })({ ...base, spec, target })).toMatchObject({ answer })
})
