import { execFileSync } from 'node:child_process'
import { rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'

const voter = { kind: 'service', signs: true, run: ['sh', '-c', 'echo 1 >"$WINDLASS_DATA_DIR/vote"; exec sleep 600'] }
const stackOf = (components: object) => JSON.stringify({ name: 'staking', components })

test('a signer starts neither under a new name, as a second replica, in a copy of its folder, nor without its data', async () => {
  await using place = await Place.make()
  await using copy = await Place.make()
  place.write('windlass.yaml', stackOf({ voter }))
  await place.done(['up', '--detach'])
  expect((await place.run(['scale', 'voter', '2'])).stderr).toContain('its new replicas get the same secrets')
  place.write('windlass.yaml', stackOf({ voter, spare: voter }))
  expect((await place.run(['deploy'])).stderr).toContain('spare runs the same command')
  place.write('windlass.yaml', stackOf({ voter }))

  execFileSync('cp', ['-a', `${place.directory}/.`, copy.directory])
  expect((await copy.run(['up', '--detach'])).stderr).toMatch(/Nothing was changed: voter may also sign in/)
  rmSync(copy.home, { recursive: true })

  await place.done(['down', '--yes'])
  place.write('windlass.yaml', stackOf({ renamed: voter }))
  expect((await place.run(['up', '--detach'])).stderr).toContain('WINDLASS_HISTORY_STAYS')

  place.write('windlass.yaml', stackOf({ voter }))
  rmSync(join(place.home, 'data/voter-0'), { recursive: true })
  expect((await place.run(['up', '--detach'])).stderr).toContain('nothing is left in the data directory voter-0')
  await place.done(['up', '--detach', '--accept-double-signing'])
})

test('a copy of a key, or a link to it, is the same key', async () => {
  await using place = await Place.make()
  const withKey = (path: string) => ({ ...voter, secrets: { key: { from: 'file', path } } })
  place.write('first.key', 'ab'.repeat(32))
  place.write('copy.key', `0x${'AB'.repeat(32)}\r\n`)
  place.write('other.key', 'cd'.repeat(32))
  symlinkSync('first.key', join(place.directory, 'link.key'))
  place.write('windlass.yaml', stackOf({ voter: withKey('first.key') }))
  await place.done(['up', '--detach'])
  for (const path of ['copy.key', 'link.key']) {
    place.write('windlass.yaml', stackOf({ voter: withKey('first.key'), spare: withKey(path) }))
    expect((await place.run(['deploy'])).stderr).toMatch(/Nothing was changed.*the key in/)
  }
  place.write('windlass.yaml', stackOf({ voter: withKey('first.key'), spare: withKey('other.key') }))
  await place.done(['deploy'])
})

/** A node that adds a block each second. */
const node = `http.createServer(({ url }, reply) => reply.end(JSON.stringify({ height: Math.floor(Date.now() / 1000), hash: url })))
  .listen(process.env.WINDLASS_RPC_PORT, '127.0.0.1')`

test('a chain that signs gets another node only with consent', async () => {
  await using place = await Place.make()
  const chain = {
    kind: 'chain',
    client: 'custom',
    facts: { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } },
    signs: true,
    quorum: 'none',
    run: [process.execPath, '-e', node],
    ports: { rpc: place.ports.rpc },
    blockSeconds: 1,
    observeBlocks: 1,
  }
  place.write('windlass.yaml', stackOf({ chain: { ...chain, replicas: 1 } }))
  await place.done(['up', '--detach'])
  place.write('windlass.yaml', stackOf({ chain: { ...chain, replicas: 2 } }))
  const { exitCode, stderr } = await place.run(['deploy'])
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('its new replicas get the same secrets')])
  await place.done(['deploy', '--accept-double-signing'])
})
