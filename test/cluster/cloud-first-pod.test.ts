import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { shopProgram } from '../support/fixtures/shop-site.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'

interface Version {
  readonly env: Readonly<Record<string, string>>
  readonly program?: string
  readonly replicas?: number
  readonly readyAfterSeconds?: number
  /** Overrides fields in the `spec` of the Service. */
  readonly service?: object
}

const securityContext = {
  runAsNonRoot: true,
  runAsUser: 1000,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
}

/** Returns 500 until the API has the version that it needs. */
const frontEndProgram = `
http.createServer(async ({ url }, response) => {
  if (url === '/ready') return response.end()
  const { status } = await fetch('http://api', { headers: { connection: 'close' } }).catch(() => ({}))
  response.writeHead(status >= Number(process.env.NEEDS) ? 200 : 500).end()
}).listen(8080)
process.on('SIGTERM', () => process.exit())`

/** Returns a Deployment with a volume for uploads, and its Service. */
function objectsOf(
  name: string,
  { env, program = shopProgram, replicas = 1, readyAfterSeconds = 1, service }: Version,
) {
  const labels = { app: name }
  const version = Object.values(env).join('-')
  const metadata = { name, labels: { version }, annotations: { version } }
  const container = {
    name,
    image: 'node:24-bookworm-slim',
    securityContext,
    command: ['node', '--eval', `${program} // ${version}`],
    env: Object.entries({ WINDLASS_HTTP_PORT: '8080', ...env }).map(([name, value]) => ({ name, value })),
    readinessProbe: {
      httpGet: { path: '/ready', port: 8080 },
      periodSeconds: 1,
      initialDelaySeconds: readyAfterSeconds,
    },
    volumeMounts: [{ name: 'uploads', mountPath: '/uploads' }],
  }
  const volumes = [{ name: 'uploads', persistentVolumeClaim: { claimName: name } }]
  const template = { metadata: { labels }, spec: { containers: [container], volumes } }
  const claim = { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } }
  return [
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: claim },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }], ...service },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas, selector: { matchLabels: labels }, template },
    },
  ]
}

function checking(service: string): Promise<CommandPlace> {
  const shop = { kind: 'manifests', path: 'shop.yaml', checks: { [service]: [{ get: '/items' }] } }
  return CommandPlace.make({ stack: { components: { shop } } })
}

async function deploy(place: CommandPlace, versions: Readonly<Record<string, Version>>) {
  const objects = Object.entries(versions).flatMap(([name, version]) => objectsOf(name, version))
  writeFileSync(join(place.directory, 'shop.yaml'), objects.map((one) => JSON.stringify(one)).join('\n---\n'))
  const { stdout, stderr } = await place.run('deploy', '--json', '--observe', '2')
  expect(stdout + stderr).not.toContain('is paused: its pods')
  const result = JSON.parse(stdout)
  return result.verdict ?? result
}

test('a bad version of an adopted Deployment gets one pod, and its writable volume does not prevent the rollback', async () => {
  await using place = await checking('api')
  const read = (...words: string[]) => kubectl(place.namespace, 'get', ...words)
  const returning = (status: string) => deploy(place, { api: { env: { STATUS: status }, replicas: 3 } })
  expect(await returning('200')).toMatchObject({ outcome: 'verified' })

  const cause = { what: expect.stringContaining('on the new replica api-') }
  expect(await returning('500')).toMatchObject({ left: 'rolled-back', cause })
  const created = await read('events', '--field-selector=reason=SuccessfulCreate', '--output=name')
  expect(created.trim().split('\n')).toHaveLength(4)

  expect(await returning('201')).toMatchObject({ outcome: 'verified' })
  expect(await read('deployment', 'api', '--output=jsonpath={.spec.minReadySeconds}')).toBe('')
})

test('a new pod may need another Deployment of its manifests, which takes longer than the check would wait', async () => {
  await using place = await checking('web')
  const release = (status: string, readyAfterSeconds: number) =>
    deploy(place, {
      api: { env: { STATUS: status }, readyAfterSeconds },
      web: { env: { NEEDS: status }, program: frontEndProgram },
    })
  expect(await release('200', 1)).toMatchObject({ outcome: 'verified' })
  expect(await release('201', 50)).toMatchObject({ outcome: expect.stringMatching(/verified$/) })
})

function hookOf(name: string, event: string, command: readonly string[]) {
  const containers = [{ name, image: 'node:24-bookworm-slim', securityContext, command }]
  const metadata = { name, annotations: { 'helm.sh/hook': event } }
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata,
    spec: { template: { spec: { restartPolicy: 'Never', containers } } },
  }
}

function checkedChart(settings = {}): Promise<CommandPlace> {
  const shop = { kind: 'chart', chart: './chart', checks: { api: [{ get: '/items' }] }, ...settings }
  const rules = { podSecurity: 'unchanged', defaultDeny: false, quota: false, limits: false }
  return CommandPlace.make({ stack: { components: { shop } }, settings: { rules } })
}

function writeChart({ directory }: CommandPlace, objects: readonly object[]): void {
  mkdirSync(join(directory, 'chart/templates'), { recursive: true })
  writeFileSync(join(directory, 'chart/Chart.yaml'), 'apiVersion: v2\nname: shop\nversion: 1.0.0\n')
  writeFileSync(join(directory, 'chart/templates/all.yaml'), objects.map((one) => JSON.stringify(one)).join('\n---\n'))
}

async function deployChart(place: CommandPlace, objects: readonly object[]) {
  writeChart(place, objects)
  const result = JSON.parse((await place.run('deploy', '--json', '--observe', '2')).stdout)
  return result.verdict ?? result
}

function expectVerdict(verdict: object, expected: object): void {
  expect(verdict, JSON.stringify(verdict)).toMatchObject(expected)
}

test.for(['Helm', 'Windlass'])(
  'a wrong targetPort is rolled back despite a migration hook, in a chart that %s has installed',
  async (installer) => {
    const releaseName = installer === 'Helm' ? 'shop' : undefined
    await using place = await checkedChart({ releaseName, migrates: { migrate: true } })
    const leadingTo = (targetPort: number) => [
      ...objectsOf('api', { env: { STATUS: '200' }, service: { ports: [{ port: 80, targetPort }] } }),
      hookOf('migrate', 'pre-upgrade', ['echo', String(targetPort)]),
    ]
    writeChart(place, leadingTo(8080))
    const install = ['install', 'shop', './chart', '--namespace', place.namespace, '--create-namespace', '--wait']
    if (releaseName) execFileSync('helm', install, { cwd: place.directory })
    expectVerdict(await deployChart(place, leadingTo(8080)), { outcome: 'verified' })
    expectVerdict(await deployChart(place, leadingTo(8081)), { left: 'rolled-back', stays: [{ kind: 'migration' }] })
  },
)

test('a first pod that drops connections stops the release, although the chart has a post-upgrade hook', async () => {
  await using place = await checkedChart()
  const running = (program: string) => [
    ...objectsOf('api', { env: { STATUS: '200' }, replicas: 2, program }),
    hookOf('notify', 'post-upgrade', ['echo', 'deployed']),
  ]
  const dropping = `http.createServer(({ url, socket }, response) => url === '/ready' ? response.end() : socket.destroy()).listen(8080)
    process.on('SIGTERM', () => process.exit())`
  expectVerdict(await deployChart(place, running(shopProgram)), { outcome: 'verified' })
  const what = expect.stringMatching(/on the new replica api-.*notify did not run/)
  expectVerdict(await deployChart(place, running(dropping)), { left: 'rolled-back', cause: { what } })
})

test('a new pod may fail until a post-upgrade hook has migrated, and the old one does not return after that', async () => {
  await using place = await checkedChart()
  const program = `let status = process.env.STATUS
    http.createServer(({ url }, response) => {
      if (url === '/schema') status = 200
      response.writeHead(url === '/items' ? status : 200).end()
    }).listen(8080)
    process.on('SIGTERM', () => process.exit())`
  const startingWith = (status: string) => [
    ...objectsOf('api', { env: { STATUS: status }, program }),
    hookOf('db-init', 'post-upgrade', ['node', '--eval', `fetch('http://api/schema')`]),
  ]
  expectVerdict(await deployChart(place, startingWith('200')), { outcome: 'verified' })
  expectVerdict(await deployChart(place, startingWith('500')), { outcome: 'verified' })

  const rollback = await place.run('rollback', '--dry-run')
  expect(rollback.stdout + rollback.stderr).toContain('was never tested on that data')

  const notify = hookOf('notify', 'post-upgrade', ['false'])
  const failing = [...startingWith('502'), { ...notify, spec: { ...notify.spec, backoffLimit: 0 } }]
  writeChart(place, failing)
  const { stdout, stderr } = await place.run('plan')
  expect(stdout + stderr).toContain('db-init migrates after the update')
  expectVerdict(await deployChart(place, failing), { outcome: 'failed', left: 'partial', mustStay: true })
  expect(
    await kubectl(place.namespace, 'get', 'deployment', 'api', '--output=jsonpath={.metadata.labels.version}'),
  ).toBe('502')
})

test('a policy that cuts off a load balancer is rolled back, unless it names the ranges of its clients', async () => {
  await using place = await checkedChart()
  const api = objectsOf('api', {
    env: { STATUS: '200' },
    service: { type: 'LoadBalancer', externalTrafficPolicy: 'Local' },
  })
  const admitting = (peer: object) => {
    const spec = { podSelector: {}, ingress: [{ from: [peer] }] }
    return [...api, { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'api' }, spec }]
  }
  expectVerdict(await deployChart(place, api), { outcome: 'verified' })
  const cause = { what: expect.stringContaining('the load balancer of Service api no longer responds') }
  expectVerdict(await deployChart(place, admitting({ podSelector: {} })), { left: 'rolled-back', cause })

  const open = { outcome: 'not-verified', unverified: [{ kind: 'load-balancer' }] }
  expectVerdict(await deployChart(place, admitting({ ipBlock: { cidr: '192.0.2.0/24' } })), open)
  expectVerdict(JSON.parse((await place.run('verify', '--json')).stdout).verdict, open)
  expectVerdict(await deployChart(place, admitting({ ipBlock: { cidr: '0.0.0.0/0' } })), { outcome: 'verified' })
})

test('behind a load balancer, temporary errors are reported, and lasting ones are rolled back despite a late migration', async () => {
  await using place = await checkedChart()
  const program = `let requests = 0
    http.createServer(({ url }, response) => {
      const fails = url === '/items' && ++requests <= Number(process.env.FAILURES)
      response.writeHead(fails ? 500 : 200).end()
    }).listen(8080)
    process.on('SIGTERM', () => process.exit())`
  const failing = (requests: number) => [
    ...objectsOf('api', { env: { FAILURES: String(requests) }, program, service: { type: 'LoadBalancer' } }),
    hookOf('migrate', 'post-upgrade', ['true']),
  ]
  expectVerdict(await deployChart(place, failing(0)), { outcome: 'verified' })
  expectVerdict(await deployChart(place, failing(1_000_000)), { left: 'rolled-back', stays: [{ kind: 'migration' }] })
  writeChart(place, failing(12))
  const { verdict } = JSON.parse((await place.run('deploy', '--json', '--observe', '20')).stdout)
  expectVerdict(verdict, { outcome: 'not-verified', testRequests: { notes: [] } })
})
