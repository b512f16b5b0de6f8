import { randomBytes } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'

const run = [process.execPath, join(import.meta.dirname, '../../support/fixtures/ethereum-client.ts')]

function writeStack(place: Place, node: object, validators: Readonly<Record<string, object>> = {}): void {
  const port = (offset: number) => place.ports.p2p + offset
  const chain = {
    kind: 'chain',
    client: 'geth',
    run,
    network: { chainId: 7, slotSeconds: 1, files: '.' },
    observeBlocks: 1,
    ports: { p2p: port(0), rpc: port(1), ws: port(2), metrics: port(3) },
    beacon: { client: 'lodestar', run, ports: { engine: port(4), api: port(5), p2p: port(6), metrics: port(7) } },
    ...node,
  }
  const signers = Object.entries(validators).map(([name, validator], index) => [
    name,
    {
      kind: 'validator',
      client: 'lodestar',
      run,
      node: 'node',
      feeRecipient: `0x${'11'.repeat(20)}`,
      keys: { from: 'file', path: 'keys' },
      password: { from: 'file', path: 'password' },
      ports: { metrics: port(8 + index) },
      ...validator,
    },
  ])
  const components = { node: chain, ...Object.fromEntries(signers) }
  place.write(
    'windlass.yaml',
    JSON.stringify({ name: 'eth', components, environments: { local: { target: 'local' } } }),
  )
}

test('up starts a node, and verify judges it by its address alone', async () => {
  await using place = await Place.make({ ownProcess: true })
  const verify = ['verify', '--facts', 'evm', '--node', `a=http://127.0.0.1:${place.ports.rpc}`]
  expect(await place.run(verify)).toMatchObject({ exitCode: 1 })
  writeStack(place, { replicas: 1 })
  await place.done(['up', '--detach'])
  expect((await place.done(verify)).stdout).toContain('Are all nodes well? Yes.')
})

test('the resync of a client that is interrupted in its gates does not advise to begin again', async () => {
  await using place = await Place.make({ ownProcess: true })
  writeStack(place, { replicas: 1 })
  await place.done(['deploy'])
  const resync = place.start(['resync', 'node', '--client', 'consensus', '--yes', '--verbose'])
  await resync.line(/must be ready/)
  resync.signal('SIGINT')
  const { stdout, stderr } = await resync.ended
  expect(stdout + stderr).toMatch(/goes on syncing: windlass .*verify/)
})

test('one node is pruned or synced again, unless no other one serves', async () => {
  await using place = await Place.make()
  const logOf = (replica: string) => place.read(`home/data/${replica}/execution/log`)
  writeStack(place, { reference: { from: 'file', path: 'reference' } })
  place.write('reference', `http://127.0.0.1:${place.ports.p2p + 39}/key-of-the-operator\n`)
  const { stdout, stderr } = await place.done(['deploy', '--verbose'])
  expect(stderr).toContain('not compared with the reference node: no connection (ECONNREFUSED)')
  expect(stdout + stderr).not.toContain('key-of-the-operator')
  place.write('reference', `http://user:secret@127.0.0.1:${place.ports.rpc}/key-of-the-operator\n`)
  const { chains } = JSON.parse((await place.done(['health', '--json'])).stdout)
  expect(chains[0].facts.nodes[1].reference).toMatchObject({ isSameChain: true })

  await place.done(['prune', 'node-1', '--yes', '--', '--history.chain=postmerge'])
  expect(logOf('node-1')).toBe('started\npruned postmerge\nstarted\n')
  place.write('home/data/node-1/consensus/database', 'damaged')
  place.write('home/data/node-1/consensus/peer-id.json', 'identity')
  await place.done(['resync', 'node-1', '--client', 'consensus', '--yes'])
  expect(logOf('node-1')).toContain('pruned')
  expect(place.read('home/data/node-1/consensus/peer-id.json')).toBe('identity')
  expect(() => place.read('home/data/node-1/consensus/database')).toThrow('ENOENT')
  expect((await place.run(['resync', 'node-1', '--undo', '--yes'])).stderr).toContain('--client consensus --undo')
  await place.done(['resync', 'node-1', '--client', 'consensus', '--undo', '--yes'])
  expect(place.read('home/data/node-1/consensus/database')).toBe('damaged')
  await place.done(['resync', 'node-1', '--yes'])
  await place.done(['restart', 'node-1'])
  expect([logOf('node-0'), logOf('node-1')]).toEqual(['started\n', 'started\nstarted\n'])
  const failed = await place.run(['prune', 'node-2', '--yes'])
  expect([failed.exitCode, failed.stderr]).toEqual([1, expect.stringContaining('--history.chain flag is required')])

  await place.done(['stop', 'node-1'])
  await place.done(['stop', 'node-2'])
  const refused = await place.run(['resync', 'node-0', '--yes'])
  expect(refused.stderr).toMatch(/would lose its quorum: without node-0, 0 of 1 other replicas .*; node-1 is stopped/)
  expect(logOf('node-0')).toBe('started\n')
})

test('a key moves with its history, and only after it has stopped signing', async () => {
  await using place = await Place.make()
  const key = `0x${randomBytes(48).toString('hex')}`
  const first = { publicKeys: [key] }
  const second = { ...first, slashingHistory: { from: 'file', path: 'home/data/first-0/slashing-history.json' } }
  mkdirSync(join(place.directory, 'keys'))
  place.write(`keys/${key}.json`, JSON.stringify({ pubkey: key.slice(2) }))
  place.write('password', 'one')
  writeStack(place, { replicas: 1 }, { first })
  await place.done(['deploy'])

  const elsewhere = await place.run(['plan', '--home', join(place.directory, 'other')])
  expect(elsewhere.stdout + elsewhere.stderr).toContain(`first-0 in ${place.home} signs with ${key}`)
  writeStack(place, { replicas: 1 }, { second: first })
  expect((await place.run(['deploy'])).stderr).toContain('WINDLASS_KEY_SIGNS')

  writeStack(place, { replicas: 1 }, { first: { ...first, signing: false } })
  await place.done(['deploy'])
  place.write('password', 'two')
  writeStack(place, { replicas: 1 }, { second })
  await place.done(['deploy'])
  expect(place.read('home/data/second-0/signed')).toBe('1 with one\n1 with two\n')
  for (const only of [[], ['--component', 'first']])
    expect((await place.run(['rollback', '1', ...only])).stderr).toContain('WINDLASS_KEY_SIGNS')

  place.write(`keys/${key}.json`, JSON.stringify({ pubkey: 'ab'.repeat(48) }))
  writeStack(place, { replicas: 1 }, { second: first })
  const { stdout } = await place.run(['deploy', '--no-rollback'])
  expect(stdout).toContain(`the keystore ${key}.json belongs to another key`)
})

test('histories beside the keystores are imported, never lowered, and restart no validator', async () => {
  await using place = await Place.make()
  const [moved = '', bare = ''] = [0, 1].map(() => `0x${randomBytes(48).toString('hex')}`)
  const historyOf = (epoch: number, network = '11') => ({
    metadata: { interchange_format_version: '5', genesis_validators_root: `0x${network.repeat(32)}` },
    data: [
      {
        pubkey: moved,
        signed_blocks: [{ slot: `${epoch * 32}` }],
        signed_attestations: [{ source_epoch: `${epoch - 1}`, target_epoch: `${epoch}` }],
      },
    ],
  })
  const leave = (name: string, history: object) =>
    place.write(`keys/slashing_protection-${name}.json`, JSON.stringify(history))
  const lastImport = () => JSON.parse(place.read('home/data/staker-0/signed').match(/^\{.*/gm)?.at(-1) ?? '')
  for (const key of [moved, bare]) place.write(`keys/${key}.json`, JSON.stringify({ crypto: {}, pubkey: key.slice(2) }))
  place.write('password', 'one')
  place.write('genesis.ssz', '\x11'.repeat(40))
  leave('a', historyOf(90, '22'))
  leave('b', historyOf(20))
  leave('c', historyOf(10))
  leave('d', {})
  writeStack(place, { replicas: 1 }, { staker: {} })
  const { stderr } = await place.done(['deploy'])
  expect(stderr).toMatch(/-a.json, which is the history of another network.*-d.json, which is no readable/s)
  expect(stderr).toContain(`without a slashing history: ${bare.slice(0, 10)}….`)
  expect(lastImport()).toEqual(historyOf(20))

  leave('b', historyOf(30))
  const found = await place.done(['deploy'])
  expect(found.stderr + found.stdout).toMatch(/is not imported.*nothing to do/s)
  for (const words of [['stop', 'staker'], ['deploy'], ['start', 'staker']]) await place.done(words)
  expect(lastImport()).toEqual(historyOf(30))
  await place.done(['rollback', '1'])
  expect(lastImport()).toEqual(historyOf(30))
})
