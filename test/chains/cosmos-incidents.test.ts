import { copyFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { CosmosNetwork, minidWith } from '../support/chains/cosmos-network.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

/** Starts a validator behind one sentry. Returns a function that changes the settings of the sentry, or of both. */
async function startBehindSentry(place: Place, network: CosmosNetwork, first: object = {}) {
  const { sentry, validator } = network.components(place)
  const env = { ...validator.env, DIAL: network.peerAt('sentry-0', place.ports.p2p) }
  const describe = (ofSentry: object, ofValidator: object = {}) => {
    const components = {
      sentry: { ...sentry, replicas: 1, ...ofSentry },
      validator: { ...validator, env, ...ofValidator },
    }
    place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
  }
  describe(first)
  await place.done(['up', '--detach'])
  return describe
}

function lastCommandIn(stdout: string): readonly string[] {
  return /run: windlass --home \S+ (.*)$/.exec(stdout.trim())?.[1]?.split(' ') ?? []
}

test('a patch that leads the only sentry off the chain ends with the resync that repairs it', async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const describe = await startBehindSentry(place, network)

  const patched = { run: minidWith(['MINID_DIVERGE_FROM=1']) }
  describe(patched, patched)
  const { exitCode, stdout, stderr } = await place.run(['deploy'])
  expect(exitCode).toBe(5)
  expect(stderr).toMatch(/rolling back release 2 to release 1: .*sentry-0/)
  expect(stdout).toContain('Nothing is serving now.')
  expect(stdout).toMatch(/validator-0 stands still at height \d+, and is not voting/)
  expect(lastCommandIn(stdout).slice(0, 4)).toEqual(['resync', 'sentry-0', '--from', 'validator-0'])

  await place.done([...lastCommandIn(stdout), '--yes'])
  await expect.poll(() => network.hasVoteOf('validator-0')).toBe(true)
  const status = (await place.run(['status'])).stdout
  expect(status).toMatch(/to finish the rollback: windlass .*rollback/)
  expect(status).not.toMatch(/resync .*--from|is not voting/)
})

test('a patch for a halted network ends with the consent, with which no gate waits for blocks', async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const describe = await startBehindSentry(place, network)
  await network.halt()

  const patched = { run: minidWith(['PATCH=1']) }
  describe(patched, patched)
  const refused = await place.run(['deploy'])
  expect([refused.exitCode, lastCommandIn(refused.stdout)], refused.stdout).toEqual([
    3,
    ['deploy', '--accept-stalled-network'],
  ])

  const { stderr, stdout } = await place.done(lastCommandIn(refused.stdout))
  expect(stderr).not.toMatch(/of \d+ new blocks/)
  expect(stdout).toContain('the network is stalled')
})

test('a program that was replaced in place, and crashes, is not started again by a rollback', async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make({ environment: { PATH: `${network.homes}:${process.env['PATH']}` } })
  const program = join(network.homes, 'chaind')
  // `env` starts the node, and `false` exits at once.
  const install = (name: string) => {
    rmSync(program, { force: true })
    copyFileSync(`/usr/bin/${name}`, program)
  }
  install('env')
  await startBehindSentry(place, network, { run: ['chaind', ...minidWith([])] })

  install('false')
  const { exitCode, stdout, stderr } = await place.run(['deploy'])
  expect(exitCode).toBe(1)
  expect(stderr).not.toContain('rolling back')
  expect(stdout).toMatch(/sentry-0 crashes.*replaced in place.*install the former one/s)

  install('env')
  await place.done(lastCommandIn(stdout))
  await expect.poll(() => network.hasVoteOf('validator-0')).toBe(true)
})
