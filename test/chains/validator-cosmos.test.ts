import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { CosmosNetwork, minidWith, versions } from '../support/chains/cosmos-network.ts'
import { healthText, outcomeOf } from '../support/chains/other-chains.ts'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

/** Nothing changes while the chain counts its blocks. */
const overBlocks = { timeout: 400_000, interval: 500 }

/** Describes a validator without sentries, and a watcher. */
function writeStack(place: Place, network: CosmosNetwork, { url, ...change }: Record<string, unknown>): void {
  const { sentry, validator } = network.components(place)
  const notify = [{ kind: 'webhook', url: { from: 'literal', value: url, test: true } }]
  const components = {
    validator: { ...validator, needs: [], env: sentry.env, ...change },
    watcher: { kind: 'watcher', notify, afterSeconds: 10, ports: { api: place.ports.rpc } },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
}

test('a validator that misses a share of the blocks is announced, jailed and unjailed', {
  timeout: 900_000,
}, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start({ slashingBlocks: 100 })
  await using place = await Place.make()
  using receiver = await messageReceiver()
  const titles = () => receiver.messages.map(({ title }) => title).join('\n')
  const notingPid = ['sh', '-c', `sh -c 'echo $PPID' >"$0"; exec "$@"`, join(network.homes, 'pid')]
  writeStack(place, network, { url: receiver.url, run: [...notingPid, ...minidWith([])] })
  await place.done(['up', '--detach'])
  expect((await place.done(['status'])).stdout).toMatch(/validator-0 +active +\d+ of \d+ blocks +\d+ \(/)

  const pid = Number(readFileSync(join(network.homes, 'pid'), 'utf8'))
  const pauseAtMostHeights = async () => {
    process.kill(pid, (await network.height()) % 8 < 3 ? 'SIGCONT' : 'SIGSTOP')
    return titles()
  }
  try {
    await expect.poll(pauseAtMostHeights, overBlocks).toContain('is jailed')
  } finally {
    process.kill(pid, 'SIGCONT')
  }
  expect(titles()).toMatch(
    /validator-0 has missed \d+ of the last \d+ blocks\. The chain allows [1-9]\d* more.*is jailed/s,
  )
  await expect.poll(() => healthText(place)).toMatch(/\bunhealthy:.* of validator-0 is jailed, and can be unjailed now/)
  const metrics = await (await fetch(`http://127.0.0.1:${place.ports.rpc}/metrics`)).text()
  expect(metrics).toMatch(/^windlass_key_state\{component="validator",key="\w+",state="jailed"\} 1$/m)

  await place.done(['stop', 'validator'])
  expect(await outcomeOf(place, ['start', 'validator'])).toEqual([
    0,
    expect.stringMatching(/does not vote: .* is jailed/),
  ])

  await network.unjail()
  await expect.poll(() => receiver.incidents().at(-1)?.type, overBlocks).toBe('over')
  await expect.poll(() => healthText(place)).toMatch(/\bhealthy:/)

  const keys = (['others', 'sentry-0', 'tombstoned'] as const).map((name) => network.addressOf(name)).join()
  const verify = ['verify', '--facts', 'cometbft', '--node', `a=${network.reference}`, '--public-keys', keys]
  expect(await outcomeOf(place, verify)).toEqual([
    2,
    expect.stringMatching(/active.*unknown to the chain.*is tombstoned/),
  ])
})

test('a stopped validator is announced before jail, also after a deploy', { timeout: 900_000 }, async (context) => {
  needsProgram(context, 'minid')
  // The chain jails no validator during its first window, however long the start takes.
  await using network = await CosmosNetwork.start({ slashingBlocks: 400 })
  await using place = await Place.make()
  using receiver = await messageReceiver()
  const messages = () => receiver.messages.map(({ title, text }) => `${title} ${text}`).join('\n')
  writeStack(place, network, { url: receiver.url })
  await place.done(['up', '--detach'])
  expect(await outcomeOf(place, ['stop', 'validator'])).toEqual([
    0,
    expect.stringMatching(/The chain allows validator-0 to miss \d+ more blocks, so it can be jailed in \d+/),
  ])
  await place.done(['deploy'])
  await expect.poll(messages, overBlocks).toMatch(/validator-0 has missed .* can be jailed in .* It is stopped/)
  await expect.poll(() => healthText(place)).toMatch(/validator-0 has missed .* can be jailed in/)
})

/** Does what Cosmovisor does: it starts the next version once the node has written the file of an upgrade. */
const supervisor = `"$@" &
until [ -e "$WINDLASS_DATA_DIR/data/upgrade-info.json" ]; do sleep 1; done
kill -9 $!; wait
exec env ${versions.v2.join(' ')} "$@"`

test('an upgrade by another tool is reported without an alarm', async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  using receiver = await messageReceiver()
  const settings = {
    url: receiver.url,
    upgradedBy: 'Cosmovisor',
    run: ['sh', '-c', supervisor, 'sh', ...minidWith([])],
  }
  writeStack(place, network, settings)
  await place.done(['up', '--detach'])
  const height = (await network.height()) + 35
  await network.proposeUpgrade(height)
  await expect.poll(() => network.hasHalted(), overBlocks).toBe(true)
  await network.startOthers(versions.v2)
  await expect
    .poll(() => receiver.messages.at(-1)?.text, overBlocks)
    .toContain('The first vote of validator-0 is in block')
  expect(receiver.messages.map(({ title }) => title)).toContain(
    `Cosmovisor is to upgrade validator at height ${height}.`,
  )
  expect(receiver.messages.filter(({ severity }) => severity !== 'info')).toEqual([])
})

test('a node that keeps crashing after an upgrade by another tool pages', async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start({ votingSeconds: 30 })
  await using place = await Place.make()
  using receiver = await messageReceiver()
  const withoutProgram = supervisor.replace(/exec .*/, 'echo "error: binary not present"; exit 1')
  const run = ['sh', '-c', withoutProgram, 'sh', ...minidWith([])]
  writeStack(place, network, { url: receiver.url, upgradedBy: 'Cosmovisor', run })
  await place.done(['up', '--detach'])
  await network.proposeUpgrade((await network.height()) + 60)
  await expect.poll(() => network.hasHalted(), overBlocks).toBe(true)
  await network.startOthers(versions.v2)
  const pages = () => receiver.messages.filter(({ severity }) => severity === 'critical').map(({ title }) => title)
  await expect.poll(() => pages().join(), overBlocks).toMatch(/validator-0.*code 1/)
})

test('a home moves in only once its old service has ended, and a wrong lastVote is a problem', async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const { sentry, validator } = network.components(place)
  const components = { validator: { ...validator, needs: [], env: sentry.env, lastVote: 'data/wrong.json' } }
  place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
  const [oldHome, newHome] = [join(network.homes, 'validator-0'), join(place.home, 'data/validator-0')]
  cpSync(oldHome, newHome, { recursive: true })
  const listen = [`--p2p.laddr=tcp://127.0.0.1:${sentry.ports.p2p}`, `--rpc.laddr=tcp://127.0.0.1:${sentry.ports.rpc}`]
  const old = spawn('minid', ['start', `--home=${oldHome}`, `--p2p.persistent_peers=${sentry.env.DIAL}`, ...listen], {
    stdio: 'ignore',
  })
  context.onTestFinished(() => void old.kill('SIGKILL'))
  const lastBlock = async () => (await fetch(`${network.reference}/block`)).text()
  await expect.poll(lastBlock).toContain(network.addressOf('validator-0'))
  expect(await outcomeOf(place, ['up', '--detach'])).toEqual([1, expect.stringContaining('has just signed with')])

  old.kill()
  await once(old, 'exit')
  rmSync(newHome, { recursive: true })
  renameSync(oldHome, newHome)
  await place.done(['up', '--detach'])
  await expect.poll(() => healthText(place)).toMatch(/\bdegraded:.*`lastVote` guards nothing/)
  expect(await network.doubleVotes()).toEqual([])
})

test('a duplicate vote is reported, although the chain does not punish it', { timeout: 900_000 }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const { sentry, validator } = network.components(place)
  const components = { validator: { ...validator, needs: [], env: sentry.env, observeBlocks: 1 } }
  place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
  await place.done(['up', '--detach'])
  await using _ = await network.startSpare()
  // The two nodes can only disagree when their key proposes a block.
  await expect
    .poll(() => healthText(place), { timeout: 600_000, interval: 3_000 })
    .toMatch(/\bunhealthy:.*has voted twice at height/)
  await expect.poll(async () => (await place.run(['verify'])).stdout).toContain('has voted twice at height')
})
