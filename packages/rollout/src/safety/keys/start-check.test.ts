import { withCondition } from '@windlass/target/observation'
import { describe, expect, test } from 'vitest'
import { blockMs, requestsWithValidators, SimulatedCosmos } from '../../../testing/simulated-cosmos.ts'
import { healthOf } from '../../findings/health.ts'
import { settleVotes } from '../../gates/own-votes.ts'
import { stopRemoved } from '../../intent/stop-removed.ts'
import { writeRelease } from '../../records/history.ts'
import { readStopRecord } from '../../store/stop-record.ts'
import { checkStart } from './start-check.ts'

const checked = /verified(?!.*could not check)/

async function running(settings: Partial<SimulatedCosmos> = {}): Promise<SimulatedCosmos> {
  const chain = Object.assign(new SimulatedCosmos(), settings)
  await chain.up()
  return chain
}

function passBlocks({ changeContext: { clock, signal } }: SimulatedCosmos, count: number): Promise<void> {
  return clock.sleep({ ms: count * blockMs, signal })
}

describe.each([true, false])('after a crash, with a readable vote file: %s', (hasVoteFile) => {
  async function crashed({ hasSpare }: { readonly hasSpare: boolean }) {
    const chain = await running({ hasVoteFile })
    chain.crash()
    const start = { replica: 'a-0', endedAtMs: chain.simulation.clock.nowMs() }
    chain.setSpare(hasSpare)
    await passBlocks(chain, 5)
    return { chain, start, guard: async () => (await checkStart(chain.changeContext, start).next()).value?.state }
  }

  test('the guard, commands and health all find a spare', async () => {
    const { chain, guard } = await crashed({ hasSpare: true })
    expect(await guard()).toBe('yes')
    expect([await chain.run('restart'), await chain.up()]).toEqual(['WINDLASS_KEY_SIGNS', 'WINDLASS_KEY_SIGNS'])
    expect(JSON.stringify(await healthOf(chain.changeContext))).toContain('the key of a-0 votes elsewhere')
    expect(chain.hasSignedTwice).toBe(false)
  })

  test('its own votes do not hold the node', async () => {
    const { chain, guard } = await crashed({ hasSpare: false })
    expect(await guard()).toBe('no')
    expect(await chain.run('restart')).toMatch(checked)
  })

  test('settled votes never hold it again, but later ones do', async () => {
    const { chain, guard } = await crashed({ hasSpare: true })
    await settleVotes(chain.changeContext, ['a-0'], chain.simulation.clock.nowMs())
    expect(await guard()).toBe('no')
    await passBlocks(chain, 5)
    expect(await guard()).toBe('yes')
  })

  test('the votes that it casts after its start do not count for a late witness', async () => {
    const { chain, start } = await crashed({ hasSpare: false })
    Object.assign(chain.faults, { first: 'refuses', second: 'refuses' })
    const answers = checkStart(chain.changeContext, start)
    expect((await answers.next()).value).toEqual({ state: 'unknown' })
    await chain.run('restart')
    await passBlocks(chain, 5)
    delete chain.faults['first']
    expect((await answers.next()).value).toMatchObject({ state: 'no' })
  })

  test('witnesses that hang delay the guard by at most 3 s of simulated time', async () => {
    const { chain, guard } = await crashed({ hasSpare: false })
    Object.assign(chain.faults, { first: 'hangs', second: 'hangs' })
    const askedAtMs = chain.simulation.clock.nowMs()
    expect(await guard()).toBe('unknown')
    expect(chain.simulation.clock.nowMs() - askedAtMs).toBeLessThanOrEqual(3_000)
    expect(await chain.run('restart')).toMatch(/not-verified.*could not check/)
  })
})

test.each([
  ['hangs', 'unknown'],
  ['stands still', 'no'],
])('a slow witness reports a spare after the start, while the other %s', async (other, firstState) => {
  const chain = await running({ hasVoteFile: true })
  chain.crash()
  const start = { replica: 'a-0', endedAtMs: chain.simulation.clock.nowMs() }
  if (other === 'hangs') chain.faults['second'] = 'hangs'
  else chain.freeze('second')
  chain.delaysMs['first'] = 4_000
  chain.setSpare(true)
  await passBlocks(chain, 5)
  const answers = await Array.fromAsync(checkStart(chain.changeContext, start))
  expect(answers.map(({ state }) => state)).toEqual([firstState, 'yes'])
})

test.each<[string, (chain: SimulatedCosmos) => unknown, string[]]>([
  ['a spare votes', (chain) => chain.setSpare(true), ['no', 'yes']],
  ['the node votes', (chain) => chain.run('restart'), ['no']],
  ['the witnesses fail', ({ faults }) => Object.assign(faults, { first: 'refuses', second: 'hangs' }), ['no']],
])('the guard keeps asking after a clear answer, and then %s', async (_, happen, states) => {
  const chain = await running({ hasVoteFile: true })
  chain.crash()
  const start = { replica: 'a-0', endedAtMs: chain.simulation.clock.nowMs() }
  const answers = Array.fromAsync(checkStart(chain.changeContext, start))
  await passBlocks(chain, 3)
  await happen(chain)
  expect((await answers).map(({ state }) => state)).toEqual(states)
})

test('a sentry with a recent head proves nothing unless it adds a block', async () => {
  const chain = await running({ references: undefined, sentrySyncMs: 1 })
  await chain.run('stop')
  chain.freeze('sentry')
  chain.setSpare(true)
  expect([await chain.run('start'), chain.hasSignedTwice]).toEqual(['WINDLASS_KEY_UNCHECKED', false])
})

test('references that stand at different heights confirm no halt', async () => {
  const chain = await running()
  await chain.run('stop')
  chain.freeze('first')
  await passBlocks(chain, 4)
  chain.freeze('second')
  expect(await chain.run('start')).toBe('WINDLASS_KEY_UNCHECKED')
})

test('after down, frozen references do not replace the wait for the sentry', async () => {
  const chain = await running({ sentrySyncMs: 5_000 })
  await chain.down()
  for (const reference of ['first', 'second']) chain.freeze(reference)
  chain.setSpare(true)
  expect([await chain.up(), chain.hasSignedTwice]).toEqual(['failed', false])
})

test('a duplicate vote fails the change that has started the key, but not its stop', async () => {
  const chain = await running()
  chain.hasEvidence = true
  expect(await chain.run('restart')).toBe('failed')
  expect(await chain.run('stop')).not.toMatch(/^failed/)
})

test.each<[string, (records: Map<string, unknown>) => unknown]>([
  ['its record', () => undefined],
  ['the records of 0.3.0', (records) => records.delete('stops')],
  ['a damaged record', (records) => records.set('stops', 'damaged')],
])('the stop of a signer outlasts down with %s, and up starts the rest', async (_, alter) => {
  const chain = await running({ sentrySyncMs: 1 })
  const { world } = chain.simulation
  await chain.run('stop')
  expect(await readStopRecord(chain.changeContext)).toMatchObject([{ name: 'a-0', by: 'user', author: 'a test' }])
  chain.setSpare(true)
  for (let round = 0; round < 2; round++) {
    await chain.down()
    alter(world.records)
    expect(await chain.up()).toMatch(/^not-verified.*a-0 is stopped/)
    expect(world.processes().map(({ name }) => name)).toEqual(['sentry-0'])
  }
  expect(await chain.run('start')).toBe('WINDLASS_KEY_SIGNS')
  chain.setSpare(false)
  expect(await chain.run('start')).toMatch(checked)
  expect([await readStopRecord(chain.changeContext), chain.hasSignedTwice]).toEqual([[], false])
})

test('after down, stop keeps a signer out of the next start, and refuses anything else', async () => {
  const chain = await running({ sentrySyncMs: 1 })
  const stop = (name: string, isDryRun = false) =>
    stopRemoved(chain.changeContext, { names: [name], select: (component) => ({ component }), isDryRun })
  expect(await stop('a')).toBeUndefined()
  await chain.down()
  await expect(stop('sentry')).rejects.toMatchObject({ code: 'ROLLOUT_NOT_STOPPABLE' })
  expect([await stop('a', true), await readStopRecord(chain.changeContext)]).toEqual([['a-0'], []])
  expect(await stop('a')).toEqual(['a-0'])
  expect(await chain.up()).toMatch(/^not-verified.*a-0 is stopped/)
  expect(chain.simulation.world.processes().map(({ name }) => name)).toEqual(['sentry-0'])
})

test('a stop keeps its time across down, so the votes of a spare before up count as foreign', async () => {
  const chain = new SimulatedCosmos()
  const custom = { requests: requestsWithValidators }
  await chain.up(custom)
  await chain.run('stop')
  await chain.down()
  chain.setSpare(true)
  await passBlocks(chain, 10)
  chain.halt()
  await chain.up(custom)
  expect(JSON.stringify(await healthOf(chain.changeContext))).toContain('votes elsewhere')
})

/** Lets a spare vote for a crashed node, which is observed with this reason from then on. */
async function afterSpare(reason: string): Promise<SimulatedCosmos> {
  const chain = await running({ hasVoteFile: true })
  chain.crash()
  chain.setSpare(true)
  await passBlocks(chain, 5)
  const { target, clock } = chain.simulation
  const observe = target.observe.bind(target)
  const readiness = withCondition({ state: 'progressing', reason, detail: '', sinceMs: clock.nowMs() })
  target.observe = async (options) => {
    const observation = await observe(options)
    const resources = observation.resources.map((one) => ({
      ...one,
      replicas: one.replicas.map((replica) => ({ ...replica, readiness, restarts: 0 })),
    }))
    return { ...observation, resources }
  }
  return chain
}

test('health leaves the votes of a key that waits after a power cut to its guard', async () => {
  const chain = await afterSpare('KeyCheck')
  await passBlocks(chain, 3)
  expect(JSON.stringify(await healthOf(chain.changeContext))).not.toContain('votes elsewhere')
})

test.each([true, false])(
  'health reports a node that has just started only if its spare goes on: %s',
  async (goesOn) => {
    const chain = await afterSpare('Starting')
    chain.setSpare(goesOn)
    await passBlocks(chain, 3)
    expect(JSON.stringify(await healthOf(chain.changeContext)).includes('votes elsewhere')).toBe(goesOn)
  },
)

test('health notes a stop that another tool has ended', async () => {
  const chain = await running()
  await chain.run('stop')
  chain.simulation.world.startStopped('sim/a', [0])
  expect((await healthOf(chain.changeContext)).notes.join()).toContain('another tool has started it')
})

test.each([
  ['a-0', false, ['no']],
  ['a-0', true, ['yes']],
  ['sentry-0', true, []],
  ['unknown-0', true, []],
])('at its start, %s (spare: %s) gets the answers %j', async (replica, hasSpare, states) => {
  const chain = await running({ sentrySyncMs: 1, hasVoteFile: true })
  chain.crash()
  const start = { replica, endedAtMs: chain.simulation.clock.nowMs() }
  chain.setSpare(hasSpare)
  await passBlocks(chain, 5)
  const answers = await Array.fromAsync(checkStart(chain.changeContext, start))
  expect(answers.map(({ state }) => state)).toEqual(states)
})

test('the guard keeps asking while the node votes at old heights', async () => {
  const chain = await running({ hasVoteFile: true })
  chain.crash()
  const start = { replica: 'a-0', endedAtMs: chain.simulation.clock.nowMs() }
  chain.setSpare(true)
  await passBlocks(chain, 60)
  Object.assign(chain.faults, { first: 'refuses', second: 'refuses' })
  const answers = Array.fromAsync(checkStart(chain.changeContext, start))
  chain.lagBlocks = 50
  await passBlocks(chain, 1)
  chain.simulation.world.replace('sim/a', 0)
  await passBlocks(chain, 20)
  delete chain.faults['first']
  expect((await answers).map(({ state }) => state)).toEqual(['unknown', 'unknown', 'yes'])
})

test('votes that had ceased when the key was proven idle do not hold it', async () => {
  const chain = await running({ hasVoteFile: true })
  chain.crash()
  const start = { replica: 'a-0', endedAtMs: chain.simulation.clock.nowMs() }
  chain.setSpare(true)
  await passBlocks(chain, 5)
  chain.setSpare(false)
  await passBlocks(chain, 4)
  const guard = async (idleAtMs?: number) =>
    (await checkStart(chain.changeContext, { ...start, idleAtMs }).next()).value?.state
  expect([await guard(), await guard(chain.simulation.clock.nowMs())]).toEqual(['yes', 'no'])
})

test.each([
  ['interrupted', 'another revision'],
  ['rolled-back', undefined],
] as const)('a later release that is %s and does not run cannot switch the guard off', async (status, digest) => {
  const chain = await running()
  const { target, clock, signal } = chain.changeContext
  const [first = expect.fail()] = await chain.simulation.releases()
  const resources = first.rendered.resources.map((resource) => ({ ...resource, digest: digest ?? resource.digest }))
  const release = { ...first, number: 2, status, rendered: { resources, workloads: [] } }
  await writeRelease({ records: target.records, signal, release })
  chain.crash()
  const start = { replica: 'a-0', endedAtMs: clock.nowMs() }
  chain.setSpare(true)
  await passBlocks(chain, 5)
  expect(await Array.fromAsync(checkStart(chain.changeContext, start))).toMatchObject([{ state: 'yes' }])
})
