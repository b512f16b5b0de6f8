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
function objectsOf(name: string, { env, program = shopProgram, replicas = 1, readyAfterSeconds = 1 }: Version) {
  const labels = { app: name }
  const metadata = { name, labels: { version: Object.values(env).join('-') } }
  const container = {
    name,
    image: 'node:24-bookworm-slim',
    securityContext,
    command: ['node', '--eval', `${program} // ${metadata.labels.version}`],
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
      spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }] },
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
  expect(await read('deployment', 'api', '--output=jsonpath={.spec.paused}')).toBe('')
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

test('a wrong targetPort is rolled back, although it kept the old version from being tested after a migration hook', async () => {
  const shop = {
    kind: 'chart',
    chart: './chart',
    releaseName: 'shop',
    checks: { api: [{ get: '/items' }] },
    migrates: { migrate: true },
  }
  const rules = { podSecurity: 'unchanged', defaultDeny: false, quota: false, limits: false }
  await using place = await CommandPlace.make({ stack: { components: { shop } }, settings: { rules } })
  const write = (name: string, text: string) => writeFileSync(join(place.directory, 'chart', name), text)
  mkdirSync(join(place.directory, 'chart/templates'), { recursive: true })
  write('Chart.yaml', 'apiVersion: v2\nname: shop\nversion: 1.0.0\n')
  const release = async (port: number) => {
    const containers = [
      { name: 'migrate', image: 'node:24-bookworm-slim', securityContext, command: ['echo', String(port)] },
    ]
    const metadata = { name: 'migrate', annotations: { 'helm.sh/hook': 'pre-upgrade' } }
    const hook = {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata,
      spec: { template: { spec: { restartPolicy: 'Never', containers } } },
    }
    const text = [...objectsOf('api', { env: { STATUS: '200' } }), hook]
      .map((one) => JSON.stringify(one))
      .join('\n---\n')
    write('templates/all.yaml', text.replace('"targetPort":8080', `"targetPort":${port}`))
    // Windlass adopts the first release from Helm.
    const install = ['install', 'shop', './chart', '--namespace', place.namespace, '--create-namespace', '--wait']
    if (port === 8080) execFileSync('helm', install, { cwd: place.directory })
    const result = JSON.parse((await place.run('deploy', '--json', '--observe', '2')).stdout)
    return result.verdict ?? result
  }
  const good = await release(8080)
  expect(good.outcome, JSON.stringify(good)).toBe('verified')
  const bad = await release(8081)
  expect(bad, JSON.stringify(bad)).toMatchObject({ left: 'rolled-back', stays: [{ kind: 'migration' }] })
})
