import { type Overrides, Place } from '../harness/place.ts'
import type { Project } from './play.ts'
import { environment } from './play.ts'
import { command, nodeImage, type route } from './system.ts'

/** Makes a project on this machine, whose components are programs or the services of a compose file. */
export async function machineProject(target: 'programs' | 'compose'): Promise<Project> {
  const place = await Place.make()
  const firstPort = place.ports.p2p
  return {
    target,
    firstPort,
    host: 'edits.example.test',
    origin: `http://127.0.0.1:${firstPort}`,
    write(described) {
      if (target === 'compose') place.write('compose.yaml', JSON.stringify({ services: servicesOf(described) }))
      const components = target === 'compose' ? { shop: { kind: 'compose' }, entry: entryOf(described) } : described
      place.write('windlass.yaml', JSON.stringify({ name: 'edits', components }))
    },
    run: (...words) => place.run(words, { environment }),
    [Symbol.asyncDispose]: () => place[Symbol.asyncDispose](),
  }
}

const portOf = (components: Overrides, name: string): number | undefined => Object(components[name]).ports?.http

function entryOf(components: Overrides): object {
  const entry = Object(components['entry'])
  const routes = entry.routes.map(({ path, component: service }: ReturnType<typeof route>) => ({
    path,
    component: 'shop',
    service,
    port: portOf(components, service),
  }))
  return { ...entry, routes }
}

/** Compose has no schedules, and gives each service one container. */
function servicesOf(components: Overrides): object {
  const services = Object.entries(components).flatMap(([name, component]) => {
    const { kind, schedule, enabled = true, env, secrets, needs = [] } = Object(component)
    if (kind === 'ingress' || schedule || !enabled) return []
    const port = portOf(components, name)
    const environment = { ...env, TOKEN: secrets?.token.value, WINDLASS_HTTP_PORT: port }
    const dependencies: Record<string, object> = {}
    for (const need of needs) {
      environment[`${need.toUpperCase()}_HOST`] = need
      environment[`${need.toUpperCase()}_PORT`] = portOf(components, need)
      dependencies[need] = { condition: 'service_healthy' }
    }
    if (Object(components['migrate']).before.includes(name))
      dependencies['migrate'] = { condition: 'service_completed_successfully' }
    const healthcheck = port && { test: ['CMD', 'bash', '-c', `</dev/tcp/127.0.0.1/${port}`], start_period: '2m' }
    const restart = kind === 'job' ? 'no' : 'always'
    return [[name, { image: nodeImage, command, environment, restart, healthcheck, depends_on: dependencies }]]
  })
  return Object.fromEntries(services)
}
