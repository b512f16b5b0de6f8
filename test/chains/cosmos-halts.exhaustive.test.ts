import { expect, test } from 'vitest'
import { CosmosNetwork, minidWith, versions } from '../support/chains/cosmos-network.ts'
import { healthText, outcomeOf } from '../support/chains/other-chains.ts'
import { replicaProcesses } from '../support/harness/home-processes.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const patiently = { timeout: 300_000, interval: 3_000 }
const long = { timeout: 1_200_000 }
/** On a busy machine, the vote needs this long to reach a block. */
const votingSeconds = 30
const ending = (exitCode: number, words: string) => [exitCode, expect.stringContaining(words)]

function writeStack(place: Place, network: CosmosNetwork, upgrade?: object): void {
  const { sentry, validator } = network.components(place)
  const watcher = { kind: 'watcher', afterSeconds: 10, ports: { api: place.ports.api } }
  const components = { sentry: { ...sentry, upgrade }, validator: { ...validator, upgrade }, watcher }
  place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
}

/** Passes a proposal, and returns its height. */
async function planUpgrade(network: CosmosNetwork): Promise<number> {
  const height = (await network.height()) + votingSeconds + 20
  await network.proposeUpgrade(height)
  return height
}

/** Takes the other operators through the upgrade, and some blocks beyond it. */
async function passHalt(network: CosmosNetwork, height: number): Promise<void> {
  await expect.poll(() => network.hasHalted(), patiently).toBe(true)
  await network.startOthers(versions.v2)
  await expect.poll(() => network.height(), patiently).toBeGreaterThan(height + 5)
}

test(
  'a missed upgrade is made up for, despite a stopped sentry, a wrong binary and a slow migration',
  long,
  async (context) => {
    needsProgram(context, 'minid')
    await using network = await CosmosNetwork.start({ votingSeconds })
    await using place = await Place.make()
    writeStack(place, network)
    await place.done(['up', '--detach'])
    await place.done(['resync', 'sentry-0', '--from', 'sentry-1', '--yes', '--accept-quorum-loss'])
    await place.done(['stop', 'sentry-1', '--accept-quorum-loss'])
    const height = await planUpgrade(network)
    await passHalt(network, height)

    writeStack(place, network, { height, run: minidWith(['MINID_HANDLERS=v3']) })
    expect(await outcomeOf(place, ['deploy'])).toEqual(ending(1, 'release 2 failed'))
    expect((await outcomeOf(place, ['diagnose']))[1]).not.toContain('windlass rollback')
    writeStack(place, network, { height, run: minidWith([...versions.v2, 'MINID_MIGRATION_SECONDS=30']) })
    expect((await outcomeOf(place, ['deploy', '--at-halt']))[1]).toContain('Deploy without --at-halt')
    expect(await outcomeOf(place, ['deploy'])).toEqual(ending(0, 'may be migrating its data'))

    expect(await outcomeOf(place, ['start', 'sentry-1'])).toEqual(ending(1, 'was stopped during the upgrade'))
    const tooOld = ending(1, 'is from before the upgrade')
    expect(await outcomeOf(place, ['resync', 'sentry-0', '--undo', '--yes'])).toEqual(tooOld)
    expect(await outcomeOf(place, ['resync', 'sentry-0', '--from', 'sentry-1', '--yes'])).toEqual(tooOld)
    await place.done(['resync', 'sentry-1', '--from', 'sentry-0', '--yes', '--accept-quorum-loss'])
    expect(await outcomeOf(place, ['resync', 'sentry-1', '--undo', '--yes'])).toEqual(tooOld)
    await place.done(['start', 'sentry-1'])
    expect(await network.doubleVotes()).toEqual([])
  },
)

test(
  'nodes join by a first sync, and are upgraded although they were killed before the halt and down during it',
  long,
  async (context) => {
    needsProgram(context, 'minid')
    await using network = await CosmosNetwork.start({ votingSeconds })
    await using place = await Place.make()
    await expect.poll(() => network.height(), patiently).toBeGreaterThan(64)
    writeStack(place, network)
    await place.done(['up', '--detach'])
    const height = await planUpgrade(network)
    // The chain pauses, so that it does not reach the height during the commands.
    await network.stopOthers()
    writeStack(place, network, { height, run: minidWith(versions.v2) })
    await place.done(['deploy', '--at-halt'])
    await place.done(['stop', 'sentry-1', '--accept-quorum-loss'])
    expect(await healthText(place)).toContain('sentry-1 will miss it while stopped')
    await place.done(['stop', 'watcher'])
    expect(await healthText(place)).toContain('nobody will perform it while watcher is stopped')
    process.kill(Number(replicaProcesses(place.home)['validator-0']), 'SIGKILL')
    await place.done(['down', '--yes'])

    await network.startOthers(versions.v1)
    await passHalt(network, height)
    expect((await outcomeOf(place, ['up', '--detach']))[1]).toMatch(/watcher performs it/)
    const lastVote = () => Number(JSON.parse(place.read('home/data/validator-0/data/priv_validator_state.json')).height)
    await expect.poll(lastVote, patiently).toBeGreaterThan(height)
    await expect.poll(() => healthText(place), patiently).toMatch(/\bhealthy: release/)
    expect(await network.doubleVotes()).toEqual([])
  },
)

test('the watcher pages if the network resumes while the validator still migrates its data', long, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start({ votingSeconds })
  await using place = await Place.make()
  writeStack(place, network)
  await place.done(['up', '--detach'])
  const height = await planUpgrade(network)
  await network.stopOthers()
  const run = minidWith([...versions.v2, 'MINID_MIGRATION_SECONDS=90'])
  writeStack(place, network, { height, run, resumeSeconds: 20 })
  await place.done(['deploy', '--at-halt'])
  await network.startOthers(versions.v1)
  await passHalt(network, height)

  const events = async () => (await place.done(['events'])).stdout
  await expect.poll(events, patiently).toMatch(/validator-0 has missed \d+ blocks in a row while its network advances/)
  expect(await healthText(place)).toContain('under way')
  await expect.poll(() => healthText(place), patiently).toMatch(/\bhealthy: release/)
})
