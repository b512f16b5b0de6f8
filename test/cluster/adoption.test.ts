import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'

/** A StatefulSet as teams write it: with a volume, and without anything that the level `restricted` asks for. */
function statefulSet(name: string, container: object, { replicas = 1, annotations = {} } = {}) {
  const main = { name: 'main', image: 'node:24-bookworm-slim', command: ['sleep', 'infinity'], ...container }
  const storage = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Mi' } } }
  const spec = {
    replicas,
    serviceName: name,
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name }, annotations },
      spec: { terminationGracePeriodSeconds: 1, containers: [main] },
    },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: storage }],
  }
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec }
}

const secret = (password: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'login' },
  stringData: { password },
})
const variables = (values: object) => Object.entries(values).map(([name, value]) => ({ name, value: String(value) }))

async function teamWith(component: (folder: string) => Record<string, unknown>, settings = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'windlass-adoption-'))
  const place = await CommandPlace.make({ stack: { components: { files: component(folder) } }, settings })
  onTestFinished(async () => {
    await place[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true })
  })
  const run = (...words: readonly string[]) => kubectl(place.namespace, ...words)
  await run('create', 'namespace', place.namespace)
  return {
    folder,
    place,
    kubectl: run,
    // Older versions of kubectl read a file that begins with a brace as JSON, which has no separators.
    write: (...objects: readonly object[]) =>
      writeFileSync(join(folder, 'all.yaml'), objects.map((object) => `---\n${JSON.stringify(object)}\n`).join('')),
    ready: (name: string) => run('rollout', 'status', `statefulset/${name}`),
    uids: async () => (await place.objects('/api/v1', 'pods')).map(({ metadata }) => metadata.uid),
    password: async () => atob(await run('get', 'secret', 'login', '--output', 'jsonpath={.data.password}')),
  }
}

test('what kubectl made is adopted, changed, rolled back without its files and left, with the same pods', async () => {
  const team = await teamWith((path) => ({ kind: 'manifests', path }))
  const { place } = team
  const settings = (data: object) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data })
  const node = statefulSet('node', {})
  team.write(node, secret('first-password'), settings({ kept: '1', dropped: '1' }))
  await team.kubectl('apply', '--filename', team.folder)
  await team.ready('node')
  const uids = await team.uids()
  const adoption = await place.start(['deploy'], { environment: { WINDLASS_OBSERVE_SECONDS: '1' } }).ended
  expect(adoption).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('adopts 3 objects, restarts 0 pods') })
  await place.ends(0, 'deploy', '--strict')

  team.write(node, secret('second-password'), settings({ kept: '1' }))
  const deployed = await place.ends(0, 'deploy', '--json')
  expect(await team.kubectl('get', 'configmap', 'settings', '--output', 'jsonpath={.data}')).toBe('{"kept":"1"}')
  expect(await team.password()).toBe('second-password')
  const shown = JSON.stringify([deployed, await place.json('history', '2')])
  for (const value of ['first-password', 'second-password'].flatMap((text) => [text, btoa(text)]))
    expect(shown).not.toContain(value)

  team.write()
  await place.ends(0, 'rollback')
  expect(await team.password()).toBe('first-password')
  await place.ends(0, 'down', '--leave', '--yes')
  expect(await team.uids()).toEqual(uids)
  expect(await team.kubectl('get', 'statefulsets,secrets,configmaps,pvc', '--output', 'yaml')).not.toContain(
    'windlass.dev',
  )
})

test('an adoption is refused if it would restart pods, fight a controller or impose rules', {
  tags: 'rare',
}, async () => {
  const team = await teamWith((path) => ({ kind: 'manifests', path }))
  const { place } = team
  const node = statefulSet('node', {})
  team.write(node, secret('real'))
  await team.kubectl('apply', '--filename', team.folder)
  await team.kubectl('set', 'env', 'statefulset/node', 'BY_HAND=1')
  await team.ready('node')
  const uids = await team.uids()
  const refusal = async () => (await place.run('deploy')).stderr

  team.write(statefulSet('node', { args: ['1'] }), secret('placeholder'))
  const differing = await refusal()
  expect(differing).toContain(
    'StatefulSet node runs otherwise than its files say (spec.template.spec.containers[main].args)',
  )
  expect(differing).toContain('Secret login runs otherwise than its files say (data.password)')

  team.write(node, secret('real'))
  await team.kubectl('annotate', 'statefulset', 'node', 'argocd.argoproj.io/tracking-id=apps:apps/StatefulSet:eth/node')
  await team.kubectl('label', 'secret', 'login', 'argocd.argoproj.io/instance=apps')
  expect((await refusal()).match(/is reconciled by Argo CD/g)).toHaveLength(2)
  await team.kubectl('annotate', 'statefulset', 'node', 'windlass.dev/adopt=true')
  await team.kubectl(
    'label',
    'secret',
    'login',
    'argocd.argoproj.io/instance-',
    'kustomize.toolkit.fluxcd.io/name=apps',
  )
  expect(await refusal()).toContain('Secret login is reconciled by Flux')
  await team.kubectl('annotate', 'secret', 'login', 'windlass.dev/adopt=true')

  place.write({ files: { path: undefined, objects: [node] } })
  expect(await refusal()).toContain('WINDLASS_RULES_IMPOSED')

  place.write()
  await place.ends(0, 'deploy')
  expect((await place.ends(0, 'plan')).stdout).toContain('Nothing to do')
  expect(await team.uids()).toEqual(uids)
  await place.ends(0, 'down', '--yes')
  expect(await place.names('/api/v1', 'persistentvolumeclaims')).toEqual(['data-node-0'])
  await place.ends(0, 'down', '--yes', '--volumes')
  expect(await place.names('/api/v1', 'persistentvolumeclaims')).toEqual([])
})

test('a release of Helm keeps its name, its password and its pods, and no hook runs', { tags: 'rare' }, async () => {
  const team = await teamWith((folder) => ({ kind: 'chart', chart: join(folder, 'store'), chains: {} }))
  const { place, folder } = team
  const annotations = { 'checksum/secret': '{{ include (print $.Template.BasePath `/secret.yaml`) . | sha256sum }}' }
  const pod = { restartPolicy: 'Never', containers: [{ name: 'main', image: 'missing' }] }
  const hook = { name: 'migrate', annotations: { 'helm.sh/hook': 'pre-install,pre-upgrade' } }
  const files = {
    'Chart.yaml': { apiVersion: 'v2', name: 'store', version: '1.0.0' },
    'templates/secret.yaml': secret('{{ randAlphaNum 16 }}'),
    'templates/set.yaml': statefulSet('{{ .Release.Name }}', {}, { annotations }),
    'templates/hook.yaml': { apiVersion: 'v1', kind: 'Pod', metadata: hook, spec: pod },
  }
  mkdirSync(join(folder, 'store/templates'), { recursive: true })
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(folder, 'store', name), JSON.stringify(content))
  await promisify(execFile)('helm', ['install', 'old', join(folder, 'store'), '--no-hooks', '-n', place.namespace])
  await team.ready('old')
  const before = [await team.uids(), await team.password()]

  expect((await place.ends(0, 'plan')).stdout).toContain('delete secret -l owner=helm,name=old')
  await place.ends(0, 'deploy')
  await team.kubectl('delete', 'secret', '--selector', 'owner=helm')
  expect((await place.ends(0, 'deploy')).stdout).toContain('nothing to do')
  expect([await team.uids(), await team.password()]).toEqual(before)
})

test('a consensus client in its own StatefulSet is replaced with the gates of its nodes', {
  tags: 'rare',
}, async () => {
  const beacon = { statefulSet: 'beacon' }
  const chains = { geth: { facts: 'evm', quorum: 'none', blockSeconds: 1, beacon } }
  const team = await teamWith((path) => ({ kind: 'manifests', path, chains }), { timeouts: { readySeconds: 45 } })
  const program = readFileSync(join(import.meta.dirname, 'fixtures/clock-node.mjs'), 'utf8')
  const FIRST_SECOND = Math.floor(Date.now() / 1000)
  const client = (name: string, PORT: number, more: object = {}) => {
    const command = ['node', '--input-type=module', '--eval', program]
    const container = { command, env: variables({ PORT, FIRST_SECOND, ...more }), ports: [{ containerPort: PORT }] }
    const set = statefulSet(name, container, { replicas: 2 })
    return { ...set, spec: { ...set.spec, updateStrategy: { type: 'OnDelete' } } }
  }
  team.write(client('geth', 8545), client('beacon', 5052))
  await team.kubectl('apply', '--filename', team.folder)
  await team.kubectl('wait', '--for=jsonpath={.status.readyReplicas}=2', 'statefulsets', '--all', '--timeout=5m')
  await team.place.ends(0, 'deploy')
  const [, ...others] = await team.uids()

  team.write(client('geth', 8545, { NEXT: 1 }), client('beacon', 5052, { OFFLINE: 1 }))
  const { stdout } = await team.place.run('deploy')
  expect(stdout).toContain('release 2 failed and was rolled back')
  expect(stdout).toContain('beacon-0')
  expect((await team.uids()).slice(1)).toEqual(others)
  const strategies = await team.kubectl('get', 'statefulsets', '--output', 'jsonpath={..updateStrategy.type}')
  expect(strategies).toBe('OnDelete OnDelete')

  await team.place.ends(1, 'deploy', '--no-rollback', '--timeout', '10')
  expect((await team.place.ends(1, 'down', '--leave', '--yes')).stderr).toContain('Release 3 is not finished')
})

test('a change that reaches no pod is refused or named, and a finished Job does not expire', {
  tags: 'rare',
}, async () => {
  const team = await teamWith((path) => ({ kind: 'manifests', path }))
  const { place } = team
  const objects = (image: string) => {
    const [db, web] = [
      statefulSet('db', { image }),
      statefulSet('web', { image, command: ['sh', '-c', 'echo serving; sleep infinity'] }),
    ]
    const { selector, template } = web.spec
    const pod = {
      restartPolicy: 'Never',
      containers: [{ name: 'main', image: 'node:24-bookworm-slim', command: ['true'] }],
    }
    return [
      { ...db, spec: { ...db.spec, updateStrategy: { type: 'OnDelete' } } },
      { ...web, kind: 'Deployment', spec: { selector, template, paused: image === 'missing' } },
      {
        apiVersion: 'batch/v1',
        kind: 'Job',
        metadata: { name: 'migrate' },
        spec: { ttlSecondsAfterFinished: 0, template: { spec: pod } },
      },
    ]
  }
  team.write(...objects('node:24-bookworm-slim'))
  expect((await place.ends(0, 'deploy')).stdout).toContain('all gates passed')
  expect((await place.ends(0, 'deploy')).stdout).toMatch(/nothing to do\n$/)

  expect((await place.ends(0, 'logs', 'web')).stdout).toMatch(/^web-\S+ \| \S+ serving\n$/)
  expect((await place.ends(0, 'logs', 'db')).stdout).toBe('')

  team.write(...objects('missing'))
  expect((await place.run('deploy')).stderr).toMatch(/db has the update strategy OnDelete.*web is paused.*PODS_HELD/s)
  await place.ends(0, 'deploy', '--wait=false')
  const { stdout } = await place.ends(0, 'verify')
  expect(stdout).toMatch(/but only in part: .*db-0/)
  expect(stdout).toMatch(/but only in part: .*web-/)
})

test('Secrets that were generated or filled by hand outlive changes of their chart, and down', {
  tags: 'rare',
}, async () => {
  const team = await teamWith((folder) => ({ kind: 'chart', chart: join(folder, 'store') }))
  const { place, folder } = team
  mkdirSync(join(folder, 'store/templates'), { recursive: true })
  writeFileSync(join(folder, 'store/Chart.yaml'), JSON.stringify({ apiVersion: 'v2', name: 'store', version: '1.0.0' }))
  const named = (name: string) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, data: { password: 'YQ==' } })
  const deploy = (...more: readonly object[]) => {
    const items = [named('plain'), named('filled'), ...more]
    writeFileSync(join(folder, 'store/templates/all.yaml'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
    return place.ends(0, 'deploy')
  }
  const login = (database: string) => secret(`postgres://u:{{ randAlphaNum 16 }}@db/${database}`)
  await deploy(login('first'))
  const first = await team.password()
  await team.kubectl('patch', 'secret', 'filled', '--patch', '{"stringData":{"key":"by-hand"}}')
  expect((await deploy(login('first'))).stdout).toContain('nothing to do')
  await deploy(login('second'))
  expect(await team.password()).toBe(first.replace('first', 'second'))
  await deploy()
  await deploy(login('first'))
  expect(await team.password()).toBe(first)

  await team.kubectl('patch', 'secret', 'filled', '--patch', '{"stringData":{"password":"by-hand"}}')
  expect((await place.run('deploy')).stderr).toContain('kubectl-patch manages .data.password')
  const left = () =>
    team.kubectl('get', 'secrets', '--field-selector=type=Opaque', '--output', 'jsonpath={..metadata.name}')
  expect((await place.ends(0, 'down', '--yes')).stdout).toContain('Secret filled is kept with the data')
  expect(await left()).toBe('filled login')
  await place.ends(0, 'down', '--yes', '--volumes')
  expect(await left()).toBe('')
})

test('settings and objects from before an adoption outlive later changes and rollbacks', { tags: 'rare' }, async () => {
  const team = await teamWith((path) => ({ kind: 'manifests', path }))
  const { place } = team
  const web = (container: object) => {
    const set = statefulSet('web', container)
    return { ...set, kind: 'Deployment', spec: { selector: set.spec.selector, template: set.spec.template } }
  }
  const applied = web({ env: variables({ LEVEL: 1, DATABASE: 'production' }) })
  team.write(applied, secret('precious'))
  await team.kubectl('apply', '--filename', team.folder)
  await team.kubectl('set', 'env', 'deployment/web', 'BY_HAND=1')
  team.write(web({ env: variables({ LEVEL: 1 }) }))
  expect((await place.ends(1, 'deploy')).stderr).toMatch(/settings that its files lack \(\S+env\[name="DATABASE"\]\)/)
  team.write(applied)
  await place.ends(0, 'deploy')

  team.write(applied, secret('precious'))
  await place.ends(0, 'deploy')
  team.write(web({}), secret('precious'))
  await place.ends(0, 'deploy')
  expect(await team.kubectl('get', 'deployment', 'web', '--output', 'jsonpath={..env[*].name}')).toBe('BY_HAND')

  team.write(web({ command: ['false'] }), secret('precious'))
  await place.ends(1, 'deploy', '--no-rollback')
  await place.ends(0, 'rollback', '1')
  expect(await team.password()).toBe('precious')
})

test('a renamed Deployment starts after the former one with its claim has ended', { tags: 'rare' }, async () => {
  const team = await teamWith((path) => ({ kind: 'manifests', path }))
  const writer = (name: string) => {
    const set = statefulSet(name, {})
    const { selector, template } = set.spec
    const containers = template.spec.containers.map((one) => ({
      ...one,
      volumeMounts: [{ name: 'keys', mountPath: '/keys' }],
    }))
    const pod = {
      ...template.spec,
      containers,
      volumes: [{ name: 'keys', persistentVolumeClaim: { claimName: 'keys' } }],
    }
    return { ...set, kind: 'Deployment', spec: { replicas: 0, selector, template: { ...template, spec: pod } } }
  }
  team.write(writer('app'), writer('other'))
  await team.place.ends(0, 'deploy')
  team.write(writer('signer'), writer('other'))
  const { stderr } = await team.place.ends(0, 'deploy')
  expect(stderr).toContain('Deployment app is stopped first, because Deployment signer gets the volume claim keys')
})
