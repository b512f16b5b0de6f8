import { execFileSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { expect, test } from 'vitest'
import { serveArchive } from '../../../packages/data/testing/archive-server.ts'
import { outcomeOf } from '../../support/chains/other-chains.ts'
import { Place } from '../../support/harness/place.ts'

const program = `http.createServer(({ url }, reply) => reply.end(JSON.stringify({ height: Math.floor(Date.now() / 200), hash: url })))
  .listen(process.env.WINDLASS_RPC_PORT, '127.0.0.1')`

const cometbftProgram = `http.createServer(({ url }, reply) => {
  const height = /minHeight=(\\d+)/.exec(url)?.[1] ?? String(Math.floor(Date.now() / 200))
  reply.end(JSON.stringify({ result: {
    sync_info: { latest_block_height: height, latest_block_hash: height, latest_block_time: new Date() },
    block_metas: [{ block_id: { hash: height } }],
    node_info: { network: 'pruned' },
    n_peers: 1,
    validator_info: { address: 'CD', voting_power: '0' },
    validators: [{ address: 'EF', voting_power: '1' }],
  } }))
}).listen(process.env.WINDLASS_RPC_PORT, '127.0.0.1')`

test('a snapshot that lacks directories of the node waits for a choice, and is fetched once', async () => {
  await using place = await Place.make()
  const node = {
    kind: 'chain',
    client: 'custom',
    facts: { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } },
    run: ['node', '-e', program],
    replicas: 1,
    blockSeconds: 1,
    ports: { rpc: place.ports.rpc, p2p: place.ports.p2p },
    signs: true,
    lastVote: 'vote',
    ownFiles: ['config'],
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'wasm', components: { node } }))
  await place.done(['deploy'])
  const data = 'home/data/node-0'
  for (const path of ['config/key', 'data/db/log', 'data/index/log', 'data/db/1200/part', 'wasm/code', 'mnemonic'])
    place.write(`${data}/${path}`, 'old')
  place.write('published/data/db/log', 'new')
  const tar = (...words: string[]) =>
    execFileSync('tar', ['-cz', ...words, '-C', 'published', '.'], { cwd: place.directory })
  using archive = await serveArchive(tar())
  const from = ['--from', archive.url, '--sha256', archive.sha256]
  const resync = (...words: string[]) => outcomeOf(place, ['resync', 'node', '--yes', ...words])

  expect(await resync(...from)).toEqual([1, expect.stringContaining('its home seems to be elsewhere')])
  expect(archive.offsets).toEqual([])
  place.write(`${data}/vote`, '{"height":7}')
  const asked = await resync(...from)
  expect(asked).toEqual([1, expect.stringContaining('The source lacks data/index, wasm,')])
  expect(asked[1]).not.toContain('stopping')
  expect(await resync(...from, '--drop-dir', 'data/index')).toEqual([
    1,
    expect.stringContaining('The source lacks wasm,'),
  ])
  expect(place.read(`${data}/data/db/log`)).toBe('old')
  expect((await place.done(['status'])).stdout).toContain('The resync of node-0 is not finished')
  const kept = await resync('--keep-dir', 'wasm/')
  expect(kept).toEqual([0, expect.stringContaining('wasm is from the old data')])
  expect(kept[1]).toMatch(/before you delete the old data: mnemonic(?!,)/)
  expect(['data/db/log', 'wasm/code', 'config/key'].map((path) => place.read(`${data}/${path}`))).toEqual([
    'new',
    'old',
    'old',
  ])
  expect([archive.offsets, globSync(`${place.directory}/${data}/data/index`)]).toEqual([[0], []])

  place.write('published/wasm/code', 'new')
  tar('-f', 'chain.tgz')
  expect(await resync('--from', 'chain.tgz', '--into', 'data')).toEqual([
    1,
    expect.stringContaining('again without --into'),
  ])
  expect(globSync(`${place.directory}/${data}-restored-*`)).toEqual([])
  expect(await resync('--from', 'chain.tgz')).toEqual([
    0,
    expect.stringMatching(/digest \w{64}.*no digest from its publisher/s),
  ])
  expect(place.read(`${data}/wasm/code`)).toBe('new')

  // The guides of snapshots often begin with a command that also resets the last vote.
  place.write(`${data}/vote`, '{"height":0}')
  place.write(`${data}/data/db/log`, 'reset')
  expect(await resync('--from', 'chain.tgz')).toEqual([
    1,
    expect.stringMatching(/Put its newest file back.*keeps the data of/s),
  ])
  expect(place.read(`${data}/data/db/log`)).toBe('new')
})

test('a CometBFT snapshot needs neither a write-ahead log nor a transaction index', async () => {
  await using place = await Place.make()
  const node = {
    kind: 'chain',
    client: 'custom',
    facts: 'cometbft',
    run: ['node', '-e', cometbftProgram],
    replicas: 1,
    blockSeconds: 1,
    observeBlocks: 1,
    ports: { rpc: place.ports.rpc, p2p: place.ports.p2p },
    signs: false,
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'pruned', components: { node } }))
  await place.done(['deploy'])
  for (const name of ['state.db', 'cs.wal', 'tx_index.db']) place.write(`home/data/node-0/data/${name}/log`, 'old')
  place.write('published/data/state.db/log', 'new')
  execFileSync('tar', ['-cf', 'chain.tar', '-C', 'published', '.'], { cwd: place.directory })
  await place.done(['resync', 'node', '--from', 'chain.tar', '--yes'])
  expect(globSync('*', { cwd: `${place.directory}/home/data/node-0/data` })).toEqual(['state.db'])
  expect(place.read('home/data/node-0/data/state.db/log')).toBe('new')
})
