import { spawnSync } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { RunningCommand } from '../support/harness/running-command.ts'

const lacks = (program: string) => spawnSync(program, ['version', '--client']).error !== undefined

const nodes = (name: string, image: string, port: object) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name, namespace: 'eth' },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { containers: [{ name, image, ports: [port] }] } },
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
  },
})
const geth = nodes('geth', 'ethereum/client-go:v1.17.10', { name: 'http-rpc', containerPort: 8545 })
const lighthouse = nodes('lighthouse', 'sigp/lighthouse:v8.0.0', { name: 'http-api', containerPort: 5052 })
const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'jwt' }, stringData: { jwt: 'never-shown' } }

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'windlass-adopt-'))
})
afterEach(() => rm(directory, { recursive: true }))

async function write(files: Readonly<Record<string, string | object>>): Promise<void> {
  for (const [name, content] of Object.entries(files)) {
    await mkdir(dirname(join(directory, name)), { recursive: true })
    await writeFile(join(directory, name), typeof content === 'string' ? content : stringify(content))
  }
}

const stackOf = (files: object, rules?: object) => ({
  name: 'eth',
  components: { files },
  environments: { production: { target: { kubernetes: { context: 'none', namespace: 'eth' } }, rules } },
})

function run(...args: readonly string[]) {
  return new RunningCommand({ arguments: args, directory, environment: { KUBECONFIG: join(directory, 'none') } }).ended
}

test('init describes a folder of manifests, whose objects arrive unchanged and without rules or secrets', async () => {
  await write({ 'k8s/geth.yaml': geth, 'k8s/beacon/all.yml': `${stringify(lighthouse)}---\n${stringify(secret)}` })
  expect(await run('init', '--from', 'k8s')).toMatchObject({ exitCode: 0 })
  const written = parse(await readFile(join(directory, 'windlass.yaml'), 'utf8'))
  const beacon = { statefulSet: 'lighthouse', port: 'http-api' }
  expect(written.components.manifests).toEqual({
    kind: 'manifests',
    path: 'k8s',
    chains: { geth: { facts: 'evm', port: 'http-rpc', quorum: 'none', beacon } },
  })
  await write({ 'windlass.yaml': stackOf(written.components.manifests) })
  const { stdout, stderr } = await run('render', '--json')
  expect(JSON.parse(stdout)).toEqual([
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'eth' } },
    lighthouse,
    geth,
  ])
  expect(stderr).toContain('Secrets with values are left out: jwt')
})

test('init writes a commented check for each routed Service, which is valid without its comment marks', async () => {
  const service = (name: string) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name },
    spec: { ports: [{ port: 80 }] },
  })
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'api', port: { number: 80 } } } }]
  const spec = { rules: [{ http: { paths } }] }
  const ingress = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'shop' }, spec }
  await write({ 'k8s/api.yaml': service('api'), 'k8s/inner.yaml': service('inner'), 'k8s/ingress.yaml': ingress })
  await run('init', '--from', 'k8s')
  const written = await readFile(join(directory, 'windlass.yaml'), 'utf8')
  expect(parse(written).components.manifests.checks).toBeUndefined()
  const edited = written.replaceAll(/^( +)# /gm, '$1')
  expect(parse(edited).components.manifests.checks).toEqual({ api: [{ get: '/PATH' }] })
  await write({ 'windlass.yaml': edited })
  expect(await run('check')).toMatchObject({ exitCode: 0 })
})

test('check names the file and the object of every problem, and quotes no secret', async () => {
  await write({
    'windlass.yaml': stackOf({ kind: 'manifests', path: 'k8s' }),
    'k8s/a.yaml': `${stringify(secret)}---\n${stringify({ ...geth, metadata: { name: 'geth', namespace: 'other' } })}`,
    'k8s/b.yaml': { ...secret, stringData: { jwt: 'another' } },
    'k8s/broken.yaml': 'kind: Secret\nstringData:\n  jwt: "never-shown\n',
    'k8s/values.yaml': { replicas: 2 },
  })
  const { stdout, exitCode } = await run('check')
  expect(exitCode).toBe(64)
  expect(stdout).toContain('k8s/a.yaml:8: StatefulSet geth: is in namespace `other`')
  expect(stdout).toContain('k8s/b.yaml:1: Secret jwt: is also defined in k8s/a.yaml:1, differently')
  expect(stdout).toMatch(/k8s\/broken.yaml:\d: invalid YAML/)
  expect(stdout).toContain('k8s/values.yaml:1: is not a Kubernetes object')
  expect(stdout).not.toContain('never-shown')
})

test.each(['package.json', 'foundry.toml'])(
  'init points a project with %s to the template for programs',
  async (name) => {
    await write({ [name]: '{ "name": "dapp" }' })
    const { stderr, exitCode } = await run('init', '--from', '.')
    expect(exitCode).toBe(64)
    expect(stderr).toMatch(/--from programs.*contracts\.md/s)
  },
)

test('check warns of the pods that a rule would hit, and refuses a port that the nodes lack', async () => {
  const files = { kind: 'manifests', path: 'geth.yaml' }
  await write({ 'geth.yaml': geth, 'windlass.yaml': stackOf(files, { podSecurity: 'restricted', limits: true }) })
  const { stdout } = await run('check', '--verbose')
  expect(stdout).toMatch(/warning: StatefulSet geth: is refused by the level restricted: .*may run as root/)
  expect(stdout).toContain('warning: StatefulSet geth: gets 256Mi')
  expect(stdout).toMatch(/note: StatefulSet geth .* with defaultDeny it is cut off/)
  await write({ 'windlass.yaml': stackOf({ ...files, chains: { geth: { facts: 'evm', port: 'rpc' } } }) })
  expect((await run('check')).stdout).toContain('have no port named rpc. Set a number, or one of: http-rpc.')
})

test.skipIf(lacks('kubectl'))(
  'a kustomize tree is built, unless a remote base may change (needs kubectl)',
  async () => {
    await write({
      'windlass.yaml': stackOf({ kind: 'manifests', path: 'overlay' }),
      'base/geth.yaml': geth,
      'base/kustomization.yaml': { resources: ['geth.yaml'] },
      'overlay/kustomization.yaml': {
        resources: ['../base'],
        images: [{ name: 'ethereum/client-go', newTag: 'next' }],
      },
    })
    expect((await run('render')).stdout).toContain('image: ethereum/client-go:next')
    await write({ 'base/kustomization.yaml': { resources: ['https://git.invalid/team/base?ref=main'] } })
    expect((await run('check')).stdout).toMatch(/base\/kustomization.yaml: the remote base .* has no pinned version/)
  },
)

test.skipIf(lacks('helm'))(
  'the values of a chart come from its files in order, then from `values` (needs helm)',
  async () => {
    await write({
      'windlass.yaml': stackOf({
        kind: 'chart',
        chart: './c',
        valuesFiles: ['one.yaml', 'a,b.yaml'],
        values: { c: 'own' },
      }),
      'c/Chart.yaml': { apiVersion: 'v2', name: 'c', version: '1.0.0' },
      'c/templates/all.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: c }\ndata: {{ toJson .Values }}\n',
      'one.yaml': { a: 'one', b: 'one', c: 'one' },
      'a,b.yaml': { b: 'two', c: 'two' },
    })
    const objects: readonly { kind: string; data: object }[] = JSON.parse((await run('render', '--json')).stdout)
    expect(objects.find(({ kind }) => kind === 'ConfigMap')?.data).toEqual({ a: 'one', b: 'two', c: 'own' })
  },
)

test('check warns of objects that the gates cannot judge', async () => {
  const onDelete = (set: typeof geth) => ({ ...set, spec: { ...set.spec, updateStrategy: { type: 'OnDelete' } } })
  const spec = { ttlSecondsAfterFinished: 0, template: geth.spec.template }
  await write({
    'windlass.yaml': stackOf({ kind: 'manifests', path: 'k8s', chains: { geth: { facts: 'evm', port: 'http-rpc' } } }),
    'k8s/geth.yaml': onDelete(geth),
    'k8s/other.yaml': onDelete(lighthouse),
    'k8s/job.yaml': { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'migrate' }, spec },
  })
  const { stdout } = await run('check')
  expect(stdout).toContain('warning: StatefulSet lighthouse: has the update strategy OnDelete')
  expect(stdout).toContain('note: Job migrate outlives its `ttlSecondsAfterFinished`')
  expect(stdout).not.toContain('geth: has the update strategy')
})

test.skipIf(lacks('kubectl'))('the errors of files that cannot be read show no secret (needs kubectl)', async () => {
  await write({
    'windlass.yaml': stackOf({ kind: 'manifests', path: ['tree', 'secret.yaml'] }),
    'tree/kustomization.yaml': { secretGenerator: [{ name: 'login', literals: ['KEY=hunter2', 'typo'] }] },
    'secret.yaml': 'kind: Secret\nstringData: { key: *hunter2 }',
  })
  const { stdout } = await run('check')
  expect(stdout).toContain('an entry of `literals` is not KEY=VALUE')
  expect(stdout).toContain('secret.yaml:2: invalid YAML: a value begins with *')
  expect(stdout).not.toContain('hunter2')
})
