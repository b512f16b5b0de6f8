import type { IHTTPRoute } from '@kubernetes-models/gateway-api/gateway.networking.k8s.io/v1'
import type { ITraefikService } from '@kubernetes-models/traefik/traefik.io/v1alpha1'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import type { IService } from 'kubernetes-models/v1'
import { describe, expect, it } from 'vitest'
import { podTemplateOf } from '../../object/demand.ts'
import { renderKubernetes, renderObjects } from '../render-kubernetes.ts'
import { stackOf } from '../testing/stack-of.ts'

const components = (rollout?: {
  readonly strategy: 'canary'
  readonly steps?: number[]
}): Parameters<typeof stackOf>[0] => ({
  store: { kind: 'database', image: 'store:1', ports: { sql: 5432 } },
  api: {
    kind: 'service',
    image: 'api:1',
    replicas: 4,
    ports: { http: 8080 },
    needs: ['store'],
    ...(rollout && { rollout }),
  },
  entry: {
    kind: 'ingress',
    form: 'gateway',
    class: 'traefik',
    controller: { kind: 'traefik', namespace: 'traefik' },
    host: 'shop.example.com',
    routes: [{ component: 'api', port: 'http' }],
  },
})

describe('a service whose new versions are tried first', () => {
  const stack = stackOf(components({ strategy: 'canary', steps: [5, 50] }))
  const { resources, workloads } = renderKubernetes({ stack })
  const tried = resources.filter(({ trialOf }) => trialOf !== undefined)
  const bodyOf = <Kind>(kind: string) => tried.find(({ id }) => id.includes(`/${kind}/`))?.body as Kind

  it('has pods and a Service of its own meanwhile, with the same connections', () => {
    const { spec } = bodyOf<IDeployment>('Deployment')
    const labels = spec?.template.metadata?.labels
    expect(spec?.replicas).toBe(4)
    expect(labels).toMatchObject({ 'app.kubernetes.io/name': 'api-next' })
    expect(labels).toMatchObject(spec?.selector.matchLabels ?? {})
    expect(labels).toMatchObject(bodyOf<IService>('Service').spec?.selector ?? {})
    // Its own policy, and the one with which the database accepts it.
    expect(tried.filter(({ id }) => id.includes('/NetworkPolicy/'))).toHaveLength(2)
  })

  it('gets no route without a password on an ingress that has one', () => {
    const open = components({ strategy: 'canary' })
    const entry = { ...Object(open['entry']), basicAuth: { from: 'env', variable: 'USERS' } }
    const guarded = renderKubernetes({ stack: stackOf({ ...open, entry }) })
    expect(JSON.stringify(resources)).toContain('windlass-probe')
    expect(JSON.stringify(guarded.resources)).not.toContain('windlass-probe')
  })

  it('has a route for each step, with rules for testers', () => {
    const canary = workloads.find(({ component }) => component === 'api')?.trial
    const rules = canary?.steps.map(({ route }) => (route.body as IHTTPRoute).spec?.rules ?? []) ?? []
    const divided = rules.map(([rule]) => tried.find(({ id }) => id.endsWith(`/${rule?.backendRefs?.[0]?.name}`))?.body)
    const weights = divided.map((body) =>
      (body as ITraefikService).spec?.weighted?.services?.map(({ weight }) => weight),
    )
    expect(weights).toEqual([[95, 5], [50, 50], [100]])
    expect(rules[0]?.[1]).toMatchObject({ matches: [{ headers: [{ name: 'x-release', value: 'new' }] }] })
  })

  it('keeps clients on their version with a cookie that the next release does not know', () => {
    const cookiesOf = (image: string) => {
      const described = components({ strategy: 'canary' })
      const changed = stackOf({ ...described, api: { ...described['api'], image } } as typeof described)
      const dividers = renderKubernetes({ stack: changed }).resources.filter(({ id }) =>
        id.includes('/TraefikService/'),
      )
      return dividers.map(({ body }) => (body as ITraefikService).spec.weighted?.sticky?.cookie?.name)
    }
    expect(new Set(cookiesOf('api:1')).size).toBe(1)
    expect(cookiesOf('api:2')[0]).not.toBe(cookiesOf('api:1')[0])
  })

  it('shares no object with another component that is tried behind the same route', () => {
    const described = components({ strategy: 'canary' })
    const routes = ['api', 'shop'].map((component) => ({ path: `/${component}`, component, port: 'http' }))
    const both = { ...described, shop: described['api'], entry: { ...described['entry'], routes, balancing: 'sticky' } }
    const rendered = renderKubernetes({ stack: stackOf(both as typeof described) })
    const ids = rendered.resources.map(({ id }) => id)
    expect(ids).toEqual([...new Set(ids)])
    const routed = rendered.workloads
      .flatMap(({ trial: canary }) => canary?.steps ?? [])
      .map(({ route }) => route.body as IHTTPRoute)
    const backends = routed.flatMap(({ spec }) => spec?.rules ?? []).flatMap(({ backendRefs = [] }) => backendRefs)
    expect(backends).toHaveLength(2 * 4 * 4)
    for (const { name } of backends) {
      const found = rendered.resources.filter(({ id }) => id.endsWith(`/TraefikService/${name}`))
      const services = found.flatMap(({ body }) => (body as ITraefikService).spec.weighted?.services ?? [])
      expect(new Set(services.map(({ sticky }) => sticky?.cookie?.name)), name).toEqual(new Set(['windlass-replica']))
    }
  })

  it.each([
    ['production', 20],
    ['test', 5],
  ] as const)('serves on in %s for %i s while the ingress controller learns that a pod stops', (tier, seconds) => {
    const waits = renderObjects({ stack: { ...stack, tier } }).flatMap(({ component, object }) => {
      const spec = podTemplateOf(object)?.spec
      return spec
        ? [[component, spec.containers[0]?.lifecycle?.preStop?.sleep?.seconds, spec.terminationGracePeriodSeconds]]
        : []
    })
    expect(waits).toEqual([
      ['store', 5, 305],
      ['api', seconds, seconds + 30],
    ])
  })

  it('is rendered for other tools as without a `rollout`, but for the quota', () => {
    const withoutQuota = (described: Parameters<typeof stackOf>[0]) =>
      renderObjects({ stack: stackOf(described) }).filter(({ object }) => object.kind !== 'ResourceQuota')
    expect(withoutQuota(components({ strategy: 'canary' }))).toEqual(withoutQuota(components()))
  })
})
