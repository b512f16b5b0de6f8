import { expect, test } from 'vitest'
import { piecesOf, sendable } from './json-rpc.ts'

const frame = { type: 'CALL', input: `0x${'ab'.repeat(2 ** 19)}`, error: undefined, revertReason: 'für "alle" ✓' }
const calls = Array.from({ length: 8 }, () => frame)

test.each([
  ['calls at any depth', { calls: [{ calls: [{ calls: [{ calls }] }] }] }],
  ['the instructions of a block', [{ txHash: '0x1', result: { structLogs: calls } }]],
  ['several tracers in a block', [{ result: { callTracer: { calls } } }]],
])('a long trace of %s is converted in small pieces, to the same JSON', async (_, trace) => {
  const pieces = await piecesOf(trace)
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(3 * 2 ** 20)
  expect(String(await sendable(pieces)) === JSON.stringify(trace)).toBe(true)
})

test.each([[null], [[]], [{}], [[undefined, 1]], [{ calls: null, empty: undefined, own: { toJSON: () => 'x' } }]])(
  '%j is converted as the language does',
  async (value) => expect((await piecesOf(value)).join('')).toBe(JSON.stringify(value)),
)
