import { afterEach, describe, expect, test, vi } from 'vitest'
import { extendTarget } from '../../../testing/extend-target.ts'
import { blockMs, SimulatedCosmos, witnessFaults } from '../../../testing/simulated-cosmos.ts'
import { verifyRelease } from '../../intent/release/verify-release.ts'
import { signsElsewhere } from './signs-elsewhere.ts'

const unchecked = /^not-verified.*could not check/

/** Each occasion leaves the key idle, and returns the command that starts it. */
const occasions = {
  'a new key': async (chain: SimulatedCosmos) => () => chain.up(),
  async 'a new key beside a backup key'(chain: SimulatedCosmos) {
    chain.files = [{ id: 'BACKUP', isConfigured: false }, ...chain.files]
    return () => chain.up()
  },
  async 'a stopped key'(chain: SimulatedCosmos) {
    await chain.up()
    await chain.run('stop')
    return () => chain.run('start')
  },
  async 'a key that is swapped in before a restart'(chain: SimulatedCosmos) {
    const { files } = chain
    chain.files = [{ id: 'DUMMY', isConfigured: true }]
    await chain.up()
    chain.files = [{ id: 'DUMMY', isConfigured: false }, ...files]
    return () => chain.run('restart')
  },
  async 'a key after down'(chain: SimulatedCosmos) {
    await chain.up()
    await chain.down()
    return () => chain.up()
  },
  async 'a stopped key after down'(chain: SimulatedCosmos) {
    await chain.up()
    await chain.run('stop')
    await chain.down()
    return () => chain.up({}, 'start-stopped')
  },
}

afterEach(() => vi.restoreAllMocks())

describe.each(Object.entries(occasions))('%s', (occasion, prepare) => {
  async function besideSpare() {
    const chain = new SimulatedCosmos()
    const start = await prepare(chain)
    chain.setSpare(true)
    await chain.simulation.pause()
    return { chain, start }
  }

  test('signs twice only if the rule is switched off', async () => {
    const { chain, start } = await besideSpare()
    expect([await start(), chain.hasSignedTwice]).toEqual(['WINDLASS_KEY_SIGNS', false])
    vi.spyOn(signsElsewhere, 'riskOf').mockReturnValue(undefined)
    await start()
    expect(chain.hasSignedTwice).toBe(true)
  })

  test.each(witnessFaults)('does not pass for idle if a witness %s', async (fault) => {
    const { chain, start } = await besideSpare()
    chain.faults['first'] = fault
    expect(await start()).toBe('WINDLASS_KEY_SIGNS')
    chain.faults['second'] = fault
    expect(await start()).toMatch(occasion === 'a key after down' ? unchecked : 'WINDLASS_KEY_UNCHECKED')
  })

  test('is found in the last commits of a halted chain', async () => {
    const { chain, start } = await besideSpare()
    chain.halt()
    expect(await start()).toBe('WINDLASS_KEY_SIGNS')
    await chain.simulation.pause()
    expect(await start()).toBe('WINDLASS_KEY_SIGNS')
  })

  test('starts within three blocks after the spare has stopped', async () => {
    const { chain, start } = await besideSpare()
    chain.setSpare(false)
    const typedAtMs = chain.simulation.clock.nowMs()
    expect(await start()).toBe('verified')
    expect(Math.floor(chain.startedAtMs / blockMs) - Math.floor(typedAtMs / blockMs)).toBeLessThanOrEqual(3)
  })
})

test.each(['a stopped key', 'a key after down'] as const)(
  'the own votes of %s do not count on a halted chain',
  async (occasion) => {
    const chain = new SimulatedCosmos()
    const start = await occasions[occasion](chain)
    chain.halt()
    expect(await start()).toBe('verified')
  },
)

test('a restart with unchanged keys, a remote signer and a new chain need no witness', async () => {
  const [running, remote, unborn] = [new SimulatedCosmos(), new SimulatedCosmos(), new SimulatedCosmos()]
  await running.up()
  running.files = [...running.files, { id: 'BACKUP', isConfigured: false }]
  unborn.files = [{ id: 'KEY', isConfigured: true, genesisAtMs: Number.MAX_SAFE_INTEGER }]
  for (const { faults } of [running, remote, unborn]) Object.assign(faults, { first: 'refuses', second: 'refuses' })
  for (const outcome of [await running.run('restart'), await remote.up({ remoteSigner: true }), await unborn.up()])
    expect(outcome).toMatch(/verified(?!.*could not check)/)
})

test.each<[string, (simulation: SimulatedCosmos['simulation']) => unknown]>([
  ['the volume', ({ target }) => Object.assign(target, { inspectData: async () => 'unknown' })],
  ['the list of pods', ({ target }) => extendTarget(target, { otherPods: { runningPods: async () => 'unknown' } })],
  ['the record of signers', ({ world }) => world.records.set('signers', 'damaged')],
])('a start is not verified if %s cannot be read', async (_, fail) => {
  const chain = new SimulatedCosmos()
  const start = await occasions['a key after down'](chain)
  fail(chain.simulation)
  expect(await start()).toMatch(unchecked)
})

test('without its files, a new key is not verified, and a stopped one is known from its node', async () => {
  const chain = new SimulatedCosmos()
  chain.files = []
  expect(await chain.up()).toMatch(unchecked)
  await chain.run('stop')
  chain.setSpare(true)
  expect(await chain.run('start')).toBe('WINDLASS_KEY_SIGNS')
})

test('votes above the last vote of a node are foreign, even if they precede the record of its stop', async () => {
  const chain = new SimulatedCosmos()
  const start = await occasions['a stopped key'](chain)
  chain.halt()
  chain.files = [{ id: 'KEY', isConfigured: true, lastVoteHeight: 100 }]
  expect(await start()).toBe('WINDLASS_KEY_SIGNS')
})

const silent = { first: 'refuses', second: 'refuses' }
const answering = { first: undefined, second: undefined }

describe.each([
  ['silent references', ['first', 'second']],
  ['no reference', undefined],
])('after down, with a sentry and %s', (_, references) => {
  async function downWithSentry(syncMs: number) {
    const chain = Object.assign(new SimulatedCosmos(), { references, sentrySyncMs: 1 })
    await occasions['a key after down'](chain)
    Object.assign(chain.faults, silent)
    chain.sentrySyncMs = syncMs
    return chain
  }

  test('a spare is found once the sentry has caught up', async () => {
    const chain = await downWithSentry(90_000)
    chain.setSpare(true)
    await chain.simulation.pause()
    expect([await chain.up(), chain.hasSignedTwice]).toEqual(['failed', false])
    expect((await chain.simulation.releases()).at(-1)?.failure?.code).toBe('WINDLASS_KEY_SIGNS')
  })

  test('an idle key passes', async () => {
    const chain = await downWithSentry(5_000)
    expect(await chain.up()).toMatch(/verified(?!.*could not check)/)
  })

  test('a chain that needs the key is not refused, and its syncing sentry proves nothing', async () => {
    const chain = await downWithSentry(1)
    chain.halt()
    const typedAtMs = chain.simulation.clock.nowMs()
    expect(await chain.up()).toMatch(unchecked)
    expect(chain.startedAtMs - typedAtMs).toBeLessThan(15_000)
  })
})

describe.each([
  ['silent references', ['first', 'second']],
  ['no reference', undefined],
])('after a stop, with a sentry and %s', (_, references) => {
  async function stoppedBesideSentry() {
    const chain = Object.assign(new SimulatedCosmos(), { references, sentrySyncMs: 1 })
    await occasions['a stopped key'](chain)
    Object.assign(chain.faults, silent)
    return chain
  }

  test.each<[string, (chain: SimulatedCosmos) => unknown]>([
    ['stands still', (chain) => chain.freeze('sentry')],
    ['is far behind', (chain) => Object.assign(chain, { sentrySyncMs: 1e9 })],
  ])('the start is refused if the sentry %s', async (_, fail) => {
    const chain = await stoppedBesideSentry()
    fail(chain)
    chain.setSpare(true)
    await chain.simulation.pause()
    expect([await chain.run('start'), chain.hasSignedTwice]).toEqual(['WINDLASS_KEY_UNCHECKED', false])
  })

  test('an idle key passes', async () => {
    const chain = await stoppedBesideSentry()
    expect(await chain.run('start')).toMatch(/verified(?!.*could not check)/)
  })

  test('a key with a third of the power starts, because its sentry cannot catch up without it', async () => {
    const chain = await stoppedBesideSentry()
    chain.othersPower = 20
    chain.halt()
    expect(await chain.run('start')).toMatch(unchecked)
  })
})

test('references that hang are waited for only once', async () => {
  const chain = new SimulatedCosmos()
  const start = await occasions['a key after down'](chain)
  Object.assign(chain.faults, { first: 'hangs', second: 'hangs' })
  const typedAtMs = chain.simulation.clock.nowMs()
  await start()
  expect(chain.startedAtMs - typedAtMs).toBeLessThan(4 * blockMs)
})

/** Returns the commands that `verify` advises for unchecked keys. */
async function adviceOfVerify({ changeContext }: SimulatedCosmos): Promise<readonly string[]> {
  const { verdict } = await verifyRelease(changeContext)
  return verdict.unverified.filter(({ kind }) => kind === 'unchecked-key').map(({ command }) => command)
}

test('`verify` advises a stop only once a witness answers, and passes the key only after a checked start', async () => {
  const chain = new SimulatedCosmos()
  const start = await occasions['a key after down'](chain)
  Object.assign(chain.faults, silent)
  await start()
  expect(await adviceOfVerify(chain)).toEqual(['windlass verify --checked a'])
  Object.assign(chain.faults, answering)
  expect(await adviceOfVerify(chain)).toEqual(['windlass stop a'])
  await chain.run('restart')
  await chain.run('stop')
  await chain.run('start', 'double-signing')
  expect(await adviceOfVerify(chain)).toEqual(['windlass stop a'])
  await chain.run('stop')
  await chain.run('start')
  expect([await chain.up(), await adviceOfVerify(chain)]).toEqual([expect.not.stringMatching(unchecked), []])
})

test('`verify` does not pass a key whose check was incomplete', async () => {
  const chain = new SimulatedCosmos()
  chain.files = []
  await chain.up()
  expect(await adviceOfVerify(chain)).toHaveLength(1)
})

test('a key that was stopped before down starts only with consent, and once its sentry has answered', async () => {
  const chain = new SimulatedCosmos()
  Object.assign(chain, { references: undefined, sentrySyncMs: 5_000 })
  const start = await occasions['a stopped key after down'](chain)
  expect(await chain.up()).toMatch(/a-0 is stopped/)
  await chain.down()
  expect(await start()).not.toMatch(/WINDLASS|could not check/)

  await chain.run('stop')
  await chain.down()
  chain.freeze('sentry')
  chain.setSpare(true)
  await start()
  await chain.up()
  expect(chain.hasSignedTwice).toBe(false)
})
