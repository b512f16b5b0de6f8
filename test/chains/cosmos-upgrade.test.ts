import { expect, test } from 'vitest'
import { openLocal } from '../../packages/windlass/src/target/open-local.ts'
import { CosmosNetwork, minidWith, versions } from '../support/chains/cosmos-network.ts'
import { healthText, outcomeOf } from '../support/chains/other-chains.ts'
import { replicaProcesses, supervisorProcess } from '../support/harness/home-processes.ts'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const votingSeconds = 30
const patiently = { timeout: 240_000, interval: 1_000 }
const environments = { local: { target: 'local', timeouts: { observeSeconds: 1 } } }

/** Kills every process of a place, and starts its supervisor as a boot does. */
async function reboot(place: Place, signal: AbortSignal): Promise<void> {
  const { directory, home } = place
  await using target = openLocal({ home, directory, environment: process.env })
  await place.cutPower()
  await target.supervise({ signal })
}

test('the watcher upgrades a validator and its sentries, despite a reboot at the halt and a network that resumes late', async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start({ votingSeconds })
  await using place = await Place.make()
  using receiver = await messageReceiver()
  const messages = () => receiver.messages.map(({ title, text }) => `${title} ${text}`).join('\n')
  const { sentry, validator } = network.components(place)
  const notify = [{ kind: 'webhook', url: { from: 'literal', value: receiver.url, test: true } }]
  const describe = (upgrade?: object, afterSeconds = 5) => {
    const watcher = { kind: 'watcher', notify, afterSeconds, ports: { api: place.ports.api } }
    const components = { sentry: { ...sentry, upgrade }, validator: { ...validator, upgrade }, watcher }
    place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components, environments }))
  }
  describe()
  await place.done(['up', '--detach'])

  const height = (await network.height()) + votingSeconds + 35
  await network.proposeUpgrade(height)
  const warning = `sentry and validator: no release is prepared for the upgrade "v2" at height ${height}. It is due at about`
  await expect.poll(messages, patiently).toContain(warning)
  // The chain pauses, so that it does not reach the height during the commands.
  await network.stopOthers()
  expect(await healthText(place)).toContain(warning)

  const upgrade = { height, run: minidWith(versions.v2) }
  describe({ ...upgrade, height: height + 1 })
  expect((await outcomeOf(place, ['deploy', '--at-halt']))[1]).toContain(`plans its upgrade for height ${height}`)
  describe(upgrade)
  expect(await outcomeOf(place, ['deploy', '--at-halt'])).toEqual([
    0,
    expect.stringContaining('not verified: the start script'),
  ])
  const briefStatus = await place.done(['status'], { environment: { WINDLASS_VERBOSE: '0' } })
  expect(briefStatus.stdout).not.toContain('Not deployed: windlass.yaml')
  describe()
  expect((await outcomeOf(place, ['deploy']))[1]).toContain('or pass --cancel-upgrade')
  describe(upgrade, 6)
  expect((await outcomeOf(place, ['deploy']))[1]).toMatch(/release 2 runs.*the watcher performs it/)

  const signalWatcher = (signal: NodeJS.Signals) =>
    process.kill(Number(replicaProcesses(place.home)['watcher-0']), signal)
  const logOfValidator = async () => (await place.done(['logs', 'validator', '--tail', '1000'])).stdout
  // The upgrade must not begin before the reboot, and a running supervisor would replace the frozen watcher.
  process.kill(Number(supervisorProcess(place.home)), 'SIGSTOP')
  signalWatcher('SIGSTOP')
  await network.startOthers(versions.v1)
  await expect.poll(logOfValidator, patiently).toContain(`NEEDED at height: ${height}`)
  await reboot(place, context.signal)

  // The validator has the new program while the rest of the network still stands.
  await expect.poll(logOfValidator, patiently).toContain('applying upgrade')
  for (const words of [['deploy'], ['down', '--yes'], ['stop', 'validator']])
    expect(await outcomeOf(place, words)).toEqual([4, expect.stringContaining('`windlass deploy --cancel-upgrade`')])
  signalWatcher('SIGKILL')
  await network.startOthers(versions.v2)
  await expect.poll(messages, patiently).toMatch(/The upgrade at height \d+ (is done|has failed)/)
  expect(messages()).toMatch(/is done\. The first vote of validator-0 is in block \d+/)
  expect(await network.doubleVotes()).toEqual([])
  expect((await outcomeOf(place, ['deploy']))[1]).toContain('nothing to do')
})
