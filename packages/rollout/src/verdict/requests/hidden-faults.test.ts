import type { RouteReply } from '@windlass/target/ingress-route'
import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { workload } from '../../../testing/simulated-release.ts'
import { type SiteState, simulatedSite } from '../../../testing/simulated-site.ts'
import { verifyRelease } from '../../intent/release/verify-release.ts'
import { untestedLines } from '../../routes/measurement.ts'

type Respond = (state: SiteState) => RouteReply

const page = (status: number, body = ''): RouteReply => ({ kind: 'answer', status, body })
const redirect = (location: string): RouteReply => ({ kind: 'answer', status: 302, body: '', location })
const unreachable: RouteReply = { kind: 'unreachable', detail: 'no connection' }
const good = page(200, 'apples')
const checks = [{ get: '/items', expect: { text: 'apples' } }]
const inCluster = { route: { isLocal: false }, hasReplicas: true }

const faults: Record<string, RouteReply> = {
  '500': page(500),
  'wrong content': page(200, 'nothing'),
  'a hang': { kind: 'silent', detail: 'no response within 8 s' },
}

/** Each returns the response that hides the application, if it has one for a request. */
const screens: Record<string, (state: SiteState) => RouteReply | false | undefined> = {
  'a redirect of the application': ({ request }) => request.path === '/' && redirect('/en'),
  'a redirect to HTTPS': ({ route, request }) =>
    route?.isSecure === false && redirect(`https://shop.test:443${request.path}`),
  'a redirect to a login': ({ route }) => route && redirect('https://login.test/'),
  'an allow list': ({ route }) => route && page(403),
  'an allow list and a redirect': ({ route, request }) => (route ? page(403) : request.path === '/' && redirect('/en')),
  'an unreachable ingress': ({ route }) => route && unreachable,
  'a migration job': () => false,
  'a 404 at the root': ({ request }) => request.path === '/' && page(404),
}

function migrationOf(version: number) {
  const job = simulatedResource({ id: 'sim/migrate', body: { ...goodBody, replicas: 1, version } })
  const once = { ...workload(job, 1), rolling: { kind: 'once', withinMs: 60_000 }, gates: [] } as const
  return { resources: [job], workloads: [once] }
}

const rows = Object.keys(screens).flatMap((screen) =>
  Object.keys(faults).flatMap((fault) => [true, false].map((hasCheck) => ({ screen, fault, hasCheck }))),
)

function expectedOutcome({ screen, fault, hasCheck }: (typeof rows)[number]): string {
  // Only a check knows the right content, or a path that exists.
  return !hasCheck && (screen === 'a 404 at the root' || fault === 'wrong content') ? 'verified' : 'failed'
}

test.each(rows)('$fault behind $screen, with a check: $hasCheck', async (row) => {
  const { screen, fault, hasCheck } = row
  let successes = 0
  const respond: Respond = (state) => {
    const reply = screens[screen]?.(state) || (state.version === 3 && faults[fault]) || good
    if (reply.kind === 'answer' && reply.status === 200) successes++
    return reply
  }
  const site = await simulatedSite(respond, {
    ...inCluster,
    observeMs: 3_000,
    settings: { web: { checks: hasCheck ? checks : undefined } },
    ...(screen === 'a migration job' && {
      beside: migrationOf,
      components: { migrate: { kind: 'job', image: 'app', before: ['api'], migrates: true } },
    }),
  })
  const isUntested = screen === 'a 404 at the root' && !hasCheck

  for (const [version, outcome] of [
    [2, 'verified'],
    [3, expectedOutcome(row)],
  ] as const) {
    expect(await site.health()).toMatchObject({ state: 'healthy' })
    successes = 0
    const { verdict } = Object(await site.deploy(version))
    const { total, failed, untested = [] } = verdict.testRequests
    expect(verdict.outcome).toBe(outcome)
    expect(total - failed).toBeLessThanOrEqual(successes)
    expect({ isCounted: total > 0, untested: untested.length }).toEqual({
      isCounted: !isUntested,
      untested: Number(isUntested),
    })
  }
})

test.each([401, 403, 404])('a route that only answers %i is untested, and gets a check to paste', async (status) => {
  const { deploy } = await simulatedSite(() => status, { ...inCluster, paths: ['/api'] })
  const { verdict } = Object(await deploy(2))
  expect(verdict).toMatchObject({ outcome: 'verified', testRequests: { total: 0 } })
  expect(untestedLines(verdict.testRequests)).toEqual([
    `untested: http://shop.test/api only answers ${status}. Add this to web, with a request that clients send: checks: [{get: /api/PATH}]`,
  ])
})

test('a service with a passing check gets no remark about its other routes', async () => {
  const options = { ...inCluster, paths: ['/api', '/auth'], settings: { web: { checks: [{ get: '/api/items' }] } } }
  const { deploy } = await simulatedSite(({ request }) => (request.path === '/api/items' ? 200 : 404), options)
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'verified', testRequests: { untested: undefined } } })
})

test.each(['https://other.test/next', '//other.test/next', 'http://shop.test:9000/next', 'ftp://shop.test/next'])(
  'no request follows a redirect to %s',
  async (location) => {
    const paths = new Set<string>()
    const { deploy } = await simulatedSite(({ request }) => paths.add(request.path) && redirect(location), inCluster)
    expect(await deploy(2)).toMatchObject({ verdict: { testRequests: { total: 0, untested: [{ status: 302 }] } } })
    expect([...paths]).toEqual(['/'])
  },
)

test('a check does not follow the redirect of its application to a login page', async () => {
  const respond: Respond = ({ version, request }) =>
    version === 2 && request.path === '/items' ? redirect('/login') : good
  const { deploy } = await simulatedSite(respond, { ...inCluster, settings: { web: { checks } } })
  expect(await deploy(2)).toMatchObject({ state: 'rolled-back' })
})

test('a check that expects the redirect to HTTPS passes with it', async () => {
  const respond: Respond = ({ route }) => (route?.isSecure === false ? redirect('https://shop.test/') : page(500))
  const settings = { web: { checks: [{ get: '/', expect: { status: 302 } }] } }
  const { deploy } = await simulatedSite(respond, { ...inCluster, settings })
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'verified' } })
})

const deniesLater: Respond = ({ version, route }) => (version > 1 && route ? page(403) : good)

test('good replicas do not excuse an ingress that begins to deny, until the user accepts that', async () => {
  const { deploy, health, context } = await simulatedSite(deniesLater, inCluster)
  expect(await deploy(2)).toMatchObject({ verdict: { unverified: [{ command: 'windlass verify --checked web' }] } })
  expect(await health()).toMatchObject({ state: 'degraded' })
  expect(await verifyRelease({ ...context, checked: ['web'] })).toMatchObject({ verdict: { outcome: 'verified' } })
  expect(await health()).toMatchObject({ state: 'healthy' })
})

test('a release that adds an allow list is judged by its replicas', async () => {
  const allowList = simulatedResource({ id: 'traefik.io/Middleware/office', body: goodBody })
  const beside = (version: number) => ({ resources: version > 1 ? [allowList] : [], workloads: [] })
  const { deploy, health } = await simulatedSite(deniesLater, { ...inCluster, beside, settings: { web: { checks } } })
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'verified', testRequests: { failed: 0 } } })
  expect(await health()).toMatchObject({ state: 'healthy' })
})

test.each([
  [checks, 'not-verified'],
  [undefined, 'verified'],
])(
  'if neither the ingress nor a replica can be reached, a release with the checks %j is %s',
  async (checks, outcome) => {
    const { deploy, health } = await simulatedSite(() => unreachable, { ...inCluster, settings: { web: { checks } } })
    expect(await deploy(2)).toMatchObject({ verdict: { outcome, testRequests: { total: 0 } } })
    expect(await health()).toMatchObject({ state: 'healthy' })
  },
)

test('a replica that lacks a path which the ingress rewrites raises no alarm from another network', async () => {
  let atIngress = good
  const { deploy, health } = await simulatedSite(({ route }) => (route ? atIngress : page(404)), inCluster)
  atIngress = unreachable
  expect(await health()).toMatchObject({ state: 'healthy' })
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'verified', testRequests: { total: 0 } } })
})
