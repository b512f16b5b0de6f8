import { renderStack } from '@windlass/render/render-stack'
import { componentSchemas } from '@windlass/stack/component'
import { type Observation, withCondition } from '@windlass/target/observation'
import type { Rendered, Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { reachability } from '../../packages/render/src/kubernetes/testing/reachability.ts'
import { stackOf } from '../../packages/render/src/kubernetes/testing/stack-of.ts'
import { withPredecessors } from '../../packages/rollout/src/plan/operation-graph.ts'
import type { Operation } from '../../packages/rollout/src/plan/plan.ts'
import { planRelease } from '../../packages/rollout/src/plan/release/plan-release.ts'
import { editedSystem, route, type Site, secret } from '../support/edits/system.ts'
import { editsAt, settingsWithoutRow } from '../support/edits/table.ts'
import type { Overrides } from '../support/harness/place.ts'

const site: Site = { target: 'cluster', host: 'shop.example.test', firstPort: 8080 }
const edits = editsAt(site)

test('every setting of a service, a database, a job or an ingress has a row or a reason', () => {
  const { service, database, job, ingress } = componentSchemas
  const settings = new Set([service, database, job, ingress].flatMap(({ shape }) => Object.keys(shape)))
  const edited = edits.flatMap(({ change }) => Object.values(change)).flatMap((one) => Object.keys(Object(one)))
  expect([...settings].filter((key) => !edited.includes(key)).toSorted()).toEqual(Object.keys(settingsWithoutRow))
  expect(edits.length).toBeGreaterThanOrEqual(30)
})

const render = (change: Overrides) => renderStack(stackOf(Object(editedSystem(site, change))))

/** Simulates the objects of a namespace. The pods of a workload change when it passes a gate. */
class Namespace {
  readonly objects: Map<string, Resource>
  readonly #podDigests: Map<string, string>
  readonly #running: Rendered

  constructor(running: Rendered) {
    this.#running = running
    this.objects = new Map(running.resources.map((one) => [one.id, one]))
    this.#podDigests = new Map(running.resources.map(({ id, digest }) => [id, digest]))
  }

  plan(rendered: Rendered, leftovers: readonly Resource[] = [], only?: string[], recreate = false) {
    const earlier = { previous: this.#running, leftovers }
    return planRelease({
      rendered,
      observation: this.#observe(),
      intent: { kind: 'deploy' },
      earlier,
      policy: { only, recreate },
    })
  }

  run(operation: Operation, { resources }: Rendered): void {
    const { resource: id } = operation
    const desired = resources.find((one) => one.id === id) as Resource
    if (operation.kind === 'apply') this.objects.set(id, operation.version ?? desired)
    if (operation.kind === 'remove') this.objects.delete(id)
    if (operation.kind === 'gate') this.#podDigests.set(id, desired.digest)
  }

  #observe(): Observation {
    const readiness = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })
    const resources = [...this.objects.values()].map(({ id, component, digest, body }) => {
      const { template, replicas: length = template ? 1 : 0 } = Object(body).spec ?? {}
      const pod = { digest: this.#podDigests.get(id) ?? digest, readiness, restarts: 0, addresses: {} }
      const replicas = Array.from({ length }, (_, ordinal) => ({ ...pod, ordinal, name: `${component}-${ordinal}` }))
      return { id, component, digest, readiness, replicas }
    })
    return { atMs: 0, resources, warnings: [] }
  }
}

const hosts = Object.entries({
  ...Object.fromEntries(
    ['api', 'backend', 'db', 'prices', 'rates', 'web', 'worker'].map((name) => {
      const labels = { 'app.kubernetes.io/name': name, 'app.kubernetes.io/instance': 'shop' }
      return [name, { address: '10.0.0.1', pod: { namespace: 'shop', labels } }]
    }),
  ),
  traefik: { address: '10.0.0.2', pod: { namespace: 'ingress', labels: { app: 'traefik' } } },
  outside: { address: '203.0.113.1' },
})

function connectionsOf(resources: Iterable<Resource>): readonly string[] {
  const reaches = reachability(
    [...resources].map(({ body }) => Object(body)).filter(({ kind }) => kind === 'NetworkPolicy'),
  )
  return hosts.flatMap(([caller, from]) =>
    hosts.flatMap(([callee, to]) => {
      const isOpen = reaches(from, to)
      const ports = [443, 8082, 8083, 8084, 8085, 8086].filter((port) => isOpen({ port, protocol: 'TCP' }))
      return ports.map((port) => `${caller} ${callee} ${port}`)
    }),
  )
}

test.each(edits.filter(({ crashing }) => crashing))(
  'policies allow exactly what both releases do, wherever the command is killed: $name',
  async ({ change }) => {
    const [before, after] = [await render({}), await render(change)]
    const both = new Set([before, after].flatMap(({ resources }) => connectionsOf(resources)))
    const { operations } = new Namespace(before).plan(after)
    const live = new Namespace(before)
    for (const [index, operation] of operations.entries()) {
      const open = new Set(connectionsOf(live.objects.values()))
      if (/^apps\/|\/Ingress\//.test(operation.resource)) expect(open).toEqual(both)
      expect([...open].filter((one) => !both.has(one))).toEqual([])
      live.run(operation, after)
      for (const next of operation.kind === 'gate' ? [] : [before, after]) {
        const killed = new Namespace(before)
        for (const done of operations.slice(0, index + 1)) killed.run(done, after)
        for (const rest of killed.plan(next, after.resources).operations) killed.run(rest, next)
        expect(connectionsOf(killed.objects.values())).toEqual(connectionsOf(next.resources))
      }
    }
  },
)

test.each([
  ['worker outside 443', { worker: { egress: [{ cidr: '203.0.113.0/24', why: 'mail' }] } }],
  ['outside api 8084', { entry: { controller: { addresses: ['203.0.113.0/24'] } } }],
])('the connection %s closes before any pod of api is replaced', async (connection, allowance) => {
  const live = new Namespace(await render(allowance))
  const after = await render({ api: { env: { VERSION: 'api2' } } })
  expect(connectionsOf(live.objects.values())).toContain(connection)
  for (const operation of live.plan(after).operations) if (operation.phase === 'opening') live.run(operation, after)
  expect(connectionsOf(live.objects.values())).not.toContain(connection)
})

test('a change of one component leaves alone what was deleted by hand from another', async () => {
  const live = new Namespace(await render({}))
  const scaled = await render({ api: { replicas: 3 } })
  live.objects.delete('apps/v1/Deployment/shop-worker')
  const changed = (only?: string[]) => new Set(live.plan(scaled, [], only).operations.map(({ component }) => component))
  expect(changed()).toEqual(new Set(['namespace', 'api', 'worker']))
  expect(changed(['api'])).toEqual(new Set(['namespace', 'api']))
})

const routes = [route('/', 'web'), route('/api', 'api'), route('/v1', 'prices')]

test.each([
  { entry: { routes }, opensEarly: true, warns: false },
  { entry: { routes, basicAuth: secret('user:hash') }, opensEarly: false, warns: true },
  { entry: { basicAuth: secret('user:hash') }, opensEarly: false, warns: false },
])('a new route opens before its caller changes, or the plan warns: %#', async ({ entry, opensEarly, warns }) => {
  const after = await render({ entry, web: { env: { VERSION: 'web2' } } })
  const { operations, warnings } = new Namespace(await render({})).plan(after)
  const beforeWeb = withPredecessors(operations, ({ resource }) => resource === 'apps/v1/Deployment/shop-web')
  expect(beforeWeb.some(({ resource }) => resource.includes('/Ingress/'))).toBe(opensEarly)
  expect(warnings).toEqual(warns ? [expect.stringContaining('open only after the change of web')] : [])
})
