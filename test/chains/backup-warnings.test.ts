import { join } from 'node:path'
import { expect, test } from 'vitest'
import { outcomeOf } from '../support/chains/other-chains.ts'
import { Place } from '../support/harness/place.ts'

/** A node whose height follows the clock. With the variable MIGRATES, it never answers. With VERSION, it converts its data. */
const program = `if (process.env.VERSION) fs.writeFileSync(process.env.WINDLASS_DATA_DIR + '/rows', 'converted')
if (process.env.MIGRATES) setInterval(() => {}, 1000)
else require('node:http').createServer(({ url }, response) => {
  response.end(JSON.stringify({ height: Math.floor(Date.now() / 1000), hash: 'abc' + url.slice(1) }))
}).listen(process.env.WINDLASS_RPC_PORT, '127.0.0.1')`

test('a restore says what nodes lose, a rollback returns to a manual backup, and a resumed deploy says why it takes no backup', async () => {
  await using place = await Place.make()
  const copies = { to: join(place.directory, 'copies'), password: { from: 'file', path: 'password' } }
  const describe = (env: object) => {
    const node = {
      kind: 'chain',
      client: 'custom',
      replicas: 2,
      quorum: 'none',
      signs: false,
      blockSeconds: 1,
      ownFiles: ['wallets'],
      facts: { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } },
      run: [process.execPath, '-e', program],
      ports: { rpc: place.ports.rpc, p2p: place.ports.p2p },
      backup: { method: 'copy', stop: true, copies },
      env,
    }
    const watcher = { kind: 'watcher', ports: { api: place.ports.api } }
    place.write('windlass.yaml', JSON.stringify({ name: 'pair', components: { node, watcher } }))
  }
  place.write('password', 'for-tests')
  describe({})
  await place.done(['up', '--detach'])
  place.write('home/data/node-0/rows', 'old')
  place.write('home/data/node-1/rows', 'old')
  await place.done(['backup'])
  const [, all] = await outcomeOf(place, ['restore', 'node', '--dry-run'])
  expect(all).toMatch(/All nodes of node stop together.*Newer keys and wallets of node/)
  const [, one] = await outcomeOf(place, ['restore', 'node-1', '--dry-run'])
  expect(one).toContain('Newer keys and wallets of node')
  expect(one).not.toContain('stop together')

  describe({ VERSION: '2' })
  expect((await outcomeOf(place, ['deploy']))[1]).toContain('would return node to its backup')
  expect(place.read('home/data/node-0/rows')).toBe('converted')
  expect((await place.done(['rollback', '--restore'])).stdout).toMatch(/release 3 .*rollback 2 &&/s)
  expect(place.read('home/data/node-0/rows')).toBe('old')

  describe({ MIGRATES: 'yes' })
  expect((await outcomeOf(place, ['deploy', '--timeout', '10']))[1]).toContain('node is not backed up first')
  expect((await outcomeOf(place, ['plan']))[1]).toContain('node is not backed up now, because it may be migrating')
})
