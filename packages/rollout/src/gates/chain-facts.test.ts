import { collectChainFacts } from '@windlass/facts/chain-facts'
import type { CallReply } from '@windlass/interfaces/caller'
import { describe, expect, it } from 'vitest'
import { answering, hashOf } from '../../testing/recorded-facts.ts'
import { SimulatedClock } from '../../testing/simulated-clock.ts'
import { chainGate } from '../../testing/simulated-release.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { SimulatedWorld } from '../../testing/simulated-world.ts'

type Answer = (path: string, body: string | undefined) => CallReply | Promise<CallReply>

const json = (value: unknown, status = 200): CallReply => ({ status, body: JSON.stringify(value) })

/** Collects the facts of nodes that give these answers, by ordinal. */
function collect(answers: readonly Answer[], signal = new AbortController().signal) {
  const clock = new SimulatedClock()
  const target = new SimulatedTarget(new SimulatedWorld(clock))
  target.call = async ({ replica, request }) => {
    const answer = answers[replica]
    if (!answer) throw new Error('connection refused')
    return answer(request.path, request.body)
  }
  const replicas = [0, 1].map((ordinal) => ({ ordinal, name: `node-${ordinal}` }))
  return collectChainFacts({ target, clock, signal, component: 'node', spec: chainGate, replicas })
}

/** The answers of a node at this height, as the endpoints of a real one give them. */
function node(ordinal: number, height: number): Answer {
  const facts = answering(ordinal, { height })
  return (path, body) => {
    if (path === '/status') return json(facts.state === 'answers' ? facts.status : {})
    if (path === '/health/ready')
      return json({ state: 'fail', checks: [{ name: 'lag', state: 'fail', reason: '9 blocks behind' }] }, 503)
    const calls: { id: number; params: [string] }[] = JSON.parse(body ?? '[]')
    return json(
      calls
        .map(({ id, params: [at] }) => ({
          jsonrpc: '2.0',
          id,
          result: Number(at) > height ? null : { hash: hashOf(Number(at)) },
        }))
        .toReversed(),
    )
  }
}

describe('the facts of a chain', () => {
  it('contain the status of every node, and the hashes of all at the same heights', async () => {
    const facts = await collect([node(0, 10), node(1, 12)])
    expect(facts.commonHeight).toBe(10)
    const [lower, higher] = facts.nodes
    expect(lower).toMatchObject({ state: 'answers', notReady: ['9 blocks behind'], status: { height: 10 } })
    const hashes = (heights: readonly number[]) => Object.fromEntries(heights.map((height) => [height, hashOf(height)]))
    expect(lower).toHaveProperty('hashes', hashes([7, 8, 9, 10]))
    expect(higher).toHaveProperty('hashes', hashes([7, 8, 9, 10, 11, 12]))
  })

  it('need no fields that only our own node has, so that other programs can answer like it', async () => {
    const well = node(0, 5)
    const other: Answer = async (path, body) => {
      const reply = await well(path, body)
      if (path !== '/status') return reply
      const { totalDifficulty, knownPeers, outvoted, rules, upgradeHeights, ...status } = JSON.parse(reply.body)
      return json(status)
    }
    expect((await collect([other])).nodes[0]).toMatchObject({ state: 'answers', status: { height: 5 } })
  })

  it('name the silent nodes, with reasons', async () => {
    const hung: Answer = () => new Promise(() => undefined)
    expect((await collect([hung])).nodes).toEqual([
      { state: 'silent', ordinal: 0, name: 'node-0', reason: 'no response within 4 s' },
      { state: 'silent', ordinal: 1, name: 'node-1', reason: 'connection refused' },
    ])
  })

  it('count a node as silent if its status or JSON-RPC cannot be read', async () => {
    const garbled: Answer = () => ({ status: 500, body: 'oops' })
    const well = node(1, 5)
    const withoutRpc: Answer = (path, body) => (path === '/' ? { status: 502, body: '' } : well(path, body))
    expect((await collect([garbled, withoutRpc])).nodes).toMatchObject([
      { state: 'silent', reason: 'still starting (HTTP 500)' },
      { state: 'silent', reason: 'its JSON-RPC does not answer: status 502 without a JSON-RPC response' },
    ])
  })

  it('are not collected after the consumer has stopped', async () => {
    await expect(collect([], AbortSignal.abort(new Error('enough')))).rejects.toThrow('enough')
  })
})
