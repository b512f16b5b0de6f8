import { merge, type Overrides } from '../harness/place.ts'

export type TargetName = 'programs' | 'cluster' | 'compose'

/** Says where the system runs. It uses ten ports from the first one, and those of further replicas. */
export interface Site {
  readonly target: TargetName
  readonly host: string
  readonly firstPort: number
}

export const nodeImage = 'docker.io/library/node:24-bookworm-slim'

/**
 * Every component runs this program. It listens only after a while, and answers with its own settings, followed by those of the
 * components that it calls. `/` is a page, whose script only the same version has.
 */
const program = `
const { env, argv } = process
const http = require('node:http')
if (env.CRASHES) process.exit(1)
if (env.ENDS) process.exit(0)
const config = env.WINDLASS_CONFIG_FILE ? JSON.parse(require('node:fs').readFileSync(env.WINDLASS_CONFIG_FILE)) : {}
const own = [env.VERSION, argv[1], config.greeting, env.TOKEN].filter(Boolean).join('-')
const call = (name) => new Promise((resolve, reject) => {
  const options = { host: env[name + '_HOST'], port: env[name + '_PORT'], path: '/api', agent: false, signal: AbortSignal.timeout(8000) }
  http.get(options, (response) => resolve(response.toArray())).on('error', (error) => reject(name + ': ' + error.message))
})
const replica = require('node:crypto').randomUUID()
const server = http.createServer(({ url }, response) => {
  response.setHeader('x-replica', replica)
  if (!server.listening) response.setHeader('connection', 'close')
  if (url === env.DROPS) return response.writeHead(404).end('moved')
  if (url.startsWith('/assets/')) return response.writeHead(url === '/assets/' + own + '.js' ? 200 : 404).end('script')
  if (url === '/' || url.startsWith('/ready')) return response.end(own)
  Promise.all(['DB', 'PRICES', 'RATES'].filter((name) => env[name + '_HOST']).map(call)).then(
    (others) => response.end([own, ...others].join(' ')),
    (error) => response.writeHead(500).end(String(error)),
  )
})
// A proxy answers 502 if the server closes an idle connection just as the proxy reuses it.
server.keepAliveTimeout = 120000
setTimeout(() => server.listen(env.WINDLASS_HTTP_PORT ?? env.WINDLASS_WEB_PORT ?? 0), 2000)
process.on('SIGTERM', () => server.close(() => process.exit()))`

export const command = ['node', '--eval', program]
export const resources = { requests: { cpu: '10m', memory: '32Mi' }, limits: { cpu: '1', memory: '128Mi' } }
export const secret = (value: string) => ({ from: 'literal', value, test: true })
export const route = (path: string, component: string, port = 'http') => ({ path, component, port })

/** Describes a component that runs the program, and serves on a port if it gets an offset from the first one. */
export function component({ target, firstPort }: Site, version: string, portOffset?: number) {
  return {
    kind: 'service',
    ...(target === 'cluster' ? { image: nodeImage, pod: { command }, resources } : { run: command }),
    ...(portOffset === undefined ? {} : { ports: { http: firstPort + portOffset }, healthPath: '/ready' }),
    env: { VERSION: version },
  }
}

/** Describes the components before any edit. */
export function systemAt(site: Site): Readonly<Record<string, Overrides>> {
  const { target, host, firstPort } = site
  const job = { ...component(site, 'job'), kind: 'job', needs: ['db'], env: { ENDS: 'yes' } }
  const traefik = {
    class: 'traefik',
    controller: { kind: 'traefik', namespace: 'ingress', labels: { app: 'traefik' } },
    balancing: 'sticky',
  }
  // This is the default for a routed service outside the tier `test`, whose five seconds a busy Traefik exceeds.
  const routed = target === 'cluster' ? { pod: { command, preStopSeconds: 20 } } : {}
  return {
    db: { ...component(site, 'db1', 2), kind: 'database', storage: { size: '1Gi' } },
    migrate: { ...job, before: ['api'] },
    prices: { ...component(site, 'prices1', 3), signs: false },
    api: {
      ...component(site, 'api1', 4),
      ...routed,
      replicas: 2,
      needs: ['db', 'prices'],
      secrets: { token: secret('first') },
      secretEnv: { TOKEN: 'token' },
    },
    web: { ...component(site, 'web1', 5), ...routed, replicas: 2 },
    worker: { ...component(site, 'worker1'), needs: ['db'] },
    report: { ...job, schedule: '0 3 1 1 *' },
    entry: {
      kind: 'ingress',
      host,
      ...(target === 'cluster' ? traefik : { listen: { address: '127.0.0.1', http: firstPort, https: firstPort + 1 } }),
      routes: [route('/', 'web'), route('/api', 'api'), route('/v1', 'api')],
    },
  }
}

/** Describes the components after a change, in which null removes a key. */
export function editedSystem(site: Site, change: Overrides): Overrides {
  return JSON.parse(JSON.stringify(merge(systemAt(site), change), (_, value) => value ?? undefined))
}

/** Maps each routed path to the response that these components must give. */
export function expectedResponses(components: Overrides): Readonly<Record<string, string>> {
  const settingsOf = (name: string) => {
    const { env, args, config, secrets, secretEnv } = Object(components[name])
    return [env.VERSION, args?.[0], config?.greeting, secrets?.[secretEnv?.TOKEN]?.value].filter(Boolean).join('-')
  }
  const routes: ReturnType<typeof route>[] = Object(components['entry']).routes
  return Object.fromEntries(
    routes.map(({ path, component: name }) => {
      const { needs = [], talksTo = [] } = path === '/' ? {} : Object(components[name])
      return [path, [name, ...[...needs, ...talksTo].toSorted()].map(settingsOf).join(' ')]
    }),
  )
}
