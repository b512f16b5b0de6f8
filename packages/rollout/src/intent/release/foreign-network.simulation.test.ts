import { describe, expect, test } from 'vitest'
import { SimulatedValidators, type Version } from '../../../testing/simulated-validators.ts'
import { change } from '../../change/change.ts'
import { healthOf } from '../../findings/health.ts'
import { paragraphOf } from '../../records/paragraph-of.ts'
import type { Release } from '../../records/release.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'
import { startIntent, stopIntent } from '../replica-intents.ts'
import { removeRelease } from './remove-release.ts'
import { verifyRelease } from './verify-release.ts'

const old = { image: 'old' }
const { signal } = new AbortController()
const ended = (state: string, paragraph: RegExp) => ({
  state,
  release: expect.toSatisfy((release: Release) => paragraph.test(paragraphOf(release) ?? ''), `to match ${paragraph}`),
})

async function running(versions: Readonly<Record<string, Version>> = { node: old }) {
  const validators = new SimulatedValidators(0)
  await validators.deploy(versions)
  await validators.simulation.pause()
  return validators
}

const changeContextOf = ({ simulation }: SimulatedValidators) => ({
  ...simulation,
  signal,
  holder: 'a test',
  emit() {},
})
const select = (component: string | undefined) => ({ component })
const stop = (validators: SimulatedValidators, name: string) =>
  change(changeContextOf(validators), stopIntent([name], select), { consents: new Set(['quorum-loss']) })

const imagesOf = ({ simulation }: SimulatedValidators) =>
  simulation.world.processes().map(({ body }) => Object(body).image)

describe('a migration', () => {
  const migrating = { image: 'new', migratesMs: 1_000_000 }

  test('outlives the time limit of two deploys, and the third one completes the release', async () => {
    const validators = await running({ node: { ...old, replicas: 3 } })
    const { target, world } = validators.simulation
    target.evidence = async () => ({ 'node-0.log': 'step 1\nstep 2\n' })
    const next = { node: { ...migrating, replicas: 3 } }
    const events: RolloutEvent[] = []
    const advice = [{ task: 'to go on waiting, run the same command again' }]
    const left = {
      ...ended('failed', /nothing was stopped.*readySeconds.*step 2$/s),
      verdict: { left: 'migrating', next: advice },
    }
    expect(await validators.deploy(next, { emit: (event) => events.push(event) })).toMatchObject(left)
    expect(JSON.stringify(events)).toContain('may be migrating its data: step 2')
    const [first] = world.processes()
    expect(await validators.deploy(next)).toMatchObject(ended('failed', /nothing was stopped/))
    await expect(validators.deploy({ node: { image: 'newer', replicas: 3 } })).rejects.toMatchObject({
      code: 'ROLLOUT_MIGRATING',
    })
    expect(imagesOf(validators)).toEqual(['new', 'old', 'old'])
    expect(await validators.deploy(next, { timeoutMs: 4_000_000 })).toMatchObject({ state: 'deployed' })
    expect(world.processes()[0]).toEqual(first)
  })

  /** Presses Ctrl-C while the node migrates. */
  async function interrupted(node: Version) {
    const validators = await running()
    const interruption = new AbortController()
    const emit = (event: RolloutEvent) => JSON.stringify(event).includes('may be migrating') && interruption.abort()
    const result = await validators.deploy({ node }, { signal: interruption.signal, emit })
    expect(result.state).toBe('interrupted')
    return validators
  }
  const refused = { code: 'ROLLOUT_MIGRATING' }
  const rollback = { intent: { kind: 'rollback', to: 1 } } as const

  test.each([
    ['Ctrl-C', migrating],
    ['a reboot', { ...migrating, flaw: 'ends', flawAfterMs: 50_000 }],
  ] as const)('is stopped by no other release after %s, and by a rollback only with consent', async (_, node) => {
    const validators = await interrupted(node)
    await validators.simulation.pause()
    await expect(validators.deploy({ node: { image: 'newer' } })).rejects.toMatchObject(refused)
    await expect(validators.deploy({ node: old }, rollback)).rejects.toMatchObject(refused)
    expect(await validators.deploy({ node })).toMatchObject(ended('failed', /nothing was stopped/))
    await expect(validators.deploy({ node: old }, rollback)).rejects.toMatchObject(refused)
    const { plan } = await validators.deploy({ node: old }, { ...rollback, consents: new Set(['abandon-migration']) })
    expect(plan.warnings).toContainEqual(expect.stringContaining('This stops it'))
    expect(imagesOf(validators)).toEqual(['old'])
  })

  test('that is about to end only delays the next release', async () => {
    const validators = await interrupted({ image: 'new', migratesMs: 20_000 })
    expect(await validators.deploy({ node: { image: 'newer' } })).toMatchObject({ state: 'deployed' })
  })

  test('ends before the crash of another component is rolled back', async () => {
    const validators = await running({ node: old, other: old })
    const { clock } = validators.simulation
    const endMs = clock.nowMs() + 200_000
    const events: RolloutEvent[] = []
    const next = {
      node: { image: 'new', migratesMs: 200_000 },
      other: { image: 'new', flaw: 'ends', flawAfterMs: 15_000 },
    } as const
    await validators.deploy(next, { emit: (event) => events.push(event) })
    expect(events.find(({ type }) => type === 'rollback-started')?.atMs).toBeGreaterThan(endMs)
    expect(imagesOf(validators)).toEqual(['old', 'old'])
  })

  test.each([
    ['crashes', { ...migrating, behaviour: 'crash' }, undefined],
    ['has answered', { image: 'new', flaw: 'hangs', flawAfterMs: 15_000 }, undefined],
    ['has the same image and command', { ...migrating, ...old }, undefined],
    ['runs under `up --watch`', migrating, signal],
  ] as const)('is not assumed of a node that %s', async (_, node, cutShort) => {
    const validators = await running()
    const result = await validators.deploy({ node }, { observe: { defaultMs: 20_000, cutShort } })
    expect(result.state).toBe('rolled-back')
  })
})

test.each([
  [200, /not verified: node-0 syncs: .* blocks are missing, it adds/],
  [0.2, /the gap does not shrink yet/],
  [0, /as during a state sync/],
])('a first sync with %d blocks a second is kept, and not verified', async (syncsPerSecond, words) => {
  const result = await new SimulatedValidators(0).deploy({ node: { ...old, syncsPerSecond } })
  expect(result).toMatchObject(ended('deployed', words))
})

describe('during a first sync', () => {
  const syncing = { ...old, syncsPerSecond: 20, knowsTarget: true }

  test.each([
    ['advances', syncing, 'degraded', 'syncs and advances'],
    ['advances in bursts', { ...syncing, burstMs: 9_000, knowsTarget: false }, 'degraded', 'syncs and advances'],
    ['is stuck', { ...syncing, flaw: 'stands still', flawAfterMs: 50_000 }, 'unhealthy', 'stands still at height 1000'],
    ['has no block', { ...syncing, syncsPerSecond: 0 }, 'degraded', 'as during a state sync'],
  ] as const)('health tells a node that %s', async (_, node, state, words) => {
    const { simulation } = await running({ node })
    for (let look = 0; look < 5; look++) {
      const { reasons } = await healthOf({ ...simulation, signal })
      expect(reasons).toMatchObject([{ state, reason: expect.stringContaining(words) }])
    }
  })

  test.each([
    ['deployed', { ...syncing, image: 'new' }],
    ['rolled-back', { ...syncing, behaviour: 'crash' }],
  ] as const)('a release that is %s names the sync once as not verified', async (state, node) => {
    const result = await (await running({ node: syncing })).deploy({ node })
    const paragraph = 'release' in result ? paragraphOf(result.release) : undefined
    expect(result.state).toBe(state)
    expect(paragraph?.match(/^not verified: node-0 syncs/gm)).toHaveLength(1)
    expect(paragraph).not.toContain('and verified')
  })
})

test.each([
  [
    'stands still',
    /behind the reference node; it has not advanced for 2\d s.*last errors of node-0:\n {2}ERR wrong hash$/s,
  ],
  ['loses its peers', /It had peers before/],
] as const)('a single node that %s is rolled back with the reason', async (flaw, words) => {
  const validators = await running()
  validators.simulation.target.evidence = async () => ({ 'node-0.log': 'ERR wrong hash\nINF served a request\n' })
  expect(await validators.deploy({ node: { image: 'new', flaw } })).toMatchObject(ended('rolled-back', words))
})

test.each([
  ['stands still', 'node-0 stands still at height'],
  ['loses its peers', 'It is cut off: its network has reached'],
  ['loses its power', 'node-0 had voting power 10 and has none now'],
] as const)('a validator that later %s is unhealthy', async (flaw, words) => {
  const { simulation } = await running({ node: { ...old, flaw, flawAfterMs: 40_000 } })
  const { reasons } = await healthOf({ ...simulation, signal })
  expect(reasons).toMatchObject([{ state: 'unhealthy', reason: expect.stringContaining(words) }])
})

test('a jailed validator can be updated, which does not hide that it is jailed', async () => {
  const validators = await running()
  validators.jailed.add('node-0')
  expect(await validators.deploy({ node: { image: 'new' } })).toMatchObject(
    ended('deployed', /had none when it was last checked/),
  )
  expect(await healthOf({ ...validators.simulation, signal })).toMatchObject({ state: 'unhealthy' })
})

test('a jailed validator that gets another key is rolled back', async () => {
  const validators = await running()
  validators.jailed.add('node-0')
  const result = await validators.deploy({ node: { image: 'new', key: 'fresh' } })
  expect(result).toMatchObject(ended('rolled-back', /its key is fresh instead of node-0/))
})

test('without a reference node, a node that has lost its peers is cut off, and can be replaced', async () => {
  const alone = { ...old, hasReference: false }
  const validators = await running({ node: { ...alone, flaw: 'loses its peers', flawAfterMs: 40_000 } })
  const { result } = await verifyRelease({ ...validators.simulation, signal, holder: 'a test', emit: () => undefined })
  expect(result).toMatchObject({ failure: { detail: 'node-0 had peers and has none now, so it is cut off' } })
  expect(await validators.deploy({ node: alone })).toMatchObject({ state: 'deployed' })
})

test.each([true, false])(
  'a node with the key of another component stays stopped; rollback: %s',
  async (rollbackOnFailure) => {
    const validators = await running({ node: old, spare: old })
    const result = await validators.deploy({ node: old, spare: { ...old, key: 'node-0' } }, { rollbackOnFailure })
    const words = /spare-0 has the validator key of node-0.*Windlass has stopped spare-0/
    expect(result).toMatchObject(ended(rollbackOnFailure ? 'rolled-back' : 'failed', words))
    expect(validators.simulation.world.processes().map(({ name }) => name)).toEqual(['node-0'])
  },
)

test('a node with a copied key is stopped although it falls silent after the gate has seen that key', async () => {
  const validators = await running({ node: old, spare: old })
  const { world } = validators.simulation
  const call = world.call.bind(world)
  let hasFailed = false
  world.call = (options) => {
    if (hasFailed && options.component === 'spare') throw new Error('connection refused')
    return call(options)
  }
  const emit = (event: RolloutEvent) => {
    hasFailed ||= JSON.stringify(event).includes('has the validator key')
  }
  await validators.deploy({ node: old, spare: { ...old, key: 'node-0' } }, { rollbackOnFailure: false, emit })
  expect(world.processes().map(({ name }) => name)).toEqual(['node-0'])
  const { notes } = await healthOf({ ...validators.simulation, signal })
  expect(notes).toContainEqual(expect.stringMatching(/^spare-0 .* can sign twice/))
})

describe('nodes that say `signs: false`', () => {
  const full = { ...old, signs: false }
  const remote = { ...full, key: 'remote', remoteSigner: true }

  test.each([old, full, { ...old, remoteSigner: true }])(
    'are stopped if a release gives them the key of %j',
    async (node) => {
      const validators = await running({ node, spare: full })
      const result = await validators.deploy({ node, spare: { ...full, key: 'node-0' } })
      expect(result).toMatchObject(ended('rolled-back', /remoteSigner: true.*Windlass has stopped spare-0/))
      expect(validators.simulation.world.processes().map(({ name }) => name)).toEqual(['node-0'])
    },
  )

  test('need consent to start after `down`, if they were stopped for a copied key', async () => {
    // The rules see only what has the form of a workload.
    const spare = {
      ...full,
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'spare' },
      spec: { template: { spec: { containers: [] } } },
    }
    const versions = { node: old, spare }
    const validators = await running(versions)
    const down = () => removeRelease({ ...changeContextOf(validators), environment: 'test', volumes: 'keep' })
    await validators.deploy({ node: old, spare: { ...spare, key: 'node-0' } })
    await down()
    await validators.deploy(versions)
    expect(validators.simulation.world.processes().map(({ name }) => name)).toEqual(['node-0'])
    await down()
    const consents = new Set(['start-stopped'] as const)
    await expect(validators.deploy(versions, { consents })).rejects.toThrow(/spare.* shared a validator key/)
    await validators.deploy(versions, { consents: new Set(['double-signing']) })
    await down()
    expect(await validators.deploy(versions)).toMatchObject({ state: 'deployed' })
  })

  test('need consent for their next start, if they were stopped for a copied key', async () => {
    const validators = await running({ node: old, spare: full })
    await validators.deploy({ node: old, spare: { ...full, key: 'node-0' } })
    const start = (options = {}) => change(changeContextOf(validators), startIntent(['spare'], select), options)
    await expect(start()).rejects.toThrow('spare-0 was stopped because it had the validator key')
    expect(await start({ consents: new Set(['double-signing']) })).toMatchObject({ state: 'done' })
    await stop(validators, 'spare')
    expect(await start()).toMatchObject({ state: 'done' })
  })

  test('are stopped if they get the key of a stopped validator', async () => {
    const validators = await running({ node: old, spare: full })
    await stop(validators, 'node')
    const result = await validators.deploy({ node: old, spare: { ...full, key: 'node-0' } })
    expect(result).toMatchObject(ended('rolled-back', /key of the stopped node-0.*Windlass has stopped spare-0/))
    expect(imagesOf(validators)).toEqual([])
  })

  test.each([
    [full, { state: 'unhealthy', reasons: [{ reason: expect.stringContaining('key of the stopped node-0') }] }],
    [old, { state: 'healthy', notes: expect.arrayContaining([expect.stringContaining('key of the stopped node-0')]) }],
  ])('and others keep a stopped validator from starting while they have its key: %j', async (spare, health) => {
    const validators = await running({ node: old, spare })
    await stop(validators, 'node')
    validators.copiedKeys.set('spare-0', 'node-0')
    await validators.deploy({ node: old, spare })
    expect(await validators.simulation.health()).toMatchObject(health)
    const start = () => change(changeContextOf(validators), startIntent(['node'], select))
    await expect(start()).rejects.toThrow('spare-0 votes with the validator key that node-0 had')
    await stop(validators, 'spare')
    expect(await start()).toMatchObject({ state: 'done' })
  })

  test('are unhealthy with a copied key, also after the next deploy', async () => {
    const validators = await running({ spare: full, node: full })
    validators.copiedKeys.set('spare-0', 'node-0')
    await validators.deploy({ spare: full, node: full })
    expect((await validators.simulation.health()).reasons).toMatchObject([
      { state: 'unhealthy', reason: expect.stringContaining('spare-0 has the validator key of node-0') },
    ])
  })

  test('keep a key that they shared before, with a note', async () => {
    const validators = await running({ node: remote, spare: remote })
    expect(await validators.simulation.health()).toMatchObject({ state: 'healthy' })
    const unsaid = { ...full, key: 'remote', image: 'new' }
    expect(await validators.deploy({ node: unsaid, spare: unsaid })).toMatchObject({ state: 'deployed' })
    expect(await validators.simulation.health()).toMatchObject({
      state: 'healthy',
      notes: expect.arrayContaining([expect.stringContaining('remoteSigner: true')]),
    })
  })
})

describe('a disagreement with the reference', () => {
  const fix = { consents: new Set(['reference-mismatch'] as const) }

  test('is an alarm, stops a deploy before its first change, and rolls no fix back', async () => {
    const validators = await running()
    validators.referenceBranch = 'fork'
    expect((await healthOf({ ...validators.simulation, signal })).reasons).toMatchObject([
      { state: 'degraded', reason: expect.stringContaining('cannot tell who is right') },
    ])
    await expect(validators.deploy({ node: { image: 'new' } })).rejects.toMatchObject({
      code: 'ROLLOUT_REFERENCE_DIFFERS',
    })
    expect(imagesOf(validators)).toEqual(['old'])
    expect(await validators.deploy({ node: { image: 'new' } }, fix)).toMatchObject(
      ended('deployed', /not verified: .*cannot tell who is right/),
    )
    expect(await validators.deploy({ node: { image: 'bad', behaviour: 'crash' } }, fix)).toMatchObject({
      state: 'rolled-back',
    })
  })

  test('fails the release that has brought it', async () => {
    const validators = await running()
    const result = await validators.deploy({ node: { image: 'new', branch: 'fork' } })
    expect(result).toMatchObject(ended('rolled-back', /different chain than the reference node/))
  })
})

test('without a reference node, a stuck node among strangers does not blame the network, and can be replaced', async () => {
  const alone = { ...old, hasReference: false }
  const validators = await running({ node: { ...alone, flaw: 'stands still', flawAfterMs: 40_000 } })
  const { result } = await verifyRelease({ ...validators.simulation, signal, holder: 'a test', emit: () => undefined })
  expect(result).toMatchObject({ failure: { detail: expect.stringContaining('node-0 gets no blocks') } })
  expect(await validators.deploy({ node: alone })).toMatchObject({ state: 'deployed' })
})

test('a stopped workload that only looks like a signer needs consent to start after `down`', async () => {
  const pods = { apiVersion: 'apps/v1', kind: 'StatefulSet', spec: { template: { spec: { containers: [] } } } }
  const versions = Object.fromEntries(
    ['validator', 'web'].map((name) => [name, { ...old, ...pods, metadata: { name } }]),
  )
  const validators = await running(versions)
  const down = () => removeRelease({ ...changeContextOf(validators), environment: 'test', volumes: 'keep' })
  await stop(validators, 'validator')
  await down()
  expect((await validators.deploy(versions)).plan.keptStops).toMatchObject([{ name: 'validator-0' }])
  await down()
  await validators.deploy(versions, { consents: new Set(['double-signing']) })
  await stop(validators, 'web')
  await down()
  expect(await validators.deploy(versions)).toMatchObject({ state: 'deployed' })
})
