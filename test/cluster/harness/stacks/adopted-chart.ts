import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { onTestFinished } from 'vitest'
import { shopProgram } from '../../../support/fixtures/shop-site.ts'
import { CommandPlace } from '../command-place.ts'
import { kubectl } from '../kubectl.ts'

const template = `apiVersion: v1
kind: Service
metadata: { name: api }
spec: { selector: { app: api }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api }
spec:
  replicas: {{ .Values.replicas }}
  progressDeadlineSeconds: 60
  selector: { matchLabels: { app: api } }
  template:
    metadata: { labels: { app: api } }
    spec:
      containers:
        - name: api
          image: node:24-bookworm-slim
          command: ${JSON.stringify(['node', '--eval', shopProgram])}
          env: [{ name: WINDLASS_HTTP_PORT, value: "8080" }, { name: STATUS, value: "{{ .Values.status }}" }]
          ports: [{ containerPort: 8080 }, { containerPort: 9999 }]
          readinessProbe: { httpGet: { path: /ready, port: 8080 }, periodSeconds: 2, timeoutSeconds: 5 }
`

interface ChartOptions {
  /** Further settings of the component. */
  readonly settings?: object
  readonly timeouts?: object
  /** This follows the last field of the container. */
  readonly moreTemplates?: string
}

/** Installs a chart with Helm, and adopts it. Helm's record stays. */
export async function adoptedChart(
  replicas: number,
  { settings, timeouts = {}, moreTemplates = '' }: ChartOptions = {},
) {
  const shop = {
    kind: 'chart',
    chart: './chart',
    releaseName: 'shop',
    checks: { api: [{ get: '/items' }] },
    ...settings,
  }
  const rules = { podSecurity: 'unchanged', defaultDeny: false, quota: false, limits: false }
  const place = await CommandPlace.make({ stack: { components: { shop } }, settings: { rules, timeouts } })
  onTestFinished(() => place[Symbol.asyncDispose]())
  const { directory, namespace } = place
  mkdirSync(join(directory, 'chart/templates'), { recursive: true })
  writeFileSync(join(directory, 'chart/Chart.yaml'), 'apiVersion: v2\nname: shop\nversion: 1.0.0\n')
  writeFileSync(join(directory, 'chart/values.yaml'), `replicas: ${replicas}\nstatus: 200\n`)
  writeFileSync(join(directory, 'chart/templates/api.yaml'), template + moreTemplates)
  const upgrade = [
    'upgrade',
    'shop',
    './chart',
    '--install',
    '--create-namespace',
    '--atomic',
    '--namespace',
    namespace,
  ]
  const helm = (...flags: string[]) => promisify(execFile)('helm', [...upgrade, ...flags], { cwd: directory })
  const run = (...words: string[]) => kubectl(namespace, ...words)
  await helm()
  await place.ends(0, 'deploy')
  return {
    place,
    helm,
    run,
    field: (path: string) => run('get', 'deployment/api', `--output=jsonpath={${path}}`),
    /** The status of each pod that is not terminating. */
    async statuses() {
      const pods = await place.objects('/api/v1', 'pods')
      const staying = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      return staying.map((pod) => Object(pod).spec.containers[0].env[1].value).toSorted()
    },
    /** Starts the deploy of a version that answers 500, and waits until its first pod has failed a check. */
    async startBadDeploy() {
      const command = place.start(['deploy', '--set', 'status=500'])
      await command.line(/answers 500 .* waiting up to/)
      return command
    },
  }
}
