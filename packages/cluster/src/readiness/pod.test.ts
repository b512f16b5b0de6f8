import { syncsAnnotation } from '@windlass/target/ethereum-operations'
import { describe, expect, test } from 'vitest'
import { type PodView, podReadiness } from './pod.ts'

const createdMs = Date.parse('2026-01-01T00:00:00Z')
const at = (seconds: number) => new Date(createdMs + seconds * 1_000).toISOString()

interface Given {
  /** Seconds since the creation of the pod. */
  readonly seconds: number
  readonly annotations?: object
  readonly spec?: object
  readonly status: object
  readonly events?: readonly object[]
  readonly limits?: PodView['limits']
}

function judged({ seconds, annotations, spec, status, events = [], limits = {} }: Given) {
  const metadata = { name: 'store-0', uid: 'u', creationTimestamp: at(0), annotations }
  return podReadiness({
    pod: { metadata, spec: { containers: [], ...spec }, status } as never,
    events: events.map((event) => ({ metadata, ...event })) as never,
    restartBudget: 2,
    nowMs: createdMs + seconds * 1_000,
    limits,
  })
}

describe('a container that succeeded after three failures', () => {
  /** A moment before the phase of the pod shows it. */
  function found(restartPolicy: string) {
    const ended = (exitCode: number) => ({ terminated: { exitCode, startedAt: at(60), finishedAt: at(90) } })
    const container = { name: 'topics', restartCount: 3, ready: false, state: ended(0), lastState: ended(1) }
    const conditions = [
      { type: 'PodScheduled', status: 'True', lastTransitionTime: at(0) },
      { type: 'Ready', status: 'False', lastTransitionTime: at(90) },
    ]
    const status = { phase: 'Running', conditions, containerStatuses: [container] }
    return judged({ seconds: 91, spec: { restartPolicy }, status })
  }

  test('has completed its work, however many attempts it needed', () => {
    expect(found('OnFailure')).toMatchObject({ state: 'ready', reason: 'Completed', detail: 'completed' })
  })

  test('crashes if it is a service, even with exit code 0', () => {
    expect(found('Always')).toMatchObject({ state: 'failed', reason: 'CrashLoop' })
  })
})

describe('a container that has just started', () => {
  /** The pod is ready as soon as its containers run, unless a probe says otherwise. */
  function found(seconds: number, container: object = {}, restartPolicy = 'Always', others: readonly object[] = []) {
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: at(1) }]
    const running = { name: 'api', ready: true, restartCount: 0, state: { running: { startedAt: at(1) } } }
    const spec = { restartPolicy, containers: [{ name: 'api', ...container }, ...others] }
    return judged({ seconds, spec, status: { phase: 'Running', conditions, containerStatuses: [running] } })
  }

  test('is not ready yet without a probe, because a wrong setting would end it now', () => {
    expect(found(2)).toMatchObject({ state: 'progressing', detail: 'api has no probe and has just started' })
    expect(found(6)).toMatchObject({ state: 'ready' })
  })

  test('is ready sooner beside a container with a probe', () => {
    const beside = [{ name: 'main', readinessProbe: {} }]
    expect(found(3, {}, 'Always', beside)).toMatchObject({ state: 'progressing' })
    expect(found(4, {}, 'Always', beside)).toMatchObject({ state: 'ready' })
  })

  test('is ready if its probe passes, and if it runs only once', () => {
    expect(found(2, { readinessProbe: {} })).toMatchObject({ state: 'ready' })
    expect(found(2, {}, 'Never')).toMatchObject({ state: 'ready' })
  })
})

describe('an Ethereum node that is not ready because it syncs', () => {
  function found(annotations: object, beacon: object = {}) {
    const conditions = [
      { type: 'PodScheduled', status: 'True' },
      { type: 'Ready', status: 'False' },
    ]
    const running = { started: true, restartCount: 0, state: { running: { startedAt: at(1) } } }
    const containerStatuses = [
      { name: 'node', ready: false, ...running },
      { name: 'beacon', ready: true, ...running, ...beacon },
    ]
    return judged({ seconds: 60, annotations, status: { phase: 'Running', conditions, containerStatuses } })
  }
  const marked = { [syncsAnnotation]: 'true' }

  test('does not hold up a release once both clients have started', () => {
    expect(found(marked)).toMatchObject({ state: 'ready', detail: 'gets no requests until it is in sync' })
    expect(found(marked, { started: false, ready: false })).toMatchObject({ state: 'progressing' })
    expect(found({})).toMatchObject({ state: 'progressing' })
  })
})

describe('a container that its node cannot create', () => {
  const message = 'failed to generate container spec: no command specified'

  /** The image took five minutes to pull. */
  function found(seconds: number, events: readonly object[]) {
    const state = { waiting: { reason: 'CreateContainerError', message } }
    const conditions = [{ type: 'PodScheduled', status: 'True', lastTransitionTime: at(0) }]
    const status = { phase: 'Pending', conditions, containerStatuses: [{ name: 'api', image: 'api', state }] }
    return judged({ seconds, status, events })
  }

  test('has failed after several attempts', () => {
    const events = [{ message: `Error: ${message}`, firstTimestamp: at(300) }]
    const refused = { reason: 'ContainerRefused', detail: `api: ${message}` }
    expect(found(310, events)).toMatchObject({ state: 'progressing', ...refused })
    expect(found(361, events)).toMatchObject({ state: 'failed', ...refused })
  })

  test('gets the time that the environment sets', () => {
    const found = (reason: string, limits: PodView['limits']) => {
      const conditions = [{ type: 'PodScheduled', status: 'True', lastTransitionTime: at(0) }]
      const state = { waiting: { reason, message: 'secret "certificate" not found' } }
      const status = { phase: 'Pending', conditions, containerStatuses: [{ name: 'api', image: 'api', state }] }
      return judged({ seconds: 100, status, limits }).state
    }
    for (const reason of ['CreateContainerError', 'CreateContainerConfigError'])
      expect([found(reason, {}), found(reason, { refusalMs: 120_000 })]).toEqual(['failed', 'progressing'])
  })

  test('has had its attempts since the pod was scheduled, if events cannot be read', () => {
    expect([found(59, []), found(61, [])].map(({ state }) => state)).toEqual(['progressing', 'failed'])
  })
})

describe('a pod with a volume and without a node', () => {
  function found(options: {
    readonly seconds: number
    readonly scheduled?: object
    /** Message of an event about the claim. */
    readonly refusal?: string
    readonly refusedAt?: string
    readonly reason?: string
    /** Message of an error that followed. */
    readonly late?: string
    readonly limits?: PodView['limits']
  }) {
    const { seconds, scheduled, refusal, refusedAt = at(1), reason = 'ProvisioningFailed', late, limits } = options
    const event = { involvedObject: { name: 'data-store-0' }, lastTimestamp: refusedAt }
    return judged({
      seconds,
      spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-store-0' } }] },
      status: {
        phase: 'Pending',
        conditions: scheduled === undefined ? [] : [{ type: 'PodScheduled', status: 'False', ...scheduled }],
      },
      events: [
        ...(refusal === undefined ? [] : [{ ...event, reason, message: refusal }]),
        ...(late === undefined ? [] : [{ ...event, reason: 'ProvisioningFailed', message: late }]),
      ],
      limits,
    })
  }

  test('fails early if its storage class is missing, because waiting does not help', () => {
    const refusal = 'storageclass.storage.k8s.io "nothing" not found'
    expect(found({ seconds: 10, refusal })).toMatchObject({ state: 'progressing', reason: 'NoVolume' })
    expect(found({ seconds: 31, refusal })).toMatchObject({ state: 'failed', detail: `data-store-0: ${refusal}` })
  })

  test('gets more time if its provisioner only fails temporarily', () => {
    const refusal = 'rate limited'
    expect(found({ seconds: 31, refusal })).toMatchObject({
      state: 'progressing',
      detail: 'data-store-0: rate limited',
    })
    expect(found({ seconds: 121, refusal })).toMatchObject({ state: 'failed' })
  })

  test('is awaited once the creation of its volume has begun, although the provisioner reports errors meanwhile', () => {
    const begun = { reason: 'Provisioning', refusal: 'External provisioner is provisioning volume for claim' }
    const late = 'rpc error: code = DeadlineExceeded desc = context deadline exceeded'
    const detail = `data-store-0: ${late}`
    expect(found({ seconds: 400, ...begun, late })).toMatchObject({
      state: 'progressing',
      reason: 'Provisioning',
      detail,
    })
    expect(found({ seconds: 601, ...begun, late })).toMatchObject({ state: 'failed', detail })
  })

  test('is not affected by errors of an earlier claim with the same name', () => {
    const refusal = 'storageclass.storage.k8s.io "nothing" not found'
    const earlier = found({ seconds: 31, refusal, refusedAt: '2025-12-31T23:59:00Z' })
    expect(earlier).toMatchObject({ state: 'progressing', detail: expect.not.stringContaining('nothing') })
  })

  test('reports its missing volume, whatever the scheduler says', () => {
    const detail = expect.stringMatching(/^data-store-0: no volume has been created yet/)
    expect(found({ seconds: 5 })).toMatchObject({ state: 'progressing', reason: 'NoVolume', detail })
    expect(found({ seconds: 121 })).toMatchObject({ state: 'failed', reason: 'NoVolume', detail })
    expect([5, 10].map((seconds) => found({ seconds }).detail.includes('provisioner'))).toEqual([false, true])
    const scheduled = {
      reason: 'Unschedulable',
      message: 'pod has unbound immediate PersistentVolumeClaims. not found',
    }
    expect(found({ seconds: 5, scheduled })).toMatchObject({ state: 'progressing', reason: 'NoVolume', detail })
  })

  test('is awaited while a machine may be added for it', () => {
    const scheduled = { reason: 'Unschedulable', message: '0/3 nodes are available: 3 Insufficient cpu.' }
    expect(found({ seconds: 31, scheduled })).toMatchObject({ state: 'progressing', reason: 'Unschedulable' })
    expect(found({ seconds: 121, scheduled })).toMatchObject({ state: 'failed', reason: 'Unschedulable' })
  })

  test('has another time limit while its volume is being created, which can be set', () => {
    const making = { reason: 'Provisioning', refusal: 'External provisioner is provisioning volume for claim' }
    expect(found({ seconds: 400, ...making })).toMatchObject({ state: 'progressing', reason: 'Provisioning' })
    expect(found({ seconds: 601, ...making })).toMatchObject({ state: 'failed' })
    expect(found({ seconds: 601, ...making, limits: { provisioningMs: 900_000 } })).toMatchObject({
      state: 'progressing',
    })
  })

  test.each([
    ['cluster-autoscaler', 'TriggeredScaleUp', 'pod triggered scale-up'],
    ['Karpenter', 'Nominated', 'Pod should schedule on: nodeclaim/default-tn8fg'],
  ])('is awaited longer while %s adds a machine for it', (_what, reason, refusal) => {
    const scheduled = { reason: 'Unschedulable', message: '0/3 nodes are available: 3 Insufficient cpu.' }
    expect(found({ seconds: 400, scheduled, reason, refusal })).toMatchObject({
      state: 'progressing',
      reason: 'AddingMachine',
    })
    expect(found({ seconds: 61, scheduled, limits: { schedulingMs: 60_000 } })).toMatchObject({ state: 'failed' })
  })

  test('fails early if its claim has no class and there is no default class', () => {
    const refusal = 'no persistent volumes available for this claim and no storage class is set'
    expect(found({ seconds: 31, reason: 'FailedBinding', refusal })).toMatchObject({
      state: 'failed',
      reason: 'NoVolume',
    })
  })
})
