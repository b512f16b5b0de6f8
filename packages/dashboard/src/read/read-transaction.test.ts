import { expect, test } from 'vitest'
import type { AskRefusal, Call } from './ask-nodes.ts'
import { readFailure } from './read-transaction.ts'

const mined = { hash: '0x1', blockNumber: '0x10', from: '0x2', to: '0x3', gas: '0x4', value: '0x5', input: '0x06' }

/** A node that offers no traces, as go-ethereum by default. */
function withoutTraces(refusal: Awaited<ReturnType<AskRefusal>>, calls: Call[] = []) {
  const askRefusal: AskRefusal = async (call) => {
    calls.push(call)
    return refusal
  }
  return { ask: async () => [undefined], askRefusal }
}

test('without traces, calls the transaction on the state before its block', async () => {
  const calls: Call[] = []
  const failure = await readFailure(withoutTraces({ message: 'execution reverted', data: '0x1234' }, calls), mined)
  expect(failure).toEqual({ error: 'execution reverted', output: '0x1234', isEstimated: true })
  expect(calls).toEqual([['eth_call', { from: '0x2', to: '0x3', gas: '0x4', value: '0x5', data: '0x06' }, '0xf']])
})

test.each([undefined, { message: 'missing trie node 1a2b' }])('takes the answer %j for no reason', async (refusal) => {
  expect((await readFailure(withoutTraces(refusal), mined))?.error).toMatch('debug_traceTransaction')
})
