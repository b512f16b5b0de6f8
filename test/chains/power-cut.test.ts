import { cpSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { homeAt, supervisorLogOf } from '../../packages/local/src/files/home.ts'
import { startSupervisor } from '../../packages/local/src/launch/start-supervisor.ts'
import { readSetStatus } from '../../packages/local/src/state/set-status.ts'
import { isHeldByVoteGuard } from '../../packages/local/src/state/stops.ts'
import { CosmosNetwork, versions } from '../support/chains/cosmos-network.ts'
import { outcomeOf } from '../support/chains/other-chains.ts'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const timeout = 900_000
const patiently = { timeout: 240_000 }

/** Starts a validator behind one sentry. Its reference never answers again. */
async function runValidator(
  network: CosmosNetwork,
  place: Place,
  { source = 'validator-0', needs = ['sentry'], further = {} } = {},
) {
  const { sentry, validator } = network.components(place)
  const common = { reference: `http://127.0.0.1:${place.ports.metrics}`, replicas: 1, observeBlocks: 1 }
  const components = { sentry: { ...sentry, ...common }, validator: { ...validator, ...common, needs }, ...further }
  place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
  cpSync(join(network.homes, source), join(place.home, 'data/validator-0'), { recursive: true })
  await place.done(['up', '--detach', '--accept-double-signing'])
  const home = homeAt(place.home)
  return {
    boot: () => startSupervisor(home, { PATH: process.env['PATH'] ?? '' }),
    replica: () => readSetStatus(home, 'processes/validator')?.replicas[0],
    isHeld: () => isHeldByVoteGuard(home, 'validator-0'),
    log: () => readFileSync(supervisorLogOf(home), 'utf8'),
  }
}

test('neither up nor a boot starts the key beside a spare, and both start it without one', {
  timeout,
}, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const { boot, replica, isHeld } = await runValidator(network, place)
  const untilVoting = (isVoting: boolean) => expect.poll(() => network.hasVoteOf('validator-0')).toBe(isVoting)

  await place.cutPower()
  {
    await using _ = await network.startSpare()
    expect(await outcomeOf(place, ['up', '--detach'])).toEqual([1, expect.stringContaining('which stays stopped')])
    expect([isHeld(), replica()?.run]).toEqual([true, 1])
  }
  await place.done(['start', 'validator'])

  await place.cutPower()
  expect(await outcomeOf(place, ['up', '--detach'])).toEqual([0, expect.not.stringContaining('could not check')])
  await place.cutPower()
  await untilVoting(false)
  boot()
  await untilVoting(true)

  await place.cutPower()
  const { run } = replica() ?? {}
  await using _ = await network.startSpare()
  boot()
  await expect.poll(isHeld, patiently).toBe(true)
  expect([replica()?.run, await network.doubleVotes()]).toEqual([run, []])
})

test('a key without a witness pages, and starts by itself or with consent', { timeout }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  using receiver = await messageReceiver()
  const notify = [{ kind: 'webhook', url: { from: 'literal', value: receiver.url, test: true } }]
  const watcher = { kind: 'watcher', notify, afterSeconds: 10, ports: { api: place.ports.api } }
  const { boot, replica } = await runValidator(network, place, { further: { watcher } })
  const consent = 'restart validator-0 --accept-double-signing'

  await place.cutPower()
  await network.stopOthers()
  expect(await outcomeOf(place, ['up', '--detach'])).toEqual([1, expect.stringContaining(consent)])
  expect(replica()).toMatchObject({ run: 1, readiness: { reason: 'NoWitness' } })
  const pages = () => JSON.stringify(receiver.messages.filter(({ severity }) => severity === 'critical'))
  await expect.poll(pages, patiently).toContain(consent)
  await network.startOthers(versions.v1)
  // The last commit of the restarted network may still have a vote from before the power cut.
  const restartHeight = await network.height()
  await expect.poll(replica, patiently).toMatchObject({ run: 2 })
  await expect.poll(() => network.height(), patiently).toBeGreaterThan(restartHeight + 2)
  await expect.poll(() => network.hasVoteOf('validator-0'), patiently).toBe(true)

  await place.cutPower()
  await network.stopOthers()
  boot()
  await expect.poll(replica, patiently).toMatchObject({ run: 2, readiness: { reason: 'NoWitness' } })
  const restart = place.done(consent.split(' '))
  await expect.poll(replica).toMatchObject({ run: 3 })
  await network.startOthers(versions.v1)
  await restart
})

test('down and up do not forget a power cut', { timeout }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const { replica, log } = await runValidator(network, place)
  const starts = () => log().match(/"event":"started","replica":"validator-0"/g)?.length

  await place.cutPower()
  await network.stopOthers()
  await place.done(['down', '--yes'])
  expect(await outcomeOf(place, ['up', '--detach'])).toEqual([1, expect.stringContaining('validator-0 is kept idle')])
  expect(starts()).toBe(1)
  await network.startOthers(versions.v1)
  await expect.poll(() => replica()?.readiness.state, patiently).toBe('ready')

  // An orderly stop of the cleared key is no power cut.
  await place.done(['down', '--yes'])
  const checks = () => log().match(/checked the key after a power cut/g)?.length
  const earlierChecks = checks()
  await place.done(['up', '--detach'])
  expect([starts(), checks()]).toEqual([3, earlierChecks])
})

test('a halted chain returns if the sentry is in sync with a peer outside the stack', { timeout }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const { boot, replica, log } = await runValidator(network, place)

  await place.cutPower()
  await network.stopOthers()
  // Without its key, the node of the other operators is a full node of a chain that has halted.
  rmSync(join(network.homes, 'others/config/priv_validator_key.json'))
  await network.startOthers(versions.v1)
  boot()
  await expect.poll(replica, patiently).toMatchObject({ run: 2 })
  expect(log()).toContain('sentry-0 and its peers agree that the chain has halted')
})

test('up brings back a whole network with a sentry', { timeout }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await network.stopOthers()
  await using place = await Place.make()
  const { log } = await runValidator(network, place, { source: 'others', needs: [] })
  await place.cutPower()
  expect(await outcomeOf(place, ['up', '--detach'])).toEqual([0, expect.not.stringContaining('could not check')])
  expect(log()).toContain('the stack has a third of the voting power')
})
