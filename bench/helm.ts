/** A good and two bad releases of one chart, with Windlass and with `helm upgrade --atomic` in turn. Needs a cluster and Helm 3. */
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type Benchmark, programOf } from './measure/version.ts'

const template = `apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: node:24-bookworm-slim
          env: [{ name: VERSION, value: {{ .Values.version }} }]
          command:
            - node
            - -e
            - |
              const { VERSION } = process.env
              if (VERSION === 'crash') throw new Error('no price feed')
              if (VERSION === 'late') setTimeout(() => process.exit(1), 15000)
              require('http').createServer((_, response) => response.end(VERSION)).listen(8080)
              process.on('SIGTERM', () => process.exit(0))
          readinessProbe: { httpGet: { path: /, port: 8080 }, periodSeconds: 2, timeoutSeconds: 3 }
`

/** `RELEASES` selects some by their keys. */
const releases = { good: 'good release', crash: 'crash at the start', late: 'crash after 15 s' }

export const measure: Benchmark = async ({ version, directory, signal }) => {
  const prefix = `windlass-bench-${randomUUID().slice(0, 8)}`
  const run = (command: string, ...args: readonly string[]) =>
    promisify(execFile)(command, args, { cwd: directory, signal })
  const write = (path: string, text: string) => writeFile(join(directory, path), text)
  // Helm waits for its whole timeout before it rolls back. The default is 300 s.
  const helmFlags = ['--install', '--create-namespace', '--atomic', '--timeout', '60s', '--values', 'values.yaml']
  const tools = {
    helm: () => run('helm', 'upgrade', 'web', './chart', '--namespace', `${prefix}-helm`, ...helmFlags),
    windlass: () => run(process.execPath, programOf(version, 'windlass'), 'deploy', '--env', 'test'),
  }
  const deployedVersion = async (namespace: string) =>
    (await run('kubectl', 'get', 'deployment/web', '-n', namespace, '-o', 'jsonpath={..env[0].value}')).stdout
  const context = (await run('kubectl', 'config', 'current-context')).stdout.trim()
  await mkdir(join(directory, 'chart/templates'), { recursive: true })
  await write('chart/Chart.yaml', 'apiVersion: v2\nname: web\nversion: 1.0.0\n')
  await write('chart/templates/web.yaml', template)
  await write('windlass.yaml', JSON.stringify(chartStack(context, `${prefix}-windlass`)))
  await write('values.yaml', 'version: first\n')

  const figures: Record<string, number> = {}
  try {
    await Promise.all([tools.helm(), tools.windlass()])
    for (const [value, release] of Object.entries(releases)) {
      if (process.env['RELEASES']?.includes(value) === false) continue
      await write('values.yaml', `version: ${value}\n`)
      for (const [tool, upgrade] of Object.entries(tools)) {
        const startedMs = performance.now()
        await Promise.allSettled([upgrade()])
        figures[`${release}, ${tool}, s`] = (performance.now() - startedMs) / 1_000
        figures[`${release}, ${tool}, stays deployed`] = Number((await deployedVersion(`${prefix}-${tool}`)) === value)
      }
    }
    return figures
  } finally {
    const namespaces = Object.keys(tools).map((tool) => `${prefix}-${tool}`)
    await promisify(execFile)('kubectl', ['delete', 'namespace', ...namespaces, '--ignore-not-found', '--wait=false'])
  }
}

function chartStack(context: string, namespace: string): object {
  const app = { kind: 'chart', chart: './chart', releaseName: 'web', valuesFiles: ['values.yaml'] }
  const rules = { podSecurity: 'unchanged', defaultDeny: false, quota: false, limits: false }
  return {
    name: 'web',
    components: { app },
    environments: { test: { target: { kubernetes: { context, namespace } }, rules } },
  }
}
