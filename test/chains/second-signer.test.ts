import { cpSync, existsSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { homeAt } from '../../packages/local/src/files/home.ts'
import { startSupervisor } from '../../packages/local/src/launch/start-supervisor.ts'
import { killGroup } from '../../packages/local/src/processes/process-identity.ts'
import { readSetStatus } from '../../packages/local/src/state/set-status.ts'
import { isHeldByVoteGuard } from '../../packages/local/src/state/stops.ts'
import { CosmosNetwork } from '../support/chains/cosmos-network.ts'
import { outcomeOf } from '../support/chains/other-chains.ts'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const refusal = [1, expect.stringContaining('has just signed with')]

function copyHome(network: CosmosNetwork, place: Place, name: string, replica = name): void {
  cpSync(join(network.homes, name), join(place.home, 'data', replica), { recursive: true })
}

/** Kills the process of a replica, and waits until its supervisor has started another. */
async function crash(place: Place, component: string, ordinal: number): Promise<void> {
  const read = () => readSetStatus(homeAt(place.home), `processes/${component}`)?.replicas[ordinal]
  const { process: running, run = 0 } = read() ?? {}
  if (running) killGroup(running)
  await expect.poll(read).toMatchObject({ run: run + 1, readiness: { state: 'ready' } })
}

test('a crashing validator is held beside a spare, through down and up', { timeout: 900_000 }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const { sentry, validator } = network.components(place)
  const run = ['sh', '-c', 'test ! -e "$WINDLASS_DATA_DIR/damaged" && exec "$@"', 'start', ...validator.run]
  const components = {
    sentry: { ...sentry, replicas: 1, observeBlocks: 1 },
    validator: { ...validator, run, observeBlocks: 1 },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
  copyHome(network, place, 'validator-0')
  await place.done(['up', '--detach'])
  const home = homeAt(place.home)
  place.write('home/data/validator-0/damaged', '')
  for (const replica of readSetStatus(home, 'processes/validator')?.replicas ?? [])
    if (replica.process) killGroup(replica.process)
  {
    await using _ = await network.startSpare()
    await expect.poll(() => isHeldByVoteGuard(home, 'validator-0'), { timeout: 240_000 }).toBe(true)
    rmSync(join(home.data, 'validator-0/damaged'))
    expect((await place.done(['down', '--yes'])).stdout).toContain('The stop of validator-0 outlasts')
    expect(await outcomeOf(place, ['up', '--detach'])).toEqual([0, expect.stringContaining('validator-0 is stopped')])
    expect(await place.run(['health'])).toMatchObject({ exitCode: 2 })
    expect(await outcomeOf(place, ['start', 'validator'])).toEqual(refusal)
  }
  await place.done(['start', 'validator'])
  expect(await network.doubleVotes()).toEqual([])
})

test('a late witness stops a started node, and stop works for a hold and after down', {
  timeout: 900_000,
}, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  let reachable = Promise.resolve()
  await using proxy = createServer(async (request, response) => {
    await reachable
    const answer = await fetch(network.reference + request.url).catch(() => undefined)
    response.end(await answer?.text())
  })
  proxy.listen(place.ports.metrics, '127.0.0.1')
  const { sentry, validator } = network.components(place)
  // A node with much data takes a while from its start to its first vote.
  const run = [
    'sh',
    '-c',
    'test -e "$WINDLASS_DATA_DIR/loading" && exec tail -f /dev/null; exec "$@"',
    'start',
    ...validator.run,
  ]
  const reference = `http://127.0.0.1:${place.ports.metrics}`
  const components = { validator: { ...validator, run, reference, needs: [], env: sentry.env, observeBlocks: 1 } }
  place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
  copyHome(network, place, 'validator-0')
  await place.done(['up', '--detach'])
  const home = homeAt(place.home)
  const replica = () => readSetStatus(home, 'processes/validator')?.replicas[0]
  {
    const witness = Promise.withResolvers<void>()
    reachable = witness.promise
    place.write('home/data/validator-0/loading', '')
    const running = replica()?.process
    if (running) killGroup(running)
    await expect.poll(replica).toMatchObject({ run: 2 })
    await using _ = await network.startSpare()
    witness.resolve()
    await expect.poll(replica).toMatchObject({ run: 2, process: null })
    expect(await outcomeOf(place, ['health'])).toEqual([2, expect.stringContaining('its key has voted elsewhere')])
    expect((await place.done(['stop', 'validator'])).stdout).toContain('stopped validator-0')
    expect((await place.run(['health'])).stdout).not.toContain('doppelganger')
    expect(await outcomeOf(place, ['start', 'validator'])).toEqual(refusal)
  }
  rmSync(join(home.data, 'validator-0/loading'))
  await place.done(['start', 'validator'])
  await place.done(['down', '--yes'])
  await place.done(['stop', 'validator'])
  expect(await outcomeOf(place, ['up', '--detach'])).toEqual([0, expect.stringContaining('validator-0 is stopped')])
  expect(await network.doubleVotes()).toEqual([])
})

test('a node that has started is held if a spare votes before it does', { timeout: 900_000 }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const { sentry, validator } = network.components(place)
  const loads = 'test -e "$WINDLASS_DATA_DIR/loading" && exec tail -f /dev/null; exec "$@"'
  const run = ['sh', '-c', loads, 'start', ...validator.run]
  const components = { validator: { ...validator, run, needs: [], env: sentry.env, observeBlocks: 1 } }
  place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
  copyHome(network, place, 'validator-0')
  await place.done(['up', '--detach'])
  // Its own votes after a start do not hold it.
  await place.done(['restart', 'validator', '--yes'])

  const replica = () => readSetStatus(homeAt(place.home), 'processes/validator')?.replicas[0]
  const { process: running, run: runs = 0 } = replica() ?? {}
  place.write('home/data/validator-0/loading', '')
  if (running) killGroup(running)
  await expect.poll(replica).toMatchObject({ run: runs + 1 })
  await using _ = await network.startSpare()
  await expect.poll(replica).toMatchObject({ run: runs + 1, process: null })
  expect(await outcomeOf(place, ['health'])).toEqual([2, expect.stringContaining('its key has voted elsewhere')])
  expect(await network.doubleVotes()).toEqual([])
})

test('a change fails if the chain records a duplicate vote meanwhile', { timeout: 900_000 }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const { sentry, validator } = network.components(place)
  // This job keeps the change open until the test removes its file.
  const busy = join(network.homes, 'busy')
  const run = ['sh', '-c', 'touch "$BUSY"; while test -e "$BUSY"; do sleep 1; done']
  const components = {
    validator: { ...validator, needs: [], env: sentry.env, observeBlocks: 1 },
    setup: { kind: 'job', needs: ['validator'], run, env: { BUSY: busy } },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
  const outcome = outcomeOf(place, ['up', '--detach'])
  await expect.poll(() => existsSync(busy)).toBe(true)
  {
    await using _ = await network.startSpare()
    await expect.poll(() => network.doubleVotes(), { timeout: 600_000, interval: 3_000 }).not.toEqual([])
  }
  rmSync(busy)
  expect(await outcome).toEqual([3, expect.stringContaining('has voted twice at height')])
})

test('validators with a Windlass each go down and return together', { timeout: 900_000 }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await network.stopOthers()
  await using large = await Place.make()
  await using small = await Place.make()
  const operators = [
    { place: large, name: 'others', other: small, peer: 'validator-0' },
    { place: small, name: 'validator-0', other: large, peer: 'others' },
  ] as const
  const writeStacks = (hasReference: boolean) => {
    for (const { place, other, peer } of operators) {
      const { sentry, validator } = network.components(place)
      const reference = hasReference ? `http://127.0.0.1:${other.ports.rpc}` : undefined
      const env = { DIAL: network.peerAt(peer, other.ports.p2p) }
      const node = { ...validator, needs: [], ports: sentry.ports, reference, env, observeBlocks: 1 }
      place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components: { node } }))
    }
  }
  const together = (...words: string[]) => Promise.all(operators.map(({ place }) => place.done(words)))
  for (const { place, name } of operators) copyHome(network, place, name, 'node-0')
  writeStacks(false)
  await together('up', '--detach')
  writeStacks(true)
  await together('down', '--yes')
  await together('up', '--detach')

  const lastVote = (place: Place) =>
    Number(JSON.parse(place.read('home/data/node-0/data/priv_validator_state.json')).height)
  await Promise.all(operators.map(({ place }) => place.cutPower()))
  const height = lastVote(large)
  for (const { place } of operators) startSupervisor(homeAt(place.home), { PATH: process.env['PATH'] ?? '' })
  for (const { place } of operators) await expect.poll(() => lastVote(place)).toBeGreaterThan(height + 2)
})

test('no start doubles the votes of a spare', { timeout: 900_000 }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  using receiver = await messageReceiver()
  const messages = () => receiver.messages.map(({ severity, title }) => `${severity}: ${title}`).join('\n')
  const { sentry, validator } = network.components(place)
  const writeStack = (reference: string) => {
    const notify = [{ kind: 'webhook', url: { from: 'literal', value: receiver.url, test: true } }]
    const components = {
      validator: { ...validator, needs: [], env: sentry.env, reference, observeBlocks: 1 },
      watcher: { kind: 'watcher', notify, afterSeconds: 10, ports: { api: place.ports.rpc } },
    }
    place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
  }
  const untilVoting = (isVoting: boolean) => expect.poll(() => network.hasVoteOf('validator-0')).toBe(isVoting)
  copyHome(network, place, 'validator-0')
  const keyFile = 'config/priv_validator_key.json'
  cpSync(join(network.homes, 'sentry-0', keyFile), join(place.home, 'data/validator-0', `${keyFile}.bak`))
  {
    await using _ = await network.startSpare()
    writeStack(`http://127.0.0.1:${place.ports.metrics}`)
    expect(await outcomeOf(place, ['up', '--detach'])).toEqual([1, expect.stringContaining('WINDLASS_KEY_UNCHECKED')])
    writeStack(network.reference)
    expect(await outcomeOf(place, ['up', '--detach'])).toEqual(refusal)
  }
  await untilVoting(false)
  await place.done(['up', '--detach'])

  await place.done(['stop', 'validator'])
  await untilVoting(false)
  {
    await using _ = await network.startSpare()
    expect(await outcomeOf(place, ['start', 'validator'])).toEqual(refusal)
    await expect.poll(messages).toMatch(/warning: .* of validator-0 is active, and votes elsewhere/)
    await expect.poll(async () => (await place.run(['status'])).stdout).toContain('votes elsewhere')
  }
  await untilVoting(false)
  await place.done(['start', 'validator'])

  const home = homeAt(place.home)
  const boot = () => startSupervisor(home, { PATH: process.env['PATH'] ?? '' })
  await place.cutPower()
  await untilVoting(false)
  boot()
  await untilVoting(true)
  await place.cutPower()
  await untilVoting(false)
  await using _ = await network.startSpare()
  boot()
  await expect.poll(messages).toMatch(/critical: .*validator-0 has found a doppelganger/)
  expect(await outcomeOf(place, ['start', 'validator'])).toEqual(refusal)
  expect(await network.doubleVotes()).toEqual([])
})

test('after down, a sentry starts first and is asked about the key', { timeout: 900_000 }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await using place = await Place.make()
  const { sentry, validator } = network.components(place)
  const up = (reference?: string) => {
    const common = { reference, replicas: 1, needs: [], observeBlocks: 1 }
    const components = { sentry: { ...sentry, ...common }, validator: { ...validator, ...common } }
    place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
    return outcomeOf(place, ['up', '--detach'])
  }
  const lastVote = () => place.read('home/data/validator-0/data/priv_validator_state.json')
  copyHome(network, place, 'validator-0')
  expect(await up(network.reference)).toEqual([0, expect.any(String)])
  await place.done(['down', '--yes'])
  const voteAtDown = lastVote()
  {
    await using _ = await network.startSpare()
    for (const reference of [undefined, `http://127.0.0.1:${place.ports.metrics}`]) {
      expect(await up(reference)).toEqual(refusal)
      await place.done(['down', '--yes'])
    }
  }
  expect(lastVote()).toBe(voteAtDown)
  await expect.poll(() => network.hasVoteOf('validator-0')).toBe(false)
  expect(await up()).toEqual([0, expect.not.stringContaining('not verified: Windlass could not check')])
  expect(await network.doubleVotes()).toEqual([])
})

test('a whole network with a sentry returns after down', { timeout: 900_000 }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await network.stopOthers()
  await using place = await Place.make()
  copyHome(network, place, 'others', 'validator-0')
  const { sentry, validator } = network.components(place)
  const common = { reference: undefined, replicas: 1, needs: [], observeBlocks: 1 }
  const components = { sentry: { ...sentry, ...common }, validator: { ...validator, ...common } }
  place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components }))
  await place.done(['up', '--detach'])
  await place.done(['down', '--yes'])
  await place.done(['up', '--detach'])

  // The sentry had no peer, so it could not tell a halt from being cut off.
  expect(await outcomeOf(place, ['verify'])).toEqual([0, expect.stringContaining('stop validator-0')])
  await place.done(['stop', 'validator-0', '--accept-quorum-loss'])
  await place.done(['start', 'validator-0'])
  expect(await outcomeOf(place, ['verify'])).toEqual([0, expect.not.stringContaining('could not check')])
})

test('twenty ordinary stops, crashes and starts meet no refusal', { timeout: 1_200_000 }, async (context) => {
  needsProgram(context, 'minid')
  await using network = await CosmosNetwork.start()
  await network.stopOthers()
  await using place = await Place.make()
  // The chain halts without node-0, and goes on without node-1.
  copyHome(network, place, 'others', 'node-0')
  copyHome(network, place, 'validator-0', 'node-1')
  const { sentry, validator } = network.components(place)
  const env = {
    DIAL: [network.peerAt('others', sentry.ports.p2p), network.peerAt('validator-0', sentry.ports.p2p + 10)].join(),
  }
  const node = {
    ...validator,
    replicas: 2,
    needs: [],
    reference: undefined,
    ports: sentry.ports,
    env,
    observeBlocks: 1,
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'cosmos', components: { node } }))
  await place.done(['up', '--detach'])
  for (const name of ['node', 'node-0', ...Array<string>(18).fill('node-1')]) {
    await crash(place, 'node', name === 'node-0' ? 0 : 1)
    await place.done(['stop', name, '--accept-quorum-loss'])
    expect(await outcomeOf(place, ['start', name])).toEqual([0, expect.not.stringContaining('could not check')])
  }
})
