import { expect, test } from 'vitest'
import { signingStack } from '../../testing/signing-stack.ts'
import { deployOptions } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { type ResyncRequest, resyncNode } from './resync-node.ts'

const listed = { own: ['key'], votes: ['vote'], isListed: true }

async function running() {
  const simulation = simulate()
  const { rendered, description } = signingStack([
    { name: 'signer', key: 'key1', volume: 'data-signer-0' },
    { name: 'sentry', volume: 'data-sentry-0' },
  ])
  await simulation.deploy(rendered, { description })
  const { storage } = simulation.world
  storage.write('data-signer-0', 1)
  storage.write('data-sentry-0', 2)
  const resync = (request: Partial<ResyncRequest>, files = listed) =>
    resyncNode(deployOptions({ ...simulation, rendered }), {
      node: 'signer',
      from: 'sentry',
      filesIn: () => () => files,
      ...request,
    })
  return { resync, rows: () => storage.rowsOf('data-signer-0'), records: simulation.world.records }
}

test('a signer gets other data and returns to its own, each time with its vote', async () => {
  const { resync, rows } = await running()
  const carrying = expect.objectContaining({ keeps: { own: ['key'], votes: ['vote'], needsVote: true } })
  expect((await resync({})).result.plan.operations).toContainEqual(carrying)
  expect(rows()).toEqual([2])
  expect((await resync({ from: undefined })).result.plan.operations).toContainEqual(carrying)
  expect(rows()).toEqual([1])
})

test('a signer is refused if its keys or its vote are unknown, and gives no data either', async () => {
  const { resync, rows } = await running()
  const unlisted = { ...listed, isListed: false }
  await expect(resync({}, unlisted)).rejects.toThrow('signer-0 may sign, and nothing says')
  await expect(resync({ node: 'sentry', from: 'signer' }, unlisted)).rejects.toThrow('signer-0 may sign')
  await expect(resync({}, { ...listed, votes: [] })).rejects.toMatchObject({ code: 'WINDLASS_NODE_SIGNS' })
  await expect(resync({ from: 'signer-0' })).rejects.toThrow('cannot be its own donor')
  await expect(resync({ from: 'other' })).rejects.toThrow('other is not one node')
  expect(rows()).toEqual([1])
})

test('no record has the secret parts of a URL', async () => {
  const { resync, records } = await running()
  const url = 'https://user:hidden@snapshots.example.org/hidden/chain.tar?token=hidden'
  await resync({ from: { kind: 'archive', url, sha256: '' } })
  const stored = JSON.stringify([...records])
  expect([stored.includes('chain.tar'), stored.includes('hidden')]).toEqual([true, false])
})
