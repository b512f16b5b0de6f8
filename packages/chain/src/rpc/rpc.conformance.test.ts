import { env } from 'node:process'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { readConformanceCases, shapeProblems } from '../../testing/conformance-cases.ts'
import { type ConformanceChain, openConformanceChain } from '../../testing/conformance-chain.ts'

/**
 * Runs the public JSON-RPC conformance cases (ethereum/execution-apis, folder `tests`) against their chain.
 * RPC_CONFORMANCE is the path of the folder.
 */
const folder = env.RPC_CONFORMANCE
if (folder === undefined) throw new Error('Set RPC_CONFORMANCE to the folder with the cases.')
const cases = await readConformanceCases(folder)

let chain: ConformanceChain
beforeAll(async () => {
  chain = await openConformanceChain(folder)
})
afterAll(() => chain[Symbol.asyncDispose]())

test.each(cases)('$name', async ({ exchanges, shapeOnly }) => {
  for (const { request, response } of exchanges) {
    const answer: unknown = JSON.parse(String((await chain.rpc.read(request).answer()) ?? 'null'))
    const expected: unknown = JSON.parse(response)
    if (shapeOnly) expect(shapeProblems(answer, expected)).toEqual([])
    else expect(answer).toEqual(expected)
  }
  expect(chain.failures).toEqual([])
})
