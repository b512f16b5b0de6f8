import { AsyncLocalStorage } from 'node:async_hooks'
import type { ClientResponse } from '@windlass/target/ingress-route'
import { expect, onTestFinished, test, vi } from 'vitest'
import { extendTarget } from '../../../testing/extend-target.ts'
import { simulatedSite } from '../../../testing/simulated-site.ts'
import { finalChecks } from './final-checks.ts'

/** Returns the phase of the final check on whose behalf the caller runs. */
function tracePhases(): () => string | undefined {
  const phase = new AsyncLocalStorage<string>()
  for (const check of finalChecks) {
    const { start, subject } = check
    vi.spyOn(check, 'start').mockImplementation(async (run, running) => {
      const started = await phase.run(`${subject}, before`, start, run, running)
      const finish = started.finish.bind(started)
      started.finish = (finalState) => phase.run(`${subject}, after`, finish, finalState)
      return started
    })
  }
  onTestFinished(() => void vi.restoreAllMocks())
  return () => phase.getStore()
}

interface Read {
  readonly name: string
  readonly hasFailed: boolean
}

/** Deploys a good release, and returns its outcome with every read of its final checks. */
async function deployWithFaults(
  phaseOf: () => string | undefined,
  fails: (name: string, earlier: readonly Read[]) => boolean,
) {
  const reads: Read[] = []
  const route = { isLocal: false, isAdopted: true, backendState: async () => ({ kind: 'present' }) as const }
  const { deploy, target } = await simulatedSite(
    ({ route, request }) => (route && request.path === '/admin' ? 403 : 200),
    {
      route,
      hasReplicas: true,
      paths: ['/', '/admin'],
      settings: { web: { checks: [{ get: '/admin' }] } },
      observeMs: 2_000,
    },
  )
  extendTarget(target, { routes: { clientResponses: async () => [] } })
  const intercept = <Owner extends object>(owner: Owner, methods: readonly string[]): Owner => {
    for (const method of methods) {
      const original = Object(owner)[method].bind(owner)
      Object(owner)[method] = async (...values: unknown[]) => {
        const name = `${phaseOf()}: ${method}`
        const hasFailed = phaseOf() !== undefined && fails(name, reads)
        if (phaseOf() !== undefined) reads.push({ name, hasFailed })
        if (hasFailed) throw new Error('the read has failed')
        const result = await original(...values)
        return method === 'ingressRoutes'
          ? result.map((one: object) => intercept(one, ['askReplicas', 'backendState']))
          : result
      }
    }
    return owner
  }
  intercept(target, ['observe', 'probeReplica'])
  intercept(Object(target).routes, ['ingressRoutes', 'callRoute', 'clientResponses'])
  intercept(target.records, ['read', 'list'])
  return { outcome: Object(await deploy(2)).verdict.outcome, reads }
}

/** The verdict does not depend on these: the first only updates a record, and a pass afterwards needs no comparison. */
const needless = [
  'the routes and checks, after: read',
  'the routes and checks, before: askReplicas',
  'the routes and checks, before: backendState',
]

test('no failed read of a final check ends as verified, unless it was repeated with success', async () => {
  const phaseOf = tracePhases()
  const good = await deployWithFaults(phaseOf, () => false)
  expect(good.outcome).toBe('verified')
  const names = [...new Set(good.reads.map(({ name }) => name))].filter((name) => !needless.includes(name))
  expect(names.length).toBeGreaterThanOrEqual(12)

  for (const faulty of names) {
    const lasting = await deployWithFaults(phaseOf, (name) => name === faulty)
    expect.soft(lasting.outcome, faulty).toBe('not-verified')
    const once = await deployWithFaults(
      phaseOf,
      (name, earlier) => name === faulty && !earlier.some((one) => one.hasFailed),
    )
    const successesIn = (reads: readonly Read[]) => reads.filter((one) => one.name === faulty && !one.hasFailed).length
    const isRepeated = successesIn(once.reads) >= successesIn(good.reads)
    expect.soft(once.outcome, `${faulty}, once`).toBe(isRepeated ? 'verified' : 'not-verified')
  }
})

test('a target without routes verifies nothing', async () => {
  const { deploy, target } = await simulatedSite(() => 200)
  Object.assign(target, { routes: undefined })
  expect(await deploy(2)).toMatchObject({ verdict: { outcome: 'not-verified' } })
})

type Counts = Readonly<Record<number, number>>

test.each<[string, Counts, Counts, string]>([
  ['a clear rise', { 200: 300 }, { 200: 80, 500: 20 }, 'not-verified'],
  ['the usual errors', { 200: 240, 500: 60 }, { 200: 78, 500: 22 }, 'verified'],
  ['little traffic', { 200: 4 }, { 500: 3 }, 'verified'],
  ['no earlier counts', {}, { 500: 50 }, 'verified'],
  ['a maintenance page', { 200: 300 }, { 200: 5, 503: 100 }, 'verified'],
])('with %s among real clients, nothing is rolled back', async (_, before, after, outcome) => {
  const { deploy, target, clock } = await simulatedSite(() => 200)
  const responsesOf = (counts: Counts, atMs: number): ClientResponse[] =>
    Object.entries(counts).flatMap(([status, length]) =>
      Array.from({ length }, () => ({ atMs, backend: 'web', status: Number(status) })),
    )
  let startedMs: number | undefined
  const clientResponses = async () => {
    const isFirst = startedMs === undefined
    startedMs ??= clock.nowMs()
    const outage = responsesOf({ 502: 200 }, startedMs + 1)
    return [...responsesOf(before, startedMs), ...(isFirst ? [] : [...outage, ...responsesOf(after, clock.nowMs())])]
  }
  extendTarget(target, { routes: { clientResponses } })
  const shares = expect.stringContaining('clients of web got 5xx in 20 % of 100 responses, and in 0 % of 300 before')
  const unverified = outcome === 'verified' ? [] : [{ kind: 'client-errors', what: shares }]
  const next = outcome === 'verified' ? [] : [{ command: { name: 'rollback', arguments: ['1'] } }]
  expect(await deploy(2)).toMatchObject({ state: 'deployed', verdict: { outcome, unverified, next } })
  // A further release with the same errors does not make them the usual ones.
  expect(await deploy(3)).toMatchObject({ verdict: { outcome, unverified, next } })
})
