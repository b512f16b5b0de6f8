import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { beaconOwnFiles } from '@windlass/stack/own-files'
import { expect, test } from 'vitest'
import { serveArchive } from '../../packages/data/testing/archive-server.ts'
import { CosmosNetwork, minidWith } from '../support/chains/cosmos-network.ts'
import { outcomeOf } from '../support/chains/other-chains.ts'
import { backupIn, writeWatchedStack } from '../support/harness/backed-up-place.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const voteFile = 'home/data/validator-0/data/priv_validator_state.json'

test('a validator that a patch has led off the chain is repaired from a sentry, and never loses its last vote', async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const { sentry, validator } = network.components(place)
  const describe = (change: object) => {
    const components = { sentry, validator: { ...validator, ...change } }
    place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
  }
  const keys = () =>
    ['priv_validator_key', 'node_key'].map((name) => place.read(`home/data/validator-0/config/${name}.json`))
  const lastVote = () => Number(JSON.parse(place.read(voteFile)).height)
  const resync = (...words: string[]) => outcomeOf(place, ['resync', 'validator', '--yes', ...words])
  describe({})
  await place.done(['up', '--detach'])
  const ownKeys = keys()

  describe({ run: minidWith(['MINID_DIVERGE_FROM=1']) })
  await place.done(['deploy', '--wait=false'])
  await expect.poll(async () => (await place.run(['logs', 'validator'])).stdout).toContain('wrong Block.Header.AppHash')
  // The old program does not bring back the state from before the patch.
  describe({})
  await place.done(['deploy', '--wait=false'])
  const height = await network.height()
  expect(await resync('--from', 'sentry-1')).toEqual([0, expect.stringMatching(/has passed its gates.*never start/s)])
  await expect.poll(lastVote).toBeGreaterThan(height)
  expect(keys()).toEqual(ownKeys)

  // The node cannot open this database.
  place.write('application.db', 'no database')
  mkdirSync(join(place.directory, 'state.db'))
  using archive = await serveArchive(
    execFileSync('tar', ['-cz', 'application.db', 'state.db'], { cwd: place.directory }),
  )
  const from = ['--from', `${archive.url}?token=not-for-history`, '--into', 'data', '--sha256']
  const directories = readdirSync(join(place.home, 'data'))
  expect(await resync(...from, '0'.repeat(64))).toEqual([1, expect.stringContaining('has the SHA-256 digest')])
  expect(readdirSync(join(place.home, 'data'))).toEqual(directories)
  const [, question] = await resync(...from, archive.sha256)
  const drops = /`windlass resync validator-0 (--drop-dir .*?)`/.exec(String(question))?.[1]?.split(' ') ?? []
  expect(drops).toContain('data/blockstore.db')
  expect(await resync(...drops)).toEqual([1, expect.stringContaining('has its old data again')])
  await expect.poll(lastVote).toBeGreaterThan(await network.height())
  expect((await place.done(['history', '--action', '3', '--json'])).stdout).not.toContain('not-for-history')

  await place.done(['stop', 'validator'])
  const vote = place.read(voteFile)
  rmSync(join(place.directory, voteFile))
  expect(await resync('--from', 'sentry-0')).toEqual([1, expect.stringContaining('ROLLOUT_VOTE_MISSING')])
  place.write(voteFile, vote)
  await place.done(['start', 'validator'])
  expect([keys(), await network.doubleVotes()]).toEqual([ownKeys, []])
})

test('a validator without a backup keeps its keys, last vote and slashing history when its whole chain is restored', async (context) => {
  needsProgram(context, 'minid')
  needsProgram(context, 'restic')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const { validator } = network.components(place)
  cpSync(join(network.homes, 'sentry-0'), join(network.homes, 'node-0'), { recursive: true })
  cpSync(join(network.homes, 'validator-0'), join(network.homes, 'node-1'), { recursive: true })
  const env = { ...validator.env, DIAL: network.peer }
  // No client of Ethereum runs here, so only the names of its files are real.
  const node = { ...validator, needs: [], env, ownFiles: beaconOwnFiles, backup: backupIn(place, { stop: true }) }
  const history = ['validators/slashing_protection.sqlite', 'validator/slashprotection/key.yml']
  const pathOf = (file: string) => `home/data/node-1/${file}`
  const vote = pathOf('data/priv_validator_state.json')
  const own = () =>
    ['config/priv_validator_key.json', 'config/node_key.json', ...history].map((file) => place.read(pathOf(file)))
  const lastVote = () => Number(JSON.parse(place.read(vote)).height)
  writeWatchedStack(place, { node })
  await place.done(['up', '--detach'])
  await place.done(['backup'])
  writeWatchedStack(place, { node: { ...node, replicas: 2 } })
  await place.done(['deploy', '--no-backup'])
  await expect.poll(lastVote).toBeGreaterThan(await network.height())
  for (const file of [...history, 'data/later']) place.write(pathOf(file), file)

  // While the node is stopped, its vote cannot move on.
  await place.done(['stop', 'node-1', '--yes', '--accept-quorum-loss'])
  const before = [own(), place.read(vote)]
  expect((await outcomeOf(place, ['restore', 'node', '--yes']))[1]).toContain('for lack of a backup: node-1')
  expect([own(), place.read(vote)]).toEqual(before)
  expect(existsSync(join(place.directory, pathOf('data/later')))).toBe(false)
  await place.done(['start', 'node-1'])
  await expect.poll(lastVote).toBeGreaterThan(await network.height())

  const newerVote = lastVote()
  await place.done(['stop', 'node-1', '--yes', '--accept-quorum-loss'])
  await place.done(['restore', 'node', '--undo'])
  expect([own(), place.read(pathOf('data/later'))]).toEqual([before[0], 'data/later'])
  expect(lastVote()).toBeGreaterThanOrEqual(newerVote)
  expect(await network.doubleVotes()).toEqual([])
})

test('a validator is never cut off while its two sentries are backed up', async (context) => {
  needsProgram(context, 'minid')
  needsProgram(context, 'restic')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const { sentry, validator } = network.components(place)
  place.write('password', 'for the copies')
  const watcher = { kind: 'watcher', ports: { api: place.ports.api } }
  const backup = {
    method: 'copy',
    copies: { to: join(place.directory, 'copies'), password: { from: 'file', path: 'password' } },
  }
  const describe = (components: object) =>
    place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components: { ...components, watcher } }))
  const DIAL = `${network.peer},${network.peerAt('validator-0', validator.ports.p2p)}`
  describe({ sentry: { ...sentry, backup, env: { ...sentry.env, DIAL } }, validator })
  await place.done(['up', '--detach'])
  const peers = async () => {
    const response = await fetch(`http://127.0.0.1:${validator.ports.rpc}/net_info`)
    return Number(Object(await response.json()).result.n_peers)
  }
  await expect.poll(peers).toBe(2)

  // Votes would be a flaky measure, because a busy machine loses some anyway.
  const counts: Promise<number>[] = []
  const sampling = setInterval(() => counts.push(peers()), 100)
  await place.done(['backup', 'sentry']).finally(() => clearInterval(sampling))
  expect(Math.min(...(await Promise.all(counts)))).toBe(1)

  await place.done(['down', '--yes'])
  const firstSentry = network.peerAt('sentry-0', sentry.ports.p2p)
  describe({ sentry: { ...sentry, backup }, validator: { ...validator, env: { ...validator.env, DIAL: firstSentry } } })
  await place.done(['up', '--detach'])
  const refusal = 'sentry-0 is not stopped for its backup, because it may be the only peer of validator-0'
  expect(await outcomeOf(place, ['backup', 'sentry'])).toEqual([1, expect.stringContaining(refusal)])
})
