import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { registryImage } from './harness/registry-image.ts'
import { smallResources } from './harness/stacks/stand-in-components.ts'

/** Fields of a pod that the namespace admits. */
const podSpec = (command?: readonly string[], envFrom?: readonly object[]) =>
  JSON.stringify({
    restartPolicy: command && 'Never',
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [
      {
        name: 'main',
        image: 'IMAGE',
        command,
        envFrom,
        resources: smallResources,
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      },
    ],
  }).replace('IMAGE', '{{ .Values.image }}')

const hook = (name: string, events: string) => `---
apiVersion: batch/v1
kind: Job
metadata: { name: ${name}, annotations: { helm.sh/hook: "${events}", helm.sh/hook-delete-policy: hook-succeeded } }
spec: { backoffLimit: 0, template: { spec: ${podSpec(['/usr/local/bin/node', '-e', `console.log('${name} done')`])} } }
`

const settings = [{ configMapRef: { name: 'settings' } }]
/** Runs until its pod is deleted, and then fails. */
const hang = ['/usr/local/bin/node', '-e', "setInterval(() => {}, 1000); process.on('SIGTERM', () => process.exit(1))"]

const templates = `${hook('migrate', 'pre-install,pre-upgrade')}${hook('check', 'post-install,post-upgrade')}---
apiVersion: apps/v1
kind: Deployment
metadata: { name: store, annotations: { mode: {{ .Values.mode }} } }
spec:
  selector: { matchLabels: { app: store } }
  template: { metadata: { labels: { app: store } }, spec: ${podSpec(undefined, settings)} }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { mode: {{ .Values.mode }} }
{{- if eq .Values.mode "broken" }}
---
apiVersion: batch/v1
kind: Job
metadata: { name: hang, annotations: { helm.sh/hook: pre-upgrade } }
spec: { backoffLimit: 0, template: { metadata: { labels: { app: hang } }, spec: ${podSpec(hang, settings)} } }
{{- end }}
`

let chart: string
let place: CommandPlace
let image: string

beforeAll(async () => {
  chart = mkdtempSync(join(tmpdir(), 'windlass-chart-'))
  mkdirSync(join(chart, 'templates'))
  writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: store\nversion: 1.0.0\n')
  writeFileSync(join(chart, 'templates/all.yaml'), templates)
  image = await registryImage('stand-in')
  const store = { kind: 'chart', chart, values: { image, mode: 'slow' } }
  place = await CommandPlace.make({ stack: { components: { store } } })
})

afterAll(async () => {
  await place?.[Symbol.asyncDispose]()
  rmSync(chart, { recursive: true })
})

const jobs = () => place.names('/apis/batch/v1', 'jobs')

test('the hooks of a chart run before and after its other programs, and again when it changes', async () => {
  await place.ends(0, 'deploy')
  const { journal } = await place.json<{ journal: readonly { operation: string; startedAtMs: number }[] }>(
    'history',
    '1',
  )
  const order = journal
    .toSorted((a, b) => a.startedAtMs - b.startedAtMs)
    .flatMap(({ operation }) => /(?:Job|ConfigMap|Deployment)\/(\w+)/.exec(operation)?.[1] ?? [])
  expect([...new Set(order)]).toEqual(['migrate', 'settings', 'store', 'check'])
  const first = await jobs()
  expect(first).toHaveLength(2)

  expect((await place.ends(0, 'deploy')).stdout).toContain('nothing to do')
  place.write({ store: { values: { image, mode: 'fast' } } })
  await place.ends(0, 'deploy')
  const second = await jobs()
  expect(second).toHaveLength(2)
  expect(second.filter((name) => first.includes(name))).toEqual([])
})

test('neither a rename of its component nor a rollback runs a hook of a chart again', async () => {
  const uids = async () =>
    (await kubectl(place.namespace, 'get', 'pods', '-o', 'jsonpath={.items[*].metadata.uid}')).split(' ')
  const before = await uids()
  const depot = { kind: 'chart', chart, releaseName: 'tested-store', values: { image, mode: 'fast' } }
  place.write({ store: { enabled: false }, depot })
  await place.ends(0, 'deploy')
  expect(await uids()).toEqual(before)
  expect((await place.ends(0, 'deploy')).stdout).toContain('nothing to do')

  await place.ends(0, 'rollback', '1')
  expect(before).toEqual(expect.arrayContaining(await uids()))
  await place.ends(0, 'health')
})

test('a pod that has started with the settings of a failed hook leaves the rollback not verified', async () => {
  const store = { kind: 'chart', chart, values: { image, mode: 'slow' } }
  await using failing = await CommandPlace.make({ stack: { components: { store } } })
  const kube = (...words: string[]) => kubectl(failing.namespace, ...words)
  await failing.ends(0, 'deploy')

  failing.write({ store: { values: { image, mode: 'broken' } } })
  const deploy = failing.start(['deploy'])
  await expect.poll(() => kube('get', 'pods', '-l', 'app=hang')).toContain('Running')
  await kube('delete', 'pods', '-l', 'app=store')
  await expect.poll(() => kube('get', 'pods', '-l', 'app=store')).toContain('1/1')
  await kube('delete', 'pods', '-l', 'app=hang')

  const { stdout, stderr } = await deploy.ended
  const finding = 'ConfigMap settings has changed since the start of store-'
  expect(stdout + stderr).toContain('rolled back to release 1, but not verified')
  expect(stdout + stderr).toContain(finding)
  expect((await failing.run('status')).stdout).toContain(finding)
  await failing.ends(0, 'restart', 'store')
  expect((await failing.ends(0, 'status')).stdout).not.toContain(finding)
})
