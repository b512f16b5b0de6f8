import { describe, expect, it } from 'vitest'
import { chainRelease, nodesOf, stackOf } from '../../../testing/simulated-release.ts'
import { SimulatedTarget } from '../../../testing/simulated-target.ts'
import { simulate } from '../../../testing/simulation.ts'
import type { Evidence } from '../../findings/collect-evidence.ts'
import { describePlan } from '../../plan/describe-plan.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'
import type { DeployResult } from './release-context.ts'

function paragraphOf(result: DeployResult): string | undefined {
  return result.state === 'planned' ? undefined : result.release.paragraph
}

/** `stage operation` of every operation that started, in order. */
function started(events: readonly RolloutEvent[], kind: string): string[] {
  return events.flatMap((event) =>
    event.type === 'operation-started' && event.kind === kind ? [`${event.stage} ${event.operation}`] : [],
  )
}

describe('deploying', () => {
  it('starts the first release, and then has nothing to do', async () => {
    const { deploy, health, releases } = simulate()
    expect((await deploy(chainRelease({}))).state).toBe('deployed')
    expect(await health()).toMatchObject({ state: 'healthy', reasons: [], release: { number: 1, status: 'deployed' } })
    expect(await deploy(chainRelease({}))).toMatchObject({ state: 'unchanged', plan: { operations: [] } })
    expect(await releases()).toHaveLength(1)
  })

  it('stores a new description even if no workload changes', async () => {
    const { deploy, releases } = simulate()
    await deploy(chainRelease({}))
    const renamed = await deploy(chainRelease({}), { description: stackOf({}, { tier: 'staging' }) })
    expect(renamed).toMatchObject({ state: 'deployed', plan: { operations: [] } })
    expect((await releases()).at(-1)).toMatchObject({ number: 2, description: { tier: 'staging' } })
  })

  it('warns that an older copy of the description takes back a newer release', async () => {
    const { deploy } = simulate()
    const web = (image: string, colour: string) => stackOf({ web: { kind: 'service', image, args: [colour] } })
    await deploy(chainRelease({}), { description: web('web:1', 'red') })
    await deploy(chainRelease({}), {
      description: web('web:2', 'red'),
      holder: 'windlass deploy by sam on ci (process 7)',
    })
    const warningsOf = async (description: ReturnType<typeof web>) =>
      (await deploy(chainRelease({}), { description, isDryRun: true })).plan.warnings
    expect(await warningsOf(web('web:1', 'blue'))).toEqual([
      'This takes back what release 2 changed (deploy, by sam on ci): components.web.image.',
    ])
    expect(await warningsOf(web('web:3', 'blue'))).toEqual([])
    const own = { description: web('web:1', 'blue'), holder: 'windlass plan by sam on ci (process 8)', isDryRun: true }
    expect((await deploy(chainRelease({}), own)).plan.warnings).toEqual([])
  })

  it('names the object of a chart whose change is taken back', async () => {
    const { deploy } = simulate()
    const scaled = (replicas: number) => {
      const objects = [{ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec: { replicas } }]
      return { description: stackOf({ shop: { kind: 'chart', chart: './shop', objects } }) }
    }
    await deploy(chainRelease({}), scaled(1))
    await deploy(chainRelease({}), { ...scaled(2), holder: 'a colleague' })
    const { plan } = await deploy(chainRelease({}), { ...scaled(1), isDryRun: true })
    expect(plan.warnings).toContainEqual(expect.stringContaining('): spec.replicas of the Deployment web.'))
  })

  it('does not take the deletion of one object of a chart for that of another', async () => {
    const { deploy } = simulate()
    const having = (...kinds: string[]) => {
      const objects = kinds.map((kind) => ({ apiVersion: 'v1', kind, metadata: { name: 'api-token' } }))
      return { description: stackOf({ shop: { kind: 'chart', chart: './shop', objects } }) }
    }
    await deploy(chainRelease({}), having('Service', 'Deployment'))
    await deploy(chainRelease({}), { ...having('Ingress', 'Service', 'Deployment'), holder: 'a colleague' })
    const warningsWith = async (...kinds: string[]) =>
      (await deploy(chainRelease({}), { ...having(...kinds), isDryRun: true })).plan.warnings.join()
    expect(await warningsWith('Ingress', 'Deployment')).not.toContain('takes back')
    expect(await warningsWith('Service', 'Deployment')).toContain('): the Ingress api-token.')
  })

  it('does not take a third value of a mount for the first one', async () => {
    const { deploy } = simulate()
    const lists = { command: [], options: [], networks: [], published: [], needs: [], follows: [] }
    const names = { project: 'shop', directory: '/shop', service: 'db', number: 1, name: 'shop-db-1', image: 'db' }
    const container = {
      ...lists,
      ...names,
      pull: 'never',
      variables: {},
      kind: 'service',
      restart: 'no',
      stopGraceMs: 1,
    }
    const mounting = (mount: object) => {
      const containers = [{ ...container, mounts: [{ ...mount, target: '/data', options: [] }] }]
      return { description: stackOf({ db: { kind: 'compose', containers } }) }
    }
    await deploy(chainRelease({}), mounting({ kind: 'volume', name: 'first' }))
    await deploy(chainRelease({}), {
      ...mounting({ kind: 'path', source: '/second', isCreated: false }),
      holder: 'a colleague',
    })
    const warningsOf = async (name: string) =>
      (await deploy(chainRelease({}), { ...mounting({ kind: 'volume', name }), isDryRun: true })).plan.warnings
    expect(await warningsOf('third')).not.toContainEqual(expect.stringContaining('takes back'))
    expect(await warningsOf('first')).toContainEqual(expect.stringContaining('takes back'))
  })

  it('says in its first line what restarts', async () => {
    const { deploy } = simulate()
    await deploy(chainRelease({}))
    const { plan } = await deploy(chainRelease({ node: { version: 2 } }), { isDryRun: true })
    expect(describePlan(plan).headline).toMatch(/^1 component changes: .* gates\. Replicas restart: node\.$/)
  })

  it('updates one replica after another', async () => {
    const { deploy, digests } = simulate()
    await deploy(chainRelease({}))
    const events: RolloutEvent[] = []
    const next = chainRelease({ node: { version: 2 } })
    expect((await deploy(next, { emit: (event) => events.push(event) })).state).toBe('deployed')
    expect(started(events, 'replace-replica')).toEqual([0, 1, 2].map((n) => `release replace:sim/node:${n}`))
    expect(digests()).toMatchObject({ 'node-2': next.resources[0]?.digest })
  })

  it('does not restart replicas when only their number changes', async () => {
    const { deploy, world } = simulate()
    await deploy(chainRelease({}))
    const events: RolloutEvent[] = []
    await deploy(chainRelease({ replicas: 4 }), { emit: (event) => events.push(event) })
    const skipped = events.flatMap((event) =>
      event.type === 'operation-finished' && event.skipped ? [event.operation] : [],
    )
    expect(skipped).toEqual([
      'replace:sim/node:0',
      'gate:sim/node:replicas-ready:0',
      'gate:sim/node:chain:0',
      'replace:sim/node:1',
      'gate:sim/node:replicas-ready:1',
      'gate:sim/node:chain:1',
      'replace:sim/node:2',
    ])
    expect(world.observe().resources[0]?.replicas).toHaveLength(4)
  })

  it('only plans in a dry run', async () => {
    const { deploy, world, releases } = simulate()
    expect(await deploy(chainRelease({}), { isDryRun: true })).toMatchObject({ state: 'planned' })
    expect(world.observe().resources).toEqual([])
    expect(await releases()).toEqual([])
  })

  it('names the holder of the lock, and changes nothing', async () => {
    const { deploy, world, target } = simulate()
    const other = new SimulatedTarget(world)
    const { signal } = new AbortController()
    await other.lock.acquire({ holder: 'another deploy', ttlMs: 60_000, signal })
    await expect(deploy(chainRelease({}))).rejects.toMatchObject({
      code: 'ROLLOUT_LOCKED',
      message: expect.stringContaining('another deploy'),
      details: { holder: 'another deploy' },
    })
    expect(world.observe().resources).toEqual([])
    expect(target.calls).toBe(1)
  })

  it('stops at once when it loses the lock', async () => {
    const { deploy, world, releases } = simulate()
    await deploy(chainRelease({}))
    const emit = (event: RolloutEvent) => {
      if (event.type !== 'operation-started' || event.operation !== 'gate:sim/node:chain:0') return
      const later = world.clock.nowMs() + 1
      world.lease = { holder: 'a thief', acquiredAtMs: later, expiresAtMs: later + 60_000, alive: () => true }
    }
    await expect(deploy(chainRelease({ node: { version: 2, behaviour: 'stuck' } }), { emit })).rejects.toThrow(
      'the lock was taken over',
    )
    expect((await releases()).at(-1)).toMatchObject({ status: 'running' })
  })

  it('stores the effects of operations', async () => {
    const { deploy, releases } = simulate()
    await deploy(chainRelease({}))
    expect((await releases())[0]?.operations[0]).toMatchObject({ effect: 'create' })
  })

  it('checks the rules before it changes anything', async () => {
    const { deploy, world } = simulate()
    await deploy(chainRelease({}))
    const before = JSON.stringify(world.observe().resources)
    const description = { ...stackOf({}), name: 'other' }
    await expect(deploy(chainRelease({ node: { version: 2 } }), { description })).rejects.toMatchObject({
      code: 'WINDLASS_OTHER_STACK',
    })
    expect(JSON.stringify(world.observe().resources)).toBe(before)
  })

  it('refuses a rule change at a height that the rollout may reach too late', async () => {
    const { deploy, world } = simulate()
    await deploy(chainRelease({}))
    const release = (upgradeHeights: number[]) => chainRelease({ node: { version: 2 }, upgradeHeights })
    const height = world.network.height()
    await expect(deploy(release([height - 1]))).rejects.toMatchObject({ code: 'ROLLOUT_UPGRADE_TOO_SOON' })
    await expect(deploy(release([height + 20]))).rejects.toMatchObject({ code: 'ROLLOUT_UPGRADE_TOO_SOON' })
    expect(await deploy(release([height + 200]))).toMatchObject({ state: 'deployed' })
    expect(await deploy(chainRelease({ node: { version: 3 }, upgradeHeights: [height + 200] }))).toMatchObject({
      state: 'deployed',
    })
  })

  it('keeps a limited number of releases, and always the running one', async () => {
    const { deploy, releases, world } = simulate()
    for (const version of [1, 2, 3, 4]) await deploy(chainRelease({ node: { version } }), { keepReleases: 2 })
    expect((await releases()).map((release) => release.number)).toEqual([2, 3, 4])
    expect([...world.records.keys()].filter((name) => name.endsWith('1'))).toEqual([])
  })

  it('keeps the rollback target, even if it is the oldest of too many', async () => {
    const { deploy, releases } = simulate()
    for (const version of [1, 2, 3]) await deploy(chainRelease({ node: { version } }), { keepReleases: 2 })
    await deploy(chainRelease({ node: { version: 1 } }), { keepReleases: 2, intent: { kind: 'rollback', to: 1 } })
    expect((await releases()).map((release) => release.number)).toEqual([1, 2, 3, 4])
  })
})

describe('a release that fails', () => {
  it('is stopped at the first node if that cannot peer, and rolled back', async () => {
    const { deploy, digests, health } = simulate()
    await deploy(chainRelease({}))
    const before = digests()
    const events: RolloutEvent[] = []
    const lonely = chainRelease({ node: { node: { cannotPeer: true } } })
    const result = await deploy(lonely, { emit: (event) => events.push(event) })

    expect(result.state).toBe('rolled-back')
    expect(started(events, 'replace-replica')).toEqual(['release replace:sim/node:0', 'rollback replace:sim/node:0'])
    expect(digests()).toEqual(before)
    expect(await health()).toMatchObject({ state: 'healthy', release: { number: 1 } })
    expect(paragraphOf(result)).toBe(
      'node-0 cannot peer: it runs, at height 102, with 0 of at least 1 peers. ' +
        'It says: 0 of at least 1 peers; dialled 2 addresses. Release 2 stopped at the step "node 0 must be in sync with the chain". ' +
        'node-1 and node-2 keep serving. Everything was rolled back to release 1 and verified.',
    )
  })

  it('is stopped at the first node if that crashes at start', async () => {
    const { deploy, health } = simulate()
    await deploy(chainRelease({}))
    const result = await deploy(chainRelease({ node: { behaviour: 'crash' } }))
    expect(result.state).toBe('rolled-back')
    expect(paragraphOf(result)).toContain('node-0 crashes: it exited with code 1.')
    expect(paragraphOf(result)).toContain('node-1 and node-2 keep serving.')
    expect(await health()).toMatchObject({ state: 'healthy' })
  })

  it('is stopped at the first node if its rules differ from a height five blocks ahead', async () => {
    const { deploy, health, world } = simulate()
    await deploy(chainRelease({}))
    const height = world.network.height() + 5
    const forking = chainRelease({ node: { node: { forksAt: height } }, upgradeHeights: [height] })
    const result = await deploy(forking, { consents: new Set(['consensus-risk']) })
    expect(result.state).toBe('rolled-back')
    expect(paragraphOf(result)).toContain(
      `node-0 has different rules than node-1 and node-2 and left the chain at height ${height}, where rules change: node-0 rejects block`,
    )
    expect(paragraphOf(result)).toContain('gas-limit: expected 20000000, found 30000000')
    expect(await health()).toMatchObject({ state: 'healthy' })
  })

  it('is not started on a stalled network, and no node is blamed', async () => {
    const { deploy, world, clock, digests } = simulate()
    await deploy(chainRelease({}))
    world.network.stalledFromMs = clock.nowMs() - 60_000
    const before = digests()
    const events: RolloutEvent[] = []
    const result = await deploy(chainRelease({ node: { version: 2 } }), { emit: (event) => events.push(event) })
    expect(result.state).toBe('rolled-back')
    expect(started(events, 'apply')).toEqual([])
    expect(digests()).toEqual(before)
    expect(paragraphOf(result)).toContain('stopped because the chain is stalled: the network is stalled at height')
    expect(paragraphOf(result)).not.toContain('keep serving')
    expect(paragraphOf(result)).toContain('no node is at fault')
    expect(paragraphOf(result)).toContain('Nothing had been changed.')
  })

  it('is rolled back if the network stalls, even while it is stalled', async () => {
    const { deploy, world, clock, digests } = simulate()
    await deploy(chainRelease({}))
    const before = digests()
    world.network.stalledFromMs = clock.nowMs()
    const result = await deploy(chainRelease({ node: { version: 2 } }))
    expect(result.state).toBe('rolled-back')
    expect(digests()).toEqual(before)
    expect(paragraphOf(result)).toContain('no node is at fault')
  })

  it('can repair a stalled network if requested', async () => {
    const { deploy, world, clock } = simulate()
    await deploy(chainRelease({}))
    world.network.stalledFromMs = clock.nowMs() - 60_000
    const result = await deploy(chainRelease({ node: { version: 2 } }), { consents: new Set(['stalled-network']) })
    expect(result.state).toBe('deployed')
  })

  it('leaves nothing behind if it was the first', async () => {
    const { deploy, world, health } = simulate()
    const result = await deploy(chainRelease({ node: { behaviour: 'crash' } }))
    expect(result.state).toBe('rolled-back')
    expect(world.observe().resources).toEqual([])
    expect(paragraphOf(result)).toContain('There was no earlier release, so everything that it had started was removed')
    expect(await health()).toMatchObject({ state: 'unhealthy', reasons: [{ reason: 'no release runs here' }] })
  })

  it('is not rolled back if that is disabled, and health reports it', async () => {
    const { deploy, health, world } = simulate()
    await deploy(chainRelease({}))
    const broken = chainRelease({ node: { behaviour: 'crash' } })
    expect(await deploy(broken, { rollbackOnFailure: false })).toMatchObject({
      state: 'failed',
      release: { status: 'failed' },
    })
    expect(world.observe().resources[0]?.replicas[0]?.digest).toBe(broken.resources[0]?.digest)
    const { state, reasons } = await health()
    expect(state).toBe('degraded')
    expect(reasons.map(({ reason }) => reason).join('\n')).toMatch(/release 2 has failed: node-0 crashes/)
    expect((await deploy(chainRelease({}))).state).toBe('deployed')
    expect(await health()).toMatchObject({ state: 'healthy' })
  })

  it('stores the evidence before it changes anything', async () => {
    const { deploy, world } = simulate()
    await deploy(chainRelease({}))
    const order: string[] = []
    const emit = (event: RolloutEvent) => {
      if (event.type === 'evidence-written')
        order.push(event.type, ...(world.records.has(event.evidence) ? ['kept'] : []))
      if (event.type === 'rollback-started') order.push(event.type)
    }
    const result = await deploy(chainRelease({ node: { behaviour: 'crash' } }), { emit })
    expect(order).toEqual(['evidence-written', 'kept', 'rollback-started'])
    const evidence = world.records.get('evidence-000002') as Evidence
    expect(result).toMatchObject({ release: { evidence: 'evidence-000002' } })
    expect(evidence).toMatchObject({
      release: 2,
      failure: { operation: 'gate:sim/node:replicas-ready:0', cause: 'gate-failed' },
      diagnosis: { cause: 'crash', replica: 'node-0' },
      components: { node: { 'log.txt': 'last output of node' }, app: { 'log.txt': 'last output of app' } },
      gaps: [],
    })
    expect(evidence.operations.find((operation) => operation.kind === 'apply')?.difference).toEqual([
      { path: 'behaviour', from: '"good"', to: '"crash"' },
    ])
    expect(evidence.chains[0]?.facts.nodes.map((node) => node.state)).toEqual(['silent', 'answers', 'answers'])
    expect(evidence.events.length).toBeGreaterThan(0)
  })

  it('is rolled back even without evidence', async () => {
    const { deploy, world } = simulate()
    await deploy(chainRelease({}))
    const mute = new SimulatedTarget(world, (_, method) => (method === 'evidence' ? 'fail-before' : undefined))
    const result = await deploy(chainRelease({ node: { behaviour: 'crash' } }), { target: mute })
    expect(result).toMatchObject({
      state: 'rolled-back',
      evidence: { components: {}, gaps: [expect.stringContaining('evidence of node'), expect.anything()] },
    })
  })

  it('is rolled back when its total time is up', async () => {
    const { deploy, health } = simulate()
    await deploy(chainRelease({}))
    const result = await deploy(chainRelease({ node: { behaviour: 'stuck' } }), { timeoutMs: 5_000 })
    expect(result).toMatchObject({
      state: 'rolled-back',
      release: {
        failure: {
          cause: 'deadline',
          component: 'node',
          detail: expect.stringMatching(/^not done within 5 s: node-0 is progressing \(NotReady\)/),
        },
        paragraph: expect.stringMatching(
          /^node-0 .*does not become ready\. Release 2 stopped at the step "node 0 must be ready", not done within 5 s\. /,
        ),
      },
    })
    expect(await health()).toMatchObject({ state: 'healthy' })
  })

  /** Runs `task` once the gate of a component has passed. */
  function afterGate(component: string, task: () => void): (event: RolloutEvent) => void {
    let done = false
    return (event) => {
      if (done || event.type !== 'operation-finished' || event.operation !== `gate:sim/${component}:replicas-ready`)
        return
      done = true
      task()
    }
  }

  it('waits for a replica that restarts after its gate', async () => {
    const { deploy, world, health } = simulate()
    const emit = afterGate('app', () => world.replace('sim/app', 0))
    expect((await deploy(chainRelease({}), { emit })).state).toBe('deployed')
    expect(await health()).toMatchObject({ state: 'healthy' })
  })

  it('fails if a replica fails after its gate, and is rolled back', async () => {
    const { deploy, world, health } = simulate()
    await deploy(chainRelease({}))
    const emit = afterGate('app', () => world.breakReplica('sim/app', 0))
    const result = await deploy(chainRelease({ app: { version: 2 } }), { emit })
    expect(result).toMatchObject({
      state: 'rolled-back',
      release: {
        failure: { detail: 'after all gates had passed, app-0 is failed (CrashLoop)' },
        paragraph: expect.stringMatching(/^app-0 crashes: it exited with code 1\. /),
      },
    })
    expect(await health()).toMatchObject({ state: 'healthy' })
  })

  it('reports that the rollback failed too', async () => {
    const { deploy, world, health } = simulate()
    await deploy(chainRelease({}))
    let replaced = 0
    const stubborn = new SimulatedTarget(world, (_, method) =>
      method === 'replaceReplica' && replaced++ > 0 ? 'fail-before' : undefined,
    )
    const result = await deploy(chainRelease({ node: { behaviour: 'crash' } }), { target: stubborn })
    expect(result.state).toBe('rollback-failed')
    expect(paragraphOf(result)).toContain(
      'Rolling back to release 1 failed too: replaceReplica failed before any change.',
    )
    expect(await health()).toMatchObject({ state: 'degraded' })
    expect((await deploy(chainRelease({}))).state).toBe('deployed')
  })
})

describe('an interrupted release', () => {
  it('finishes the current change after Ctrl-C, and starts nothing more', async () => {
    const { deploy, health, digests } = simulate()
    await deploy(chainRelease({}))
    const interruption = new AbortController()
    const next = chainRelease({ node: { version: 2 } })
    const emit = (event: RolloutEvent) => {
      if (event.type === 'operation-started' && event.operation === 'replace:sim/node:0') interruption.abort()
    }
    const result = await deploy(next, { emit, signal: interruption.signal })
    expect(result).toMatchObject({ state: 'interrupted', release: { status: 'interrupted' } })
    const { 'node-1': untouched } = digests()
    expect(untouched).not.toBe(next.resources[0]?.digest)
    expect(await health()).toMatchObject({
      state: 'degraded',
      reasons: [{ reason: expect.stringContaining('release 2 was interrupted') }],
    })
  })

  it('is taken over by the next command after a kill, and reported by health until then', async () => {
    const { deploy, world, health, releases } = simulate()
    await deploy(chainRelease({}))
    const killed = new SimulatedTarget(world, (_, method) => (method === 'replaceReplica' ? 'kill-after' : undefined))
    const next = chainRelease({ node: { version: 2 } })
    await Promise.race([deploy(next, { target: killed }), killed.killed])

    const between = await health()
    expect(between.state).toBe('degraded')
    expect(between.reasons.map(({ reason }) => reason)).toEqual(
      expect.arrayContaining([
        'release 2 was cut off: its command (a test) is gone; run the same command to continue',
        'node-0 runs another revision',
      ]),
    )
    const events: RolloutEvent[] = []
    expect((await deploy(next, { emit: (event) => events.push(event) })).state).toBe('deployed')
    expect(started(events, 'replace-replica')).toEqual(['release replace:sim/node:1', 'release replace:sim/node:2'])
    expect((await releases()).map((release) => release.status)).toEqual(['deployed', 'interrupted', 'deployed'])
    expect(await health()).toMatchObject({ state: 'healthy' })
  })

  it.for(['kill', 'interrupt'] as const)('has succeeded if only its last removals were cut off (%s)', async (how) => {
    const { deploy, world, releases, pause } = simulate()
    await deploy(chainRelease({}))
    const nodes = nodesOf(chainRelease({}))
    const interruption = new AbortController()
    const target = new SimulatedTarget(world, (_, method) => {
      if (method !== 'remove') return undefined
      interruption.abort()
      return how === 'kill' ? 'kill-before' : 'fail-before'
    })
    await Promise.race([deploy(nodes, { target, signal: interruption.signal }), target.killed])
    expect((await releases()).map(({ status }) => status)).toEqual(['deployed', 'deployed'])
    expect(await deploy(nodes)).toMatchObject({ state: 'deployed', plan: { operations: [{ id: 'remove:sim/app' }] } })
    await pause()
    expect(world.observe().resources.map(({ id }) => id)).toEqual(['sim/node'])
  })

  it('is verified completely by the next command, even if all its changes were made', async () => {
    const { deploy, world } = simulate()
    const killed = new SimulatedTarget(world)
    const emit = (event: RolloutEvent) => {
      if (event.type === 'phase-finished' && event.phase === 'application') killed.kill()
    }
    await Promise.race([deploy(chainRelease({}), { target: killed, emit }), killed.killed])
    const result = await deploy(chainRelease({}))
    expect(result).toMatchObject({ state: 'deployed', release: { number: 2 } })
    expect(result.plan.operations.map((operation) => operation.id)).toEqual([
      'gate:sim/node:replicas-ready',
      'gate:sim/node:chain',
      'gate:sim/app:replicas-ready',
      'gate:sim/app:endpoint-answers',
    ])
  })

  it('is shown as running while its command is alive', async () => {
    const { deploy, world, health } = simulate()
    await deploy(chainRelease({}))
    let between: Awaited<ReturnType<typeof health>> | undefined
    const gates: Promise<void>[] = []
    const emit = (event: RolloutEvent) => {
      if (event.type === 'operation-started' && event.operation === 'gate:sim/node:chain:0')
        gates.push(
          health().then((seen) => {
            between = seen
          }),
        )
    }
    await deploy(chainRelease({ node: { version: 2 } }), { emit })
    await Promise.all(gates)
    expect(world.lease).toBeUndefined()
    expect(between?.reasons).toContainEqual({ state: 'degraded', reason: 'release 2 is under way, by a test' })
  })
})
