import { expect, test } from 'vitest'
import { withConsumers } from '../../packages/detect/src/publish/whole-stream.ts'
import {
  blindText,
  cannotMatchText,
  type MonitorStatus,
  type SourceStatus,
  type StreamStatus,
  streamStatusPath,
} from '../../packages/interfaces/src/stream-status.ts'
import { unseenHealth } from '../../packages/rollout/src/findings/health.ts'
import { chainRelease } from '../../packages/rollout/testing/simulated-release.ts'
import { simulate } from '../../packages/rollout/testing/simulation.ts'
import { healthExitCode } from '../../packages/windlass/src/commands/health.ts'

type Change = Parameters<typeof chainRelease>[0]

/** Deploys one release for each change. The application is a detector, whose monitors then go blind. */
async function blindAfter(...changes: Change[]) {
  const { world, deploy, health } = simulate()
  const source: SourceStatus = { kind: 'node', name: 'provider', phase: 'reading', transactionsScored: 1 }
  const monitor: MonitorStatus = { name: 'vault', address: '0x1', source: source.name, matches: 0 }
  const call = world.call.bind(world)
  world.call = (options) => {
    if (options.request.path !== streamStatusPath) return call(options)
    const found = [
      { kind: 'source-blind', subject: source.name, text: blindText(source) },
      { kind: 'monitor-cannot-match', subject: monitor.name, text: cannotMatchText(monitor) },
    ] as const
    const conditions = found.flatMap(({ text, ...condition }) => (text ? { ...condition, text } : []))
    const status: StreamStatus = {
      model: null,
      sources: [source],
      monitors: [monitor],
      transactionsScored: 1,
      anomalies: 0,
      problems: conditions.map(({ text }) => text),
      conditions,
    }
    return { status: 200, body: JSON.stringify(status) }
  }
  const gate = { kind: 'detector-scores', port: 'api', minTransactions: 1 } as const
  for (const change of changes) {
    const { resources, workloads } = chainRelease(change)
    const gated = workloads.map((one) => (one.component === 'app' ? { ...one, gates: [...one.gates, gate] } : one))
    await deploy({ resources, workloads: gated })
  }
  expect(await health()).toMatchObject({ state: 'healthy', release: { number: changes.length } })
  source.blind = { sinceMs: 0, reason: 'no node answers', fromHeight: 7 }
  return { world, health, source, monitor }
}

test('health is degraded and names the first missed block until reading resumes', async () => {
  const { health, source } = await blindAfter({})
  expect(await health()).toMatchObject({
    state: 'degraded',
    reasons: [{ reason: 'app-0: source provider: the monitors are blind from block 7 on: no node answers' }],
  })
  delete source.blind
  expect(await health()).toMatchObject({ state: 'healthy', reasons: [] })
})

test.each<[string, number, Change[]]>([
  ['changed another component', 0, [{}, { replicas: 4 }]],
  ['changed the detector', 1, [{}, { app: { version: 2 } }]],
  ['is the first', 1, [{}]],
])('if the release %s, --ignore-external exits with %i for blind monitors', async (_, code, changes) => {
  const report = await (await blindAfter(...changes)).health()
  expect(healthExitCode(report, {})).toBe(1)
  expect(healthExitCode(report, { ignoreExternal: true })).toBe(code)
})

test('--ignore-external hides no other problem', async () => {
  const { world, health } = await blindAfter({}, { replicas: 4 })
  world.breakReplica('sim/node', 2)
  for (const report of [await health(), unseenHealth(0, 'cannot reach the release')])
    expect(healthExitCode(report, { ignoreExternal: true })).toBe(1)
})

test('an external problem does not make the exit code of another one worse', () => {
  const reasons = [
    { state: 'unhealthy', reason: 'the entry has no certificate', isExternal: true },
    { state: 'degraded', reason: 'a replica is missing' },
  ] as const
  expect(healthExitCode({ ...unseenHealth(0, ''), state: 'unhealthy', reasons }, { ignoreExternal: true })).toBe(1)
})

test('late monitors, and those that cannot match, degrade the health but roll no release back', async () => {
  const { health, source, monitor } = await blindAfter({}, { app: { version: 2 } })
  source.blind = { sinceMs: 0, reason: 'the last analysed block is old', isLate: true }
  monitor.problem = 'it has no code'
  const report = await health()
  expect(report.reasons).toHaveLength(2)
  expect([healthExitCode(report, {}), healthExitCode(report, { ignoreExternal: true })]).toEqual([1, 0])
})

test.each([
  ['source-blind', 'degraded'],
  ['monitor-cannot-match', 'degraded'],
  ['receiver-down', 'degraded'],
  ['impaired', 'healthy'],
] as const)('a detector with the condition %s is %s whatever its words, also as a consumer', async (kind, state) => {
  const { world, health } = await blindAfter({})
  const call = world.call.bind(world)
  const well: StreamStatus = { model: null, sources: [], transactionsScored: 1, anomalies: 0 }
  const impaired = { ...well, problems: ['qz7'], conditions: [{ kind, subject: 'vault', text: 'qz7' }] }
  const report = { version: 1, name: 'consumer-0', atMs: 0, isLast: false, status: impaired } as const
  for (const status of [impaired, withConsumers(well, [report], 0)]) {
    world.call = (options) =>
      options.request.path === streamStatusPath ? { status: 200, body: JSON.stringify(status) } : call(options)
    expect((await health()).state).toBe(state)
  }
})
