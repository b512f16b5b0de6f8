import { globSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { patiently } from '../support/chains/consortium.ts'
import { outcomeOf } from '../support/chains/other-chains.ts'
import { Place } from '../support/harness/place.ts'

test('a chain that has gained a node is restored as a whole, and the new node mines nothing below the restored head', async () => {
  await using place = await Place.make()
  const { p2p, rpc, metrics } = place.ports
  const copies = { to: join(place.directory, 'copies'), password: { from: 'file', path: 'password' } }
  const describe = (replicas: number) => {
    const node = {
      kind: 'chain',
      replicas,
      observeBlocks: 1,
      ports: { p2p, rpc, ws: rpc + 1, metrics },
      consensus: { blockTimeSeconds: 1, initialDifficultyHexDigits: 2 },
      config: { mining: { maxHashesPerSecond: 200 } },
      backup: { method: 'copy', copies },
    }
    const watcher = { kind: 'watcher', ports: { api: place.ports.api } }
    const environments = { local: { target: 'local', timeouts: { readySeconds: 45 } } }
    place.write('windlass.yaml', JSON.stringify({ name: 'grown', components: { node, watcher }, environments }))
  }
  const heightOf = (ordinal: number) => place.node(ordinal).getBlockNumber({ cacheTime: 0 })
  const hashAt = async (ordinal: number, blockNumber: bigint) => {
    await expect.poll(() => heightOf(ordinal).catch(() => -1n), patiently).toBeGreaterThanOrEqual(blockNumber)
    return (await place.node(ordinal).getBlock({ blockNumber })).hash
  }
  const keys = () => globSync('home/data/node-1/**/*.key', { cwd: place.directory }).map((path) => place.read(path))
  place.write('password', 'for-tests')
  describe(1)
  await place.done(['up', '--detach'])
  const savedHash = await hashAt(0, 3n)
  await place.done(['backup'])
  const laterHeight = (await heightOf(0)) + 2n
  describe(2)
  await place.done(['deploy', '--no-backup', '--accept-quorum-loss'])
  await hashAt(1, laterHeight + 3n)
  const [laterHash, ownKeys] = [await hashAt(1, laterHeight), keys()]
  expect(ownKeys).not.toEqual([])

  expect((await outcomeOf(place, ['restore', 'node-0', '--yes', '--accept-quorum-loss']))[1]).toContain(
    'the chain has not gone back',
  )
  expect(await hashAt(0, laterHeight)).toBe(laterHash)

  // With its only peer stopped, the new node would otherwise begin a chain of its own.
  await place.done(['stop', 'node-0', '--yes', '--accept-quorum-loss'])
  const [, restored] = await outcomeOf(place, ['restore', 'node', '--yes'])
  expect(restored).toContain('node-1: has no backup')
  await expect
    .poll(async () => (await outcomeOf(place, ['health']))[1], patiently)
    .toMatch(/node-1 produces no block until a peer has supplied ([3-9]|\d\d+) confirmed blocks/)
  await place.done(['start', 'node-0'])
  expect([await hashAt(1, 3n), keys()]).toEqual([savedHash, ownKeys])
  expect(await hashAt(1, laterHeight)).not.toBe(laterHash)

  await place.done(['restore', 'node', '--undo'])
  expect([await hashAt(0, laterHeight), await hashAt(1, laterHeight)]).toEqual([laterHash, laterHash])
})
