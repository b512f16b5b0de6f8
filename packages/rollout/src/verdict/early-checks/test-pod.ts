import { mayFail } from '@windlass/errors/may-fail'
import { withDeadline } from '@windlass/facts/clock'
import { crashOf, hasCondition, isBlockedBy, isOnLostMachine } from '@windlass/target/condition'
import type { Observation, ObservedReplica } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import type { TestPods } from '@windlass/target/test-pods'
import { excuseOfCrashes } from '../../gates/replicas-ready.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { storesBeside } from '../../plan/data/absent-stores.ts'
import { serves } from '../../plan/replica-state.ts'
import type { ReplicaRequest } from '../../routes/replica-requests.ts'
import { deadlineMs, defaultDeadlines, limitHint } from '../../run/deadlines.ts'
import type { Failure } from '../../run/rollout-event.ts'
import type { OperationTurn } from '../../run/run-plan.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import { isEvicted } from '../replicas/evictions.ts'
import type { VerifiedRun } from '../verified-run.ts'
import { compareReplicas } from './compare-replicas.ts'
import { mayBeMigrating } from './left-test-pod.ts'
import { findNewErrors } from './outdated-version.ts'
import type { PendingChanges } from './pending-changes.ts'
import { slowStartMsOf } from './replica-patience.ts'
import type { TestPodOutages } from './test-pod-outages.ts'
import { newVersion, observeWorkload, oldVersionAmong, type VersionPair } from './version-pair.ts'

export interface TestPodContext {
  readonly run: VerifiedRun
  readonly interruption: AbortSignal
  readonly testPods: TestPods
  readonly pending: PendingChanges
  readonly outages: TestPodOutages
  readonly deployment: Resource
  /** The gate that would wait for the first real pod. The test pod gets its time. */
  readonly gate: AnyOperation
  readonly tests: readonly ReplicaRequest[]
  readonly reportWait: OperationTurn['reportWait']
}

/** The pod still exists, because its log is the evidence. */
type FailedTest = FailedResult & { readonly pod: string; readonly hasRun: boolean }

export type TestPodResult =
  /** `outdated` is a request that the old version has begun to fail. */
  | { readonly state: 'passed'; readonly outdated?: ReplicaRequest | undefined }
  | FailedTest
  /** The pod shows nothing about its version. The `reason` follows the word "because". */
  | { readonly state: 'refused' | 'no-room' | 'lost'; readonly reason: string }

/** An autoscaler of machines reacts to a pod without room within this time. */
const placementMs = 20_000
/** A pod that was just created appears in the observations within this time. */
const appearanceMs = 20_000
/** The deadline of a pod leaves this much time beyond its test. */
const spareMs = 60_000
const lookMs = 200
/** A release that is ending waits this long for the answers of the old version. */
const lastLookMs = 2_000

const crashHint =
  'This was a test pod beside the old version. If the program cannot run like that, set `testPod: false`.'

const lost = { state: 'lost', reason: 'it was evicted, or has lost its machine' } as const

/** Starts one test pod, and compares it with an old pod. Unless it has failed, the pod is deleted afterwards. */
export async function runTestPod(context: TestPodContext): Promise<TestPodResult> {
  const { run, testPods, outages, deployment, tests } = context
  const { clock, signal, lost: lockLost = signal } = run
  const createdMs = clock.nowMs()
  const lifetimeMs = startMsOf(context) + slowStartMsOf(run, tests) + spareMs
  const takes = run.plan.operations.flatMap((one) =>
    one.kind === 'apply' && one.resource === deployment.id ? (one.takes ?? []) : [],
  )
  // An interruption lets this request finish, so that the pod is there to be deleted.
  const started = await testPods.start({ resource: deployment, takes, lifetimeMs, signal: lockLost })
  if (started.state !== 'started') return started
  const { name } = started
  const result = await test(context, name).catch(async (error: unknown) => {
    const passed = signal.aborted && (await finishAfterEnd({ ...context, run: { ...run, signal: lockLost } }, name))
    if (!passed) throw error
    return passed
  })
  if (result.state === 'failed') return withRunningTime(result, clock.nowMs() - createdMs)
  // If the old version has begun to fail, clients need the new one at once.
  const outdated = result.state === 'passed' ? result.outdated : undefined
  if (outdated) outages.begin(deployment, outdated, createdMs)
  await testPods.remove({ name, isUrgent: outdated !== undefined, signal: outdated ? lockLost : signal })
  return result
}

async function test(context: TestPodContext, name: string): Promise<TestPodResult> {
  return (await awaitStart(context, name)) ?? compare(context, name)
}

/**
 * Goes on with the test of a release that is ending. An interruption lets the pod finish its start, as a rollout would. If the old
 * version has begun to fail, the test pod may be the only one that works. Returns a result only if that is so.
 */
async function finishAfterEnd(context: TestPodContext, name: string): Promise<TestPodResult | undefined> {
  const { run, interruption, deployment, tests, reportWait } = context
  if (interruption.aborted && mayBeMigrating((await observeWorkload(run, deployment.id))?.testPod)) {
    const reason = `the test pod ${name} may be migrating data, so it finishes its start; a second signal leaves it running`
    run.emit({ type: 'route-progress', component: deployment.component, reason, atMs: run.clock.nowMs() })
    if (await awaitStart(context, name)) return undefined
  }
  const task = async (signal: AbortSignal) => {
    const looking = { ...run, signal }
    const old = oldVersionAmong(looking, deployment.id, (await observeWorkload(looking, deployment.id))?.replicas)
    return old && (await findNewErrors(looking, tests, old))[0]
  }
  const found = await withDeadline({ clock: run.clock, ms: lastLookMs, signal: run.signal, task }).catch(mayFail())
  if (found?.state !== 'done' || found.value === undefined) return undefined
  reportWait(`the old version has begun to fail ${found.value.name}, so the test of ${name} is finished first`)
  const result = await test(context, name)
  return result.state === 'passed' && result.outdated ? result : undefined
}

/** A version that has run may have consumed a queue, or have taken over a role from the old one. */
function withRunningTime(result: FailedTest, ranMs: number): FailedTest {
  if (!result.hasRun) return result
  const { failure, fault } = result
  const sentences = [
    failure.hint,
    `This version ran for up to ${Math.ceil(ranMs / 1_000)} s with the real configuration.`,
    `If it has taken over work from the old one, run \`windlass restart ${fault.component}\`.`,
  ]
  return { ...result, failure: { ...failure, hint: sentences.filter(Boolean).join(' ') } }
}

function startMsOf({ run, gate }: TestPodContext): number {
  return deadlineMs(gate, run.plan.rendered, { ...defaultDeadlines, ...run.deadlines })
}

/** Waits until the containers of the pod are ready. Returns a result if they will not be. */
async function awaitStart(context: TestPodContext, name: string): Promise<TestPodResult | undefined> {
  const { run, deployment, gate } = context
  const { clock, signal, plan } = run
  const createdMs = clock.nowMs()
  const stores = storesBeside(plan.rendered, deployment.id)
  let timedFromMs = createdMs
  let isSeen = false
  let reported = ''
  for await (const observation of observations(run)) {
    const observed = observation.resources.find(({ id }) => id === deployment.id)
    const pod = observed?.testPod?.name === name ? observed.testPod : undefined
    const nowMs = clock.nowMs()
    if (observed === undefined || pod === undefined) {
      if (isSeen || nowMs - createdMs > appearanceMs) return lost
      continue
    }
    isSeen = true
    if (serves(pod)) return undefined
    if (isLost(pod)) return lost
    if (isBlockedBy(pod, 'no-room') && nowMs - createdMs > placementMs)
      return { state: 'no-room', reason: 'no machine has room for it' }
    if (isBlockedBy(pod, 'provisioning', 'adding-machine')) timedFromMs = nowMs

    const { state, reason, detail } = pod.readiness
    const found = `${name} is ${state} (${reason}): ${detail}`
    if (state === 'failed' && !excuseOfCrashes({ ...observed, replicas: [pod] }, stores, observation))
      return startFailure(context, pod, {
        cause: 'gate-failed',
        detail: found,
        condition: reason,
        hint: crashOf(pod) && crashHint,
      })
    if (nowMs - timedFromMs > startMsOf(context)) {
      const late = `not done within ${Math.round(startMsOf(context) / 1_000)} s: ${found}`
      return startFailure(context, pod, { cause: 'deadline', detail: late, hint: limitHint(gate, plan.rendered) })
    }
    if (found !== reported) context.reportWait(`the test pod ${found}`)
    reported = found
  }
  throw signal.reason
}

/** Yields the latest observation at short intervals, also if nothing changes. It comes from the watches, and costs no request. */
async function* observations({ target, clock, signal }: VerifiedRun): AsyncGenerator<Observation> {
  for (; !signal.aborted; await clock.sleep({ ms: lookMs, signal }))
    for await (const observation of target.watch({ signal })) {
      yield observation
      break
    }
}

/** Whether a pod has ended for a reason that says nothing about its version. */
function isLost(pod: ObservedReplica): boolean {
  return isEvicted(pod) || isOnLostMachine(pod) || hasCondition(pod, 'terminating', 'down')
}

function startFailure(
  { run, deployment, gate }: TestPodContext,
  pod: ObservedReplica,
  found: Pick<Failure, 'cause' | 'detail' | 'condition' | 'hint'>,
): TestPodResult {
  const { id: resource, component } = deployment
  const blamed = { operation: gate.id, component, resource, ordinals: [pod.ordinal] }
  const failure = { ...blamed, ...found, atMs: run.clock.nowMs() }
  const fault = { kind: 'gate', component, resource } as const
  return { state: 'failed', name: component, pod: pod.name, hasRun: !hasCondition(pod, 'blocked'), failure, fault }
}

async function compare(context: TestPodContext, name: string): Promise<TestPodResult> {
  const { run, pending, deployment, tests } = context
  context.reportWait(`the test pod ${name} gets its test requests`)
  let isGone = false
  const findPair = async (): Promise<VersionPair | undefined> => {
    const { replicas, testPod } = (await observeWorkload(run, deployment.id)) ?? {}
    const old = oldVersionAmong(run, deployment.id, replicas)
    isGone = testPod?.name !== name || isLost(testPod)
    if (old === undefined || testPod === undefined || isGone) return undefined
    const next = newVersion(run, testPod, 'test pod')
    return { old, next, hasStarted: true, hasClients: false, nextStep: 'the release fails' }
  }
  const comparison = { tests, findPair, awaitsOthers: () => pending.mayAwaitOtherUpdate(deployment), isTestPod: true }
  const result = await pending.whileHeld(deployment, () => compareReplicas(run, deployment, comparison))
  if (result.state === 'failed') return { ...result, pod: name, hasRun: true }
  if (result.state === 'passed') return { state: 'passed', outdated: result.outdated }
  return isGone ? lost : { state: 'refused', reason: 'it could not be compared with an old pod' }
}
