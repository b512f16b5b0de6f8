/**
 * What clients get during releases of a chart like a block explorer's, with Windlass and with `helm upgrade --atomic` in turn.
 * Needs a cluster with Traefik in the namespace `ingress`, and Helm 3.
 */
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { awaitServed, requestsDuring, traefikAddress } from './measure/constant-client.ts'
import { type Benchmark, programOf } from './measure/version.ts'

const server = `require('http').createServer(({ url }, response) => {
  response.writeHead(url === '/ready' ? 200 : Number(process.env.STATUS)).end()
}).listen(8080)
process.on('SIGTERM', () => process.exit())`

function containerOf(name: string, program: string, status = '200') {
  const env = Object.entries({ VERSION: '{{ .Values.version }}', STATUS: status })
  const command = ['node', '--eval', program]
  return { name, image: 'node:24-bookworm-slim', command, env: env.map(([name, value]) => ({ name, value })) }
}

/** Like most public charts, this one has no `preStop`, so both tools may lose requests. */
function deploymentOf(name: string, status?: string): object {
  const labels = { app: name }
  const readinessProbe = { httpGet: { path: '/ready', port: 8080 }, periodSeconds: 2, timeoutSeconds: 3 }
  const containers = [{ ...containerOf(name, server, status), readinessProbe }]
  const replicas = name === 'api' ? 'API_REPLICAS' : 1
  const spec = { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } }
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name }, spec }
}

function chartTemplate(): string {
  const routes = Object.entries({ '/api': 'api', '/': 'frontend' })
  const services = routes.map(([, name]) => {
    const spec = { selector: { app: name }, ports: [{ port: 80, targetPort: 8080 }] }
    return { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec }
  })
  const paths = routes.map(([path, name]) => ({
    path,
    pathType: 'Prefix',
    backend: { service: { name, port: { number: 80 } } },
  }))
  const rules = [{ host: '{{ .Release.Namespace }}.example.test', http: { paths } }]
  const objects = [
    deploymentOf('api', '{{ .Values.status }}'),
    deploymentOf('indexer'),
    deploymentOf('frontend'),
    ...services,
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name: 'explorer' },
      spec: { ingressClassName: 'traefik', rules },
    },
    {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: 'migrate', annotations: { 'helm.sh/hook': 'pre-install,pre-upgrade' } },
      spec: { template: { spec: { restartPolicy: 'Never', containers: [containerOf('migrate', '0')] } } },
    },
  ]
  const text = objects.map((object) => JSON.stringify(object, null, 2)).join('\n---\n')
  return text.replace('"API_REPLICAS"', '{{ .Values.replicas }}')
}

/** Each release follows a good one with the same number of replicas. */
const releases = {
  'good release': { replicas: 3, status: 200 },
  'answers 500, one replica': { replicas: 1, status: 500 },
  'answers 500, three replicas': { replicas: 3, status: 500 },
}

export const measure: Benchmark = async ({ version, directory, signal }) => {
  const prefix = `windlass-bench-${randomUUID().slice(0, 8)}`
  const run = async (command: string, ...args: readonly string[]) =>
    (await promisify(execFile)(command, args, { cwd: directory, signal })).stdout.trim()
  const helm = ['upgrade', 'explorer', './chart', '--install', '--create-namespace', '--atomic']
  const tools = {
    helm: (values: string) => run('helm', ...helm, '--namespace', `${prefix}-helm`, '--set', values),
    windlass: (values: string) =>
      run(process.execPath, programOf(version, 'windlass'), 'deploy', '--env', 'test', '--set', values),
  }
  const context = await run('kubectl', 'config', 'current-context')
  const address = await traefikAddress()
  await mkdir(join(directory, 'chart/templates'), { recursive: true })
  await writeFile(join(directory, 'chart/Chart.yaml'), 'apiVersion: v2\nname: explorer\nversion: 1.0.0\n')
  await writeFile(join(directory, 'chart/templates/all.yaml'), chartTemplate())
  await writeFile(join(directory, 'windlass.yaml'), JSON.stringify(chartStack(context, `${prefix}-windlass`)))

  const figures: Record<string, number> = {}
  try {
    for (const [tool, upgrade] of Object.entries(tools))
      for (const [release, { replicas, status }] of Object.entries(releases)) {
        const route = { url: `http://${address}/api/items`, host: `${prefix}-${tool}.example.test` }
        await upgrade(`version=old,replicas=${replicas},status=200`)
        await awaitServed(route, signal)
        const upgraded = upgrade(`version=new,replicas=${replicas},status=${status}`)
        // Windlass exits with 3 after a rollback.
        const seen = await requestsDuring(status === 200 ? upgraded : upgraded.catch(() => ''), route)
        for (const [figure, value] of Object.entries(seen)) figures[`${release}, ${tool}, ${figure}`] = value
      }
    return figures
  } finally {
    const namespaces = Object.keys(tools).map((tool) => `${prefix}-${tool}`)
    await promisify(execFile)('kubectl', ['delete', 'namespace', ...namespaces, '--ignore-not-found', '--wait=false'])
  }
}

function chartStack(context: string, namespace: string): object {
  const explorer = {
    kind: 'chart',
    chart: './chart',
    releaseName: 'explorer',
    checks: { api: [{ get: '/api/items' }] },
  }
  const rules = { podSecurity: 'unchanged', defaultDeny: false, quota: false, limits: false }
  return {
    name: 'explorer',
    components: { explorer },
    environments: { test: { target: { kubernetes: { context, namespace } }, rules } },
  }
}
