import type { IngressRoute, RouteReply, RouteRequest } from '@windlass/target/ingress-route'
import type { Rendered } from '@windlass/target/resource'
import { healthOf } from '../src/findings/health.ts'
import { extendTarget } from './extend-target.ts'
import { goodBody, simulatedResource } from './simulated-body.ts'
import { deployOptions, stackOf, workload } from './simulated-release.ts'
import { simulate } from './simulation.ts'

/** The state of the site when a request arrives. */
export interface SiteState {
  /** The version of `api` that is applied. */
  readonly version: number
  /** The time since the first request to this version. */
  readonly ageMs: number
  readonly components: readonly string[]
  readonly request: RouteRequest
  /** The route of the request. One that goes directly to a replica has none. */
  readonly route: IngressRoute | undefined
}

interface SiteOptions {
  /** Further settings, by component. */
  readonly settings?: Readonly<Record<string, object>>
  /** The descriptions of what is `beside` the site. */
  readonly components?: Readonly<Record<string, object>>
  readonly route?: Partial<IngressRoute>
  readonly paths?: readonly string[]
  /** The paths of the versions that have other ones. A version without paths has no entry. */
  readonly pathsByVersion?: Readonly<Record<number, readonly string[]>>
  /** Returns further resources and workloads for a version. */
  readonly beside?: (version: number) => Rendered
  readonly observeMs?: number
  /** Whether `respond` also gets the requests that go directly to a replica. Otherwise none answers. */
  readonly hasReplicas?: boolean
}

const ingress = 'networking.k8s.io/v1/Ingress/entry'

/** Deploys an entry that leads to the proxy `web`, which needs `api`. A number from `respond` is a status of the application. */
export async function simulatedSite(respond: (state: SiteState) => number | RouteReply, options: SiteOptions = {}) {
  const { settings = {}, paths = ['/'], observeMs = 20_000 } = options
  const simulation = simulate()
  const { target, clock, world } = simulation
  const apiOf = (version: number) => simulatedResource({ id: 'sim/api', body: { ...goodBody, replicas: 2, version } })
  const web = simulatedResource({ id: 'sim/web', body: { ...goodBody, replicas: 1 }, needs: ['sim/api'] })
  const entry = { id: ingress, component: 'entry', phase: 'edge', needs: [], digest: 'entry', body: goodBody } as const
  const service = { kind: 'service', image: 'app', ports: { api: 8080 } }
  const pathsOf = (version: number) => options.pathsByVersion?.[version] ?? paths
  const descriptionOf = (version: number) =>
    stackOf({
      ...options.components,
      api: { ...service, ...settings['api'] },
      web: { ...service, ...settings['web'] },
      ...(pathsOf(version).length > 0 && {
        entry: {
          kind: 'ingress',
          host: 'shop.test',
          routes: pathsOf(version).map((path) => ({ path, component: 'web', port: 'api' })),
          ...settings['entry'],
        },
      }),
    })
  const routesOf = (version: number) =>
    pathsOf(version).map(
      (path): IngressRoute => ({
        resource: ingress,
        host: 'shop.test',
        path,
        isSecure: false,
        backends: ['web'],
        address: { host: '192.0.2.1', port: 80 },
        isLocal: true,
        resemblesOwnError: ({ body }) => body === 'entry',
        askReplicas: options.hasReplicas ? askReplicas : async () => [],
        issuerError: async () => undefined,
        ...options.route,
      }),
    )

  const versions = new Map<string | undefined, number>()
  const appliedVersion = () => versions.get(world.observe().resources.find(({ id }) => id === 'sim/api')?.digest) ?? 0
  const requestTimesMs: number[] = []
  let current = { version: 0, sinceMs: 0 }
  const callRoute = async (route: IngressRoute | undefined, request: RouteRequest): Promise<RouteReply> => {
    const { resources } = world.observe()
    const components = resources.map(({ component }) => component)
    const version = appliedVersion()
    if (version !== current.version) current = { version, sinceMs: clock.nowMs() }
    requestTimesMs.push(clock.nowMs())
    const reply = respond({ version, ageMs: clock.nowMs() - current.sinceMs, components, request, route })
    return typeof reply === 'number' ? { kind: 'answer', status: reply, body: '' } : reply
  }
  const askReplicas: IngressRoute['askReplicas'] = async (request, signal, onSent) => {
    const reply = await callRoute(undefined, request)
    if (reply.kind === 'answer') return [reply]
    if (reply.kind !== 'silent') throw new Error(reply.detail)
    onSent?.()
    await clock.sleep({ ms: 600_000, signal })
    return []
  }
  extendTarget(target, {
    routes: {
      ingressRoutes: async () => routesOf(appliedVersion()),
      callRoute: (route, request) => callRoute(route as IngressRoute, request),
    },
  })

  const deploy = (version: number, more: Parameters<typeof simulation.deploy>[1] = {}) => {
    const api = apiOf(version)
    versions.set(api.digest, version)
    const { resources = [], workloads = [] } = options.beside?.(version) ?? {}
    const rendered = {
      resources: [...resources, api, web, ...(pathsOf(version).length > 0 ? [entry] : [])],
      workloads: [...workloads, workload(api, 2), workload(web, 1)],
    }
    return simulation.deploy(rendered, {
      description: descriptionOf(version),
      observe: { defaultMs: observeMs },
      ...more,
    })
  }
  await deploy(1)
  requestTimesMs.length = 0
  const context = deployOptions({ target, clock, rendered: { resources: [], workloads: [] } })
  const { signal, emit, holder } = context
  return {
    clock,
    target,
    deploy,
    releases: simulation.releases,
    requestTimesMs,
    context: { target, clock, signal, emit, holder },
    health: () => healthOf({ target, clock, signal }),
  }
}
