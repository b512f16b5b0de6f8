import type { CallOptions } from '@windlass/interfaces/caller'
import type { Canary, Rendered, Resource } from '@windlass/target/resource'
import { describe, expect, it } from 'vitest'
import { extendTarget } from '../../testing/extend-target.ts'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { stackOf, workload } from '../../testing/simulated-release.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { rollOutWith, type Simulation, simulate } from '../../testing/simulation.ts'
import { planRelease } from '../plan/release/plan-release.ts'
import { releaseChanges } from '../records/release-changes.ts'
import type { RolloutEvent } from '../run/rollout-event.ts'
import { readStep, writeDecision } from './decision.ts'

const { signal } = new AbortController()
const perSecond = 100

const routeOf = (percent: number): Resource =>
  simulatedResource({ id: 'sim/route', phase: 'edge', body: { ...goodBody, version: percent, readyAfterMs: 0 } })

/** An API with two replicas behind a route, whose new version is tried at 5, 50 and 100 %, or at once and with time to go back. */
function release(version: number, more: Partial<Canary> = {}): Rendered {
  const api = simulatedResource({ id: 'sim/api', body: { ...goodBody, version, replicas: 2 } })
  const next = simulatedResource({ id: 'sim/api-next', body: { ...goodBody, version, replicas: 1 } })
  const percents = more.keepMs === undefined ? [5, 50, 100] : [100]
  const canary: Canary = {
    component: 'api-next',
    resource: next.id,
    replicas: 1,
    steps: percents.map((percent) => ({ percent, route: routeOf(percent) })),
    counters: { pods: { labels: {}, port: 9100 }, old: ['api'], next: ['api-next'] },
    ...{ requests: 200, stepMs: 600_000, keepMs: 0, confirm: false },
    ...more,
  }
  return {
    resources: [api, { ...next, trialOf: api.id }, routeOf(0)],
    workloads: [{ ...workload(api, 2), gates: [], trial: canary }],
  }
}

/** Clients whose requests an ingress controller divides as the route says; of those to version 3 one in ten fails. */
function withClients({ world, clock }: Simulation) {
  const counted = { old: 0, next: 0, failed: 0 }
  const shares: number[] = []
  let lastMs = clock.nowMs()
  const look = () => {
    const percent = [0, 5, 50, 100].find((one) =>
      world.observe().resources.some(({ id, digest }) => id === 'sim/route' && digest === routeOf(one).digest),
    )
    if (percent !== undefined && shares.at(-1) !== percent) shares.push(percent)
    const requests = ((clock.nowMs() - lastMs) / 1000) * perSecond
    lastMs = clock.nowMs()
    const next = (requests * (percent ?? 0)) / 100
    counted.next += next
    counted.old += requests - next
    if (world.applied().some(({ id, body }) => id === 'sim/api-next' && (body as { version: number }).version === 3))
      counted.failed += next / 10
  }
  world.changes.on('change', look)
  const line = (service: string, code: number, count: number) =>
    `traefik_service_requests_total{code="${code}",service="${service}"} ${Math.round(count)}`
  const connect = (target: SimulatedTarget) =>
    extendTarget(target, {
      otherPods: {
        askPods: async () => {
          look()
          const { old, next, failed } = counted
          return [
            [line('api', 200, old), line('api-next', 200, next - failed), line('api-next', 500, failed)].join('\n'),
          ]
        },
      },
    })
  connect(simulation(world))
  return { shares, connect }
}

const simulation = (world: Simulation['world']) => new SimulatedTarget(world)

async function running() {
  const simulated = simulate()
  const clients = withClients(simulated)
  clients.connect(simulated.target)
  expect(await simulated.deploy(release(1))).toMatchObject({ state: 'deployed' })
  clients.shares.length = 0
  const ids = () => simulated.world.observe().resources.flatMap(({ id, digest }) => (digest === '' ? [] : [id]))
  return { ...simulated, ...clients, ids }
}

describe('a new version that is tried first', () => {
  it('gets its share of the requests step by step, then replaces the old one', async () => {
    const { deploy, shares, ids, digests } = await running()
    expect(await deploy(release(2))).toMatchObject({ state: 'deployed' })
    expect(shares).toEqual([0, 5, 50, 100, 0])
    expect(ids()).toEqual(['sim/api', 'sim/route'])
    expect(new Set(Object.values(digests()))).toEqual(new Set([release(2).resources[0]?.digest]))
    expect(await deploy(release(2))).toMatchObject({ state: 'unchanged' })
  })

  it.each([
    [false, 'needs 200 requests at 5 % within 10 min, or 6.7 a second'],
    [true, 'needs `windlass promote` at 5 % and at 50 % and at 100 %'],
  ])('has a plan that says what it needs (confirm: %s)', async (confirm, need) => {
    const { world } = await running()
    const plan = planRelease({
      rendered: release(2, { confirm }),
      observation: world.observe(),
      intent: { kind: 'deploy' },
    })
    expect(plan.warnings).toContainEqual(expect.stringContaining(need))
  })

  it('is not listed among the changes of its release', async () => {
    const { deploy, releases } = await running()
    await deploy(release(2))
    const all = await releases()
    expect(all.flatMap((one) => releaseChanges(one, all)).join()).not.toContain('api-next')
  })

  it('is stopped with the numbers once it fails more often, and the old one gets everything back', async () => {
    const { deploy, shares, ids, digests } = await running()
    const { state, release: failed } = (await deploy(release(3))) as { state: string; release: { paragraph: string } }
    expect(state).toBe('rolled-back')
    expect(failed.paragraph).toMatch(
      /^api-next: 5 % of requests go to release 2: \d+ of \d+ failed \(release 1: 0 of [\d,]+\)\. Release 2 stopped .* api-0 and api-1 keep serving\. Everything was rolled back to release 1/,
    )
    expect(shares).toEqual([0, 5, 0])
    expect(ids()).toEqual(['sim/api', 'sim/route'])
    expect(new Set(Object.values(digests()))).toEqual(new Set([release(1).resources[0]?.digest]))
  })

  it('gives the requests back before anything else, also to a release that had no strategy', async () => {
    const { deploy, releases } = await running()
    const withStore = (version: number, more: Partial<Rendered> = {}): Rendered => {
      const { resources, workloads } = { ...release(version), ...more }
      const store = simulatedResource({ id: 'sim/store', phase: 'core', body: { ...goodBody, version } })
      return { resources: [...resources, store], workloads }
    }
    await deploy(withStore(1, { workloads: release(1).workloads.map(({ trial: _, ...plain }) => plain) }))
    expect(await deploy(withStore(3))).toMatchObject({ state: 'rolled-back' })
    const operations = (await releases()).at(-1)?.rollback?.operations ?? []
    expect(operations.find(({ kind, resource }) => kind === 'apply' && resource === 'sim/route')?.after).toEqual([])
    expect(operations.map(({ id }) => id)).toContain('gate:sim/api-next:unused:next')
  })

  it('goes back when its time is over if the requests cannot be counted', async () => {
    const { deploy, target, ids } = await running()
    const askPods = () => Promise.reject(new Error('pods of traefik are forbidden'))
    const result = await deploy(release(2), { target: extendTarget(target, { otherPods: { askPods } }) })
    expect(result).toMatchObject({ state: 'rolled-back' })
    expect((result as { release: { paragraph: string } }).release.paragraph).toContain('pods of traefik are forbidden')
    expect(ids()).toEqual(['sim/api', 'sim/route'])
  })

  it.each(['promote', 'abort'] as const)('waits for a person and obeys `%s`', async (answer) => {
    const { deploy, world, releases, shares } = await running()
    const waits: string[] = []
    const emit = (event: RolloutEvent) => {
      if (event.type !== 'operation-progress' || !event.verdict.reason.includes('waits for `windlass promote`')) return
      waits.push(event.verdict.reason)
      const command = new SimulatedTarget(world)
      void releases().then(async (all) => {
        const stored = { records: command.records, signal }
        const step = await readStep(stored, all.at(-1))
        if (step !== undefined) await writeDecision(stored, { ...step, answer, by: 'a test' })
      })
    }
    const { state } = await deploy(release(2, { confirm: true }), { emit })
    expect(state).toBe(answer === 'promote' ? 'deployed' : 'rolled-back')
    expect(shares).toEqual(answer === 'promote' ? [0, 5, 50, 100, 0] : [0, 5, 0])
    expect(waits[0]).toMatch(/; without, all requests go back to release 1 at \d\d:\d\d UTC$/)
  })

  it.each([
    [95, 'release 2: 6 of 30 failed (release 1: 0 of 570)'],
    [0, '(release 1: 0 of 0); no request to release 1 was counted'],
  ])(
    'is judged by Prometheus queries, if it has any, with %i requests a second to the old version',
    async (old, why) => {
      const { deploy, target, clock } = await running()
      const rates: Readonly<Record<string, number>> = { 'old all': old, 'next all': 5, 'next failed': 1 }
      const askPods = async ({ path }: { readonly path: string }) => {
        const rate = rates[new URL(path, 'http://prometheus').searchParams.get('query') ?? '']
        const result =
          rate === undefined ? [] : [{ metric: {}, value: [0, `${rate * Math.floor(clock.nowMs() / 1000)}`] }]
        return [JSON.stringify({ data: { result } })]
      }
      const of = (version: string) => ({ requests: `${version} all`, failed: `${version} failed` })
      const queries = { old: of('old'), next: of('next') }
      const result = await deploy(release(2, { queries }), { target: extendTarget(target, { otherPods: { askPods } }) })
      expect(result).toMatchObject({
        state: 'rolled-back',
        release: { paragraph: expect.stringContaining(why) },
      })
    },
  )

  describe('and the chain', () => {
    const contract = `0x${'aB'.repeat(20)}`
    const reverts = { chain: 'node', contracts: [contract] }

    /** A block each second with ten calls of the contract, of which one reverts, and some of another that all do. */
    async function deployed(more: Partial<Canary>, isHarmful: 'harmful' | 'harmless' | 'silent later') {
      const { deploy, target, clock, shares } = await running()
      const beganMs = clock.nowMs()
      const head = () => 500 + Math.floor((clock.nowMs() - beganMs) / 1000)
      let harmedFrom = Number.POSITIVE_INFINITY
      const answer = ({ id, method, params }: { id: number; method: string; params: string[] }) => {
        const reverted = Number(params[0]) > harmedFrom ? 5 : 1
        const calls = Array.from({ length: 10 }, (_, index) => ({
          to: contract,
          status: index < reverted ? '0x0' : '0x1',
        }))
        const others = Number(params[0]) > 500 ? [{ to: `0x${'1'.repeat(40)}`, status: '0x0' }] : []
        return { id, result: method === 'eth_blockNumber' ? `0x${head().toString(16)}` : [...calls, ...others] }
      }
      const call = async ({ request: { body } }: CallOptions) => {
        if (shares.includes(50) && isHarmful === 'silent later') throw new Error('connection refused')
        if (shares.includes(50) && isHarmful === 'harmful') harmedFrom = Math.min(harmedFrom, head())
        const alerts = `anomalies_detected_total{severity="critical"} ${harmedFrom <= head() ? 8 : 7}`
        const folded = `detector_withheld_matches_total{detector="monitor",severity="critical",reason="repeat"} ${harmedFrom <= head() ? 1 : 0}`
        const low = `anomalies_detected_total{severity="low"} ${head()}\n${folded}`
        return { status: 200, body: body ? JSON.stringify(JSON.parse(body).map(answer)) : `${low}\n${alerts}\n` }
      }
      const result = await deploy(release(2, { requests: 2_000, ...more }), { target: Object.assign(target, { call }) })
      return { ...(result as { state: string; release: { paragraph?: string } }), shares }
    }

    it('goes on while calls revert as often as before, and no critical alert is new', async () => {
      expect(await deployed({ reverts, detector: 'api' }, 'harmless')).toMatchObject({ state: 'deployed' })
    })

    it.each([
      [
        { reverts },
        'harmful',
        /; \d+ of [\d,]+ calls of 0x(ab){20} reverted since block \d+ \(before the release: 100 of 1,000\)\./,
      ],
      [{ detector: 'api' }, 'harmful', /; api has raised 4 critical alerts since the release began\./],
      [{ reverts }, 'silent later', /; the chain cannot be watched: no replica of node answers eth_blockNumber/],
    ] as const)('is stopped by %j if it is %s', async (more, harm, why) => {
      const { state, release, shares } = await deployed(more, harm)
      expect([state, shares]).toEqual(['rolled-back', [0, 5, 50, 0]])
      expect(release.paragraph).toMatch(why)
    })
  })

  it('is tried after another one that divides the same route', async () => {
    const { deploy } = await running()
    const withShop = (version: number): Rendered => {
      const { resources, workloads } = release(version)
      const renamed = JSON.parse(
        JSON.stringify({ resources, workloads }).replaceAll(/"(sim\/)?api/g, '"$1shop'),
      ) as Rendered
      const own = renamed.resources.filter(({ id }) => id !== 'sim/route')
      const counted = renamed.workloads.map((one) => ({
        ...one,
        trial: { ...(one.trial as Canary), counters: workloads[0]?.trial?.counters as Canary['counters'] },
      }))
      return { resources: [...resources, ...own], workloads: [...workloads, ...counted] }
    }
    await deploy(withShop(1))
    const { state, plan } = await deploy(withShop(2))
    expect(plan.operations.filter((one) => one.kind === 'gate' && one.gate.kind === 'traffic')).toHaveLength(6)
    expect(state).toBe('deployed')
  })

  it('gets everything at once in a blue-green release, while the old one stays for its time', async () => {
    const { deploy, shares, clock } = await running()
    const beganMs = clock.nowMs()
    expect(await deploy(release(2, { keepMs: 300_000 }))).toMatchObject({ state: 'deployed' })
    expect(shares).toEqual([0, 100, 0])
    expect(clock.nowMs() - beganMs).toBeGreaterThan(300_000)
  })

  it.each([
    ['goes on at the last share', 2, 2],
    ['goes back to the old version if it fails', 3, 1],
  ])('%s after its command was killed, wherever that was', async (_, version, remaining) => {
    for (let at = 0; ; at++) {
      const simulated = await running()
      const { world, clock, connect, shares, ids, digests, releases } = simulated
      const first = connect(new SimulatedTarget(world, (call) => (call === at ? 'kill-after' : undefined)))
      const options = {
        clock,
        description: stackOf({}),
        environment: 'test',
        intent: { kind: 'deploy' },
        signal,
      } as const
      const begin = (target: SimulatedTarget, rendered: Rendered) =>
        rollOutWith({ ...options, target, rendered, holder: 'a test', emit: () => undefined })
      const ended = await Promise.race([begin(first, release(version)), first.killed])
      const reached = shares.at(-1) ?? 0
      shares.length = 0
      expect(await begin(connect(new SimulatedTarget(world)), release(version)), `${at}`).toBeDefined()
      expect(ids(), `killed at ${at}`).toEqual(['sim/api', 'sim/route'])
      expect(new Set(Object.values(digests()))).toEqual(new Set([release(remaining).resources[0]?.digest]))
      expect(world.observe().resources.find(({ id }) => id === 'sim/route')?.digest).toBe(routeOf(0).digest)
      // No release was made up from the running state.
      expect((await releases()).map(({ description }) => description)).not.toContain(undefined)
      if (reached > 0 && version === remaining)
        expect(Math.min(...shares.slice(0, -1), 100)).toBeGreaterThanOrEqual(reached)
      if (ended !== undefined) break
    }
  })
})
