import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

/** Serves the JSON that `answer` returns for a path and a body, and returns the address. */
async function serve(answer: (path: string, body: string) => unknown): Promise<string> {
  const server = createServer(async (request, reply) => {
    reply.end(JSON.stringify(answer(request.url ?? '', await text(request))))
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

function evmNode({
  height = 100,
  peers,
  branch = 'a',
}: {
  height?: number
  peers?: number | undefined
  branch?: string
}) {
  return serve((_, body) => {
    const { method, params } = JSON.parse(body)
    const number = Number(params[0]) || height
    const block = { number, hash: `0x${branch}${number}`, timestamp: Date.now() }
    const results: Record<string, unknown> = { eth_getBlockByNumber: block, net_peerCount: peers, eth_chainId: '0x1' }
    return results[method] === undefined ? { error: { code: -32601 } } : { result: results[method] }
  })
}

async function verify(...flags: string[]): Promise<[exitCode: unknown, output: string]> {
  await using place = await Place.make()
  place.write('login', 'rpcuser=me\nrpcpassword=s3cret\n')
  const { exitCode, stdout, stderr } = await place.run(['verify', ...flags])
  return [exitCode, stdout + stderr]
}

test.each([0, undefined])('a rollup node with %s peers is told the option that makes it pass', async (peers) => {
  const flags = ['--facts=evm', `--node=a=${await evmNode({ peers })}`]
  expect((await verify(...flags))[1]).toContain('--min-peers 0')
  expect((await verify(...flags, '--min-peers=0'))[0]).toBe(0)
})

test.each([
  [92, 0],
  [60, 2],
])('with four blocks a second, a node at %i of 100 gives the exit code %i', async (height, exitCode) => {
  const nodes = [`--node=a=${await evmNode({ peers: 1 })}`, `--node=b=${await evmNode({ peers: 1, height })}`]
  expect((await verify('--facts=evm', '--block-seconds=0.25', ...nodes))[0]).toBe(exitCode)
})

test('a node of CometBFT may answer without `result`', async () => {
  const address = await serve((path) => ({
    sync_info: { latest_block_height: '9', latest_block_hash: 'A9', latest_block_time: new Date() },
    validator_info: { voting_power: '0', address: 'B' },
    block_metas: [{ block_id: { hash: `A${path.at(-1)}` } }],
    n_peers: '3',
  }))
  expect((await verify('--facts=cometbft', `--node=a=${address}`))[0]).toBe(0)
})

test('a login file with two lines is named with its form, and not quoted', async () => {
  const [, output] = await verify('--facts=evm', `--node=a=${await evmNode({})}`, '--auth=file:login')
  expect(output).toMatch(/login has several lines.*USER:PASSWORD/s)
  expect(output).not.toContain('s3cret')
})

test('one reference on another branch leaves the answer open, and two decide it', async () => {
  const forked = async () => `--reference=${await evmNode({ branch: 'b' })}`
  const flags = ['--facts=evm', `--node=a=${await evmNode({ peers: 1 })}`, await forked()]
  expect(await verify(...flags)).toEqual([1, expect.stringContaining('cannot tell who is right')])
  expect(await verify(...flags, await forked())).toEqual([2, expect.stringContaining('has other blocks')])
})
