import { type ObservedReplica, withCondition } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { describe, expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { chainRelease, workload } from '../../testing/simulated-release.ts'
import { type Simulation, simulate } from '../../testing/simulation.ts'
import type { DeployResult } from '../intent/release/release-context.ts'
import { verifyRelease } from '../intent/release/verify-release.ts'
import { type Action, readActions } from '../records/action-history.ts'
import { paragraphOf } from '../records/paragraph-of.ts'
import type { RolloutEvent } from '../run/rollout-event.ts'

const observe = { defaultMs: 20_000 }
const { signal } = new AbortController()

function services(version: number, count = 1): Rendered {
  const resources = Array.from({ length: count }, (_, index) =>
    simulatedResource({
      id: `sim/api${index}`,
      body: { ...goodBody, replicas: 1, version },
      needs: index === 0 ? [] : [`sim/api${index - 1}`],
    }),
  )
  return { resources, workloads: resources.map((resource) => workload(resource, 1)) }
}

async function running(rendered: Rendered): Promise<Simulation> {
  const simulation = simulate()
  await simulation.deploy(rendered)
  await simulation.pause()
  return simulation
}

type Fault = (replica: ObservedReplica, readyMs: number) => Partial<ObservedReplica> | undefined

/** Changes what is observed of the replicas of the first resource of a release, by how long they have been ready. */
function afflict({ world, clock }: Simulation, { resources: [bad] }: Rendered, fault: Fault): void {
  const plain = world.observe.bind(world)
  const changed = (one: ObservedReplica) =>
    one.digest === bad?.digest ? { ...one, ...fault(one, clock.nowMs() - one.readiness.sinceMs) } : one
  world.observe = () => {
    const seen = plain()
    return { ...seen, resources: seen.resources.map((one) => ({ ...one, replicas: one.replicas.map(changed) })) }
  }
}

const crashAfter =
  (afterMs: number): Fault =>
  (_, readyMs) =>
    readyMs < afterMs ? undefined : { restarts: 1, lastEnd: { atMs: 0, detail: 'exited with code 7' } }

const stateBetween =
  (state: 'progressing' | 'unknown', fromMs: number, toMs: number): Fault =>
  ({ readiness }, readyMs) =>
    readyMs < fromMs || readyMs > toMs
      ? undefined
      : { readiness: withCondition({ ...readiness, state, reason: 'NotReady' }) }

/** Kubernetes counts a restart only once the next container runs, which then has to pass its probe. */
function crashBeforeItsRestart(): Fault {
  let looks = 0
  return ({ readiness }, readyMs) => {
    if (readyMs < 4_000) return undefined
    const restarts = Math.min(1, looks++)
    const [reason, detail] = restarts === 0 ? ['Restarting', 'exited with code 2'] : ['NotReady', '/ passes now']
    return { restarts, readiness: withCondition({ ...readiness, state: 'progressing', reason, detail }) }
  }
}

const textOf = (result: DeployResult) => ('release' in result ? paragraphOf(result.release) : undefined)

describe('a new version', () => {
  test.each([
    ['crashes and is ready again at once', crashAfter(19_000), 'did not stay up: it exited with code 7'],
    ['crashes and is seen before its restart', crashBeforeItsRestart(), 'exited with code 2'],
    ['fails its probe for a moment', stateBetween('progressing', 4_000, 6_000), 'its probe does not pass'],
  ])('is rolled back if it %s', async (_, fault, reason) => {
    const simulation = await running(services(1))
    afflict(simulation, services(2), fault)
    const result = await simulation.deploy(services(2), { observe })
    expect([result.state, textOf(result)]).toEqual(['rolled-back', expect.stringContaining(reason)])
  })

  test('is rolled back if it stays ready but stops answering', async () => {
    const { world, clock, deploy, digests } = await running(services(1))
    const hangsAtMs = clock.nowMs() + 10_000
    const call = world.call.bind(world)
    world.call = (options) => {
      if (clock.nowMs() > hangsAtMs && digests()['api0-0'] === services(2).resources[0]?.digest)
        throw new Error('timed out')
      return call(options)
    }
    expect(await deploy(services(2), { observe })).toMatchObject({ state: 'rolled-back' })
  })

  test('is not verified if its state cannot be read', async () => {
    const simulation = await running(services(1))
    afflict(simulation, services(2), stateBetween('unknown', 4_000, 60_000))
    simulation.clock.sleep({ ms: 70_000, signal }).then(() => simulation.world.changes.emit('change'))
    const result = await simulation.deploy(services(2), { observe })
    expect([result.state, textOf(result)]).toEqual([
      'deployed',
      expect.stringMatching(/^not verified: api0-0 .* could not be read/),
    ])
  })

  test('of 28 services in a row takes 20 s longer, which a time limit does not count', async () => {
    const tookMs = async (defaultMs: number) => {
      const { clock, deploy } = await running(services(1, 28))
      const startedMs = clock.nowMs()
      const result = await deploy(services(2, 28), { observe: { defaultMs }, timeoutMs: 30_000 })
      expect([result.state, textOf(result)]).toEqual(['deployed', undefined])
      return clock.nowMs() - startedMs
    }
    expect(Math.abs((await tookMs(20_000)) - (await tookMs(0)) - 20_500)).toBeLessThan(1_000)
  })

  test('is not verified if a new edit ends the wait', async () => {
    const { deploy } = await running(services(1))
    const result = await deploy(services(2), { observe: { ...observe, cutShort: AbortSignal.abort() } })
    expect(textOf(result)).toContain('a new edit ended the wait')
  })

  test('is not verified if its predecessor had to be killed', async () => {
    const simulation = await running(services(1))
    afflict(simulation, services(2), ({ readiness }) => ({ killedAtMs: readiness.sinceMs }))
    expect(textOf(await simulation.deploy(services(2)))).toMatch(/^not verified: api0-0 did not stop/)
  })
})

describe('the first replaced node of a chain', () => {
  const next = chainRelease({ node: { version: 2 } })

  test('crashes before the second is touched', async () => {
    const simulation = await running(chainRelease({}))
    const seen = new Set<string>()
    afflict(simulation, next, (replica, readyMs) => seen.add(replica.name) && crashAfter(18_000)(replica, readyMs))
    expect(await simulation.deploy(next, { observe })).toMatchObject({ state: 'rolled-back' })
    expect([...seen]).toEqual(['node-0'])
  })

  test('is judged until the release ends', async () => {
    const simulation = await running(chainRelease({}))
    afflict(simulation, next, crashAfter(40_000))
    expect(textOf(await simulation.deploy(next, { observe }))).toContain('node-0 did not stay up')
  })

  test('may lose its readiness while its peer is replaced', async () => {
    const simulation = await running(chainRelease({}))
    let isPeerAway = false
    const emit = (event: RolloutEvent) => {
      if (
        'operation' in event &&
        event.operation === 'gate:sim/node:replicas-ready:2' &&
        event.type === 'operation-finished'
      )
        isPeerAway = !hasReturned
      if (event.type === 'phase-finished') [isPeerAway, hasReturned] = [false, true]
    }
    let hasReturned = false
    afflict(simulation, next, (one, readyMs) =>
      isPeerAway && one.ordinal === 0 ? stateBetween('progressing', 0, readyMs)(one, readyMs) : undefined,
    )
    const result = await simulation.deploy(next, { observe, emit })
    expect([result.state, textOf(result)]).toEqual(['deployed', undefined])
  })
})

test('a first deploy says that it does not wait, and `verify` completes it', async () => {
  const { deploy, clock, target, releases } = simulate()
  const startedMs = clock.nowMs()
  expect(Object(await deploy(services(1), { observe })).verdict.unverified).toMatchObject([
    { what: expect.stringContaining('a first deploy does not wait'), command: 'windlass verify', kind: 'first-start' },
  ])
  expect(clock.nowMs() - startedMs).toBeLessThan(5_000)
  await verifyRelease({ target, clock, signal, observe, holder: 'a test', emit: () => undefined })
  expect(clock.nowMs() - startedMs).toBeGreaterThan(20_000)
  expect((await releases())[0]?.paragraph).toBeUndefined()
})

test('a first deploy names a replica that is ready only after a crash', async () => {
  const simulation = simulate()
  afflict(simulation, services(1), crashAfter(0))
  expect(await simulation.deploy(services(1), { observe })).toHaveProperty('verdict.unverified', [
    expect.objectContaining({ what: expect.stringContaining('api0-0 had to restart'), kind: 'unobserved' }),
  ])
})

test('the history has an action as failed if the verification after it fails', async () => {
  const { deploy, clock, target } = simulate()
  const rendered = services(1)
  await deploy(rendered)
  for (const { id } of rendered.resources) await target.remove({ id, volumes: 'keep', signal })
  const after = {
    version: 2,
    number: 1,
    status: 'done',
    what: 'restore',
    by: 'a test',
    createdAtMs: 1,
    operations: [],
  } satisfies Action
  const outcome = async () => (await readActions({ records: target.records, signal }))[0]?.verdict?.outcome
  await verifyRelease({ target, clock, signal, after, holder: 'a test', emit: () => undefined })
  expect(await outcome()).toBe('failed')
})
