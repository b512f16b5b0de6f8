import type { ObservedChain } from '@windlass/facts/ask-chains'
import { withCondition } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { chainGate, chainRelease, type RollOutArguments, stackOf } from '../../../testing/simulated-release.ts'
import { SimulatedTarget } from '../../../testing/simulated-target.ts'
import { type Simulation, simulate } from '../../../testing/simulation.ts'
import type { Release } from '../../records/release.ts'
import type { DeployResult } from './release-context.ts'
import { type RestorableRelease, restorableRelease } from './restorable-release.ts'

/**
 * The description of a release in these tests: the heights at which the rules of its chain change, and its application.
 */
interface Described {
  readonly upgradeHeights: readonly number[]
  readonly app: { readonly version: number; readonly behaviour?: 'stuck' }
}

function stackWith({ upgradeHeights, app }: Described) {
  const upgrades = upgradeHeights.map((height) => ({ height, blockRewardWei: '1' }))
  return stackOf({
    node: { kind: 'chain', image: 'builtin:chain', consensus: { upgrades } },
    app: { kind: 'service', image: `app:${app.version}` },
  })
}

function deployed(
  { deploy }: Simulation,
  described: Described,
  more?: Partial<RollOutArguments>,
): Promise<DeployResult> {
  const { upgradeHeights, app } = described
  const rendered = chainRelease({ node: { node: { upgradeHeights } }, app, upgradeHeights })
  return deploy(rendered, { description: stackWith(described), ...more })
}

const first: Described = { upgradeHeights: [], app: { version: 1 } }

test('a rollback keeps the rules of a chain that has passed a rule change, and reverts everything else', async () => {
  const simulation = simulate()
  const { world, digests, health, releases } = simulation
  await deployed(simulation, first)
  const before = digests()
  const height = world.network.height() + 50
  const broken: Described = { upgradeHeights: [height], app: { version: 2, behaviour: 'stuck' } }
  const failed = await deployed(simulation, broken)

  expect(failed).toMatchObject({
    state: 'rolled-back',
    release: {
      number: 2,
      paragraph: expect.stringContaining(
        'Everything but node was rolled back to release 1 and verified. ' +
          `node keeps the rules of release 2: they change at height ${height}, and a node with the earlier rules would fork.`,
      ),
    },
  })
  expect(digests()['app-0']).toBe(before['app-0'])
  expect(digests()['node-0']).not.toBe(before['node-0'])
  expect((await releases()).at(-1)).toMatchObject({
    number: 3,
    status: 'deployed',
    intent: { kind: 'rollback', to: 1, kept: ['node'] },
    description: stackWith({ ...first, upgradeHeights: [height] }),
  })
  expect(await health()).toMatchObject({ state: 'healthy', reasons: [], release: { number: 3 } })
  expect(await deployed(simulation, { ...broken, app: { version: 3 } })).toMatchObject({ state: 'deployed' })
})

test('a release whose command is killed after its rollback is taken over by the next one', async () => {
  const simulation = simulate()
  const { world, releases } = simulation
  await deployed(simulation, first)
  const upgradeHeights = [world.network.height() + 50]
  const target = new SimulatedTarget(world, (_, method) =>
    method === 'records.write' && world.records.has('release-000003') ? 'kill-before' : undefined,
  )
  const broken: Described = { upgradeHeights, app: { version: 2, behaviour: 'stuck' } }
  await Promise.race([deployed(simulation, broken, { target }), target.killed])
  expect((await releases()).map(({ status }) => status)).toEqual(['deployed', 'running', 'deployed'])
  await deployed(simulation, { upgradeHeights, app: { version: 3 } })
  expect((await releases()).map(({ status }) => status)).toEqual(['deployed', 'interrupted', 'deployed', 'deployed'])
})

test('a rollback keeps the rules of a chain whose gates saw it pass the change, even if no node answers any more', async () => {
  const simulation = simulate()
  await deployed(simulation, first)
  let isSilent = false
  const target = new SimulatedTarget(simulation.world, (_, method) =>
    isSilent && method === 'call' ? 'fail-before' : undefined,
  )
  const upgradeHeights = [simulation.world.network.height() + 10]
  const failed = await deployed(
    simulation,
    { upgradeHeights, app: { version: 2, behaviour: 'stuck' } },
    {
      target,
      consents: new Set(['consensus-risk']),
      emit: ({ type }) => {
        if (type === 'rollback-started') isSilent = true
        if (type === 'plan-started') isSilent = false
      },
    },
  )
  expect(failed).toMatchObject({ state: 'rolled-back' })
  expect((await simulation.releases()).at(-1)).toMatchObject({ intent: { kept: ['node'] } })
})

test('a chain is rolled back too if its new program never started, however close the rule change was', async () => {
  const simulation = simulate()
  const chain = (version: number, upgradeHeights: readonly number[]) => {
    const behaviour = version === 1 ? 'good' : 'crash'
    const node = { version, behaviour, node: { upgradeHeights } } as const
    const rendered = chainRelease({ replicas: 1, node, upgradeHeights })
    return simulation.deploy(rendered, {
      description: stackWith({ ...first, upgradeHeights }),
      consents: new Set(['consensus-risk', 'quorum-loss']),
    })
  }
  await chain(1, [])
  const before = simulation.digests()
  await chain(2, [simulation.world.network.height() + 10])
  expect(simulation.digests()).toEqual(before)
})

test('a chain is rolled back too while its rule change is far ahead', async () => {
  const simulation = simulate()
  await deployed(simulation, first)
  const before = simulation.digests()
  const upgradeHeights = [simulation.world.network.height() + 10_000]
  await deployed(simulation, { upgradeHeights, app: { version: 2, behaviour: 'stuck' } })
  expect(simulation.digests()).toEqual(before)
  expect(await simulation.releases()).toHaveLength(2)
})

test('a failed release can be repaired after its rules are in force', async () => {
  const simulation = simulate()
  await deployed(simulation, first)
  const upgradeHeights = [simulation.world.network.height() + 50]
  const broken: Described = { upgradeHeights, app: { version: 2, behaviour: 'stuck' } }
  expect(await deployed(simulation, broken, { rollbackOnFailure: false })).toMatchObject({ state: 'failed' })
  await expect(deployed(simulation, first)).rejects.toMatchObject({ code: 'ROLLOUT_UPGRADE_TOO_SOON' })
  expect(await deployed(simulation, { upgradeHeights, app: { version: 3 } })).toMatchObject({ state: 'deployed' })
})

/** The first release as it still applies while its four nodes run the releases `nodesRun`, at height 100. */
function standingWhere(options: {
  readonly upgradeHeights: readonly (readonly number[])[]
  readonly nodesRun: readonly number[]
}): Promise<RestorableRelease> {
  const releases = options.upgradeHeights.map((upgradeHeights, index): Release => {
    const number = index + 1
    const rendered = chainRelease({ replicas: 4, node: { version: number, node: { upgradeHeights } } })
    const description = stackWith({ ...first, upgradeHeights })
    const by = 'a test'
    const intent = { kind: 'deploy' } as const
    const status = number === 1 ? 'deployed' : 'interrupted'
    return { number, status, intent, environment: 'test', description, rendered, by, createdAtMs: 0, operations: [] }
  })
  const readiness = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })
  const replicas = options.nodesRun.map((number, ordinal) => {
    const digest = releases[number - 1]?.rendered.resources[0]?.digest ?? ''
    return { ordinal, name: `node-${ordinal}`, digest, readiness, restarts: 0, addresses: {} }
  })
  const node = { id: 'sim/node', component: 'node', digest: '', readiness, replicas }
  const facts = { atMs: 0, nodes: [{ state: 'answers', ordinal: 0, name: 'node-0', status: { height: 100 } }] }
  const chain = { component: 'node', resource: 'sim/node', spec: chainGate, facts } as unknown as ObservedChain
  return restorableRelease({
    current: releases[0] as Release,
    releases,
    observation: { atMs: 0, resources: [node], warnings: [] },
    chains: async () => [chain],
  })
}

test('nodes with the same new rules count together, and the chain keeps the rules of the majority', async () => {
  const upgradeHeights = [[], [50], [50]]
  const halfWay = await standingWhere({ upgradeHeights, nodesRun: [3, 3, 2, 2] })
  expect(halfWay.kept).toEqual([{ component: 'node', fromHeight: 50, release: 2 }])
  const mended = await standingWhere({ upgradeHeights, nodesRun: [3, 3, 3, 2] })
  expect(mended.kept).toEqual([{ component: 'node', fromHeight: 50, release: 3 }])
})

test('half of the nodes are no majority for new rules', async () => {
  const { kept } = await standingWhere({ upgradeHeights: [[], [50]], nodesRun: [2, 2, 1, 1] })
  expect(kept).toEqual([])
})

test('nodes of a release that reverted a rule change do not count for it', async () => {
  const { kept } = await standingWhere({ upgradeHeights: [[], [50], []], nodesRun: [3, 3, 2, 1] })
  expect(kept).toEqual([])
})
