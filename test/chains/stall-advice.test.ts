import { join } from 'node:path'
import { bytesToHex } from 'viem'
import { expect, test, vi } from 'vitest'
import { cliqueGenesis, cliqueSigners } from '../../packages/chain/testing/clique-chain.ts'
import { outcomeOf } from '../support/chains/other-chains.ts'
import { Place } from '../support/harness/place.ts'

const patiently = { timeout: 240_000, interval: 5_000 }

function writeChain(place: Place, settings: object): void {
  const { p2p, rpc, metrics } = place.ports
  const node = { kind: 'chain', observeBlocks: 1, ports: { p2p, rpc, ws: rpc + 1, metrics }, ...settings }
  place.write('windlass.yaml', JSON.stringify({ name: 'stall', components: { node } }))
}

/** Waits until `diagnose` prints a text, and runs the first command after it. Returns the words of that command. */
async function followDiagnosis(place: Place, text: string): Promise<readonly string[]> {
  const advice = await vi.waitFor(async () => {
    const { stdout } = await place.run(['diagnose'])
    expect(stdout).toContain(text)
    return stdout.slice(stdout.indexOf(text))
  }, patiently)
  const words = /^ +windlass (.*)/m.exec(advice)?.[1]?.split(' ') ?? []
  await place.done(words)
  return words
}

async function expectNewBlocks(place: Place): Promise<void> {
  const height = await place.node(0).getBlockNumber()
  await expect.poll(() => place.node(0).getBlockNumber(), patiently).toBeGreaterThan(height + 3n)
}

test('a needed signer stops only with consent, and the advice starts it', async () => {
  await using place = await Place.make()
  const signers = cliqueSigners(4)
  for (const [ordinal, { privateKey }] of signers.entries())
    place.write(`signers/node-${ordinal}`, bytesToHex(privateKey))
  const genesis = cliqueGenesis({ signers, timestampSeconds: 0, config: { clique: { period: 1, epoch: 30_000 } } })
  writeChain(place, { genesis, signers: { from: 'file', path: 'signers' } })
  await place.done(['up', '--detach'])
  await expect
    .poll(() => outcomeOf(place, ['health']), patiently)
    .toEqual([1, expect.stringContaining(`${signers[3]?.address} is absent`)])

  const refusal = [1, expect.stringContaining('2 of 4 signers would remain')]
  expect(await outcomeOf(place, ['stop', 'node-2', '--yes'])).toEqual(refusal)
  expect(await outcomeOf(place, ['scale', 'node', '2'])).toEqual(refusal)
  const scale = async (...words: string[]) => (await outcomeOf(place, ['scale', 'node', ...words, '--dry-run']))[1]
  expect(await scale('2', '--accept-quorum-loss')).toContain(`signerVotes.${signers[2]?.address}=false`)
  expect(await scale('4')).toContain('until 3 of the 4 signers vote for it')
  expect(await scale('5')).toContain('signers/node-4')
  expect(await outcomeOf(place, ['restart', 'node-2', '--yes'])).toEqual(refusal)
  const setting = (word: string) => outcomeOf(place, ['set', 'config', 'node', word, '--dry-run'])
  expect(await setting('maxPeers=40')).toEqual(refusal)
  expect(await setting(`signerVotes.${signers[3]?.address}=false`)).toEqual([0, expect.stringContaining('pauses')])
  await place.done(['restart', 'node-2', '--yes', '--accept-quorum-loss'])

  await place.done(['stop', 'node-2', '--yes', '--accept-quorum-loss'])
  expect(await followDiagnosis(place, 'the network is stalled')).toContain('start')
  await expectNewBlocks(place)
})

/** Returns the settings of a chain with one signer, whose key it writes. `forks` adds to the `config` of its genesis. */
function loneSigner(place: Place, forks: Record<string, unknown> = {}) {
  const signers = cliqueSigners(1)
  for (const { privateKey } of signers) place.write('signers/node-0', bytesToHex(privateKey))
  const genesis = cliqueGenesis({ signers, timestampSeconds: 0, config: { clique: { period: 1 }, ...forks } })
  return { replicas: 1, genesis, signers: { from: 'file', path: 'signers' } }
}

test('no chain begins with a gap in its forks, and a mistyped fork loses no block', async () => {
  await using place = await Place.make()
  writeChain(place, loneSigner(place, { berlinBlock: null }))
  expect(await outcomeOf(place, ['check', '--strict'])).toEqual([0, expect.stringContaining('add berlinBlock: 0')])
  expect(await outcomeOf(place, ['up', '--detach'])).toEqual([1, expect.stringContaining('config: berlinBlock: 0')])
  writeChain(place, loneSigner(place))
  await place.done(['up', '--detach'])
  await expectNewBlocks(place)
  const firstHash = async () => (await place.node(0).getBlock({ blockNumber: 1n })).hash
  const original = await firstHash()
  expect(await outcomeOf(place, ['restart', '--dry-run'])).toEqual([0, expect.stringContaining('only one signer')])
  const upgrade = ['set', 'config', 'node', 'consensus.upgrades={height: 9000, gasLimit: 60000000}', '--dry-run']
  expect(await outcomeOf(place, upgrade)).toEqual([0, expect.stringContaining('consensus has no effect')])
  expect(await outcomeOf(place, ['resync', 'node', '--yes'])).toEqual([1, expect.stringContaining('a new chain')])

  await place.done(['down', '--yes'])
  writeChain(place, loneSigner(place, { shanghaiTime: 1 }))
  expect((await outcomeOf(place, ['up', '--detach']))[1]).toContain('stored blocks contradict the genesis file')
  await place.done(['up', '--detach', '--accept-consensus-risk'])
  expect(await firstHash()).not.toBe(original)
  writeChain(place, loneSigner(place))
  await place.done(['deploy', '--accept-consensus-risk'])
  expect(await firstHash()).toBe(original)
})

test('a deploy of one member does not halt a consortium that lacks a signer, unless it votes that signer out', async () => {
  await using first = await Place.make()
  await using second = await Place.make()
  const signers = cliqueSigners(3)
  const genesis = cliqueGenesis({ signers, timestampSeconds: 0, config: { clique: { period: 1 } } })
  const member = { replicas: 1, genesis, signers: { from: 'file', path: 'signers' } }
  for (const [index, { privateKey }] of signers.entries())
    [first, second][index]?.write('signers/node-0', bytesToHex(privateKey))
  writeChain(first, member)
  writeChain(second, { ...member, peers: [`/ip4/127.0.0.1/tcp/${first.ports.p2p}`] })
  await first.run(['up', '--detach', '--accept-stalled-network'])
  await second.done(['up', '--detach'])
  await expect.poll(() => outcomeOf(second, ['health']), patiently).toEqual([1, expect.stringContaining('is absent')])

  const setting = (word: string) => outcomeOf(second, ['set', 'config', 'node', word])
  expect(await setting('maxPeers=40')).toEqual([1, expect.stringContaining('would halt')])
  expect(await setting(`signerVotes.${signers[2]?.address}=false`)).toEqual([0, expect.stringContaining('pauses')])
  expect(await outcomeOf(second, ['rollback', '--yes'])).toEqual([0, expect.stringContaining('pauses')])
})

test('a member without a sibling resyncs from its peers', async () => {
  await using first = await Place.make()
  await using second = await Place.make()
  const { genesis, ...signer } = loneSigner(first)
  writeChain(first, { genesis, ...signer })
  await first.done(['up', '--detach'])
  writeChain(second, { replicas: 1, genesis, peers: [`/ip4/127.0.0.1/tcp/${first.ports.p2p}`] })
  await second.done(['up', '--detach'])
  expect((await second.done(['status'])).stdout).toMatch(new RegExp(`tcp/${first.ports.p2p} +at height \\d+`))

  await second.done(['stop', 'node', '--yes'])
  expect((await outcomeOf(second, ['resync', 'node', '--yes']))[1]).toContain('until a peer has supplied')
  expect((await outcomeOf(second, ['resync', 'node', '--undo', '--yes']))[1]).toContain('has its old database again')
  await second.done(['start', 'node'])
  await second.done(['resync', 'node', '--yes'])
  await expectNewBlocks(second)
  expect(await outcomeOf(second, ['resync', 'node', '--undo', '--yes'])).toEqual([
    1,
    expect.stringContaining('is kept'),
  ])
})

test('too high a difficulty needs consent, and the advice withdraws it', async () => {
  await using place = await Place.make()
  const consensus = { blockTimeSeconds: 2, initialDifficultyHexDigits: 2.5 }
  writeChain(place, { consensus, config: { mining: { maxHashesPerSecond: 170 } } })
  await place.done(['up', '--detach'])
  await expectNewBlocks(place)
  const schedule = (height: bigint, digits: number) => [
    'set',
    'config',
    'node',
    `consensus.upgrades={height: ${height}, minimumDifficultyHexDigits: ${digits}}`,
  ]
  const forecast = expect.stringContaining('means a block every')
  expect(await outcomeOf(place, [...schedule(900n, 2.6), '--dry-run'])).toEqual([0, forecast])
  expect(await outcomeOf(place, schedule(900n, 6))).toEqual([1, forecast])

  await place.done([...schedule((await place.node(0).getBlockNumber()) + 60n, 6), '--accept-consensus-risk'])
  expect(await followDiagnosis(place, 'difficulty 6 means')).toContain('rollback')
  await expectNewBlocks(place)
  await place.untilHealthy()
})

test('a second stack joins through the address that status prints, and another genesis is named', async () => {
  await using first = await Place.make()
  await using second = await Place.make()
  const consensus = { blockTimeSeconds: 1, initialDifficultyHexDigits: 2 }
  const miner = { replicas: 1, consensus, config: { mining: { maxHashesPerSecond: 300 } } }
  writeChain(first, miner)
  await first.done(['up', '--detach'])
  const peers = /peers: \[(.*)\]/.exec((await first.done(['status'])).stdout)?.slice(1)

  writeChain(second, { ...miner, peers, consensus: { ...consensus, gasLimit: 9_000_000 } })
  expect((await outcomeOf(second, ['up', '--detach']))[1]).toContain('has another genesis')
  expect(await outcomeOf(second, ['health'])).toEqual([1, expect.stringContaining('has another genesis')])
  await second.done(['down', '--volumes', '--yes'])

  const env = { WINDLASS_BOOTSTRAP_PEERS: JSON.stringify(peers), WINDLASS_P2P_PORT: '1' }
  writeChain(second, { ...miner, env, config: { mining: { enabled: false } } })
  expect(await outcomeOf(second, ['plan'])).toEqual([0, expect.stringContaining('WINDLASS_P2P_PORT has no effect')])
  await second.done(['up', '--detach'])
  await expectNewBlocks(second)
})

/** A node that gets no blocks while the file CUT exists. A sentry deletes it at its start, as if it had dialed its peers again. */
const sentriedNode = `const { CUT, POWER, WINDLASS_RPC_PORT } = process.env
if (POWER === '0') fs.rmSync(CUT, { force: true })
http.createServer(({ url }, reply) => {
  const cutAtMs = fs.statSync(CUT, { throwIfNoEntry: false })?.mtimeMs
  const height = Math.floor((cutAtMs ?? Date.now()) / 1000)
  const peers = POWER === '0' && !cutAtMs ? 2 : 1
  reply.end(JSON.stringify({ height, hash: url, network: 'main', peers, power: POWER, total: 100 }))
}).listen(WINDLASS_RPC_PORT, '127.0.0.1')`

test('the advice restarts a sentry whose only peer is its validator', async () => {
  await using place = await Place.make()
  const field = (value: string) => ({ get: '/', value })
  const facts = {
    head: { get: '/', height: 'height', time: 'height' },
    hash: { get: '/{height}', value: 'hash' },
    network: field('network'),
    peers: field('peers'),
    power: field('power'),
    validators: field('total'),
  }
  const node = (rpc: number, power: number) => ({
    kind: 'chain',
    client: 'custom',
    replicas: 1,
    blockSeconds: 1,
    facts,
    run: [process.execPath, '-e', sentriedNode],
    signs: power > 0,
    ports: { rpc },
    env: { CUT: join(place.home, 'cut'), POWER: String(power) },
  })
  const components = { sentry: node(place.ports.rpc, 0), validator: node(place.ports.metrics, 10) }
  place.write('windlass.yaml', JSON.stringify({ name: 'sentried', components }))
  await place.done(['up', '--detach'])
  place.write('home/cut', '')
  expect(await followDiagnosis(place, 'all peers of sentry-0 belong to this stack')).toContain('restart')
  await place.untilHealthy()
})

/** A node that crashes on damaged data. With the variable DAMAGES, it damages its data first. */
const fragileNode = `const file = process.env.WINDLASS_DATA_DIR + '/blocks'
fs.appendFileSync(file, process.env.DAMAGES ?? 'block')
if (fs.readFileSync(file, 'utf8').includes('half')) throw new Error('the integrity check has failed')
http.createServer(({ url }, reply) => reply.end(JSON.stringify({ height: Math.floor(Date.now() / 1000), hash: url })))
  .listen(process.env.WINDLASS_RPC_PORT, '127.0.0.1')`

test('the advice rebuilds a node whose old version also crashes on its data', async () => {
  await using place = await Place.make()
  const facts = { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } }
  const run = [process.execPath, '-e', fragileNode]
  const node = { client: 'custom', facts, run, blockSeconds: 1, signs: false, ports: { rpc: place.ports.rpc } }
  writeChain(place, node)
  await place.done(['up', '--detach'])
  writeChain(place, { ...node, env: { DAMAGES: 'half' } })
  const { exitCode, stdout, stderr } = await place.run(['deploy'])
  expect([exitCode, stdout + stderr]).toEqual([5, expect.stringContaining('also crashes on the old version')])
  const words = /windlass (.*resync .*)/.exec(stdout + stderr)?.[1]?.split(' ') ?? []
  await place.done([...words, '--yes'])
  writeChain(place, node)
  await place.done(['deploy'])
  await place.untilHealthy()
})
