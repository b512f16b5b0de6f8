import { execFileSync } from 'node:child_process'
import { readdirSync, renameSync, rmSync, symlinkSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'
import { bytesToHex } from 'viem'
import { expect, test } from 'vitest'
import { cliqueGenesis, cliqueSigners } from '../../packages/chain/testing/clique-chain.ts'
import { deleteFiles } from '../support/chains/consortium.ts'
import { outcomeOf } from '../support/chains/other-chains.ts'
import { Place } from '../support/harness/place.ts'

const patiently = { timeout: 120_000, interval: 1_000 }
const up = ['up', '--detach', '--observe', '1']
const signers = cliqueSigners(2)

/** Describes a member of a chain with `count` signers, which has the key at `index` if that is one of them. */
function writeMember(place: Place, member: { count: number; index: number; peer?: Place; p2pHost?: string }): void {
  const { count, index, peer, p2pHost } = member
  const { p2p, rpc, metrics } = place.ports
  const chosen = signers.slice(0, count)
  const genesis = cliqueGenesis({ signers: chosen, timestampSeconds: 0, config: { clique: { period: 1 } } })
  const key = chosen[index]?.privateKey
  if (key) place.write('signers/node-0', bytesToHex(key))
  const node = {
    ...{ kind: 'chain', replicas: 1, observeBlocks: 1, ports: { p2p, rpc, ws: rpc + 1, metrics }, genesis },
    signers: key && { from: 'file', path: 'signers' },
    p2pHost,
    peers: peer && [`/ip4/127.0.0.1/tcp/${peer.ports.p2p}`],
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'member', components: { node } }))
}

const heightOf = (place: Place) => place.node(0).getBlockNumber({ cacheTime: 0 })
const firstHash = async (place: Place) => (await place.node(0).getBlock({ blockNumber: 1n })).hash

async function startPair(first: Place, second: Place, count: number): Promise<void> {
  writeMember(first, { count, index: 0, peer: second })
  writeMember(second, { count, index: 1, peer: first })
  await Promise.all([first.done(up), second.done(up)])
}

test.concurrent('a signer whose data has vanished waits for its chain', async ({ expect }) => {
  await using first = await Place.make()
  await using second = await Place.make()
  await startPair(first, second, 2)
  const original = await firstHash(first)
  await first.done(['down', '--yes'])
  await second.done(['down', '--yes'])
  deleteFiles(first, '.')
  const start = first.start(up)
  await expect.poll(async () => (await first.run(['health'])).stdout, patiently).toContain('produces no block until')
  expect(await heightOf(first)).toBe(0n)
  await second.done(up)
  await start.ended
  expect(await firstHash(first)).toBe(original)
})

test.concurrent('a signer without peers whose port is open waits after its ledger is deleted, and giving up is counted', async ({
  expect,
}) => {
  await using place = await Place.make()
  writeMember(place, { count: 1, index: 0, p2pHost: '127.0.0.2' })
  await place.done(up)
  await place.done(['stop', 'node', '--yes', '--accept-quorum-loss'])
  deleteFiles(place, 'ledger')
  const start = place.start(['start', 'node'])
  await expect.poll(async () => (await place.run(['health'])).stdout, patiently).toContain('produces no block until')
  start.signal('SIGINT')
  await start.ended
  expect(await heightOf(place)).toBe(0n)
  const { stdout, stderr } = await place.run(['resync', 'node', '--yes', '--accept-consensus-risk'])
  expect(stderr + stdout).toMatch(/not verified: node-0 has lost \d+ confirmed block/)
  expect(stdout).toContain('runs without some of its former blocks')
  expect((await place.run(['status'])).stdout).toMatch(/has lost \d+ confirmed block/)
})

test.concurrent('a lone signer whose ledger lacks its log starts only with the consent to new data', async ({
  expect,
}) => {
  await using place = await Place.make()
  writeMember(place, { count: 1, index: 0 })
  await place.done(up)
  await place.done(['stop', 'node', '--yes', '--accept-quorum-loss'])
  deleteFiles(place, 'ledger/*.log')
  expect(await outcomeOf(place, ['start', 'node'])).toEqual([
    expect.any(Number),
    expect.stringMatching(/Its chain in \S+ has vanished/),
  ])
  expect(await outcomeOf(place, ['deploy'])).toEqual([1, expect.stringContaining('--accept-new-data')])
  await place.done(['deploy', '--accept-new-data'])
})

async function startDevelopmentChain(place: Place): Promise<void> {
  const { p2p, rpc, metrics } = place.ports
  const consensus = { blockTimeSeconds: 1, initialDifficultyHexDigits: 2, developmentAccounts: 1 }
  const node = { kind: 'chain', replicas: 1, observeBlocks: 1, ports: { p2p, rpc, ws: rpc + 1, metrics }, consensus }
  place.write('windlass.yaml', JSON.stringify({ name: 'member', components: { node } }))
  await place.done(up)
}

test.concurrent.for([
  { deleted: 'ledger', stop: 'down --yes', start: up, says: 'kept, except the deleted ledger of node-0' },
  { deleted: 'ledger/*.log', stop: 'stop node --yes --accept-quorum-loss', start: ['start', 'node'], says: 'stopped' },
  { deleted: '.', stop: 'down --yes', start: up, says: 'kept, except the deleted ledger of node-0' },
])('$stop loses no block of a running node without $deleted', async ({ deleted, stop, start, says }, { expect }) => {
  await using place = await Place.make()
  await startDevelopmentChain(place)
  const head = await place.node(0).getBlock()
  deleteFiles(place, deleted)
  const { stdout, stderr } = await place.done(stop.split(' '))
  expect(stdout).toContain(says)
  const [, steps = ''] = /To bring that back: (.+)/.exec(stderr) ?? expect.fail(stderr)
  for (const [program = '', ...words] of steps.split(' && ').map((step) => step.split(' ')))
    if (program === 'windlass') await place.done(words)
    else execFileSync(program, words)
  await place.done(start)
  expect((await place.node(0).getBlock({ blockNumber: head.number })).hash).toBe(head.hash)
})

test.concurrent('a node that cannot save its deleted ledger is ended only with consent', async ({ expect }) => {
  await using place = await Place.make()
  await startDevelopmentChain(place)
  // Nothing can be created below a broken link.
  const data = join(place.home, 'data')
  renameSync(data, `${data}-old`)
  symlinkSync('unmounted', data)
  rmSync(`${data}-old`, { recursive: true })
  const health = async () => (await place.run(['health'])).stdout
  await expect.poll(health, patiently).toContain('it cannot save its chain')
  unlinkSync(data)
  const refused = await place.run(['restart', 'node', '--accept-quorum-loss'])
  expect(refused.stderr).toMatch(/it has not saved its chain.*Pass --yes/s)
  const [, rescue = ''] = /`windlass (node backup [^`]+)`/.exec(await health()) ?? []
  await place.done(rescue.split(' '))
  await place.done(['down', '--yes'])
  expect(readdirSync(data), 'the last attempt').toContainEqual(expect.stringMatching(/^node-0\.rescued-.*snapshot$/))
})

test.concurrent('a development chain halts when its ledger is deleted, and a deploy counts its blocks', async ({
  expect,
}) => {
  await using place = await Place.make()
  await startDevelopmentChain(place)
  deleteFiles(place, 'ledger')
  const health = async () => (await place.run(['health'])).stdout
  await expect.poll(health, patiently).toMatch(/unhealthy.*its ledger in \S+ has vanished.*has saved its chain/s)
  await place.done(['stop', 'node', '--yes', '--accept-quorum-loss'])
  await place.run(['start', 'node'])
  expect(await health()).toMatch(/windlass node restore .*`windlass deploy` starts it without that/)
  expect(await outcomeOf(place, ['deploy', '--observe', '1'])).toEqual([
    0,
    expect.stringMatching(/not verified: node-0 has lost \d+ confirmed block/),
  ])
})

test.concurrent('a lone node whose data was deleted begins a new chain with the consent', async () => {
  await using place = await Place.make()
  writeMember(place, { count: 1, index: 0 })
  await place.done(up)
  const original = await firstHash(place)
  await place.done(['down', '--yes'])
  deleteFiles(place, '.')
  await place.done([...up, '--accept-new-data'])
  expect(await firstHash(place)).not.toBe(original)
})

test.concurrent('the start after a resync of a stopped node counts the blocks that no peer had', async () => {
  await using first = await Place.make()
  await using second = await Place.make()
  // The second member has the same key, so that it can continue the chain alone.
  writeMember(first, { count: 1, index: 0 })
  await first.done(up)
  await first.done(['stop', 'node', '--yes', '--accept-quorum-loss'])
  writeMember(first, { count: 1, index: 0, peer: second })
  await first.run(['deploy', '--wait=false'])
  await first.done(['resync', 'node', '--yes'])
  writeMember(second, { count: 1, index: 0 })
  await second.done(up)
  const lost = /has lost \d+ confirmed block.*ledger\.replaced-/
  expect((await outcomeOf(first, ['start', 'node', '--observe', '1']))[1]).toMatch(lost)
  const { stdout } = await first.run(['status'], { environment: { WINDLASS_VERBOSE: '0' } })
  expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(lost)
})

test.concurrent('a withdrawn vote is announced, and the first member after a power cut is not rolled back', async () => {
  await using first = await Place.make()
  await using second = await Place.make()
  await startPair(first, second, 2)
  const vote = `signerVotes.${signers[1]?.address}`
  await first.done(['set', 'config', 'node', `${vote}=false`, '--write', 'windlass.yaml', '--observe', '1'])
  expect((await outcomeOf(first, ['rollback', '--dry-run']))[1]).toContain(`${vote}=true`)

  await Promise.all([first.cutPower(), second.cutPower()])
  const [, text] = await outcomeOf(first, up)
  expect(text).toContain('nothing to roll back')
  expect(text).toContain('--accept-stalled-network')
})

test.concurrent('the first member after a power cut returns by the advice, although its file lacks a setting', async ({
  expect,
}) => {
  await using first = await Place.make()
  await using second = await Place.make()
  await startPair(first, second, 2)
  await first.done(['set', 'config', 'node', 'targetGasLimit=40000000', '--observe', '1'])
  await Promise.all([first.cutPower(), second.cutPower()])

  const [, text] = await outcomeOf(first, up)
  const [, command = ''] = /then run: windlass (?:--home \S+ )?(.+)/.exec(text) ?? expect.fail(text)
  await first.done(command.trim().split(' '))
  const height = await heightOf(first)
  await second.done(up)
  await expect.poll(() => heightOf(first), patiently).toBeGreaterThan(height)
})
