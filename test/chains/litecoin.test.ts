import { execFileSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { serveArchive } from '../../packages/data/testing/archive-server.ts'
import { healthText, outcomeOf } from '../support/chains/other-chains.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const start = `
for peer in $(echo "$WINDLASS_PEERS" | tr , ' '); do
  [ "$peer" = "127.0.0.1:$WINDLASS_P2P_PORT" ] || set -- "$@" -addnode="$peer"
done
exec litecoind -regtest -disablewallet -dnsseed=0 -discover=0 -listenonion=0 -vbparams=mweb:0:0 \\
  -datadir="$WINDLASS_DATA_DIR" -rpcport="$WINDLASS_RPC_PORT" -rpcuser=test -rpcpassword=test \\
  -bind="127.0.0.1:$WINDLASS_P2P_PORT" -bind="127.0.0.1:$WINDLASS_ONION_PORT=onion" "$@"`

function describeChain(place: Place, more: object = {}): void {
  const { rpc, p2p, otherP2p: onion } = place.ports
  const facts = { preset: 'bitcoin', auth: { from: 'file', path: 'login' } }
  const node = {
    kind: 'chain',
    client: 'custom',
    facts,
    run: ['sh', '-ec', start, 'start'],
    ports: { rpc, p2p, onion },
  }
  place.write(
    'windlass.yaml',
    JSON.stringify({
      name: 'coin',
      components: { node: { ...node, ...more } },
      environments: { local: { target: 'local' } },
    }),
  )
}

async function startedChain(place: Place) {
  place.write('login', 'test:test\n')
  describeChain(place)
  await place.done(['up', '--detach'])
  const call = async (node: number, method: string, ...params: unknown[]) => {
    const headers = { authorization: `Basic ${btoa('test:test')}` }
    const body = JSON.stringify({ method, params })
    const reply = await fetch(`http://127.0.0.1:${place.ports.rpc + 10 * node}`, { method: 'POST', headers, body })
    return ((await reply.json()) as { result: unknown }).result
  }
  // Each node pays another script, so that their blocks differ.
  const mine = (node: number, blocks: number) => call(node, 'generatetodescriptor', blocks, `raw(5${node + 1})`)
  const reach = (height: number, nodes = [0, 1, 2]) =>
    expect
      .poll(() => Promise.all(nodes.map((node) => call(node, 'getblockcount'))), { timeout: 90_000 })
      .toEqual(nodes.map(() => height))
  await mine(0, 5)
  await reach(5)
  return { call, mine, reach }
}

test('three nodes of Litecoin Core are replaced one at a time, and a release without peers goes back', async (context) => {
  needsProgram(context, 'litecoind')
  await using place = await Place.make()
  await startedChain(place)
  describeChain(place, { args: ['-uacomment=second'] })
  expect(await outcomeOf(place, ['deploy'])).toEqual([
    0,
    expect.stringMatching(
      /node-0 runs another.*heights 5, 5, 5.*node-1 runs another.*heights 5, 5, 5.*node-2 runs another/,
    ),
  ])

  const logs = globSync(`${place.home}/**/debug.log`).map((log) => readFileSync(log, 'utf8'))
  expect(logs.map((log) => log.includes('Shutdown: done'))).toEqual([true, true, true])

  describeChain(place, {
    args: ['-connect=0', '-maxconnections=0', '-networkactive=0'],
    blockSeconds: 1,
    observeBlocks: 0,
  })
  expect(await outcomeOf(place, ['deploy'])).toEqual([
    3,
    expect.stringMatching(/node-0 cannot peer.*rolled back to release 2/),
  ])

  place.write('login', 'test:wrong')
  expect(await healthText(place)).toContain('it refuses the secret of `facts.auth` (HTTP 401)')
  place.write('login', '')
  expect(await outcomeOf(place, ['deploy'])).toEqual([
    expect.any(Number),
    expect.stringContaining('WINDLASS_LOGIN_MISSING'),
  ])
})

test('health names the cause of each state of Litecoin Core', async (context) => {
  needsProgram(context, 'litecoind')
  await using place = await Place.make()
  const { call, mine, reach } = await startedChain(place)
  expect(await healthText(place)).toContain(' healthy: release')

  // Other requests restart no node, but they are tried.
  const peers = { rpc: 'getpeerinfo', value: 'result' }
  const facts = { preset: 'bitcoin', auth: { from: 'file', path: 'login' }, peers }
  describeChain(place, { facts })
  expect(await outcomeOf(place, ['deploy'])).toEqual([0, expect.stringContaining('heights 5, 5, 5')])

  const third = await call(2, 'getblockhash', 3)
  await call(2, 'invalidateblock', third)
  expect(await healthText(place)).toContain('node-2 refuses the blocks of the others: it is at height 2')
  await call(2, 'reconsiderblock', third)
  await reach(5)

  await call(2, 'setnetworkactive', false)
  await expect.poll(() => call(2, 'getconnectioncount'), { timeout: 30_000 }).toBe(0)
  expect(await healthText(place)).toContain('node-2 cannot peer')

  // From here on a node may lack peers, so that what else is wrong with it shows.
  await mine(0, 4)
  await reach(9, [0, 1])
  describeChain(place, { facts, config: { readiness: { minPeers: 0 } } })
  await place.done(['deploy'])
  for (const height of [6, 7, 8, 9])
    await call(2, 'submitheader', await call(0, 'getblockheader', await call(0, 'getblockhash', height), false))
  expect(await healthText(place)).toContain('node-2 does not keep up: it is at height 5')

  await mine(2, 4)
  expect(await healthText(place)).toContain('node-2 has other blocks than the other nodes')
})

test('a node of Litecoin Core on a wrong branch is rebuilt from a sibling, and an archive of that branch is rejected', async (context) => {
  needsProgram(context, 'litecoind')
  await using place = await Place.make()
  const { call, mine, reach } = await startedChain(place)
  await mine(0, 5)
  await reach(10)
  await call(2, 'invalidateblock', await call(2, 'getblockhash', 1))
  await mine(2, 9)
  place.write('home/data/node-2/regtest/wallet.dat', 'mine')
  await place.done(['resync', 'node-2', '--from', 'node-0', '--yes'])
  await reach(10)
  expect(place.read('home/data/node-2/regtest/wallet.dat')).toBe('mine')

  const [cwd] = globSync(`${place.home}/data/node-2-replaced-*`)
  using archive = await serveArchive(execFileSync('tar', ['-cz', '.'], { cwd }), { cutsAt: [2_000] })
  expect(
    await outcomeOf(place, ['resync', 'node-1', '--from', archive.url, '--sha256', archive.sha256, '--yes']),
  ).toEqual([1, expect.stringContaining('node-1 has its old data again')])
  await expect.poll(() => call(1, 'getblockcount').catch(String)).toBe(10)
})
