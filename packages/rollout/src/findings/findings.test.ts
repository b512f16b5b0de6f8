import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { blocked } from '@windlass/target/condition'
import { type ObservedResource, type Readiness, withCondition } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { describe, expect, it } from 'vitest'
import { adviceOn, runbookOf } from './advice.ts'
import { type Cause, causes } from './causes.ts'
import { essentialFindings } from './essential-findings.ts'
import { type DetectorReading, detectorFindings, metricsIn } from './subjects/detector-findings.ts'
import { edgeFindings, endpointFindings } from './subjects/network-findings.ts'
import { resourceFindings } from './subjects/resource-findings.ts'

const ready = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })

function resource(component: string, readiness: Readiness, replicas = 1): ObservedResource {
  return {
    id: `apps/v1/Deployment/${component}`,
    component,
    digest: 'd',
    readiness,
    replicas: Array.from({ length: replicas }, (_, ordinal) => ({
      ...{ ordinal, name: `${component}-${ordinal}`, digest: 'd', readiness, restarts: 0, addresses: {} },
    })),
  }
}

const observed = (...resources: readonly ObservedResource[]) => ({ atMs: 0, resources, warnings: [] })

function rendered(...resources: readonly ObservedResource[]): Rendered {
  return {
    resources: resources.map(({ id, component }) => ({
      ...({ id, component, phase: 'core', needs: [], digest: 'd', body: {} } as const),
    })),
    workloads: [],
  }
}

const api = (state: Readiness['state'], reason: string, detail: string, replicas?: number) =>
  resource('api', withCondition({ state, reason, detail, sinceMs: 0 }), replicas)

const findingsOf = (...resources: readonly ObservedResource[]) =>
  resourceFindings({ rendered: rendered(...resources), observation: observed(...resources), isUnfinished: false })

describe('pods that do not start', () => {
  it.each([
    ['image-not-found', 'failed', 'ImageNotFound', 'api: api:9: not found'],
    ['registry-away', 'progressing', 'PullingImage', 'the registry does not provide api:1: dial tcp: i/o timeout'],
    ['crash', 'failed', 'CrashLoop', 'api was restarted 4 times; it exited with code 1'],
    ['out-of-memory', 'failed', 'OOMKilled', 'api was restarted 4 times; it exited with code 137 (OOMKilled)'],
    ['probe-fails', 'progressing', 'NotReady', 'model: not loaded'],
    ['volume-not-bound', 'failed', 'NoVolume', 'data-api-0: storageclass "fast" not found'],
    ['unschedulable', 'progressing', 'Unschedulable', '0/3 nodes are available: 3 Insufficient cpu.'],
    ['refused', 'failed', 'FailedCreate', 'serviceaccount "api" not found'],
    ['cannot-start', 'failed', 'ContainerConfig', 'container has runAsNonRoot and image will run as root'],
    ['node-lost', 'progressing', 'NodeLost', 'node2 is not ready: Kubelet stopped posting node status.'],
  ] as const)('have the cause %s: %s, %s (%s)', (cause, state, reason, detail) => {
    const finding = findingsOf(api(state, reason, detail)).at(-1)
    expect(finding).toMatchObject({ cause, component: 'api', facts: expect.stringContaining(detail) })
  })

  it('have no finding while they are ready', () => {
    expect(findingsOf(api('ready', 'Ready', ''))).toEqual([])
  })

  it('are also found if their workload cannot create any', () => {
    const refused = withCondition({ ...ready, state: 'failed', reason: 'FailedCreate' }, blocked('quota'))
    const [finding, ...others] = findingsOf(resource('api', refused, 0))
    expect(finding).toMatchObject({ cause: 'quota-exceeded', state: 'degraded' })
    expect(others).toEqual([])
  })
})

describe('a finding worth explaining', () => {
  const component = 'api'
  const finding = (cause: Cause, more: object = {}) =>
    ({ cause, state: 'degraded', component, facts: `${cause} happened`, ...more }) as const

  it('is the problem itself, not its consequences', () => {
    const found = essentialFindings([
      finding('replicas-missing', { state: 'unhealthy' }),
      finding('crash', { replica: 'api-0' }),
      finding('not-answering', { replica: 'api-0' }),
      finding('probe-fails', { replica: 'api-1' }),
      finding('unfinished'),
    ])
    expect(found.map(({ cause, state }) => [cause, state])).toEqual([
      ['crash', 'unhealthy'],
      ['probe-fails', 'unhealthy'],
    ])
  })

  it('is reported once if several replicas have it', () => {
    const found = ['api-0', 'api-1', 'api-2'].map((replica) => finding('crash', { replica }))
    expect(essentialFindings(found)).toEqual([{ ...found[0], facts: '3 replicas have this problem. crash happened.' }])
  })

  it('is the claim that a replica waits for, and its lost node only once', () => {
    const claim = finding('volume-not-bound', { subject: 'data-api-0' })
    const lost = finding('node-lost', { replica: 'api-1' })
    const found = essentialFindings([
      { cause: 'node-lost', state: 'degraded', facts: 'node2 is not ready' },
      finding('volume-not-bound', { replica: 'api-0' }),
      claim,
      lost,
    ])
    expect(found.map(({ subject, replica }) => subject ?? replica)).toEqual(['data-api-0', 'api-1'])
  })
})

describe('an endpoint of a ready replica that fails', () => {
  const endpoint = { component: 'api', port: 'http', path: '/health' }
  const failing = { ...endpoint, replica: 'api-0', answers: false, detail: 'status 500' }
  const answering = { ...endpoint, replica: 'api-1', answers: true, detail: 'status 200' }

  it('degrades its component, and stops it if no other answers', () => {
    const facts = 'api-0 is ready, but /health on its port http does not answer: status 500'
    expect(endpointFindings({ asked: [failing, answering], leftOut: 0 })).toMatchObject([{ state: 'degraded', facts }])
    expect(endpointFindings({ asked: [failing], leftOut: 0 })).toMatchObject([{ state: 'unhealthy', facts }])
    expect(endpointFindings({ asked: [answering], leftOut: 0 })).toEqual([])
    const unseen = { ...failing, isUnseen: true, detail: 'You may not forward ports' } as const
    expect(endpointFindings({ asked: [unseen, unseen], leftOut: 0 })).toEqual([
      {
        ...{ cause: 'not-seen', state: 'unknown' },
        facts: 'the endpoints of api-0 and 1 more could not be asked: You may not forward ports',
      },
    ])
  })
})

describe('a blocked connection', () => {
  const store = resource('store', ready)
  const edges = [{ from: 'api', to: 'store', port: 9000 }]
  const unready = api('progressing', 'NotReady', '')
  const caller = {
    ...unready,
    replicas: unready.replicas.map((one) => ({ ...one, unreachableHosts: ['tested-store'] })),
  }

  it('is inferred where a caller cannot reach a declared component that is ready', () => {
    expect(edgeFindings(edges, observed(caller, store))).toMatchObject([
      { cause: 'edge-cut', component: 'api', replica: 'api-0', subject: 'store' },
    ])
  })

  it('is not inferred where the other one is down, not declared, or not named', () => {
    const down = resource('store', { ...ready, state: 'failed' })
    expect(edgeFindings(edges, observed(caller, down))).toEqual([])
    expect(edgeFindings([], observed(caller, store))).toEqual([])
    expect(edgeFindings(edges, observed(api('progressing', 'NotReady', 'model: not loaded'), store))).toEqual([])
  })
})

describe('a detector', () => {
  const status = { model: null, sources: [], transactionsScored: 0, anomalies: 3 }
  const reading = (more: Partial<DetectorReading>): DetectorReading => ({
    ...{ component: 'api', cache: 'redis', replica: 'api-0', status, lag: {}, lookUps: {} },
    ...more,
  })
  const found = (detectors: readonly DetectorReading[], resources: readonly ObservedResource[] = []) =>
    detectorFindings({ detectors, observation: observed(...resources) })
  const withoutCache = [reading({ status: { ...status, anomalies: null } })]

  it('has lost its cache if it cannot count what it shares, and the likely reason depends on the cache', () => {
    expect(found(withoutCache, [resource('redis', ready)])).toMatchObject([
      { cause: 'cache-lost', subject: 'redis', likely: expect.stringContaining('the password is wrong') },
    ])
    expect(found(withoutCache, [resource('redis', { ...ready, state: 'failed' })])).toMatchObject([
      { cause: 'cache-lost', facts: expect.stringContaining('0 of 1 replicas are ready') },
    ])
    expect(found([reading({})], [resource('redis', ready)])).toEqual([])
  })

  it('without its cache is not reported as silent about the data that it shares there', () => {
    const endpoint = { component: 'api', replica: 'api-0', port: 'api', path: '/api/v1/anomalies' }
    const asked = [{ ...endpoint, answers: false, detail: 'status 503' }]
    const findings = [...endpointFindings({ asked, leftOut: 0 }), ...found(withoutCache, [resource('redis', ready)])]
    expect(essentialFindings(findings).map(({ cause }) => cause)).toEqual(['cache-lost'])
  })

  it('lags if its consumers are too far behind, and one partition that has most of it is named', () => {
    const metrics = [
      'kafka_consumer_lag{topic="blockchain-transactions",partition="0"} 40',
      'kafka_consumer_lag{topic="blockchain-transactions",partition="1"} 2400',
    ].join('\n')
    expect(found([reading(metricsIn(metrics))])).toMatchObject([
      {
        cause: 'consumer-lag',
        subject: 'blockchain-transactions',
        facts: expect.stringContaining('2440 messages behind in blockchain-transactions, of 2 partitions'),
        likely: expect.stringContaining('One partition has most of them'),
      },
    ])
    expect(found([reading(metricsIn(metrics.replace('2400', '100')))])).toEqual([])
  })

  it('has a low hit rate after enough lookups', () => {
    const lookUps = (hit: number, miss: number) =>
      metricsIn(
        [
          `redis_cache_requests_total{cache="predictions",result="hit"} ${hit}`,
          `redis_cache_requests_total{cache="predictions",result="miss"} ${miss}`,
        ].join('\n'),
      )
    expect(found([reading(lookUps(30, 970))])).toMatchObject([
      { cause: 'hit-rate-low', facts: expect.stringMatching(/^3 % of 1000 look-ups of api/) },
    ])
    expect(found([reading(lookUps(3, 97))])).toEqual([])
    expect(found([reading(lookUps(400, 600))])).toEqual([])
  })

  it('reports the source that it cannot read', () => {
    const source = { kind: 'kafka', name: 'kafka', phase: 'away', transactionsScored: 0 } as const
    expect(found([reading({ status: { ...status, sources: [source] } })])).toMatchObject([{ cause: 'source-away' }])
  })
})

describe('the advice', () => {
  const windlass = (command: string) => `windlass ${command}`
  const kubectl = (command: string) => `kubectl ${command}`

  it.each(Object.keys(causes) as Cause[])('on %s gives reasons and steps, and its runbook exists', (cause) => {
    const finding = { cause, state: 'degraded', component: 'api', replica: 'api-0', subject: 's', facts: '' } as const
    const { likely, steps } = adviceOn(finding, { windlass, kubectl })
    expect(likely).toMatch(/[.]$/)
    expect(steps.length).toBeGreaterThan(0)
    expect(steps.map(({ what, command = '' }) => what + command).join()).not.toMatch(/\{(component|replica|subject)\}/)
    for (const { command } of adviceOn(finding, { windlass }).steps) expect(command ?? '').not.toContain('kubectl')
    const page = runbookOf(cause)
    if (page !== undefined)
      expect(readFileSync(join(import.meta.dirname, '../../../..', page), 'utf8')).toMatch(/^# \w+\n/)
  })
})

it('advises nothing that cannot work while the namespace is being deleted', () => {
  const found = essentialFindings([
    { cause: 'no-release', state: 'unhealthy', facts: 'no release runs here' },
    { cause: 'missing', state: 'unhealthy', component: 'web', facts: 'Deployment web is not there' },
    { cause: 'namespace-terminating', state: 'unhealthy', component: 'namespace', facts: 'the namespace is ending' },
  ])
  expect(found.map(({ cause }) => cause)).toEqual(['namespace-terminating'])
})
