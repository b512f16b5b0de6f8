import type { IngressRoute, RouteReply } from '@windlass/target/ingress-route'
import type { Observation } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { extendTarget } from '../../../testing/extend-target.ts'
import { goodBody } from '../../../testing/simulated-body.ts'
import { chainRelease, stackOf } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import { healthOf, stateWithoutExternal } from '../../findings/health.ts'
import { verifyRelease } from '../../intent/release/verify-release.ts'
import { readHistory } from '../../records/history.ts'
import { doubtfulReleaseWarnings, rollbackDestination } from '../../records/rollback-destination.ts'
import { verdictLines } from '../../records/verdict-schema.ts'

const ingress = 'networking.k8s.io/v1/Ingress/entry'
const answer = (status: number): RouteReply => ({ kind: 'answer', status, body: '' })

/** Deploys an application behind the entry of a cluster. `replyOf` gets the version that is applied. */
async function behindTheIngress(replyOf: (version: number) => RouteReply, differences: Partial<IngressRoute> = {}) {
  const { target, clock, deploy } = simulate()
  const health = () => healthOf({ target, clock, signal: new AbortController().signal })
  const route: IngressRoute = {
    resource: ingress,
    host: 'shop.test',
    path: '/',
    isSecure: true,
    backends: ['app'],
    address: { host: '192.0.2.1', port: 443 },
    isLocal: false,
    resemblesOwnError: ({ status }) => status === 404 || status === 502,
    askReplicas: async () => [{ status: 200, body: '' }],
    issuerError: async () => undefined,
    ...differences,
  }
  const releaseOf = (version: number, digest = 'entry') => {
    const { resources, workloads } = chainRelease({ app: { version } })
    const entry = {
      id: ingress,
      component: 'entry',
      phase: 'edge',
      needs: [],
      digest,
      body: goodBody,
    } as const
    return { resources: [...resources, entry], workloads }
  }
  const callRoute = async (_route: IngressRoute, _request: unknown, { signal }: { signal: AbortSignal }) => {
    const app = (await target.observe({ signal })).resources.find(({ component }) => component === 'app')
    return replyOf(releaseOf(1).resources.some(({ digest }) => digest === app?.digest) ? 1 : 2)
  }
  extendTarget(target, { routes: { ingressRoutes: async () => [route], callRoute } })
  return {
    first: await deploy(releaseOf(1)),
    upgrade: (ingressDigest?: string) => deploy(releaseOf(2, ingressDigest)),
    deploy,
    releaseOf,
    health,
    route,
    clock,
    target,
  }
}

const noCertificate: RouteReply = { kind: 'no-certificate', detail: 'every handshake fails' }
const refused = async () => ({ text: 'NXDOMAIN', isPending: false })

test.each<[string, string, string, RouteReply, Partial<IngressRoute>]>([
  ['the 401 of the application', 'verified', 'healthy', answer(401), {}],
  [
    'the 404 of the application',
    'verified',
    'healthy',
    answer(404),
    { askReplicas: async () => [{ status: 404, body: '' }] },
  ],
  ['the 404 of the entry', 'not-verified', 'unhealthy', answer(404), {}],
  ['the 401 of the entry before a replica', 'verified', 'healthy', answer(401), { resemblesOwnError: () => true }],
  [
    'the 401 of the entry before no replica',
    'not-verified',
    'unhealthy',
    answer(401),
    { resemblesOwnError: () => true, askReplicas: async () => [] },
  ],
  ['an entry out of reach', 'verified', 'healthy', { kind: 'unreachable', detail: 'no connection' }, {}],
  ['an entry without an address', 'not-verified', 'healthy', answer(200), { address: undefined }],
  ['an absent class', 'not-verified', 'degraded', answer(404), { absentClass: 'nobody' }],
  ['an ordered certificate', 'not-verified', 'unknown', noCertificate, {}],
  ['a refused certificate', 'not-verified', 'unhealthy', noCertificate, { issuerError: refused }],
])('with %s, a first release is %s and %s', async (_, outcome, state, reply, differences) => {
  const { first, health } = await behindTheIngress(() => reply, differences)
  expect(first).toMatchObject({ state: 'deployed', verdict: { outcome } })
  expect(await health()).toMatchObject({ state })
})

test('a slow error of the application does not count as one of the entry', async () => {
  let status = 200
  const { clock, health } = await behindTheIngress(() => answer(status), {
    askReplicas: (_, signal) => clock.sleep({ ms: 6_000, signal }).then(() => [{ status, body: '' }]),
  })
  status = 502
  expect(await health()).toMatchObject({ reasons: [{ reason: 'https://shop.test/ answers 502 instead of 200' }] })
})

test('a release that breaks a route is rolled back', async () => {
  const { upgrade, health } = await behindTheIngress((version) => answer(version === 1 ? 200 : 502))
  expect(await upgrade()).toMatchObject({ state: 'rolled-back', verdict: { cause: { component: 'entry' } } })
  expect(await health()).toMatchObject({ state: 'healthy' })
})

test.each([
  [500, 'rolled-back'],
  [504, 'deployed'],
])('a backend that answers %i for 45 s is %s', async (status, state) => {
  let sinceMs: number | undefined
  const { upgrade, clock } = await behindTheIngress((version) => {
    if (version === 1) return answer(200)
    sinceMs ??= clock.nowMs()
    return answer(clock.nowMs() - sinceMs < 45_000 ? status : 200)
  })
  expect(await upgrade()).toMatchObject({ state })
})

test('a route that was broken before rolls nothing back, not even through a workflow', async () => {
  const { upgrade, health } = await behindTheIngress(() => answer(502))
  expect(await upgrade()).toMatchObject({ state: 'deployed', verdict: { outcome: 'not-verified' } })
  expect(await health()).toMatchObject({ state: 'unhealthy', reasons: [{ isExternal: true }] })
})

const silence: RouteReply = { kind: 'silent', detail: 'no response within 8 s' }

test.each([
  ['failed', 'unhealthy', answer(200)],
  ['verified', 'healthy', silence],
])('a release whose route hangs is %s and %s after %j', async (outcome, state, before) => {
  const { upgrade, health } = await behindTheIngress((version) => (version === 1 ? before : silence), {
    askReplicas: () => new Promise(() => {}),
  })
  expect(await upgrade()).toMatchObject({ state: 'deployed', verdict: { outcome } })
  expect(stateWithoutExternal(await health())).toBe(state)
})

test('a route that has never answered is not verified if its replicas do', async () => {
  const { first, health } = await behindTheIngress(() => silence)
  expect(first).toMatchObject({ state: 'deployed', verdict: { outcome: 'not-verified' } })
  expect(await health()).toMatchObject({ state: 'unhealthy' })
})

test('a route that begins to hang later is unhealthy, but no release is to blame', async () => {
  let reply = answer(200)
  const { upgrade, health } = await behindTheIngress(() => reply)
  reply = silence
  expect(await upgrade()).toMatchObject({ state: 'deployed', verdict: { outcome: 'not-verified' } })
  expect(await health()).toMatchObject({ state: 'unhealthy', reasons: [{ isExternal: true }] })
})

test.each([
  ['rolled-back', 'changed entry'],
  ['deployed', 'entry'],
])('a release is %s if the %s loses its certificate', async (state, ingressDigest) => {
  const replyOf = (version: number) => (version === 1 ? answer(200) : noCertificate)
  const { upgrade } = await behindTheIngress(replyOf, { isLocal: true, issuerError: refused })
  expect(await upgrade(ingressDigest)).toMatchObject({ state })
})

test('a first deploy waits for a certificate that arrives soon', async () => {
  let requests = 0
  const { first } = await behindTheIngress(() => (requests++ < 20 ? noCertificate : answer(200)))
  expect(first).toMatchObject({ verdict: { outcome: 'verified' } })
})

test('a rollback does not hold a late certificate against its destination', async () => {
  const { target, first } = await behindTheIngress(() => noCertificate)
  expect(first).toMatchObject({ verdict: { unverified: [{ kind: 'route' }] } })
  const stored = { records: target.records, signal: new AbortController().signal }
  const { releases } = await readHistory(stored)
  const destination = rollbackDestination({ releases, number: 1 })
  expect(doubtfulReleaseWarnings(releases, destination)).toEqual([])
})

test('a deploy with nothing to do no longer doubts a certificate that has arrived', async () => {
  let reply: RouteReply = noCertificate
  const { upgrade } = await behindTheIngress(() => reply)
  expect(await upgrade()).toMatchObject({ state: 'deployed', verdict: { outcome: 'not-verified' } })
  reply = answer(200)
  expect(await upgrade()).toMatchObject({ state: 'unchanged', verdict: { outcome: 'verified' } })
})

test('an entry that the account may not list is not verified, and cannot be changed', async () => {
  const { target, upgrade } = await behindTheIngress(() => answer(200))
  const observe = target.observe.bind(target)
  target.observe = async (options) => {
    const { resources, ...observation } = await observe(options)
    return {
      ...observation,
      resources: resources.filter(({ id }) => id !== ingress),
      hidden: ['networking.k8s.io/v1/Ingress/'],
    }
  }
  await expect(upgrade('changed')).rejects.toMatchObject({ code: 'ROLLOUT_KIND_HIDDEN' })
  const unverified = [{ what: expect.stringContaining('Ingress entry were not tested') }]
  expect(await upgrade()).toMatchObject({ state: 'deployed', verdict: { outcome: 'not-verified', unverified } })
})

const missingPort = async () => ({ kind: 'missing', reason: 'the Service shop has no port 8' }) as const

test.each<[string, RouteReply, Partial<IngressRoute>]>([
  ['no controller and no pod', answer(200), { address: undefined, askReplicas: async () => [] }],
  ['an absent class', answer(404), { absentClass: 'nobody' }],
  ['a backend that speaks no HTTP', answer(502), {}],
  ['the default certificate', noCertificate, {}],
  ['a fixed response instead of a backend', answer(200), { backendState: missingPort }],
])('an adopted route that never worked, with %s, is reported and raises no alarm', async (_, reply, differences) => {
  const { upgrade, health } = await behindTheIngress(() => reply, { isAdopted: true, ...differences })
  const testRequests = { notes: [expect.stringContaining('never seen to work')] }
  expect(await upgrade()).toMatchObject({ verdict: { outcome: 'verified', testRequests } })
  expect(await health()).toMatchObject({ state: 'healthy' })
})

/** Deploys a working adopted route, whose next version has this status and this state of its backend. */
function beforeLosingBackend(status: number, { backendState, ...differences }: Partial<IngressRoute>) {
  let isUpgraded = false
  const replyOf = (version: number) => {
    isUpgraded = version === 2
    return answer(isUpgraded ? status : 200)
  }
  return behindTheIngress(replyOf, {
    ...differences,
    isAdopted: true,
    backendState: async (signal) => (isUpgraded && backendState ? backendState(signal) : { kind: 'present' }),
  })
}

test.each<[string, string, number, Partial<IngressRoute>]>([
  ['an error of the entry', 'rolled-back', 502, {}],
  ['an error of the application', 'rolled-back', 500, {}],
  ['a missing port', 'rolled-back', 404, { backendState: missingPort, askReplicas: async () => [] }],
  ['the response of a broader route', 'rolled-back', 200, { backendState: missingPort }],
  [
    'no endpoints behind a broader route',
    'rolled-back',
    200,
    { backendState: async () => ({ kind: 'empty', reason: 'no pod' }) },
  ],
  ['a Service that may not be read', 'deployed', 200, { backendState: () => Promise.reject(new Error('forbidden')) }],
  ['a backend that is scaled to zero', 'deployed', 503, { backendState: async () => ({ kind: 'scaled-to-zero' }) }],
])('a release that leaves a working adopted route with %s is %s', async (_, state, status, differences) => {
  const { upgrade, health } = await beforeLosingBackend(status, differences)
  expect(await upgrade()).toMatchObject({ state })
  expect(await health()).toMatchObject({ state: 'healthy' })
})

test.each([
  [3, 'verified'],
  [Number.POSITIVE_INFINITY, 'not-verified'],
])('a release after which %d requests to a working route get no connection is %s', async (count, outcome) => {
  let left = count
  const lost: RouteReply = { kind: 'unreachable', detail: 'no connection' }
  const { upgrade } = await behindTheIngress((version) => (version === 2 && left-- > 0 ? lost : answer(200)))
  expect(await upgrade()).toMatchObject({ state: 'deployed', verdict: { outcome } })
})

test('an adopted route that only redirects needs no backend, wherever it is seen from', async () => {
  let reply = answer(301)
  const route = { isAdopted: true, backendState: missingPort, askReplicas: async () => [] }
  const { upgrade, health } = await behindTheIngress(() => reply, route)
  expect(await upgrade()).toMatchObject({ verdict: { outcome: 'verified' } })
  expect(await health()).toMatchObject({ state: 'healthy' })
  reply = { kind: 'unreachable', detail: 'no connection' }
  expect(await health()).toMatchObject({ state: 'healthy' })
})

test('an adopted route that worked without TLS is not verified until it has its certificate', async () => {
  let reply = answer(200)
  const { upgrade, health, route } = await behindTheIngress(() => reply, { isAdopted: true, isSecure: false })
  Object.assign(route, { isSecure: true, issuerError: refused })
  reply = noCertificate
  expect(await upgrade()).toMatchObject({ verdict: { outcome: 'not-verified' } })
  expect(await health()).toMatchObject({ state: 'unhealthy' })
})

test.each([503, 200])(
  'a release says that an adopted route is offline if it scales the backend to zero (%i)',
  async (status) => {
    const { upgrade } = await beforeLosingBackend(status, {
      backendState: async () => ({ kind: 'scaled-to-zero' }),
    })
    const testRequests = { notes: ['no longer served by any replica: https://shop.test/'] }
    expect(await upgrade()).toMatchObject({ verdict: { outcome: 'verified', testRequests } })
  },
)

test('the time without a certificate counts as an outage of a route that worked', async () => {
  const { upgrade } = await behindTheIngress((version) => (version === 1 ? answer(200) : noCertificate), {
    certificateSecret: 'misspelt',
  })
  const testRequests = { outages: [{ route: 'https://shop.test/' }] }
  expect(await upgrade('changed')).toMatchObject({ state: 'rolled-back', verdict: { testRequests } })
})

/** Deploys a route whose next version has no TLS. Five seconds after that is first seen, HTTPS gets `secure`. */
async function beforeDroppingTls(
  { plain, secure }: Record<'plain' | 'secure', RouteReply>,
  differences: Partial<IngressRoute>,
) {
  const site = await behindTheIngress(() => answer(200), differences)
  const { target, clock, route } = site
  let droppedAtMs = Number.POSITIVE_INFINITY
  extendTarget(target, {
    routes: {
      async ingressRoutes({ resources }: Observation) {
        const isSecure = resources.find(({ id }) => id === ingress)?.digest === 'entry'
        droppedAtMs = isSecure ? Number.POSITIVE_INFINITY : Math.min(droppedAtMs, clock.nowMs())
        return [{ ...route, isSecure }]
      },
      async callRoute({ isSecure }: IngressRoute) {
        if (!isSecure) return plain
        return clock.nowMs() - droppedAtMs < 5_000 ? answer(200) : secure
      },
    },
  })
  return site
}

const lostTls = (outcome: string) => ({
  verdict: { outcome, unverified: [{ what: expect.stringContaining('https://shop.test/ no longer works') }] },
})

test.each<[string, RouteReply, RouteReply, Partial<IngressRoute>]>([
  ['no certificate', answer(200), noCertificate, { isAdopted: true }],
  ['no certificate, nor a route for HTTP', answer(404), noCertificate, { isAdopted: true }],
  ['a 404', answer(200), answer(404), {}],
  ['a closed port', answer(200), { kind: 'unreachable', detail: 'refused' }, {}],
  ['no listener of Caddy', answer(200), answer(200), { isLocal: true }],
])(
  'a route that drops its TLS and leaves clients with %s fails its release, and is an open check until it is back',
  async (_, plain, secure, route) => {
    const { upgrade, health } = await beforeDroppingTls({ plain, secure }, route)
    expect(await upgrade('plain')).toMatchObject(lostTls('failed'))
    expect(await upgrade('still plain')).toMatchObject(lostTls('not-verified'))
    expect(await health()).toMatchObject({ state: 'degraded' })
    expect(await upgrade()).toMatchObject({ verdict: { outcome: 'verified' } })
    expect(await health()).toMatchObject({ state: 'healthy' })
  },
)

test('the loss of TLS can be accepted', async () => {
  const { upgrade, health, target, clock } = await beforeDroppingTls({ plain: answer(200), secure: noCertificate }, {})
  expect(await upgrade('plain')).toMatchObject({
    verdict: { ...lostTls('failed').verdict, testRequests: { failed: expect.toSatisfy((count: number) => count > 0) } },
  })
  const { signal } = new AbortController()
  await verifyRelease({
    target,
    clock,
    signal,
    emit: () => {},
    holder: 'a test',
    checked: ['app'],
  })
  expect(await health()).toMatchObject({ state: 'healthy' })
  expect(await upgrade('still plain')).toMatchObject({ verdict: { outcome: 'verified' } })
})

test.each([200, 308, 404])('a route may leave TLS to the default certificate, while HTTP gets %i', async (status) => {
  const { upgrade, health } = await beforeDroppingTls(
    { plain: answer(status), secure: answer(200) },
    { isAdopted: true },
  )
  expect(await upgrade('plain')).toMatchObject({ verdict: { outcome: 'verified' } })
  expect(await health()).toMatchObject({ state: 'healthy' })
})

test.each([
  ['needed', { outcome: 'failed', cause: { what: expect.stringContaining('has no valid certificate') } }],
  ['unused', { outcome: 'verified', testRequests: { failed: 0 } }],
])('routes are tested again after a release has deleted a Secret that was %s', async (use, verdict) => {
  let goneAtMs = Number.POSITIVE_INFINITY
  const isLost = (): boolean => Number.isFinite(goneAtMs) && use === 'needed' && clock.nowMs() - goneAtMs >= 3_000
  const route = { isAdopted: true, certificateSecret: 'tls' }
  const { deploy, releaseOf, target, clock } = await behindTheIngress(
    (): RouteReply => (isLost() ? noCertificate : answer(200)),
    route,
  )
  const remove = target.remove.bind(target)
  target.remove = (request) => {
    goneAtMs = clock.nowMs()
    return remove(request)
  }
  const without = releaseOf(1)
  const secret = {
    id: 'v1/Secret/tls',
    component: 'entry',
    phase: 'edge',
    needs: [],
    digest: 'tls',
    body: goodBody,
  } as const
  const description = stackOf({ entry: { kind: 'manifests', path: 'edge.yaml' } })
  await deploy({ ...without, resources: [...without.resources, secret] }, { description })
  expect(await deploy(without, { description })).toMatchObject({
    state: 'deployed',
    verdict,
  })
})

test('every command in the advice on a lost route names the environment', async () => {
  const { upgrade } = await beforeDroppingTls({ plain: answer(200), secure: noCertificate }, {})
  const lines = verdictLines(Object(await upgrade('plain')).verdict, (command) => `windlass ${command} --env live`)
  expect(lines.join().match(/windlass [^`]*/g)).toEqual([
    'windlass verify --checked app --env live',
    'windlass rollback 1 --env live',
  ])
})

test.each([
  [200, lostTls('not-verified')],
  [404, { verdict: { outcome: 'verified' } }],
])(
  'a plain route that got %i with the certificate of its host is judged by that once it is gone',
  async (status, result) => {
    const { upgrade, target, route } = await behindTheIngress(() => answer(200), { isAdopted: true, isSecure: false })
    Object.assign(route, { mayShareTls: true })
    let secure = answer(status)
    extendTarget(target, {
      routes: { callRoute: async ({ isSecure }: IngressRoute) => (isSecure ? secure : answer(200)) },
    })
    expect(await upgrade()).toMatchObject({ verdict: { outcome: 'verified' } })
    secure = answer(502)
    expect(await upgrade('stray error')).toMatchObject({ verdict: { outcome: 'verified' } })
    secure = noCertificate
    expect(await upgrade('changed')).toMatchObject(result)
  },
)

test('an adopted route that has lost its certificate is not said to wait for one', async () => {
  const { upgrade, health } = await behindTheIngress((version) => (version === 1 ? answer(200) : noCertificate), {
    isAdopted: true,
  })
  expect(await upgrade('changed')).toMatchObject({
    verdict: {
      unverified: expect.arrayContaining([expect.objectContaining({ what: 'shop.test has lost its certificate' })]),
    },
  })
  expect(await health()).toMatchObject({ state: 'unhealthy' })
})

test('a release that repairs a certificate waits until the controller has loaded it', async () => {
  const { upgrade, target, clock } = await behindTheIngress(() => noCertificate, { certificateSecret: 'tls' })
  let loadedAtMs = Number.POSITIVE_INFINITY
  const { apply } = target
  extendTarget(target, {
    routes: {
      callRoute: async () => (clock.nowMs() < loadedAtMs ? noCertificate : answer(200)),
    },
    apply(request: Parameters<typeof apply>[0]) {
      if (request.resource.digest === 'repaired') loadedAtMs = clock.nowMs() + 8_000
      return apply.call(target, request)
    },
  })
  await upgrade()
  expect(await upgrade('repaired')).toMatchObject({ verdict: { outcome: 'verified' } })
})

test.each<[string, string, string, Record<string, string>]>([
  ['the page of the frontend', 'rolled-back', 'frontend', { '/api': 'api', '/': 'api' }],
  ['a new response of its backend', 'deployed', 'api 2', { '/api': 'api 3', '/': 'api 3' }],
  ['a response that both backends give', 'deployed', 'frontend', { '/api': 'frontend', '/': 'api' }],
  ['one that its backend gives without the prefix', 'deployed', 'frontend', { '/api': 'api', '/': 'frontend' }],
  ['a backend that cannot be queried', 'deployed', 'frontend', {}],
])('a release that leaves a route below another with %s is %s', async (_, state, body, direct) => {
  const { upgrade } = await behindTheIngress(
    (version) => ({ kind: 'answer', status: 200, body: version === 1 ? 'api' : body }),
    {
      path: '/api',
      isAdopted: true,
      backendState: async () => ({ kind: 'present' }),
      askReplicas: async ({ path }) => (direct[path] ? [{ status: 200, body: direct[path] }] : []),
      broaderRoute: { path: '/', askReplicas: async () => [{ status: 200, body: 'frontend' }] },
    },
  )
  expect(await upgrade('changed')).toMatchObject({ state })
})
