import type { RouteReply } from '@windlass/target/ingress-route'
import { withCondition } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { chainRelease, nodesOf, workload } from '../../../testing/simulated-release.ts'
import { type SiteState, simulatedSite } from '../../../testing/simulated-site.ts'
import { change } from '../../change/change.ts'
import { verifyRelease } from '../../intent/release/verify-release.ts'
import { startIntent, stopIntent } from '../../intent/replica-intents.ts'
import { expectedRelease, readRecentReleases } from '../../records/history.ts'
import { verdictOf } from '../../records/verdicts.ts'
import { measurementLines } from '../../routes/measurement.ts'

const lineOf = (result: object) => measurementLines(Object(result).verdict.testRequests).join()
const verified = { verdict: { outcome: 'verified' } }
const becomes =
  (reply: number | RouteReply, before: number | RouteReply = 200) =>
  ({ version }: SiteState) =>
    version === 1 ? before : reply
const page = (body: string, status = 200): RouteReply => ({ kind: 'answer', status, body })
const withChecks = (checks: unknown) => ({ settings: { web: { checks } } })
const notVerified = (what: string) => ({
  state: 'deployed',
  verdict: { outcome: 'not-verified', unverified: [{ what: expect.stringContaining(what) }] },
})

const harmed = (what: string) => ({
  state: 'deployed',
  verdict: {
    outcome: 'failed',
    cause: { kind: 'harm', what: expect.stringContaining(what) },
    whyKept: expect.any(String),
  },
})

const kept = (reason: string) => ({
  state: 'deployed',
  verdict: { outcome: 'failed', whyKept: expect.stringContaining(reason) },
})

test.each([
  [200, 500, 'failed', 'healthy'],
  [200, 502, 'failed', 'healthy'],
  [404, 504, 'failed', 'healthy'],
  [200, 503, 'failed', 'unhealthy'],
  [200, 404, 'failed', 'degraded'],
  [200, 429, 'verified', 'healthy'],
  [200, 302, 'not-verified', 'degraded'],
  [200, 400, 'failed', 'degraded'],
  [404, 401, 'verified', 'healthy'],
  [500, 500, 'verified', 'healthy'],
  [404, 404, 'verified', 'healthy'],
])('a release that turns %i into %i is %s, and leaves the stack %s', async (before, after, outcome, state) => {
  const { deploy, health } = await simulatedSite(becomes(after, before))
  expect(await deploy(2)).toMatchObject({ verdict: { outcome } })
  expect(await health()).toMatchObject({ state })
})

test('a lost connection to a cluster proves neither a fault nor a success', async () => {
  const lost = becomes({ kind: 'unreachable', detail: 'no connection' })
  const { deploy } = await simulatedSite(lost, { route: { isLocal: false }, hasReplicas: true })
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'not-verified', testRequests: { failed: 0 } } })
})

test.each([
  ['the nodes of node', { beside: (version: number) => nodesOf(chainRelease({ node: { version } })) }],
  ['api may have migrated', { settings: { api: { migrates: true } } }],
])('a regression has failed, although it is kept: %s', async (reason, options) => {
  const { deploy, health } = await simulatedSite(becomes(500), options)
  expect(await deploy(2)).toMatchObject(kept(reason))
  expect(await health()).toMatchObject({ state: 'unhealthy', reasons: [{ isExternal: true }] })
})

test('a rollback to a version that no longer works completes, and has failed', async () => {
  let broken = 0
  const { deploy, context } = await simulatedSite(({ version }) => (version === broken ? 500 : 200))
  await deploy(2)
  broken = 1
  expect(await deploy(1, { intent: { kind: 'rollback', to: 1 } })).toMatchObject(kept('only a deploy'))
  expect(await verifyRelease(context)).toMatchObject({ verdict: { outcome: 'failed' } })
})

test('a route that broke earlier rolls nothing back, and stays unhealthy', async () => {
  let status = 200
  const { deploy, health } = await simulatedSite(() => status)
  status = 500
  expect(await deploy(2)).toMatchObject(notVerified('did not work before this release either'))
  expect(await health()).toMatchObject({ state: 'unhealthy' })
})

test.each([302, 401, 403, 404])(
  'a page that became %i stays not verified until the user accepts it',
  async (status) => {
    const { deploy, health, context } = await simulatedSite(becomes(status))
    await deploy(2)
    const result = await deploy(3)
    expect(result).toMatchObject({ verdict: { unverified: [{ command: 'windlass verify --checked web' }] } })
    expect(lineOf(result)).toContain('http://shop.test/ is still down')
    expect(await health()).toMatchObject({ state: 'degraded' })
    expect(await verifyRelease({ ...context, checked: ['web'] })).toMatchObject(verified)
    expect(await health()).toMatchObject({ state: 'healthy' })
    expect(await deploy(4)).toMatchObject(verified)
  },
)

test('harm fails only the change that has caused it, and only while it lasts', async () => {
  let status = 503
  const { deploy, context } = await simulatedSite(({ version }) => (version > 1 ? status : 200))
  const stored = async () => {
    const records = { records: context.target.records, signal: context.signal }
    const release = expectedRelease(await readRecentReleases(records))
    return release && verdictOf(release)
  }
  const result = await deploy(2)
  expect(result).toMatchObject(harmed('answers 503'))
  expect(result).toMatchObject({ verdict: { next: [{ command: { name: 'rollback' } }] } })
  expect(await deploy(2)).toMatchObject({ state: 'unchanged', verdict: { outcome: 'not-verified' } })
  expect(await stored()).toMatchObject({ outcome: 'failed' })
  status = 200
  await deploy(2)
  expect(await stored()).toMatchObject({ outcome: 'verified' })
})

test('the last release of a deploy fails for the harm of an earlier one that is still there', async () => {
  const { deploy } = await simulatedSite(({ version }) => (version === 1 || version === 4 ? 200 : 503))
  await deploy(2)
  expect(await deploy(3, { intent: { kind: 'deploy', completes: 2 } })).toMatchObject(harmed('503'))
  expect(await deploy(4, { intent: { kind: 'deploy', completes: 3 } })).toMatchObject(verified)
})

test('a server error cannot be accepted', async () => {
  const { deploy, context } = await simulatedSite(becomes(503))
  await deploy(2)
  await expect(verifyRelease({ ...context, checked: ['web'] })).rejects.toMatchObject({ code: 'ROLLOUT_NO_OPEN_CHECK' })
})

test.each([[['/apii']], [[]]])('a check whose route becomes %j is open until repaired or accepted', async (paths) => {
  const options = { ...withChecks([{ get: '/api/items' }]), paths, pathsByVersion: { 1: ['/api'], 4: ['/api'] } }
  const { deploy, health, context } = await simulatedSite(() => 200, options)
  const lost = 'http://shop.test/api/items passed its check, but is no longer routed to web'
  expect(await deploy(2)).toMatchObject(harmed(lost))
  expect(await deploy(3)).toMatchObject(notVerified(lost))
  expect(await health()).toMatchObject({ state: 'degraded' })
  expect(await deploy(4)).toMatchObject(verified)
  expect(await deploy(5)).toMatchObject(harmed(lost))
  expect(await verifyRelease({ ...context, checked: ['web'] })).toMatchObject(verified)
  expect(await deploy(6)).toMatchObject(verified)
})

test.each([
  [['/apii'], ['no longer routed: http://shop.test/api']],
  [[], ['no longer routed: http://shop.test/api']],
  [['/'], []],
])('a route without a check that becomes %j is verified with the notes %j', async (paths, notes) => {
  const { deploy } = await simulatedSite(() => 200, { paths, pathsByVersion: { 1: ['/api'] } })
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'verified', testRequests: { notes } } })
})

test.each([
  [204, 'now answers 204 instead of 200'],
  [429, 'answers 429, which does not show that it works'],
])('the result states a change to %i', async (status, note) => {
  const { deploy } = await simulatedSite(becomes(status))
  expect(lineOf(await deploy(2))).toContain(note)
})

test('failed requests come with their most frequent reason, also if the release is verified', async () => {
  const statuses = [200, 504, 200, 200, 200, 502, 200, 200, 200, 200, 502]
  const { deploy } = await simulatedSite(({ version }) => (version === 2 && statuses.shift()) || 200)
  const result = await deploy(2)
  expect(result).toMatchObject(verified)
  expect(lineOf(result)).toMatch(/^3 of \d+ test requests failed \(2 because \S+ answers 502 instead of 200\)$/)
})

test('a check that gets only 429 is not verified until it passes', async () => {
  let status = 429
  const { deploy, context } = await simulatedSite((state) => becomes(status)(state), withChecks([{ get: '/' }]))
  expect(await deploy(2)).toMatchObject(notVerified('got only 429'))
  status = 200
  expect(await verifyRelease(context)).toMatchObject(verified)
})

test.each([
  [302, 'a redirect to itself', undefined],
  [200, 'a truncated body', undefined],
  [200, 'a truncated body', [{ get: '/' }]],
] as const)('%i with %s fails and stays, with the checks %j', async (status, defect, checks) => {
  const { deploy, health } = await simulatedSite(
    becomes({ kind: 'answer', status, body: '', defect }),
    withChecks(checks),
  )
  expect(await deploy(2)).toMatchObject(harmed(defect))
  expect(await health()).toMatchObject({ state: 'unhealthy' })
})

test.each([404, 502])('an unannounced outage with %i is not verified', async (status) => {
  const { deploy } = await simulatedSite(({ version, ageMs }) => (version === 2 && ageMs < 14_000 ? status : 200))
  const result = await deploy(2)
  expect(result).toMatchObject(notVerified('http://shop.test/ was down for 14 s'))
  expect(result).toMatchObject({ verdict: { testRequests: { failed: 14, outages: [{ seconds: 14 }] } } })
})

test.each([
  [2, 20_000],
  [4, 20_000],
  [4, 4_000],
  [5, 20_000],
])('a route that fails one of %i requests for %i ms is not verified, and its repair is', async (period, observeMs) => {
  let count = 0
  const { deploy } = await simulatedSite(({ version }) => (version === 2 && ++count % period === 0 ? 500 : 200), {
    observeMs,
  })
  expect(await deploy(2)).toMatchObject(notVerified('http://shop.test/'))
  expect(await deploy(3)).toMatchObject(verified)
})

test.each([
  [1, 100, 1],
  [40, 100, 10],
  [3, 2, 0.5],
])('%i routes with a rate limit of %i get %d requests a second', async (length, rateLimitPerSecond, rate) => {
  const paths = Array.from({ length }, (_, index) => `/${index}`)
  const site = await simulatedSite(() => 200, { paths, settings: { entry: { rateLimitPerSecond } } })
  const fromMs = site.clock.nowMs() + 5_050
  await site.deploy(2)
  expect(site.requestTimesMs.filter((atMs) => atMs >= fromMs && atMs < fromMs + 10_000)).toHaveLength(10 * rate)
})

test('behind a password, a replica decides, and the result says so', async () => {
  let status = 200
  const respond = ({ version }: SiteState) => {
    status = version === 3 ? 500 : 200
    return page('entry', 401)
  }
  const { deploy } = await simulatedSite(respond, { route: { askReplicas: async () => [{ status, body: '' }] } })
  const notes = ['the ingress asks for a password, so a replica was queried directly']
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'verified', testRequests: { notes } } })
  expect(await deploy(3)).toMatchObject({ state: 'rolled-back' })
})

test.each([
  [{ get: '/items', expect: { text: 'apple' } }, page('apple'), page('private')],
  [{ get: '/items', expect: { field: 'items.0' } }, page('{"items":[1]}'), page('{"items":[]}')],
  [{ get: '/items', expect: { field: 'id', equals: 1337 } }, page('{"id":"0x539"}'), page('{"id":"private"}')],
  [{ get: '/items', expect: { status: 401 } }, 401, 200],
  [{ get: '/items' }, 204, 302],
  [{ rpc: 'eth_chainId', harmless: true }, page('{"result":"0x1"}'), page('{"error":"private"}')],
])('a release that fails %j is rolled back, and keeps no body', async (check, before, after) => {
  const { deploy } = await simulatedSite(becomes(after, before), withChecks([check]))
  const result = await deploy(2)
  expect(result).toMatchObject({ state: 'rolled-back' })
  expect(JSON.stringify(result)).not.toContain('private')
})

test('only the new version has to pass a check', async () => {
  const respond = ({ version, request }: SiteState) => (request.path === '/new' && version === 1 ? 500 : 200)
  const { deploy } = await simulatedSite(respond, withChecks([{ get: '/new' }]))
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'verified', testRequests: { failed: 0 } } })
})

test.each([
  [200, 500, 'failed', 'healthy'],
  [200, 302, 'not-verified', 'degraded'],
  [404, 500, 'verified', 'healthy'],
])('beside a passing check, a front page that turns from %i into %i is %s', async (before, after, outcome, state) => {
  const respond = (state: SiteState) => (state.request.path === '/' ? becomes(after, before)(state) : 200)
  const { deploy, health } = await simulatedSite(respond, withChecks([{ get: '/items' }]))
  expect(await deploy(2)).toMatchObject({ verdict: { outcome, testRequests: { untested: undefined, notes: [] } } })
  expect(await health()).toMatchObject({ state })
})

test('a check that has never passed rolls nothing back', async () => {
  const { deploy, health } = await simulatedSite(() => 404, withChecks([{ get: '/typo' }]))
  expect(await deploy(2)).toMatchObject(notVerified('/typo fails its check'))
  expect(await health()).toMatchObject({ state: 'degraded' })
})

test('`checks: false` sends nothing', async () => {
  const { deploy, health, requestTimesMs } = await simulatedSite(becomes(500), withChecks(false))
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'verified' } })
  await health()
  expect(requestTimesMs).toEqual([])
})

test('a missing secret skips its check with a note, and the default request takes over', async () => {
  const checks = [{ get: '/me', headers: { authorization: { from: 'env', variable: 'TOKEN' } } }]
  const { deploy, health } = await simulatedSite(({ version }) => (version === 3 ? 500 : 200), withChecks(checks))
  const notes = [expect.stringContaining('the variable TOKEN is missing')]
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'verified', testRequests: { notes } } })
  expect(await health()).toMatchObject({ state: 'healthy', notes })
  expect(await deploy(3)).toMatchObject({ state: 'rolled-back' })
})

test('a route that needed a dropped component fails its release, and is still down', async () => {
  const resource = simulatedResource({ id: 'sim/prices', body: goodBody })
  const beside = (version: number) => ({ resources: version === 1 ? [resource] : [], workloads: [] })
  const { deploy } = await simulatedSite(({ components }) => (components.includes('prices') ? 200 : 500), { beside })
  const result = await deploy(2)
  expect(result).toMatchObject(kept('had deleted'))
  expect(lineOf(result)).toContain('http://shop.test/ is still down')
})

test('frequent errors outlast `verify`, which measures no rate, and end with a rollback', async () => {
  let count = 0
  const { deploy, context } = await simulatedSite(({ version }) => (version === 2 && ++count % 4 === 0 ? 500 : 200))
  await deploy(2)
  expect(await verifyRelease(context)).toMatchObject({ verdict: { unverified: [{ kind: 'frequent-errors' }] } })
  expect(await deploy(1, { intent: { kind: 'rollback', to: 1 } })).toMatchObject({ verdict: { outcome: 'verified' } })
})

test.each([
  ['misspelt', 'rolled-back', 'the Secret misspelt'],
  [undefined, 'deployed', 'has not arrived yet'],
])('a release that loses its certificate with the Secret %j is %s', async (certificateSecret, state, reason) => {
  const { deploy } = await simulatedSite(becomes({ kind: 'no-certificate', detail: 'self-signed' }), {
    route: { isLocal: false, isSecure: true, certificateSecret },
    beside: (version) => ({
      resources: [simulatedResource({ id: 'sim/entry', body: { ...goodBody, version } })],
      workloads: [],
    }),
  })
  const result = await deploy(2)
  expect(result).toMatchObject({ state })
  expect(JSON.stringify(Object(result).verdict)).toContain(reason)
})

test.each([
  [200, 'verified'],
  [500, 'failed'],
])(
  'a backend that is unready just when the routes are judged is waited for, and with %i is %s',
  async (status, outcome) => {
    const { deploy, target } = await simulatedSite(becomes(status), { observeMs: 0 })
    const observe = target.observe.bind(target)
    let unreadyLooks = 0
    const readiness = withCondition({ state: 'progressing', reason: 'NotReady', detail: '', sinceMs: 0 })
    target.observe = async (options) => {
      const observation = await observe(options)
      if (unreadyLooks-- <= 0) return observation
      const resources = observation.resources.map((one) => ({
        ...one,
        replicas: one.replicas.map((replica) => ({ ...replica, readiness })),
      }))
      return { ...observation, resources }
    }
    const emit = ({ type }: { type: string }) => {
      if (type === 'phase-finished') unreadyLooks = 1
    }
    expect(await deploy(2, { emit })).toMatchObject({
      verdict: { outcome, testRequests: { total: expect.any(Number) } },
    })
  },
)

test('a count of test requests that were sent only after the change is left out', async () => {
  const { deploy, context } = await simulatedSite(() => 200)
  expect(lineOf(await deploy(2))).toMatch(/^0 of \d+ test requests failed/)
  const named = (component: string | undefined) => ({ component })
  await change(context, stopIntent(['web'], named))
  const result = await change(context, startIntent(['web'], named))
  expect(lineOf(result)).toBe('the test requests passed at the end of the change')
})

test.each([
  ['is stopped on purpose', true, 0],
  ['runs', false, 15],
])('a route that failed already, and whose callee %s, is waited for accordingly', async (_, isStopped, waitSeconds) => {
  const store = (version: number) => simulatedResource({ id: 'sim/db', body: { ...goodBody, replicas: 1, version } })
  let status = 200
  const { deploy, context, clock } = await simulatedSite(() => status, {
    beside: (version) => ({ resources: [store(version)], workloads: [workload(store(version), 1)] }),
    settings: { web: { talksTo: ['db'] } },
    observeMs: 0,
  })
  const named = (component: string | undefined) => ({ component })
  if (isStopped) await change(context, stopIntent(['api'], named))
  status = 502
  const startedMs = clock.nowMs()
  expect(await deploy(2)).toMatchObject({ state: 'deployed', verdict: { outcome: 'not-verified' } })
  expect(Math.abs((clock.nowMs() - startedMs) / 1_000 - waitSeconds)).toBeLessThan(4)
})
