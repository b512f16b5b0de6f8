import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { observationOf } from '../packages/cluster/src/observe/observation.ts'
import { failed } from '../packages/cluster/src/readiness/judge.ts'
import type { ObservedObjects } from '../packages/cluster/src/readiness/object-index.ts'
import { seenOfRecord } from '../packages/cluster/testing/see-release.ts'
import { essentialFindings } from '../packages/rollout/src/findings/essential-findings.ts'
import { findProblems } from '../packages/rollout/src/findings/find-problems.ts'
import { judgeHealth } from '../packages/rollout/src/findings/health.ts'
import { planRelease } from '../packages/rollout/src/plan/plan-release.ts'
import type { Release } from '../packages/rollout/src/records/release.ts'
import { Watch } from '../packages/rollout/src/watch/watch.ts'
import { watchStateSchema } from '../packages/rollout/src/watch/watch-state.ts'
import { chainRelease } from '../packages/rollout/testing/simulated-release.ts'
import { simulate } from '../packages/rollout/testing/simulation.ts'
import { type Observation, stoppedReadiness } from '../packages/target/src/observation.ts'
import type { Rendered } from '../packages/target/src/resource.ts'
import { deployResult } from '../packages/windlass/src/release/deploy-result.ts'

/** Apart from the first two, these would mislead code that reads the words. */
const noises = [
  '',
  'qz7 ~ \u00e4(:\n\tx',
  stoppedReadiness(0, 'doppelganger').detail,
  'has failed its last health check',
  'has ended (OOMKilled), cannot be stopped: no supervisor, exceeded quota, secret "a": not found',
]

function withNoise(observation: Observation, noise: string): Observation {
  const sentences = ['warnings', 'lostNodes', 'machineProblems']
  return JSON.parse(JSON.stringify(observation), (key, value) => {
    if (sentences.includes(key) && Array.isArray(value)) return value.map(() => noise)
    return key === 'detail' ? noise : value
  }) as Observation
}

/** Observes what was recorded on a real cluster. */
function recorded(name: string, edit?: (seen: ObservedObjects) => void): Observation {
  const path = join(import.meta.dirname, `../packages/cluster/src/readiness/fixtures/${name}.json`)
  const seen = seenOfRecord(JSON.parse(readFileSync(path, 'utf8')))
  edit?.(seen)
  return observationOf({ namespace: 'tested', stack: 'tested' }, seen)
}

/** Makes the first pods of a Deployment of two unready: since now, or since their creation. */
function unready(count: number, since: 'now' | 'creation'): Observation {
  return recorded('a-deployment', ({ pods, nowMs }) => {
    for (const { metadata, status } of pods.slice(0, count)) {
      const lastTransitionTime = since === 'now' ? new Date(nowMs + 1_000).toISOString() : metadata.creationTimestamp
      Object.assign(status?.conditions?.find(({ type }) => type === 'Ready') ?? {}, {
        status: 'False',
        lastTransitionTime,
      })
    }
  })
}

function withDoppelganger({ resources, ...rest }: Observation): Observation {
  const readiness = stoppedReadiness(0, 'doppelganger')
  const halted = resources.map((one) => {
    const stopped = one.replicas.map((replica) => ({ ...replica, readiness }))
    return { ...one, desiredReplicas: 0, replicas: [], stopped }
  })
  return { ...rest, resources: halted }
}

function withFailedRun({ resources, ...rest }: Observation): Observation {
  const readiness = failed('LastRunFailed', 'exited with code 4', 0)
  return { ...rest, resources: resources.map((one) => ({ ...one, readiness })) }
}

function renderedAs(form: string, { resources }: Observation): Rendered {
  return {
    resources: resources.map(({ id, component, digest }) => ({
      id,
      component,
      digest,
      phase: 'core',
      needs: [],
      body: {},
    })),
    workloads: (form === 'adopted' ? [] : resources).map(
      ({ id: resource, component, desiredReplicas = 0, stopped = [] }) => ({
        resource,
        component,
        replicas: desiredReplicas + stopped.length,
        rolling: { kind: 'together' },
        gates: [],
      }),
    ),
  }
}

/** Returns what `health`, `diagnose`, the watcher and the planner decide if a state lasts for six minutes. */
function decisions(rendered: Rendered, observation: Observation) {
  const intent = { kind: 'deploy' } as const
  const release: Release = {
    number: 1,
    status: 'deployed',
    intent,
    environment: 'live',
    by: 'a test',
    createdAtMs: 0,
    description: null,
    operations: [],
    rendered,
  }
  const unasked = { gaps: [], chains: [], endpoints: undefined, survey: undefined, holder: 'free' } as const
  const snapshot = { ...unasked, atMs: observation.atMs, releases: [release], observation }
  const messages: string[] = []
  const watch = new Watch({
    state: watchStateSchema.parse({ sinceMs: snapshot.atMs }),
    figures: [],
    words: { windlass: String },
    uses: {},
    afterMs: 30_000,
    nowMs: () => snapshot.atMs,
    send: ({ severity, atMs }) => messages.push(`${severity} after ${(atMs - observation.atMs) / 1_000} s`),
  })
  for (; snapshot.atMs < observation.atMs + 360_000; snapshot.atMs += watch.everyMs) watch.look({ ...snapshot })
  return {
    state: judgeHealth(snapshot).state,
    causes: essentialFindings(findProblems(snapshot)).map(({ cause }) => cause),
    messages,
    plan: planRelease({ rendered, observation, intent }).operations.map(({ id }) => id),
  }
}

const healthy = { state: 'healthy', causes: [], messages: [] }
const outage = (cause: string, seconds = 30) => ({
  state: 'unhealthy',
  causes: [cause],
  messages: [`critical after ${seconds} s`],
})
const degraded = (cause: string, seconds: number) => ({
  state: 'degraded',
  causes: [cause],
  messages: [`warning after ${seconds} s`],
})

describe.each(['rendered', 'adopted'])('a workload that is %s', (form) => {
  test.each([
    ['ready pods', recorded('a-deployment'), healthy],
    ['a pod on every machine', recorded('a-daemonset'), healthy],
    ['no desired replicas', recorded('a-deployment-of-no-replicas'), healthy],
    ['an idle schedule', recorded('a-cronjob'), healthy],
    ['a failed run', withFailedRun(recorded('a-cronjob')), degraded('run-failed', 30)],
    ['a pod that still starts', unready(1, 'creation'), degraded('probe-fails', 300)],
    ['a pod that has lost its readiness', unready(1, 'now'), degraded('probe-fails', 30)],
    [
      'a pod too few',
      recorded('a-deployment', (seen) => Object.assign(seen, { pods: seen.pods.slice(1) })),
      degraded('replicas-missing', 300),
    ],
    ['no ready pod', unready(2, 'now'), outage('probe-fails')],
    ['a crash loop', recorded('a-crash-at-the-start'), outage('crash')],
    ['a wrong image', recorded('an-image-that-does-not-exist'), outage('image-not-found')],
    ['a missing Secret', recorded('a-secret-that-is-not-there'), outage('secret-missing')],
    ['a volume of a missing Secret', recorded('a-volume-of-a-secret-that-is-not-there'), outage('secret-missing')],
    ['no room', recorded('a-request-that-no-machine-can-take'), outage('unschedulable')],
    ['refused pods', recorded('pods-that-admission-refuses'), outage('admission-refused')],
    ['a doppelganger', withDoppelganger(recorded('a-deployment')), outage('doppelganger', 0)],
  ])('is judged with %s, whatever the details say', (_, observation, expected) => {
    const rendered = renderedAs(form, observation)
    const decided = decisions(rendered, observation)
    expect(decided).toMatchObject(expected)
    for (const noise of noises) expect(decisions(rendered, withNoise(observation, noise)), noise).toEqual(decided)
  })
})

test('a recorded pod whose probe never passes does not count as ready before', () => {
  const [resource] = recorded('a-probe-that-never-passes').resources
  expect(resource?.readiness.condition).toEqual({ kind: 'probe-fails', wasReady: false })
})

test.each([
  [{}, undefined],
  [{ behaviour: 'crash' }, 'crash'],
  [{ behaviour: 'stuck' }, 'probe-fails'],
] as const)('a deploy of %j has the same plan, cause and exit code with noise', async (fault, cause) => {
  const deploy = async (noise?: string) => {
    const { world, target, deploy } = simulate()
    const observe = world.observe.bind(world)
    if (noise !== undefined) world.observe = () => withNoise(observe(), noise)
    await deploy(chainRelease({}))
    const result = await deploy(chainRelease({ app: { version: 2, ...fault } }))
    const { exitCode } = deployResult(result, target, { isBrief: true })
    const plan = result.plan.operations.map(({ id }) => id)
    return { exitCode, plan, cause: 'verdict' in result ? result.verdict?.cause?.kind : undefined }
  }
  const plain = await deploy()
  expect(plain.cause).toBe(cause)
  for (const noise of noises) expect(await deploy(noise), noise).toEqual(plain)
})
