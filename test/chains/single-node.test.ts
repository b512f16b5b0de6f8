import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { stringify } from 'yaml'
import { outcomeOf } from '../support/chains/other-chains.ts'
import { Place } from '../support/harness/place.ts'

/** A node that begins at block 1 whenever it starts. Its hashes contain the variable CHAIN. */
const program = `require('node:http').createServer(({ url }, response) => {
  response.end(JSON.stringify({ height: 1 + Math.floor(process.uptime() * 2), hash: process.env.CHAIN + url.slice(1) }))
}).listen(process.env.WINDLASS_RPC_PORT, '127.0.0.1')`

test('the only node of a chain may fetch its blocks again and spell their hashes differently, but not begin another chain', async () => {
  await using place = await Place.make()
  const change = (env: object) => {
    const facts = { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } }
    const run = [process.execPath, '-e', program]
    const ports = { rpc: place.ports.rpc, p2p: place.ports.p2p }
    const node = { kind: 'chain', client: 'custom', replicas: 1, blockSeconds: 1, facts, run, ports, env }
    const environments = { local: { target: 'local' } }
    place.write('windlass.yaml', stringify({ name: 'single', components: { node }, environments }))
  }
  change({ CHAIN: 'ABC' })
  await place.done(['up', '--detach'])
  change({ CHAIN: '0xabc' })
  await place.done(['deploy'])
  change({ CHAIN: 'def' })
  expect(await outcomeOf(place, ['deploy'])).toEqual([
    3,
    expect.stringMatching(/its block 1 was abc1 and is def1.*rolled back to release 2/),
  ])
})

test('a node that migrates is stopped by no time limit and no backup, and its last line is quoted without secrets', async () => {
  await using place = await Place.make()
  const change = (prelude: string) => {
    const facts = { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } }
    const run = ['sh', '-ec', `${prelude}; exec "$0" -e "$1"`, process.execPath, program]
    const ports = { rpc: place.ports.rpc, p2p: place.ports.p2p }
    const secrets = { token: { from: 'file', path: 'token' } }
    const backup = {
      method: 'copy',
      stop: true,
      copies: { to: join(place.directory, 'copies'), password: secrets.token },
    }
    const node = { kind: 'chain', client: 'custom', replicas: 1, blockSeconds: 1, facts, run, ports, secrets, backup }
    const watcher = { kind: 'watcher', ports: { api: place.ports.api } }
    const environments = { local: { target: 'local' } }
    place.write('windlass.yaml', JSON.stringify({ name: 'single', components: { node, watcher }, environments }))
  }
  place.write('token', 'correct-horse-battery')
  change('true')
  await place.done(['up', '--detach'])
  // A second start fails, because the directory exists.
  change(`cd "$WINDLASS_DATA_DIR"; mkdir half; echo "converting with $(cat "$TOKEN_FILE")"
    until [ -e converted ]; do sleep 0.1; done`)
  const [exitCode, report] = await outcomeOf(place, ['deploy', '--timeout', '10'])
  expect([exitCode, report]).toEqual([1, expect.stringMatching(/nothing was stopped.*converting with \S/s)])
  expect(report).not.toContain('correct-horse-battery')
  expect(await outcomeOf(place, ['backup'])).toEqual([1, expect.stringContaining('this would stop it')])
  expect((await outcomeOf(place, ['restart', 'node', '--dry-run']))[1]).toContain('ROLLOUT_MIGRATING')
  expect((await outcomeOf(place, ['stop', 'node', '--dry-run']))[1]).toContain('This stops it')
  writeFileSync(join(place.home, 'data/node-0/converted'), '')
  await place.done(['deploy'])
})
