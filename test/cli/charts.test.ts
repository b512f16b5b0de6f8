import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { exitCode } from '../../packages/windlass/src/command.ts'
import { runCommand } from '../support/harness/run-command.ts'

const hasHelm = spawnSync('helm', ['version']).error === undefined

const stack = {
  name: 'shop',
  components: {
    store: {
      kind: 'chart',
      chart: './store',
      values: { mode: 'fast' },
      metadata: { ConfigMap: { labels: { team: 'shop' } } },
    },
    web: { kind: 'service', image: 'ghcr.io/example/web:1', needs: ['store'] },
  },
  environments: { test: { target: { kubernetes: { context: 'test', namespace: 'shop' } }, tier: 'test' } },
}

const templates = `apiVersion: apps/v1
kind: Deployment
metadata: { name: "{{ .Release.Name }}" }
spec:
  selector: { matchLabels: { app: store } }
  template:
    metadata: { labels: { app: store } }
    spec:
      containers: [{ name: store, image: "store:{{ .Chart.Version }}" }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: "{{ .Release.Name }}", namespace: {{ .Values.place | default .Release.Namespace }} }
data: { mode: {{ .Values.mode }} }
---
apiVersion: v1
kind: Pod
metadata: { name: hook, annotations: { helm.sh/hook: test } }
`

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'windlass-charts-'))
  await mkdir(join(directory, 'store/templates'), { recursive: true })
  await writeFile(join(directory, 'store/Chart.yaml'), 'apiVersion: v2\nname: store\nversion: 1.2.3\n')
  await writeFile(join(directory, 'store/templates/all.yaml'), templates)
})
afterEach(() => rm(directory, { recursive: true }))

/** An API server of an empty cluster with pod monitors. */
async function emptyCluster() {
  const kind = { resource: 'podmonitors', responseKind: { kind: 'PodMonitor' }, scope: 'Namespaced' }
  const replies: Readonly<Record<string, unknown>> = {
    '/version': { major: '1', minor: '31', gitVersion: 'v1.31.2' },
    '/apis': {
      items: [{ metadata: { name: 'monitoring.coreos.com' }, versions: [{ version: 'v1', resources: [kind] }] }],
    },
  }
  const server = createServer(({ url = '' }, reply) => {
    if (/\/secrets\/./.test(url)) reply.statusCode = 404
    const body = replies[url] ?? { kind: 'List', metadata: { resourceVersion: '1' }, items: [] }
    reply.setHeader('content-type', 'application/json').end(JSON.stringify(body))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const kubeconfig = {
    clusters: [{ name: 'one', cluster: { server: `http://127.0.0.1:${port}` } }],
    users: [{ name: 'me', user: {} }],
    contexts: [{ name: 'test', context: { cluster: 'one', user: 'me' } }],
  }
  await writeFile(join(directory, 'kubeconfig'), JSON.stringify(kubeconfig))
  return {
    environment: { KUBECONFIG: join(directory, 'kubeconfig') },
    [Symbol.dispose]() {
      server.closeAllConnections()
      server.close()
    },
  }
}

function run(args: readonly string[], cluster: { readonly environment: Readonly<Record<string, string>> }) {
  return runCommand({ arguments: args, directory, environment: cluster.environment })
}

async function render(description: object) {
  await writeFile(join(directory, 'windlass.json'), JSON.stringify(description))
  const command = runCommand({ arguments: ['render', 'windlass.json', '--env', 'test'], directory })
  const ended = await command
  return { ...ended, objects: parseAllDocuments(ended.stdout).map((document) => document.toJS()) }
}

describe('a component of kind chart', () => {
  beforeEach(({ skip }) => skip(!hasHelm, 'helm is not installed'))

  test('is rendered by helm in the namespace of the stack, and reachable from components that need it', async () => {
    const { exitCode: code, objects, stderr } = await render(stack)
    expect(code, stderr).toBe(exitCode.done)
    const named = (kind: string, name: string) => objects.find((one) => one.kind === kind && one.metadata.name === name)
    expect(named('ConfigMap', 'shop-store')).toMatchObject({
      metadata: { namespace: 'shop', labels: { team: 'shop' } },
      data: { mode: 'fast' },
    })
    const { template } = named('Deployment', 'shop-store').spec
    expect(template.spec.containers).toEqual([{ name: 'store', image: 'store:1.2.3' }])
    expect(template.metadata.labels).toEqual({ app: 'store', 'windlass.dev/chart': 'store' })
    expect(named('NetworkPolicy', 'shop-web').spec.egress).toContainEqual({
      to: [{ podSelector: { matchLabels: { 'windlass.dev/chart': 'store' } } }],
    })
    expect(named('Pod', 'hook')).toBeUndefined()
  })

  test.each([
    [{ values: { mode: 'fast', place: 'monitoring' } }, 'in namespace `monitoring`'],
    [{ signs: { absent: true } }, 'names `absent`'],
  ])('with %j is not valid for `check`, because `deploy` refuses it', async (more, reason) => {
    const components = { store: { ...stack.components.store, ...more } }
    await writeFile(join(directory, 'windlass.json'), JSON.stringify({ ...stack, components }))
    expect(await runCommand({ arguments: ['check', 'windlass.json'], directory })).toMatchObject({
      exitCode: exitCode.usage,
      stdout: expect.stringContaining(reason),
    })
  })

  test('gets a required value from --set in `init` and `check`, which do not write it down', async () => {
    await writeFile(join(directory, 'store/templates/login.yaml'), '# {{ required "no password" .Values.password }}')
    const ends = (...words: string[]) => run(words, { environment: { KUBECONFIG: join(directory, 'none') } })
    const init = await ends('init', '--from', 'store', '--set', 'password=hunter2,mode=fast')
    expect(init.exitCode, init.stderr).toBe(exitCode.done)
    expect(await readFile(join(directory, 'windlass.yaml'), 'utf8')).not.toContain('hunter2')
    expect((await ends('check')).stdout).toContain('no password')
    const checked = await ends('check', '--strict', '--set-string', 'password=hunter2,mode=fast')
    expect(checked.exitCode, checked.stdout).toBe(exitCode.done)
  })

  test('gets a component of its own beside another chart in `init`', async () => {
    await cp(join(directory, 'store'), join(directory, 'other'), { recursive: true })
    const ends = (...words: string[]) => run(words, { environment: { KUBECONFIG: join(directory, 'none') } })
    const init = ['init', '--from', 'store,other', '--set', 'mode=fast']
    expect((await ends(...init)).stderr).toContain('Two of these charts are named store')
    await writeFile(join(directory, 'other/Chart.yaml'), 'apiVersion: v2\nname: other\nversion: 1.0.0\n')
    expect((await ends(...init, '--release', 'shop')).stderr).toContain('which of these charts')
    expect(await ends(...init, '--namespace', 'shop')).toMatchObject({ exitCode: exitCode.done })
    expect(await readFile(join(directory, 'windlass.yaml'), 'utf8')).toMatch(
      /^name: shop\ncomponents:\n {2}store:\n.*chart: .\/store\n.* {2}other:\n.*chart: .\/other\n/ms,
    )
  })

  test('is rendered for the version and the API versions of the cluster', async () => {
    await writeFile(
      join(directory, 'store/Chart.yaml'),
      'apiVersion: v2\nname: store\nversion: 1.2.3\nkubeVersion: "~1.31.0"\n',
    )
    const monitors = '.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/PodMonitor"'
    await writeFile(
      join(directory, 'store/templates/monitors.yaml'),
      `{{ if not (${monitors}) }}{{ fail "no monitors" }}{{ end }}`,
    )
    await writeFile(join(directory, 'windlass.json'), JSON.stringify(stack))
    using cluster = await emptyCluster()
    const goLive = await run(['go-live', 'windlass.json', '--env', 'test'], cluster)
    expect(goLive.stdout, goLive.stderr).toContain('every replica of web is ready: it does not exist')
    expect(goLive.exitCode).toBe(exitCode.failed)
  })

  test('is not needed to diagnose a release without a history', async () => {
    await writeFile(join(directory, 'windlass.json'), JSON.stringify(stack))
    using cluster = await emptyCluster()
    const diagnosis = await run(['diagnose', '--file', 'windlass.json', '--env', 'test'], cluster)
    expect(diagnosis.stdout, diagnosis.stderr).toContain('problem')
  })

  test('is refused if it has an object in another namespace, and if helm fails', async () => {
    const store = (values: object) => ({ ...stack, components: { store: { kind: 'chart', chart: './store', values } } })
    const elsewhere = await render(store({ mode: 'fast', place: 'kube-system' }))
    expect(elsewhere).toMatchObject({
      exitCode: exitCode.usage,
      stderr: expect.stringContaining('namespace `kube-system`'),
    })
    const missing = await render({ ...stack, components: { store: { kind: 'chart', chart: './stor' } } })
    expect(missing).toMatchObject({ exitCode: exitCode.failed, stderr: expect.stringContaining('stor') })
  })
})
