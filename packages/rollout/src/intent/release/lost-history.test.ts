import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { randomRelease, renderRandom } from '../../../testing/random-release.ts'
import { chainRelease, nodesOf } from '../../../testing/simulated-release.ts'
import { type Fault, SimulatedTarget } from '../../../testing/simulated-target.ts'
import type { SimulatedWorld } from '../../../testing/simulated-world.ts'
import { type Simulation, simulate } from '../../../testing/simulation.ts'

const good = chainRelease({})
const broken = chainRelease({ app: { version: 2, behaviour: 'crash' } })

type Loss = 'none' | 'newest' | 'all' | 'damaged'

/** Deletes or damages records, as a user might. */
function lose({ records }: SimulatedWorld, loss: Loss): void {
  const releases = [...records.keys()].filter((name) => name.startsWith('release-')).toSorted()
  const newest = releases.at(-1)
  if (loss === 'all') records.clear()
  if (newest === undefined) return
  if (loss === 'newest') records.delete(newest)
  if (loss === 'damaged') records.set(newest, { number: 'none' })
}

/** Ids of the workloads that serve once everything has had time to start. */
async function serving({ world, pause }: Simulation): Promise<readonly string[]> {
  await pause()
  const ready = world.observe().resources.filter(({ replicas }) => replicas.some((r) => r.readiness.state === 'ready'))
  return ready.map(({ id }) => id)
}

/** Ids of the workloads with replicas of another revision than the applied one. */
function outdated(world: SimulatedWorld): readonly string[] {
  const { resources } = world.observe()
  return resources.filter(({ digest, replicas }) => replicas.some((one) => one.digest !== digest)).map(({ id }) => id)
}

function present(world: SimulatedWorld): readonly string[] {
  return world.observe().resources.map(({ id }) => id)
}

describe.each<Loss>(['newest', 'all', 'damaged'])('a deploy after the history was lost (%s)', (loss) => {
  it('restores the previous state if it fails', async () => {
    const simulation = simulate()
    const { deploy, world, digests, health, releases } = simulation
    await deploy(good)
    const before = digests()
    lose(world, loss)
    const failed = await deploy(broken)
    expect(failed).toMatchObject({
      state: 'rolled-back',
      plan: { warnings: [expect.stringMatching(/history (is missing|cannot be read).*current state is restored/)] },
    })
    expect(digests()).toEqual(before)
    if (loss === 'damaged') return
    expect(await health()).toMatchObject({ state: 'healthy', reasons: [] })
    expect((await releases()).map(({ status }) => status)).toEqual(['deployed', 'rolled-back'])
  })

  it('succeeds even if a surplus object cannot be deleted, and names it', async () => {
    const { deploy, world, digests } = simulate()
    await deploy(good)
    const before = digests()
    lose(world, loss)
    const target = new SimulatedTarget(world, (_, method) => (method === 'remove' ? 'fail-before' : undefined))
    expect(await deploy(nodesOf(good), { target })).toMatchObject({
      state: 'deployed',
      release: { paragraph: expect.stringContaining('sim/app could not be removed, and the next release tries again') },
    })
    expect(digests()).toEqual(before)
  })
})

it('an object that could not be removed does not look like a lost history', async () => {
  const { deploy, world, releases } = simulate()
  await deploy(good)
  const nodes = nodesOf(good)
  const target = new SimulatedTarget(world, (_, method) => (method === 'remove' ? 'fail-before' : undefined))
  expect(await deploy(nodes, { target })).toMatchObject({ release: { paragraph: expect.stringContaining('sim/app') } })
  expect(await deploy(nodes)).toMatchObject({ state: 'deployed', plan: { warnings: [] } })
  expect(world.observe().resources).toMatchObject([{ id: 'sim/node' }])
  expect(await releases()).toHaveLength(3)
})

it('a deploy that fails leaves what an interrupted first release had created, whether it serves or not', async () => {
  const { deploy, digests } = simulate()
  await deploy(broken, { rollbackOnFailure: false })
  const before = digests()
  expect(await deploy(chainRelease({ node: { version: 2, behaviour: 'crash' } }))).toMatchObject({
    state: 'rolled-back',
  })
  expect(digests()).toEqual(before)
})

it('a rollback restores all that it can, even if one component cannot be restored', async () => {
  const { deploy, world, digests } = simulate()
  await deploy(good)
  const { 'app-0': app } = digests()
  const next = chainRelease({ node: { version: 2 }, app: { version: 2, behaviour: 'crash' } })
  const target = new SimulatedTarget(world)
  const { replaceReplica } = target
  let replaced = 0
  target.replaceReplica = (options) =>
    ++replaced > 3 ? Promise.reject(new Error('forbidden')) : replaceReplica(options)
  expect(await deploy(next, { target })).toMatchObject({ state: 'rollback-failed' })
  expect(digests()).toMatchObject({ 'app-0': app })
})

it('a rollback refers only to objects that were created', async () => {
  const { deploy } = simulate()
  const first = await deploy(chainRelease({ node: { behaviour: 'crash' } }))
  expect(first).toMatchObject({
    state: 'rolled-back',
    release: { rollback: { operations: [{ resource: 'sim/node' }] } },
  })
})

it('a rollback replaces no serving replica by a revision that only a killed command had applied', async () => {
  const { deploy, world, digests, releases } = simulate()
  await deploy(good)
  const before = digests()
  const killed = new SimulatedTarget(world, (_, method) => (method === 'replaceReplica' ? 'kill-before' : undefined))
  await Promise.race([
    deploy(chainRelease({ node: { version: 2, behaviour: 'crash' } }), { target: killed }),
    killed.killed,
  ])
  lose(world, 'all')
  // The record that this deploy recovers cannot describe the serving nodes, because it wants other ones.
  const refusing = new SimulatedTarget(world)
  refusing.apply = () => Promise.reject(new Error('forbidden'))
  await deploy(chainRelease({ node: { version: 3 } }), { target: refusing })

  const target = new SimulatedTarget(world)
  target.replaceReplica = () => Promise.reject(new Error('forbidden'))
  expect(await deploy(chainRelease({ node: { version: 3 } }), { target })).toMatchObject({ state: 'rolled-back' })
  expect(digests()).toEqual(before)

  await deploy(chainRelease({ node: { version: 3 } }))
  const [{ number: to, rendered, description } = expect.unreachable()] = await releases()
  await expect(deploy(rendered, { description, intent: { kind: 'rollback', to } })).rejects.toThrow(
    'never seen to serve',
  )
})

/** A component keeps its kind over all releases. The gates of a chain would take most of the time. */
const shapes = { a: 'rolling', b: 'together', c: 'together', d: 'rolling', e: 'rolling', f: 'plain' } as const
const components = randomRelease.map((random) =>
  random.map((component) => ({ ...component, shape: shapes[component.name as keyof typeof shapes] })),
)

/** One command, with the loss before it and the fault during it. */
const step = fc.record({
  next: components,
  loss: fc.constantFrom<Loss>('none', 'newest', 'all', 'damaged'),
  /** Component that does not start. */
  bad: fc.option(fc.nat({ max: 5 })),
  fault: fc.option(
    fc.record({
      at: fc.nat({ max: 200 }),
      kind: fc.constantFrom<Fault>('fail-before', 'fail-after', 'kill-before', 'kill-after'),
    }),
  ),
  /** Component whose changes the target refuses: a permission or a quota has changed. */
  refused: fc.option(fc.constantFrom('sim/a', 'sim/b', 'sim/c')),
})

it('no failed deploy removes a workload that served, whatever was lost', async () => {
  await fc.assert(
    fc.asyncProperty(components, fc.array(step, { minLength: 1, maxLength: 3 }), async (first, steps) => {
      const simulation = simulate()
      const { world, deploy } = simulation
      await deploy(renderRandom(first))
      for (const { next, loss, bad, fault, refused } of steps) {
        const served = await serving(simulation)
        // After a killed command, replicas may serve a revision that only its lost record described: nothing can restore it.
        const cutOff = loss === 'none' ? [] : outdated(world)
        const before = served.filter((id) => !cutOff.includes(id))
        lose(world, loss)
        const rendered = renderRandom(
          next.map((part, index) => (index === bad ? { ...part, behaviour: 'crash' as const } : part)),
        )
        const target = new SimulatedTarget(world, (call) => (call === fault?.at ? fault.kind : undefined))
        const { apply } = target
        target.apply = (options) =>
          options.resource.id === refused ? Promise.reject(new Error('forbidden')) : apply(options)
        const state = await Promise.race([
          deploy(rendered, { target, consents: new Set(['quorum-loss']) }).then(
            (result) => result.state,
            () => 'threw' as const,
          ),
          target.killed.then(() => 'killed' as const),
        ])
        target.kill()
        // A killed command does not roll back: its workloads are still there, for the next one to restore.
        const after = state === 'killed' ? present(world) : await serving(simulation)
        // A release that succeeded, or was cut off at its end, removes what it does not describe.
        const isRemoved = (id: string) =>
          ['deployed', 'threw', 'killed'].includes(state) && !rendered.resources.some((wanted) => wanted.id === id)
        expect(before.filter((id) => !after.includes(id) && !isRemoved(id))).toEqual([])
      }
    }),
    { numRuns: generatedInputs(40), endOnFailure: true },
  )
})
