import { chmodSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { expect, test } from 'vitest'
import { healthText, outcomeOf } from '../../support/chains/other-chains.ts'
import { Place } from '../../support/harness/place.ts'

/** Stands in for a Cosmos node whose chain plans the upgrade `V2` at height 300000. */
const node = `require('http').createServer(({ url }, reply) => {
  const height = /minHeight=(\\d+)/.exec(url)?.[1] ?? String(Math.floor(process.uptime() * 5) + 1)
  const plan = Buffer.from('0a080a02563218e0a712', 'hex').toString('base64')
  reply.end(JSON.stringify({ result: {
    sync_info: { latest_block_height: height, latest_block_hash: height, latest_block_time: new Date() },
    block_metas: [{ block_id: { hash: height } }],
    n_peers: 1,
    validator_info: { address: 'CD', voting_power: '0' },
    validators: [{ address: 'EF', voting_power: '1' }],
    response: url.includes('CurrentPlan') ? { code: 0, value: plan } : {},
  } }))
}).listen(process.env.WINDLASS_RPC_PORT, '127.0.0.1')`

function install(place: Place, path: string, text: string): void {
  place.write(path, text)
  chmodSync(join(place.directory, path), 0o755)
}

test('the programs that a chain needs besides its start script are checked', async () => {
  await using outside = await Place.make()
  await using place = await Place.make()
  const cosmovisor = 'home/data/node-0/cosmovisor'
  const writeStack = (more: object, others: object = {}) => {
    const ports = { rpc: place.ports.rpc, p2p: place.ports.p2p }
    const chain = {
      kind: 'chain',
      client: 'custom',
      facts: 'cometbft',
      run: ['./start'],
      replicas: 1,
      signs: false,
      ports,
    }
    const settings = { ...chain, blockSeconds: 1, observeBlocks: 1, upgradedBy: 'Cosmovisor', ...more }
    place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components: { node: settings, ...others } }))
  }
  const plan = async () => (await outcomeOf(place, ['plan']))[1]
  install(outside, 'chaind', `#!${process.execPath}\n${node}`)
  install(place, 'start', `#!/bin/sh\nexec ${outside.directory}/chaind\n`)
  install(place, `${cosmovisor}/current/bin/chaind`, 'v1')
  writeStack({})
  await place.done(['deploy'])

  const lack = 'has no program for it in the home of node-0'
  expect(await healthText(place)).toContain(lack)
  place.write(`${cosmovisor}/config.toml`, 'daemon_allow_download_binaries = true\n')
  expect(await healthText(place)).not.toContain(lack)
  place.write(`${cosmovisor}/config.toml`, '')
  install(place, `${cosmovisor}/upgrades/v2/bin/chaind`, 'v2')
  expect(await healthText(place)).toContain('Cosmovisor is to perform the upgrade "V2" at height 300000.')

  expect(await plan()).toContain('Nothing to do')
  install(place, `${cosmovisor}/current/bin/chaind`, 'v1, patched')
  install(outside, 'chaind', `#!${process.execPath}\n${node}\n// patched`)
  expect((await plan()).match(/chaind( of current)? that was installed since/g)).toHaveLength(2)

  const [, mistaken] = await outcomeOf(place, ['exec', 'node', 'chaind', 'keys', '--home', outside.directory])
  expect(mistaken).toContain('windlass exec node -- chaind')

  install(outside, 'restic', '#!/bin/sh\necho restic 0.14.0\n')
  const password = { from: 'literal', value: 'secret', test: true }
  writeStack(
    { backup: { method: 'copy', stop: true, copies: { to: join(outside.directory, 'copies'), password } } },
    { watcher: { kind: 'watcher', ports: { api: place.ports.api } } },
  )
  const environment = { PATH: [outside.directory, process.env['PATH']].join(delimiter) }
  const { stdout, stderr } = await place.run(['plan'], { environment })
  expect(stdout + stderr).toContain('restic version 0.14 is too old')
})
