import type { CallOptions } from '@windlass/interfaces/caller'
import { componentsIn } from '@windlass/stack/stored-stack'
import type { IngressRoute, RouteRequest } from '@windlass/target/ingress-route'
import { healthOf } from '../src/findings/health.ts'
import { verifyRelease } from '../src/intent/release/verify-release.ts'
import { extendTarget } from './extend-target.ts'
import { goodBody, type SimulatedBody, simulatedResource } from './simulated-body.ts'
import { deployOptions, stackOf, workload } from './simulated-release.ts'
import { simulate } from './simulation.ts'

/** A test request as a service gets it. */
export interface Call {
  readonly component: string
  readonly version: number
  readonly path: string
}

/** Returns a status, or the error with which the connection fails. */
type Respond = (call: Call, versionOf: (component: string) => number) => number | Error

const ingressId = 'networking.k8s.io/v1/Ingress/entry'

/** Deploys version 1 of the services among these components, whose probes always pass. The ingress must be named `entry`. */
export async function simulatedPlatform(components: object, respond: Respond) {
  const simulation = simulate()
  const { target, world, clock } = simulation
  const description = stackOf(components)
  const described = componentsIn(description)
  const services = Object.keys(described).filter((name) => described[name]?.kind === 'service')
  const { host = '', routes = [] } = described['entry'] ?? {}
  const calls: Call[] = []

  const versionOf = (name: string) =>
    (world.applied().find(({ id }) => id === `sim/${name}`)?.body as SimulatedBody | undefined)?.version ?? 0
  const answer = (component: string, path: string) => {
    const call = { component, version: versionOf(component), path }
    calls.push(call)
    const status = respond(call, versionOf)
    if (status instanceof Error) throw status
    return { status, body: '' }
  }
  const ingressRoutes = routes.map(
    ({ path, component }): IngressRoute => ({
      resource: ingressId,
      host,
      path,
      isSecure: false,
      backends: [component],
      address: { host: '192.0.2.1', port: 80 },
      isLocal: true,
      resemblesOwnError: () => false,
      askReplicas: async () => [],
      issuerError: async () => undefined,
    }),
  )
  const { call } = target
  extendTarget(target, {
    routes: {
      ingressRoutes: async () => ingressRoutes,
      callRoute: async ({ backends }: IngressRoute, { path }: RouteRequest) => ({
        kind: 'answer',
        ...answer(backends.join(), path),
      }),
    },
    async call(options: CallOptions) {
      const probed = await call(options)
      return options.request.path === '/probe' ? probed : answer(options.component, options.request.path)
    },
  })

  const deploy = (version: number, changed: readonly string[] = services) => {
    const programs = services.map((name) =>
      simulatedResource({
        id: `sim/${name}`,
        body: { ...goodBody, replicas: 1, version: changed.includes(name) ? version : versionOf(name) },
        needs: (described[name]?.needs ?? []).filter((need) => services.includes(need)).map((need) => `sim/${need}`),
      }),
    )
    const entry = { ...simulatedResource({ id: ingressId, body: goodBody, phase: 'edge' }), component: 'entry' }
    const gates = [{ kind: 'replicas-ready' }, { kind: 'endpoint-answers', port: 'api', path: '/probe' }] as const
    const workloads = programs.map((one) => ({ ...workload(one, 1), gates }))
    const rendered = { resources: routes.length > 0 ? [...programs, entry] : programs, workloads }
    return simulation.deploy(rendered, { description, observe: { defaultMs: 20_000 } }).then((result) => {
      if (result.state === 'planned') throw new Error('This was no dry run.')
      return result
    })
  }
  await deploy(1)
  calls.length = 0
  const { signal, emit, holder } = deployOptions({ target, clock, rendered: { resources: [], workloads: [] } })
  const context = { target, clock, signal, emit, holder }
  return { deploy, calls, world, context, health: () => healthOf(context), verify: () => verifyRelease(context) }
}
