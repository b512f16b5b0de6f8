import type { Release } from '@windlass/rollout/release'
import type { Target } from '@windlass/target/target'
import { expect, test } from 'vitest'
import { ProjectAbis } from '../decode/project-abis.ts'
import { AddressHistories } from './address-histories.ts'
import { searchChain } from './search-chain.ts'

type NodeState = 'answers' | 'errs' | 'hangs' | 'stopped' | 'missing'

/** Searches a chain whose nodes know no block. */
function search(text: string, states: readonly NodeState[]) {
  const all = states.map((state, ordinal) => ({ state, ordinal, name: `node-${ordinal}`, readiness: {} }))
  const replicas = all.filter(({ state }) => state !== 'stopped' && state !== 'missing')
  const target = {
    observe: async () => ({
      resources: [{ id: 'node', replicas, stopped: all.filter((one) => one.state === 'stopped') }],
    }),
    async call({ replica }: { readonly replica: number }) {
      if (states[replica] === 'hangs') throw new Error('connection refused')
      const answer = states[replica] === 'errs' ? { id: 0, error: { message: 'busy' } } : { id: 0, result: null }
      return { status: 200, body: JSON.stringify([answer]) }
    },
  } as unknown as Target
  const workload = { component: 'node', resource: 'node', replicas: states.length, gates: [{ kind: 'chain' }] }
  const release = { rendered: { workloads: [workload] } } as unknown as Release
  const { signal } = new AbortController()
  return searchChain({ target, release, text, histories: new AddressHistories(), abis: new ProjectAbis([]), signal })
}

test.each([
  [['answers', 'answers'], 'nothing', /^No node knows 33\./],
  [['stopped', 'missing'], 'unknown', /^No node could be asked\. node-0 is stopped\. node-1 is missing\.$/],
  [['answers', 'hangs'], 'unknown', /not all could be asked\. node-1 does not answer\.$/],
  [['errs'], 'unknown', /^No node could be asked\./],
] as const)('with nodes that are %j, a block is %s', async (states, kind, reason) => {
  expect(await search('33', states)).toEqual({ kind, reason: expect.stringMatching(reason) })
})

test('does not take the start of a hash for a block number', async () => {
  expect(await search('0xbedb4e64', ['answers'])).toEqual({
    kind: 'invalid',
    reason: expect.stringContaining('no whole hash'),
  })
})
