import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { serveArchive } from '../../packages/data/testing/archive-server.ts'
import { CosmosNetwork, minidWith } from '../support/chains/cosmos-network.ts'
import { outcomeOf } from '../support/chains/other-chains.ts'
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
