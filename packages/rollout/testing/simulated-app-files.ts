import { runsForVariable } from '@windlass/interfaces/process-environment'
import type { Resource, Workload } from '@windlass/target/resource'
import type { WantedRelease } from '../src/intent/release/release-context.ts'
import { goodBody, type SimulatedBody, simulatedResource } from './simulated-body.ts'
import { chainRelease, nodesOf, stackOf, workload } from './simulated-release.ts'

/** What is wrong with the second version of the application. */
const appFaults = [
  'none',
  'job fails',
  'API crashes',
  'API fails its check',
  'API answers 503 later',
  'clients get errors',
  'ingress fails',
  'worker crashes',
  'worker is rejected',
  'worker is changed by others',
  'indexer stalls',
  'image is missing',
] as const

/**
 * How the second version treats the data. A job is `compatible` with the old API, `breaking`, or `untested` because the old API has no
 * check. Without a job, the API may have `migrates: true`, and get a `new program` or a `new variable`.
 */
const appMigrations = ['none', 'compatible', 'breaking', 'untested', 'new program', 'new variable'] as const

export interface AppFile {
  readonly version: number
  readonly fault: (typeof appFaults)[number]
  readonly migration: (typeof appMigrations)[number]
}

/** The simulated programs know which file they come from. */
export interface AppBody extends SimulatedBody {
  readonly environment?: { readonly FILE: string }
}

export const ingressId = 'networking.k8s.io/v1/Ingress/entry'

export function hasJob({ migration }: Pick<AppFile, 'migration'>): boolean {
  return migration === 'compatible' || migration === 'breaking' || migration === 'untested'
}

/** Every fault with every migration that it can occur in. */
export const appStories = appFaults
  .flatMap((fault) => appMigrations.map((migration) => ({ fault, migration })))
  .filter((story) => story.fault !== 'job fails' || hasJob(story))

/** Renders a database, an API behind an ingress, and a worker. `planned` is the fault of the story, for which it adds what that needs. */
export function appRelease(file: AppFile, planned: AppFile['fault']): WantedRelease {
  const { version, fault, migration } = file
  const program = (name: string, needs: readonly Resource[], more: Partial<AppBody> = {}) =>
    simulatedResource({
      id: `sim/${name}`,
      body: { ...goodBody, replicas: 1, version, ...more },
      needs: needs.map(({ id }) => id),
    })
  const crashesIf = (one: AppFile['fault']) => ({ behaviour: fault === one ? 'crash' : 'good' }) as const
  const db = program('db', [], { version: 1, hasBackups: true })
  const job = program('migrate', [db], { ...crashesIf('job fails'), ...{ [runsForVariable]: `api@${version}` } })
  const jobs = hasJob(file) ? [job] : []
  const api = program('api', [db, ...jobs], {
    ...crashesIf('API crashes'),
    replicas: 2,
    version: migration === 'new variable' && fault !== 'API crashes' ? 1 : version,
    environment: { FILE: String(version) },
  })
  const worker = program('worker', [api], crashesIf('worker crashes'))
  const ingressBody = { ...goodBody, version: fault === 'ingress fails' ? version : 1 }
  const entry = { ...simulatedResource({ id: ingressId, body: ingressBody, phase: 'edge' }), component: 'entry' }
  const extra = extraFor(planned, version)
  const workloads: Workload[] = [
    workload(db, 1),
    ...jobs.map((one): Workload => ({ ...workload(one, 1), rolling: { kind: 'once', withinMs: 60_000 }, gates: [] })),
    { ...workload(api, 2), rolling: { kind: 'in-turn' } },
    workload(worker, 1),
    ...extra.workloads,
  ]
  const components = {
    db: { kind: 'database', image: 'store', ports: { sql: 5432 } },
    ...(hasJob(file) && { migrate: { kind: 'job', image: 'app', needs: ['db'], before: ['api'] } }),
    api: {
      kind: 'service',
      image: 'app',
      needs: ['db'],
      ports: { api: 8080 },
      env: { FILE: String(version) },
      migrates: migration.startsWith('new ') || undefined,
      checks: migration === 'untested' && version === 1 ? undefined : [{ get: '/items' }],
    },
    worker: { kind: 'service', image: 'app' },
    entry: { kind: 'ingress', host: 'shop.test', routes: [{ path: '/', component: 'api', port: 'api' }] },
  }
  return {
    rendered: { resources: [db, ...jobs, api, worker, ...extra.resources, entry], workloads },
    description: stackOf(components),
    environment: 'test',
    intent: { kind: 'deploy' },
  }
}

function extraFor(planned: AppFile['fault'], version: number): WantedRelease['rendered'] {
  if (planned === 'image is missing') {
    const marks = { kind: 'CronJob', metadata: { labels: { 'app.kubernetes.io/managed-by': 'windlass' } } }
    const report = simulatedResource({ id: 'batch/v1/CronJob/report', body: { ...goodBody, ...marks, version } })
    return { resources: [{ ...report, component: 'report' }], workloads: [] }
  }
  if (planned !== 'indexer stalls') return { resources: [], workloads: [] }
  const nodes = nodesOf(chainRelease({}))
  const body = { ...goodBody, replicas: 1, version }
  const indexer = simulatedResource({ id: 'sim/indexer', body, needs: ['sim/node'] })
  const query = { port: 'api', get: '/indexed', metric: 'indexed' }
  const follows = { ...query, chain: 'node', maxLagBlocks: 5, stallSeconds: 10, blockTimeSeconds: 2 }
  return {
    resources: [...nodes.resources, indexer],
    workloads: [...nodes.workloads, { ...workload(indexer, 1), follows }],
  }
}
