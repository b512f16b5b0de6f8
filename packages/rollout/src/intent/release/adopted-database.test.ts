import { type ObservedReplica, withCondition } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { type Program, statefulSet } from '../../../testing/signing-stack.ts'
import { stackOf } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import { VoteAuditor } from '../../../testing/vote-auditor.ts'
import { commandOf } from '../../store/command.ts'

const description = stackOf({ api: { kind: 'chart', chart: './api' }, db: { kind: 'chart', chart: './db' } })

function chart(image: string, db: Partial<Program> = {}) {
  const programs = [
    { name: 'api', image },
    { name: 'db', image, volume: 'rows', ...db },
  ]
  return { resources: programs.map((one) => ({ ...statefulSet(one), isGuest: true as const })), workloads: [] }
}

test.each([
  { fromSecond: 0, toSecond: 60, state: 'deployed' },
  { fromSecond: 5, toSecond: 60, state: 'deployed' },
  { fromSecond: 0, toSecond: 9_999, state: 'rolled-back' },
  { fromSecond: 5, toSecond: 9_999, state: 'rolled-back' },
  { fromSecond: 0, toSecond: 64, state: 'deployed', isContinued: true },
  { fromSecond: 0, toSecond: 9_999, state: 'rolled-back', isContinued: true },
])(
  'a chart whose database migrates for 60 s, and whose API exits from $fromSecond to $toSecond s, is $state (case %#)',
  async ({ fromSecond, toSecond, state, isContinued }) => {
    const { world, clock, deploy, pause } = simulate()
    const auditor = new VoteAuditor(world)
    await deploy(chart('old'), { description })
    await pause()
    const next = chart('new', { converts: true, readyAfterMs: 60_000 })
    const [fromMs, toMs] = [clock.nowMs() + fromSecond * 1_000, clock.nowMs() + toSecond * 1_000]
    function exiting(replica: ObservedReplica): ObservedReplica {
      if (replica.digest !== next.resources[0]?.digest || clock.nowMs() < fromMs) return replica
      const atMs = Math.min(clock.nowMs(), toMs)
      const loop = withCondition({ state: 'failed', reason: 'CrashLoop', detail: 'cannot connect', sinceMs: atMs })
      return {
        ...replica,
        restarts: 3,
        lastEnd: { atMs, detail: 'exited' },
        readiness: atMs < toMs ? loop : replica.readiness,
      }
    }
    const observe = world.observe.bind(world)
    world.nextTransitionMs = () => clock.nowMs() + 1_000
    world.observe = () => {
      const seen = observe()
      const resources = seen.resources.map((resource) => {
        const replicas = resource.replicas.map(exiting)
        return { ...resource, replicas, readiness: replicas[0]?.readiness ?? resource.readiness }
      })
      return { ...seen, resources }
    }
    if (isContinued) {
      const interruption = new AbortController()
      void clock.sleep({ ms: 10_000, signal: interruption.signal }).then(() => interruption.abort())
      const command = commandOf('deploy')
      expect(await deploy(next, { description, command, signal: interruption.signal })).toMatchObject({
        state: 'interrupted',
        verdict: { next: [{ purpose: 'continue' }] },
      })
    }
    expect(await deploy(next, { description, observe: { defaultMs: 20_000 } })).toMatchObject({ state })
    expect(auditor.violations).toEqual([])
  },
)
