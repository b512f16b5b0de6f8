import type { Release } from '@windlass/rollout/release'
import { type Observation, withCondition } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import type { ObserveOptions, Target } from '@windlass/target/target'
import { expect, test, vi } from 'vitest'
import type { Overview } from '../dashboard-state.ts'
import { readOverview } from './read-overview.ts'
import { ReleaseLog } from './release-log.ts'

const signal = new AbortController().signal

function rendered(...components: readonly string[]): Rendered {
  return {
    resources: components.map((name) => ({
      ...{ id: name, component: name, phase: 'core', needs: [], digest: '1', body: {} },
    })),
    workloads: components.map((name) => ({
      ...{ component: name, resource: name, replicas: 1, rolling: { kind: 'together' } },
      gates: [{ kind: 'endpoint-answers', port: 'api', path: '/' }],
    })),
  }
}

function release(number: number, made: Rendered, rest: Partial<Release> = {}): Release {
  return {
    ...{
      number,
      status: 'deployed',
      intent: { kind: 'deploy' },
      environment: 'test',
      description: undefined,
      by: 'a test',
    },
    ...{ rendered: made, createdAtMs: number, operations: [], ...rest },
  }
}

const readiness = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })

function observationOf(...components: readonly string[]): Observation {
  const resources = components.map((name) => ({
    ...{ id: name, component: name, digest: '1', readiness },
    replicas: [{ ordinal: 0, name: `${name}-0`, digest: '1', readiness, restarts: 0, addresses: {} }],
  }))
  return { atMs: 0, warnings: [], resources }
}

/** A target with these releases. Its replicas never answer, and what runs is only seen once `seen` resolves. */
function targetWith(releases: readonly Release[], seen: Promise<Observation>): Target {
  const stored = new Map(releases.map((one) => [`release-00000${one.number}`, one]))
  return {
    description: 'simulated',
    records: { list: async () => [...stored.keys()], read: async ({ name }: { name: string }) => stored.get(name) },
    lock: { inspect: async () => undefined },
    // Only a quick look asks no replica.
    observe: ({ isQuick }: ObserveOptions) => (isQuick ? seen : new Promise(() => undefined)),
    survey: () => new Promise(() => undefined),
    call: () => new Promise(() => undefined),
  } as unknown as Target
}

function read(target: Target, show: (early: Overview) => void) {
  const log = new ReleaseLog({ records: target.records, signal })
  return readOverview({
    target,
    log,
    allowsChanges: false,
    described: undefined,
    words: (command) => command,
    signal,
    show,
  })
}

test('shows the components before it is known what runs, and the replicas before they answer', async () => {
  const { promise, resolve } = Promise.withResolvers<Observation>()
  const early: Overview[] = []
  void read(targetWith([release(1, rendered('app'))], promise), (overview) => early.push(overview))
  expect(early).toMatchObject([{ target: 'simulated', state: 'reading', components: [] }])
  const app = { name: 'app', wanted: 1 }
  await vi.waitFor(() =>
    expect(early[1]).toMatchObject({ state: 'reading', release: 1, components: [{ ...app, replicas: [] }] }),
  )
  resolve(observationOf('app'))
  await vi.waitFor(() =>
    expect(early[2]).toMatchObject({ state: 'checking', components: [{ ...app, replicas: [{ name: 'app-0' }] }] }),
  )
})

test('a component that a release adds belongs to its phase while the release is made', async () => {
  const releases = [release(1, rendered('app')), release(2, rendered('app', 'new'), { status: 'running' })]
  const early: Overview[] = []
  void read(targetWith(releases, Promise.resolve(observationOf('app', 'new'))), (overview) => early.push(overview))
  await vi.waitFor(() =>
    expect(early.at(-1)?.components).toMatchObject([
      { name: 'app', phase: 'core', wanted: 1 },
      { name: 'new', phase: 'core', wanted: 1, replicas: [{ name: 'new-0' }] },
    ]),
  )
})

test('what serves during an update is ready, and no number exceeds the wanted one', async () => {
  const made = rendered('web', 'chart')
  const releases = [release(1, made), release(2, made, { status: 'running' })]
  const replica = (ordinal: number) => ({
    ...{ ordinal, name: `web-${ordinal}`, digest: '0', restarts: 0, addresses: {} },
    readiness: withCondition({
      state: 'progressing',
      reason: 'Updating',
      detail: 'runs an older revision',
      sinceMs: 0,
    }),
  })
  const seen = observationOf('web', 'chart')
  const resources = seen.resources.map((one) =>
    one.id === 'web' ? { ...one, replicas: [replica(0), replica(1)] } : one,
  )
  const early: Overview[] = []
  const withoutChart = releases.map((one) => ({
    ...one,
    rendered: { ...made, workloads: made.workloads.filter(({ component }) => component === 'web') },
  }))
  void read(targetWith(withoutChart, Promise.resolve({ ...seen, resources })), (overview) => early.push(overview))
  await vi.waitFor(() =>
    expect(early.at(-1)?.components).toMatchObject([
      { name: 'web', wanted: 1, replicas: [{ state: 'ready', detail: undefined }, { state: 'ready' }] },
      { name: 'chart', wanted: 1, replicas: [{ state: 'ready' }] },
    ]),
  )
})

test.each([
  ['rendered', { metadata: { labels: { 'app.kubernetes.io/managed-by': 'windlass' } } }],
  ['adopted', {}],
])('a CronJob that is %s is shown as scheduled', async (_, body) => {
  const job = { id: 'batch/v1/CronJob/shop-report', component: 'report', digest: '1' }
  const made: Rendered = { resources: [{ ...job, phase: 'core', needs: [], body }], workloads: [] }
  const seen = { ...observationOf(), resources: [{ ...job, readiness, replicas: [] }] }
  const early: Overview[] = []
  void read(targetWith([release(1, made)], Promise.resolve(seen)), (overview) => early.push(overview))
  await vi.waitFor(() => expect(early.at(-1)?.components).toMatchObject([{ name: 'report', idleState: 'scheduled' }]))
})

test('an adopted workload that was scaled to zero is still meant to run', async () => {
  const api = { id: 'apps/v1/Deployment/api', component: 'chart', digest: '1' }
  const body = { spec: { replicas: 2 } }
  const made: Rendered = { resources: [{ ...api, phase: 'core', needs: [], body }], workloads: [] }
  const seen = { ...observationOf(), resources: [{ ...api, readiness, replicas: [], desiredReplicas: 0 }] }
  const early: Overview[] = []
  void read(targetWith([release(1, made)], Promise.resolve(seen)), (overview) => early.push(overview))
  await vi.waitFor(() =>
    expect(early.at(-1)?.components).toMatchObject([
      { runs: true, wanted: 2, idleState: 'scaled to zero', downWorkloads: ['api'] },
    ]),
  )
})

test('the reason that only repeats the failure of a release is marked', async () => {
  const releases = [release(1, rendered('app')), release(2, rendered('app'), { status: 'failed' })]
  const early: Overview[] = []
  void read(targetWith(releases, Promise.resolve(observationOf('app'))), (overview) => early.push(overview))
  await vi.waitFor(() => expect(early.at(-1)?.reasons).toMatchObject([{ isFailedRelease: true }]))
})
