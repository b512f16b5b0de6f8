import { withCondition } from '@windlass/target/observation'
import { describe, expect, it } from 'vitest'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { chainRelease, workload } from '../../testing/simulated-release.ts'
import { type ShopFile, SimulatedShop } from '../../testing/simulated-shop.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { simulate } from '../../testing/simulation.ts'
import { adviceOn } from '../findings/advice.ts'
import type { Release } from '../records/release.ts'
import { verdictOf } from '../records/verdicts.ts'
import type { RolloutEvent } from '../run/rollout-event.ts'
import { commandOf } from '../store/command.ts'
import { overviewOf } from '../verdict/overview.ts'

const deploy = commandOf('deploy')
const withData = commandOf('rollback', 1, '--restore')

async function shopAfter(...files: readonly ShopFile[]): Promise<SimulatedShop> {
  const shop = new SimulatedShop()
  for (const file of [shop.file, ...files]) {
    shop.file = file
    await shop.type(deploy)
  }
  return shop
}

describe('a change that is killed at any call', () => {
  it.each([
    { name: 'a deploy', before: [], file: { version: 2 }, command: deploy, api: 2, schema: 2 },
    {
      name: 'a deploy that fails',
      before: [],
      file: { version: 2, broken: 'api' },
      command: deploy,
      api: 1,
      schema: 2,
    },
    { name: 'a restart', before: [], file: { version: 1 }, command: commandOf('restart', 'api'), api: 1, schema: 1 },
    {
      name: 'a rollback',
      before: [{ version: 2 }],
      file: { version: 2 },
      command: commandOf('rollback', 1),
      api: 1,
      schema: 2,
    },
    {
      name: 'a rollback with data',
      before: [{ version: 2 }],
      file: { version: 2 },
      command: withData,
      api: 1,
      schema: 1,
    },
  ] as const)('is reported, and the advice completes it: $name', async ({ before, file, command, api, schema }) => {
    let reports = 0
    for (let killAt = 0; ; killAt++) {
      const shop = await shopAfter(...before)
      const stateOf = () => [shop.apiVersion, ...shop.schemas].join()
      const untouched = stateOf()
      shop.file = file
      if ((await shop.type(command, killAt)) !== 'killed') break
      const { state, openChange } = await shop.simulation.health()
      const wanted = [api, schema, schema].join()
      if (openChange?.command) {
        reports++
        expect(state, `call ${killAt}`).not.toBe('healthy')
        await shop.type(openChange.command)
      }
      expect(openChange ? [wanted] : [wanted, untouched], `call ${killAt}`).toContain(stateOf())
      expect((await shop.simulation.health()).reasons, `call ${killAt}`).toEqual([])
      expect([...shop.harms], `call ${killAt}`).toEqual([])
    }
    expect(reports).toBeGreaterThan(5)
  })
})

it('a restore that is killed and continued can still be undone', async () => {
  const undone = new Set<string>()
  for (let killAt = 0; ; killAt++) {
    const shop = await shopAfter({ version: 2 })
    if ((await shop.type(commandOf('restore'), killAt)) !== 'killed') break
    const command = (await shop.simulation.health()).openChange?.command
    if (command === undefined) continue
    await shop.type(command)
    await shop.type(commandOf('restore', '--undo'))
    undone.add(shop.schemas.join())
  }
  expect([...undone]).toEqual(['2,2'])
})

describe('a failed migration', () => {
  it('of a stopped database asks for its start, and its rollback does not answer for the API', async () => {
    const shop = await shopAfter()
    shop.simulation.world.keepStopped('sim/orders', [0])
    shop.simulation.world.breakReplica('sim/api', 0)
    shop.file = { version: 2, broken: 'migrate' }
    expect(await shop.type(deploy)).toMatchObject({
      left: 'rolled-back',
      unverified: [{ what: expect.stringContaining('api has a problem') }, { kind: 'untested-version' }],
      next: [{ task: expect.stringContaining('windlass start orders') }],
    })
  })

  const damage =
    /has damaged the data, run `windlass rollback 1 --restore`, which loses everything written to accounts and orders since /
  it.each(['api', 'migrate'] as const)(
    'with a broken %s stays, and a restore is advised only if it may be the cause',
    async (broken) => {
      const shop = await shopAfter()
      shop.file = { version: 2, broken }
      expect(await shop.type(deploy)).toMatchObject({
        outcome: 'failed',
        left: 'rolled-back',
        cause: { component: broken },
        serving: expect.arrayContaining([{ component: 'api', replicas: 1 }]),
        stays: [
          { what: 'migrate ran in release 2, and any changes that it made to accounts and orders stay.' },
          { kind: 'data' },
          { kind: 'data' },
        ],
        next: [{ task: expect.stringMatching(broken === 'api' ? /^correct the cause$/ : damage), afterwards: deploy }],
      })
      expect(await shop.type(withData)).toMatchObject({ outcome: 'verified', stays: [], next: [] })
      expect([shop.apiVersion, shop.schemas, [...shop.harms]]).toEqual([1, [1, 1], []])
    },
  )
})

describe('a rollback with data', () => {
  it('that is killed is advised by `status`, and a deploy is not', async () => {
    const advised: (string | undefined)[] = []
    for (let killAt = 0; ; killAt += 10) {
      const shop = await shopAfter({ version: 2 })
      if ((await shop.type(withData, killAt)) !== 'killed') break
      const { world, clock } = shop.simulation
      const { problems } = await overviewOf({
        target: new SimulatedTarget(world),
        clock,
        signal: new AbortController().signal,
      })
      advised.push(...problems.map((problem) => adviceOn(problem, { windlass: String }).steps[0]?.command))
    }
    expect(advised).toContain('rollback 1 --restore')
    expect(advised).not.toContain('deploy')
  })

  it('is offered after the old program has failed on the migrated data', async () => {
    const shop = await shopAfter()
    const { world } = shop.simulation
    const oldApi = shop.simulation.digests()['api-0']
    shop.file = { version: 2 }
    await shop.type(deploy)
    const readiness = withCondition({ state: 'failed', reason: 'CrashLoop', detail: 'no such column', sinceMs: 0 })
    const observe = world.observe.bind(world)
    world.observe = () => ({
      ...observe(),
      resources: observe().resources.map((one) =>
        one.id === 'sim/api' && one.digest === oldApi
          ? { ...one, readiness, replicas: one.replicas.map((replica) => ({ ...replica, readiness })) }
          : one,
      ),
    })
    expect(await shop.type(commandOf('rollback', 1))).toMatchObject({
      left: 'rolled-back',
      next: [{ command: withData }],
    })
  })

  it('exchanges nothing if one backup is damaged', async () => {
    const shop = await shopAfter({ version: 2 })
    Object.assign(shop.simulation.world.storage.snapshots.at(-1) ?? {}, { rows: undefined })
    expect(await shop.type(withData)).toMatchObject({ outcome: 'failed' })
    expect([shop.apiVersion, shop.schemas]).toEqual([2, [2, 2]])
    expect(await shop.simulation.health()).toMatchObject({ state: 'healthy' })
  })

  it('that is unfinished is superseded only by a deploy that migrates again', async () => {
    const ends = new Set<string>()
    for (let killAt = 0; ; killAt += 3) {
      const shop = await shopAfter({ version: 2 })
      if ((await shop.type(withData, killAt)) !== 'killed') break
      ends.add(
        await shop.type(deploy).then(
          () => `schemas ${shop.schemas}`,
          ({ code, hint }) => {
            expect(hint).toMatch(/To give it up, run `windlass restore [a-z-]+ --undo/)
            return code
          },
        ),
      )
      expect([...shop.harms], `call ${killAt}`).toEqual([])
    }
    expect(ends).toEqual(new Set(['schemas 2,2', 'ROLLOUT_RESTORE_OPEN']))
  })

  it('is not repeated once it has completed, but after the next migration', async () => {
    const shop = await shopAfter({ version: 2 })
    await shop.type(withData)
    await expect(shop.type(withData)).rejects.toThrow('has completed already')
    await shop.type(deploy)
    await shop.type(withData)
    expect(shop.schemas).toEqual([1, 1])
  })

  it('that is undone leaves the old programs on the new schema, which is not verified', async () => {
    const shop = await shopAfter({ version: 2, broken: 'api' })
    await shop.type(withData)
    const what = 'accounts has the schema of release 2, which may not fit release 3'
    expect(await shop.type(commandOf('restore', '--undo'))).toMatchObject({
      outcome: 'not-verified',
      unverified: [{ what }, {}],
    })
  })

  it('is not needed if the migration is repeated, and then its client restarts too', async () => {
    const shop = await shopAfter({ version: 2 })
    const advice = { kind: 'undone-migration', command: 'windlass restart migrate api' }
    expect(await shop.type(commandOf('restore'))).toMatchObject({ unverified: [advice, advice] })
  })

  it('raises no doubt about the schema when a later restore is undone', async () => {
    const shop = await shopAfter({ version: 2 })
    await shop.type(withData)
    await shop.type(commandOf('restore'))
    expect([await shop.type(commandOf('restore', '--undo')), shop.schemas]).toMatchObject([{ unverified: [] }, [1, 1]])
  })

  it('is followed by the migration when the later release returns', async () => {
    const shop = await shopAfter({ version: 2 })
    await shop.type(withData)
    await shop.type(commandOf('rollback', 2))
    expect([shop.apiVersion, shop.schemas, [...shop.harms]]).toEqual([2, [2, 2], []])
  })
})

describe('an automatic rollback', () => {
  const crashing = chainRelease({ app: { version: 2, behaviour: 'crash' } })

  it('brings a service back before it asks the unchanged chain', async () => {
    const { deploy } = simulate()
    await deploy(chainRelease({}))
    const started: string[] = []
    const emit = (event: RolloutEvent) => {
      if (event.type === 'operation-started' && event.stage === 'rollback')
        started.push(`${event.kind} ${event.component}`)
    }
    await deploy(crashing, { emit })
    expect([...new Set(started)]).toEqual(['apply app', 'gate app', 'gate node'])
  })

  it('fails if the old version does not stay up', async () => {
    const { deploy, world } = simulate()
    await deploy(chainRelease({}))
    const emit = (event: RolloutEvent) => {
      if (event.type === 'operation-started' && event.reason === 'app must stay up') world.crashOnce('sim/app', 0)
    }
    expect(await deploy(crashing, { emit, observe: { defaultMs: 20_000 } })).toMatchObject({
      state: 'rollback-failed',
      verdict: { left: 'partial' },
    })
  })
})

describe('a component that fails during a release', () => {
  it.each([
    { needs: [], state: 'deployed', outcome: 'not-verified' },
    { needs: ['sim/api'], state: 'rolled-back', outcome: 'failed' },
  ])('and needs $needs leaves it $state', async ({ needs, state, outcome }) => {
    const report = simulatedResource({ id: 'sim/report', body: { ...goodBody, replicas: 1 }, needs })
    const releaseOf = (version: number) => {
      const resources = [simulatedResource({ id: 'sim/api', body: { ...goodBody, replicas: 1, version } }), report]
      return { resources, workloads: resources.map((one) => workload(one, 1)) }
    }
    const { deploy, world } = simulate()
    await deploy(releaseOf(1))
    const emit = ({ type }: RolloutEvent) => {
      if (type === 'release-started') world.breakReplica(report.id, 0)
    }
    expect(await deploy(releaseOf(2), { emit })).toMatchObject({ state, verdict: { outcome } })
  })
})

it('the verdict is stored in its release', async () => {
  const { deploy, releases } = simulate()
  await deploy(chainRelease({}))
  const result = await deploy(chainRelease({ app: { version: 2, behaviour: 'crash' } }))
  const [first, second] = (await releases()) as [Release, Release]
  expect(verdictOf(second)).toEqual(Object(result).verdict)
  expect(verdictOf(first)?.outcome).not.toBe('failed')
})
