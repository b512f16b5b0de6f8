import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { observationOf } from '../../packages/cluster/src/observe/observation.ts'
import { failed } from '../../packages/cluster/src/readiness/judge.ts'
import type { ObservedObjects } from '../../packages/cluster/src/readiness/object-index.ts'
import { seenOfRecord } from '../../packages/cluster/testing/see-release.ts'
import { nextSteps } from '../../packages/rollout/src/findings/advice.ts'
import { essentialFindings } from '../../packages/rollout/src/findings/essential-findings.ts'
import { findProblems } from '../../packages/rollout/src/findings/find-problems.ts'
import { judgeHealth } from '../../packages/rollout/src/findings/health.ts'
import { idleStateOf, statusIn } from '../../packages/rollout/src/findings/status.ts'
import { runGate } from '../../packages/rollout/src/gates/run-gate.ts'
import { planRestart } from '../../packages/rollout/src/intent/plan-restart.ts'
import { planStart, planStop } from '../../packages/rollout/src/intent/plan-stop.ts'
import { planRelease } from '../../packages/rollout/src/plan/release/plan-release.ts'
import { workloadsOf } from '../../packages/rollout/src/plan/workloads.ts'
import type { Release } from '../../packages/rollout/src/records/release.ts'
import { commandOf } from '../../packages/rollout/src/store/command.ts'
import { stillFailing } from '../../packages/rollout/src/verdict/open-checks/unused-changes.ts'
import { Watch } from '../../packages/rollout/src/watch/watch.ts'
import { watchStateSchema } from '../../packages/rollout/src/watch/watch-state.ts'
import { chainRelease } from '../../packages/rollout/testing/simulated-release.ts'
import { simulate } from '../../packages/rollout/testing/simulation.ts'
import { type Observation, type ObservedResource, stoppedReadiness } from '../../packages/target/src/observation.ts'
import type { Rendered, Resource } from '../../packages/target/src/resource.ts'
import { deployResult } from '../../packages/windlass/src/deploy/deploy-result.ts'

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
  const path = join(import.meta.dirname, `../../packages/cluster/src/readiness/fixtures/${name}.json`)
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

const ownLabels = { metadata: { labels: { 'app.kubernetes.io/managed-by': 'windlass' } } }

function renderedAs(form: string, { resources }: Observation, replicas?: number): Rendered {
  const replicasOf = ({ desiredReplicas = 0, stopped = [] }: ObservedResource) =>
    replicas ?? desiredReplicas + stopped.length
  return {
    resources: resources.map((observed) => ({
      id: observed.id,
      component: observed.component,
      digest: observed.digest,
      phase: 'core',
      needs: [],
      body: { ...(form === 'adopted' ? {} : ownLabels), spec: { replicas: replicasOf(observed) } },
    })),
    // A scheduled job has no rollout in any form.
    workloads: (form !== 'rendered' ? [] : resources.filter(({ id }) => !id.includes('/CronJob/'))).map((observed) => ({
      resource: observed.id,
      component: observed.component,
      replicas: replicasOf(observed),
      rolling: { kind: 'together' },
      gates: [],
    })),
  }
}

/** Returns the first verdict of the gate that waits for a release's first resource. */
async function gateVerdict(rendered: Rendered, observation: Observation) {
  const gate = { kind: 'replicas-ready' }
  const operation = { resource: rendered.resources[0]?.id, gate, scope: { kind: 'all' }, after: [] }
  for await (const { state } of runGate({ rendered, operation, target: { watch: () => [observation] } } as never))
    return state
  return undefined
}

const intent = { kind: 'deploy' } as const

function snapshotOf(rendered: Rendered, observation: Observation) {
  const release: Release = {
    number: 1,
    status: 'deployed',
    intent,
    environment: 'live',
    by: 'a test',
    createdAtMs: 0,
    description: undefined,
    operations: [],
    rendered,
  }
  const unasked = { gaps: [], chains: [], endpoints: undefined, survey: undefined, holder: 'free' } as const
  return { ...unasked, atMs: observation.atMs, releases: [release], observation }
}

/** Returns what `health`, `diagnose`, the watcher and the planner decide if a state lasts for six minutes. */
function decisions(rendered: Rendered, observation: Observation) {
  const snapshot = snapshotOf(rendered, observation)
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

describe.each(['rendered', 'adopted', 'inline'])('a workload that is %s', (form) => {
  test.each([
    ['ready pods', recorded('a-deployment'), healthy, 'pass'],
    ['a pod on every machine', recorded('a-daemonset'), healthy, 'pass'],
    ['no desired replicas', recorded('a-deployment-of-no-replicas'), healthy, 'pass'],
    ['an idle schedule', recorded('a-cronjob'), healthy, 'pass'],
    ['a failed run', withFailedRun(recorded('a-cronjob')), degraded('run-failed', 30), 'fail'],
    ['a pod that still starts', unready(1, 'creation'), degraded('probe-fails', 300), 'waiting'],
    ['a pod that has lost its readiness', unready(1, 'now'), degraded('probe-fails', 30), 'waiting'],
    [
      'a pod too few',
      recorded('a-deployment', (seen) => Object.assign(seen, { pods: seen.pods.slice(1) })),
      degraded('replicas-missing', 300),
      'waiting',
    ],
    ['no ready pod', unready(2, 'now'), outage('probe-fails'), 'waiting'],
    ['a crash loop', recorded('a-crash-at-the-start'), outage('crash'), 'fail'],
    ['a wrong image', recorded('an-image-that-does-not-exist'), outage('image-not-found'), 'fail'],
    ['a missing Secret', recorded('a-secret-that-is-not-there'), outage('secret-missing'), 'fail'],
    [
      'a volume of a missing Secret',
      recorded('a-volume-of-a-secret-that-is-not-there'),
      outage('secret-missing'),
      'fail',
    ],
    ['no room', recorded('a-request-that-no-machine-can-take'), outage('unschedulable'), 'waiting'],
    ['refused pods', recorded('pods-that-admission-refuses'), outage('admission-refused'), 'fail'],
    ['a doppelganger', withDoppelganger(recorded('a-deployment')), outage('doppelganger', 0), 'fail'],
  ])('is judged with %s, whatever the details say', async (_, observation, expected, verdict) => {
    const rendered = renderedAs(form, observation)
    const decided = decisions(rendered, observation)
    expect(decided).toMatchObject(expected)
    for (const noise of noises) expect(decisions(rendered, withNoise(observation, noise)), noise).toEqual(decided)
    for (const noise of noises) expect(await gateVerdict(rendered, withNoise(observation, noise)), noise).toBe(verdict)
  })

  test('is down if it was scaled to zero although the release gives it replicas', () => {
    const observation = recorded('a-deployment-of-no-replicas')
    expect(decisions(renderedAs(form, observation, 2), observation)).toMatchObject(outage('scaled-to-zero'))
  })

  test('is stopped with all its replicas after it was scaled to zero, and no restart or start counts as verified', () => {
    const observation = recorded('a-deployment-of-no-replicas')
    const options = { rendered: renderedAs(form, observation, 2), observation }
    expect(planStop(options).operations).toMatchObject([{ replicas: [{ ordinal: 0 }, { ordinal: 1 }] }])
    for (const plan of [planRestart, planStart]) {
      expect(plan(options).unverified).toMatchObject([{ command: 'windlass diagnose' }])
      expect(plan({ ...options, rendered: renderedAs(form, observation, 0) }).unverified).toEqual([])
    }
  })

  test('is left alone at zero if only a replica of its component is chosen', () => {
    const observation = recorded('a-deployment-of-no-replicas')
    const options = { rendered: renderedAs(form, observation, 2), observation, replica: form === 'rendered' ? 2 : 0 }
    expect(planStop(options).operations).toEqual([])
    expect(planRestart(options).unverified).toEqual([])
  })

  test('asks for a start, which is not verified, if others have scaled it up during a stop', () => {
    const running = recorded('a-deployment')
    const resources = running.resources.map((one) => ({ ...one, isStartedOutside: true as const }))
    const observation = { ...running, resources }
    const rendered = renderedAs(form, observation)
    expect(judgeHealth(snapshotOf(rendered, observation))).toMatchObject({
      state: 'healthy',
      notes: [expect.stringContaining('Run `windlass start')],
    })
    expect(planStart({ rendered, observation })).toMatchObject({
      operations: [{ kind: 'start-replicas', replicas: [] }],
      unverified: [{ command: 'windlass verify' }],
    })
  })

  test('keeps a row in the status after it was scaled to zero, with the step that starts it', () => {
    const observation = recorded('a-deployment-of-no-replicas')
    const { workloads = [], problems } = statusIn(snapshotOf(renderedAs(form, observation, 2), observation))
    expect(workloads.map(idleStateOf)).toEqual(['scaled to zero'])
    const name = observation.resources[0]?.id.split('/').at(-1)
    const step =
      form === 'rendered' ? { command: { name: 'deploy' } } : { kubectl: `scale deployment/${name} --replicas 1` }
    expect(problems.flatMap(nextSteps)[0]).toMatchObject(step)
    const continuedBy = commandOf('restore', 'db')
    expect(problems.flatMap((problem) => nextSteps({ ...problem, continuedBy }))[0]?.command).toEqual(continuedBy)
  })
})

test.each(['adopted', 'inline'])('a deploy is not verified while an %s workload stays scaled to zero', (form) => {
  const observation = recorded('a-deployment-of-no-replicas')
  const unverified = (replicas: number) => {
    const rendered = renderedAs(form, observation, replicas)
    return stillFailing(rendered, observation)
  }
  expect(unverified(2)).toMatchObject([{ kind: 'still-failing', command: 'windlass diagnose' }])
  expect(unverified(0)).toEqual([])
})

test.each([
  ['no number of replicas', {}, undefined, 0],
  ['a ScaledObject', { replicas: 2 }, 'keda.sh/v1alpha1/ScaledObject/idle', 0],
  ['a HorizontalPodAutoscaler', {}, 'autoscaling/v2/HorizontalPodAutoscaler/busy', 1],
  ['zero replicas and a HorizontalPodAutoscaler', { replicas: 0 }, 'autoscaling/v2/HorizontalPodAutoscaler/busy', 0],
])(
  'an adopted workload with %s that is scaled to zero lacks only the pods that its files ask for',
  (_, spec, id, desired) => {
    const observation = recorded('a-deployment-of-no-replicas')
    const workload = renderedAs('adopted', observation).resources[0] as Resource
    const scaleTargetRef = { kind: 'Deployment', name: workload.id.split('/').at(-1) }
    const autoscalers = id ? [{ ...workload, id, body: { spec: { scaleTargetRef } } }] : []
    const resources = [{ ...workload, body: { spec } }, ...autoscalers]
    expect(workloadsOf({ resources, workloads: [] }, observation)).toMatchObject([{ desired }])
  },
)

test("Windlass's own CronJob is a workload as a scheduled job, but not as the backup of an adopted workload", () => {
  const adopted = renderedAs('adopted', recorded('a-deployment')).resources[0] as Resource
  const backup = { ...adopted, id: 'batch/v1/CronJob/backup', body: ownLabels }
  const job = { ...backup, id: 'batch/v1/CronJob/report', component: 'report' }
  const listed = workloadsOf({ resources: [adopted, backup, job], workloads: [] })
  expect(listed.map(({ resource, isAdopted }) => [resource, isAdopted])).toEqual([
    [adopted.id, true],
    [job.id, false],
  ])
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
    const { exitCode } = deployResult(result, target)
    const plan = result.plan.operations.map(({ id }) => id)
    return { exitCode, plan, cause: 'verdict' in result ? result.verdict?.cause?.kind : undefined }
  }
  const plain = await deploy()
  expect(plain.cause).toBe(cause)
  for (const noise of noises) expect(await deploy(noise), noise).toEqual(plain)
})
