import type { Overrides } from '../harness/place.ts'
import { command, component, resources, route, type Site, secret, systemAt, type TargetName } from './system.ts'

export interface Edit {
  readonly name: string
  /** Maps are merged by key, and null removes a key. */
  readonly change: Overrides
  readonly targets: readonly TargetName[]
  /** Only on these targets may the plan announce an outage. */
  readonly outages?: readonly TargetName[]
  /** The edit is repeated with a version of this component that crashes. */
  readonly crashing?: string
  /** Others run this kubectl command before the edit, and `undo` after its rollback. The deploy must print `notice`. */
  readonly byOthers?: { readonly before: string; readonly undo?: readonly string[]; readonly notice: string }
  /** Whether it changes the number of replicas, which a deploy takes back instead of a rollback. */
  readonly scales?: 'only' | 'too'
  /** A first deploy of the edit is killed when it has applied this Deployment. */
  readonly killedAfter?: string
}

const all = ['programs', 'cluster', 'compose'] as const
const components = ['programs', 'cluster'] as const
const oneMachine = ['programs', 'compose'] as const
const programs = ['programs'] as const
const cluster = ['cluster'] as const
const compose = ['compose'] as const

export function editsAt(site: Site): readonly Edit[] {
  return [...wiringEdits(site), ...entryEdits(site), ...settingEdits(site), ...dataEdits(site), ...sharedEdits]
}

const newApi = { change: { api: { env: { VERSION: 'api2' } } }, targets: cluster }

/** Windlass is not alone in the cluster, and its job may be cancelled. */
const sharedEdits: readonly Edit[] = [
  {
    ...newApi,
    name: 'release beside an autoscaler of others',
    byOthers: {
      before: 'autoscale deployment/tested-api --min=3 --max=3',
      undo: ['delete hpa tested-api', 'scale deployment/tested-api --replicas=2'],
      notice: 'loses what an autoscaler has set: spec.replicas',
    },
  },
  {
    ...newApi,
    name: 'release after a hot fix',
    byOthers: { before: 'set env deployment/tested-api WITHDRAWALS=off', notice: 'loses what kubectl-set has set' },
  },
  { ...newApi, name: 'release after a cancelled job', killedAfter: 'tested-api' },
]

function settingEdits(site: Site): readonly Edit[] {
  const probe = { port: 'http', path: '/ready/too' }
  return [
    { name: 'change a variable', change: { api: { env: { VERSION: 'api2' } } }, targets: all, outages: compose },
    { name: 'release the frontend', change: { web: { env: { VERSION: 'web2' } } }, targets: all, outages: compose },
    {
      name: 'release the called service',
      change: { prices: { env: { VERSION: 'prices2' } } },
      targets: all,
      outages: oneMachine,
    },
    { name: 'release the worker', change: { worker: { env: { VERSION: 'worker2' } } }, targets: all, outages: compose },
    {
      name: 'change the image and mount a file',
      change: { api: { image: 'node:24-bookworm-slim', mounts: { '/etc/motd': { text: 'hello' } } } },
      targets: cluster,
    },
    {
      name: 'change the command',
      change: { api: { run: command.toSpliced(1, 0, '--no-warnings') } },
      targets: programs,
    },
    {
      name: 'change arguments and configuration',
      change: { api: { args: ['fast'], config: { greeting: 'hello' } } },
      targets: components,
    },
    {
      name: 'change the probes',
      change: { api: { healthPath: null, probes: { ready: probe, live: probe } } },
      targets: components,
    },
    {
      name: 'add a check and metrics',
      change: { web: { checks: [{ get: '/' }], metrics: { port: 'http' } } },
      targets: components,
    },
    {
      name: 'change resources and the pod',
      change: {
        api: { resources: { ...resources, limits: { cpu: '1', memory: '160Mi' } }, pod: { drainSeconds: 40 } },
      },
      targets: cluster,
    },
    {
      name: 'scale up',
      change: { api: { replicas: 3 }, prices: { replicas: 2 } },
      targets: components,
      scales: 'only',
    },
    { name: 'scale down', change: { api: { replicas: 1 } }, targets: components, scales: 'only' },
    {
      name: 'scale down with a new version',
      change: { web: { replicas: 1, env: { VERSION: 'web2' } } },
      targets: programs,
      outages: programs,
      scales: 'too',
    },
    { name: 'add an autoscaler', change: { web: { autoscaling: { maxReplicas: 2 } } }, targets: cluster },
    {
      name: 'replace replicas together',
      change: { api: { replace: 'together', env: { VERSION: 'api2' } } },
      targets: programs,
      outages: programs,
    },
    {
      name: 'declare a signer',
      change: { prices: { signs: true, env: { VERSION: 'prices2' } } },
      targets: cluster,
      outages: cluster,
    },
    {
      name: 'add a secret',
      change: { web: { secrets: { token: secret('web') }, secretEnv: { TOKEN: 'token' } } },
      targets: components,
    },
    {
      name: 'rotate and rename a secret',
      change: { api: { secrets: { token: null, key: secret('second') }, secretEnv: { TOKEN: 'key' } } },
      targets: components,
    },
    { name: 'remove a secret', change: { api: { secrets: null, secretEnv: null } }, targets: components },
    {
      name: 'annotate and patch objects',
      change: {
        web: {
          metadata: { Service: { annotations: { team: 'shop' } } },
          patches: [{ kind: 'Deployment', merge: { spec: { revisionHistoryLimit: 3 } } }],
        },
      },
      targets: cluster,
    },
    {
      name: 'add a worker, and disable another',
      change: { mailer: { ...component(site, 'mailer1'), phase: 'support' }, worker: { enabled: false } },
      targets: all,
    },
  ]
}

function wiringEdits(site: Site): readonly Edit[] {
  const { api, prices } = systemAt(site)
  const freePort = site.firstPort + 6
  const routesTo = (name: string, port?: string) => ({
    routes: [route('/', 'web'), route('/api', name, port), route('/v1', name, port)],
  })
  const renamed = { api: null, migrate: { before: ['backend'] }, entry: routesTo('backend') }
  const ofApi = { targets: all, outages: compose, crashing: 'api' }
  return [
    { name: 'remove a dependency', change: { api: { needs: ['db'] } }, ...ofApi },
    { name: 'remove a called service', change: { api: { needs: ['db'] }, prices: null }, ...ofApi },
    {
      name: 'add a called service',
      change: { api: { talksTo: ['rates'] }, rates: component(site, 'rates1', 6) },
      ...ofApi,
      targets: components,
    },
    {
      name: 'rename a called service',
      change: { api: { needs: ['db', 'rates'] }, prices: null, rates: prices },
      ...ofApi,
      outages: oneMachine,
    },
    {
      name: 'move the port of a called service',
      change: { prices: { ports: { http: freePort } } },
      ...ofApi,
      outages: oneMachine,
    },
    { name: 'move a routed port', change: { api: { ports: { http: freePort } } }, ...ofApi },
    {
      name: 'rename a routed port',
      change: { api: { ports: { http: null, web: site.firstPort + 4 } }, entry: routesTo('api', 'web') },
      ...ofApi,
      targets: components,
    },
    {
      name: 'rename and move a routed port',
      change: { api: { ports: { http: null, web: freePort } }, entry: routesTo('api', 'web') },
      targets: components,
      outages: cluster,
    },
    {
      name: 'take the port of the next replica',
      change: { api: { ports: { http: site.firstPort + 14 } } },
      targets: programs,
      outages: programs,
    },
    { name: 'add a port', change: { api: { ports: { metrics: freePort } } }, targets: components },
    {
      name: 'rename a routed service',
      change: { ...renamed, backend: api },
      targets: all,
      outages: oneMachine,
      crashing: 'backend',
    },
    {
      name: 'rename with `formerName`',
      change: { ...renamed, backend: { ...api, formerName: 'api' } },
      targets: components,
    },
    {
      name: 'change the Service of a called service',
      change: { prices: { front: { name: 'quotes', port: 80 } } },
      ...ofApi,
      targets: cluster,
    },
    {
      name: 'allow an outside address',
      change: { worker: { egress: [{ cidr: '203.0.113.0/24', why: 'mail' }] } },
      targets: cluster,
    },
  ]
}

function entryEdits({ firstPort }: Site): readonly Edit[] {
  const kept = [route('/', 'web'), route('/api', 'api')]
  return [
    {
      name: 'add a route',
      change: { entry: { routes: [...kept, route('/v1', 'api'), route('/prices', 'prices')] } },
      targets: all,
      outages: compose,
    },
    {
      name: 'move a path to another service',
      change: { entry: { routes: [...kept, route('/v1', 'prices')] }, api: { env: { DROPS: '/v1' } } },
      targets: components,
      crashing: 'api',
    },
    { name: 'remove a route', change: { entry: { routes: kept } }, targets: all },
    { name: 'rename a route', change: { entry: { routes: [...kept, route('/v2', 'api')] } }, targets: all },
    {
      name: 'lead the routes to another service',
      change: {
        entry: { routes: [route('/', 'web'), route('/api', 'prices'), route('/v1', 'prices')] },
        worker: { env: { VERSION: 'worker2' } },
      },
      targets: components,
      crashing: 'worker',
    },
    { name: 'allow an origin', change: { entry: { origins: ['https://wallet.example.org'] } }, targets: all },
    {
      name: 'change the limits',
      change: { entry: { rateLimitPerSecond: 500, connectionsPerClient: 200, loadTest: true } },
      targets: cluster,
    },
    { name: 'change the balancing', change: { entry: { balancing: 'client-address' } }, targets: components },
    { name: 'move to the Gateway API', change: { entry: { form: 'gateway' } }, targets: cluster },
    {
      name: 'change how Caddy listens and checks',
      change: { entry: { listen: { https: firstPort + 7 }, healthChecks: false, graceful: true } },
      targets: programs,
    },
  ]
}

function dataEdits({ firstPort }: Site): readonly Edit[] {
  return [
    { name: 'release the database', change: { db: { env: { VERSION: 'db2' } } }, targets: all, outages: all },
    {
      name: 'move the port of the database',
      change: { db: { ports: { http: firstPort + 6 } } },
      targets: components,
      outages: components,
    },
    { name: 'give a service a volume', change: { prices: { storage: { size: '1Gi' } } }, targets: cluster },
    {
      name: 'change the migration',
      change: { migrate: { args: ['second'], retries: 1, deadlineSeconds: 500, migrates: true } },
      targets: components,
    },
    { name: 'run a job after a service', change: { migrate: { before: [], after: ['web'] } }, targets: components },
    { name: 'change the schedule', change: { report: { schedule: '0 4 1 1 *' } }, targets: components },
  ]
}

const code = 'It selects the code of a program, so its replicas are replaced as for a new command or image.'
const otherClient = 'Clients have to change with it, so no client can be served throughout.'

/** Says why a setting has no row. A row for a service also stands for the same setting of a database or a job. */
export const settingsWithoutRow: Readonly<Record<string, string>> = {
  backup: 'It replaces no replica. The suites of backups test it.',
  basicAuth: otherClient,
  build: code,
  class: 'Another controller has another address.',
  controller: 'It describes the cluster, so only one value works.',
  dataPath: 'It replaces the replica of the database, as a variable does.',
  directory: code,
  files: code,
  follows: 'It needs a chain, and changes only what is verified.',
  healthCommand: 'It replaces replicas as the probes do.',
  host: otherClient,
  isDeadlineSet: 'Windlass derives it from `deadlineSeconds`.',
  keepsFiles: 'It replaces no replica.',
  outputs: 'The dapp guide tests its edits from outside.',
  prepare: code,
  preset: 'It needs PostgreSQL, and the test of the preset covers it.',
  publish: 'It moves a port of this machine, as `ports` does for a program.',
  rerunOn: 'It replaces no replica, and the dapp guide tests it.',
  rollout: 'The suite cluster-traffic tests canaries under requests.',
  secretOutputs: 'Its users are replaced as for a new secret.',
  shared: code,
  stopSignal: 'It replaces no replica.',
  testPod: 'It replaces no replica.',
  tls: otherClient,
}
