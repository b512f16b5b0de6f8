import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CheckResult } from '@windlass/cluster/check-result'
import { type Connection, openConnection } from '@windlass/cluster/connection'
import { type PreflightOptions, runPreflight } from '@windlass/cluster/preflight'
import type { PreflightId } from '@windlass/cluster/preflight-check'
import type { Resource } from '@windlass/target/resource'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { CommandPlace } from './harness/command-place.ts'
import { makeReleasePlace, type ReleasePlace, testedStack } from './harness/release-place.ts'
import { asResource, standIn } from './harness/stacks/stand-in.ts'

const soon = () => AbortSignal.timeout(120_000)
const registry = process.env['REGISTRY']

describe.runIf(process.env['KUBECONFIG'])('with KUBECONFIG, preflight', () => {
  let place: ReleasePlace
  beforeAll(async () => {
    place = await makeReleasePlace({ 'pod-security.kubernetes.io/enforce': 'restricted' })
  })
  afterAll(() => place[Symbol.asyncDispose]())

  const look = (resources: readonly Resource[], rest: Partial<PreflightOptions> = {}) =>
    runPreflight({
      scope: { connection: place.connection, namespace: place.namespace, stack: testedStack },
      rendered: { resources, workloads: [] },
      thresholds: { minNodes: 1, minNodeCpus: 1, minNodeMemoryGi: 1, minFreeStorageGi: 1 },
      tier: 'test',
      keptData: [],
      secrets: {
        environment: {},
        readFile: () => Promise.reject(new Error('there is no such file')),
      },
      mirrors: [{ host: '*', url: `http://${registry}` }],
      signal: soon(),
      ...rest,
    })
  const found = (checks: readonly CheckResult[], id: PreflightId) => checks.find((check) => check.id === id)
  const everything = async () => {
    const paths = ['secrets', 'configmaps', 'pods', 'serviceaccounts', 'events', 'resourcequotas']
    const bodies = await Promise.all(
      paths.map((path) =>
        place.connection.request({
          method: 'GET',
          path: `/api/v1/namespaces/${place.namespace}/${path}`,
          signal: soon(),
        }),
      ),
    )
    const items = bodies.flatMap(({ body }) => (body as { items: readonly { metadata: { name: string } }[] }).items)
    return items.map(({ metadata }) => metadata)
  }

  test('passes for a release that can run, and changes nothing', async () => {
    // The cluster adds these objects to every namespace, shortly after its creation.
    const own = ['kube-root-ca.crt', 'default'].map((name) => expect.objectContaining({ name }))
    await expect.poll(everything).toEqual(expect.arrayContaining(own))
    const before = await everything()
    const checks = await look([await standIn({ name: 'fits', replicas: 2 })])
    expect(checks.filter(({ state }) => state !== 'pass')).toEqual([])
    expect(checks.map(({ id }) => id)).toEqual([
      ...[
        'api',
        'namespace',
        'rights',
        'kinds',
        'controllers',
        'nodes',
        'room',
        'quota',
        'storage',
        'pod-security',
        'images',
        'secrets',
      ],
      ...['domains', 'backups', 'monitoring'],
    ])
    expect(await everything()).toEqual(before)
  })

  test('reports missing kinds, classes, images, secrets and room, each with a remedy', async () => {
    const wish = asResource({ apiVersion: 'example.com/v1', kind: 'Wish', metadata: { name: 'wish' } })
    const spec = { ingressClassName: 'nobody', rules: [] }
    const ingress = asResource({ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'in' }, spec })
    const claim = {
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'gold',
      resources: { requests: { storage: '1Gi' } },
    }
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claim }]
    const resources = { requests: { cpu: '400', memory: '1Gi' } }
    const env = [{ name: 'KEY', valueFrom: { secretKeyRef: { name: 'absent', key: 'key' } } }]
    const image = 'registry.example.com/no-such/image:1'
    const annotations = { 'windlass.dev/secret-sources': '{"token":"env API_TOKEN"}' }
    const stringData = { token: 'REPLACE_ME from env API_TOKEN' }
    const secret = asResource({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'own', annotations }, stringData })
    const checks = await look([
      ...[wish, ingress, secret],
      await standIn({
        name: 'asks',
        kind: 'StatefulSet',
        container: { resources, env, image },
        spec: { volumeClaimTemplates },
      }),
    ])
    const says: Partial<Record<PreflightId, RegExp>> = {
      kinds: /example\.com\/v1 Wish/,
      controllers: /ingress class nobody/,
      storage: /no storage class gold/,
      room: /1 pods do not fit on any machine: asks/,
      images: /no-such\/image:1 \(asks\) is not in its registry/,
      secrets: /API_TOKEN is not set(.|\n)*Secret absent is not in the namespace/,
    }
    for (const [id, detail] of Object.entries(says))
      expect(found(checks, id as PreflightId)).toMatchObject({
        state: 'fail',
        detail: expect.stringMatching(detail),
        remedy: expect.any(String),
      })
  })

  test('finds pods that the namespace would reject, even before their other objects exist', async () => {
    const volumeMounts = [{ name: 'data', mountPath: '/data' }]
    const container = { securityContext: { privileged: true }, volumeMounts }
    const requests = { storage: '1Mi' }
    const claim = { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources: { requests } } }
    const pod = { serviceAccountName: 'to-come', priorityClassName: 'to-come' }
    const spec = { volumeClaimTemplates: [claim] }
    const checks = await look([await standIn({ name: 'privileged', kind: 'StatefulSet', container, pod, spec })])
    expect(found(checks, 'pod-security')).toMatchObject({
      state: 'fail',
      detail: expect.stringMatching(/^privileged: .*violates PodSecurity.*privileged/),
    })
  })

  test('reports pods whose admission could not be tested', async () => {
    const volumeMounts = [{ name: 'nowhere', mountPath: '/data' }]
    const checks = await look([await standIn({ name: 'mounts', container: { volumeMounts } })])
    expect(found(checks, 'pod-security')).toMatchObject({
      state: 'warn',
      detail: expect.stringMatching(/accepts mounts: .*nowhere/),
    })
  })

  test('finds missing certificates of an ingress', async () => {
    const spec = { ingressClassName: 'traefik', tls: [{ hosts: ['a.org'], secretName: 'bought' }], rules: [] }
    const entry = (annotations: Record<string, string>) =>
      asResource({ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'in', annotations }, spec })
    expect(found(await look([entry({})]), 'secrets')).toMatchObject({
      state: 'fail',
      detail: expect.stringContaining('The Secret bought is not in the namespace'),
    })
    const issued = entry({ 'cert-manager.io/cluster-issuer': 'letsencrypt' })
    expect(found(await look([issued]), 'secrets')).toMatchObject({ state: 'pass' })
  })

  test('warns of missing backups, monitoring and DNS records, except in tests', async () => {
    const rules = [{ host: 'rpc.example.com' }]
    const ingress = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'in' }, spec: { rules } }
    const serving = { tier: 'production', keptData: [{ component: 'node' }] } as const
    const ids = ['domains', 'backups', 'monitoring'] as const
    const checks = await look([asResource(ingress)], serving)
    expect(ids.map((id) => found(checks, id)?.state)).toEqual(['warn', 'warn', 'warn'])
    const tested = await look([asResource(ingress)], { ...serving, tier: 'test' })
    expect(ids.map((id) => found(tested, id)?.state)).toEqual(['pass', 'pass', 'pass'])
  })

  test('finds an insufficient quota, an empty value in an existing Secret, and too few machines', async () => {
    await using strict = await makeReleasePlace()
    const apply = (resource: Resource) => strict.target.apply({ resource, replicas: 'all', signal: soon() })
    const spec = { hard: { 'requests.memory': '64Mi' } }
    await apply(asResource({ apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'small' }, spec }))
    await apply(asResource({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'given' }, stringData: { key: ' ' } }))
    const env = [{ name: 'KEY', valueFrom: { secretKeyRef: { name: 'given', key: 'key' } } }]
    const checks = await look([await standIn({ name: 'bounded', replicas: 2, container: { env } })], {
      scope: { connection: strict.connection, namespace: strict.namespace, stack: testedStack },
      thresholds: { minNodes: 99, minNodeCpus: 1, minNodeMemoryGi: 1, minFreeStorageGi: 1 },
    })
    expect(found(checks, 'quota')).toMatchObject({
      state: 'fail',
      detail: expect.stringMatching(/small allows 64Mi of requests\.memory.* 96Mi more/),
    })
    expect(found(checks, 'secrets')).toMatchObject({
      state: 'fail',
      detail: 'The Secret given has an empty value under key.',
    })
    expect(found(checks, 'nodes')).toMatchObject({ state: 'fail', detail: expect.stringContaining('needs 99') })
    expect(found(checks, 'pod-security')).toMatchObject({ state: 'warn' })
  })

  test('reports missing permissions, and which checks they prevented', async () => {
    await using user = await limitedUser(place)
    const checks = await look([await standIn({ name: 'fits' })], {
      scope: { connection: user.connection, namespace: place.namespace, stack: testedStack },
    })
    const rights = found(checks, 'rights')
    expect(rights).toMatchObject({ state: 'fail', remedy: expect.any(String) })
    expect(rights?.detail).toContain(
      `Missing permissions: watch, create, patch, delete deployments.apps in ${place.namespace}.`,
    )
    expect(rights?.detail).toContain(`Missing permissions: get, create pods/portforward in ${place.namespace}.`)
    expect(found(checks, 'nodes')).toMatchObject({
      state: 'warn',
      detail: expect.stringContaining('Cannot list the machines'),
    })
  })

  test('accepts permissions for the named cluster-wide objects of the release only', async () => {
    const name = `${place.namespace}-high`
    const object = { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name }, value: 1000 }
    await using user = await limitedUser(place)
    const missing = async () => {
      const at = { connection: user.connection, namespace: place.namespace, stack: testedStack }
      const { detail = '' } = found(await look([asResource(object)], { scope: at }), 'rights') ?? {}
      return detail.split('\n').filter((line) => line.includes('priorityclasses'))
    }
    expect(await missing()).toEqual([
      'Missing permissions: list, watch, get, create, patch, delete priorityclasses.scheduling.k8s.io in the cluster.',
    ])
    const of = { apiGroups: ['scheduling.k8s.io'], resources: ['priorityclasses'] }
    await using _granted = await grantInCluster(place, [
      { ...of, verbs: ['list', 'watch'] },
      { ...of, verbs: ['get', 'create', 'patch', 'delete'], resourceNames: [name] },
    ])
    await expect.poll(missing, { timeout: 30_000 }).toEqual([])
    // The API server, which enforces these rights, accepts the object.
    const { status } = await user.connection.request({
      method: 'PATCH',
      path: `/apis/scheduling.k8s.io/v1/priorityclasses/${name}`,
      query: { fieldManager: 'test', dryRun: 'All' },
      body: { type: 'application/apply-patch+yaml', content: object },
      signal: soon(),
    })
    expect(status).toBe(201)
  })

  test('an unreachable registry is a warning, because the machines may be able to reach it', async () => {
    const checks = await look([await standIn({ name: 'fits' })], {
      mirrors: [{ host: '*', url: 'http://127.0.0.1:9' }],
    })
    expect(found(checks, 'images')).toMatchObject({
      state: 'warn',
      detail: expect.stringContaining('Cannot reach the registry'),
    })
  })

  test('also prints the warnings of the stack file, as a deploy does', async () => {
    const api = { kind: 'service', image: 'stand-in:latest', ports: { http: 8080 } }
    await using commands = await CommandPlace.make({ stack: { components: { api } } })
    expect((await commands.run('preflight')).stderr).toMatch(/warning: components\.api\.image: /)
  })

  test('only reports the API server if it does not answer', async () => {
    const kubeconfig = parse(await readFile(process.env['KUBECONFIG'] ?? '', 'utf8'))
    for (const { cluster } of kubeconfig.clusters) cluster.server = 'https://127.0.0.1:9'
    await using away = await connectionOf(kubeconfig)
    const checks = await look([], {
      scope: { connection: away.connection, namespace: place.namespace, stack: testedStack },
    })
    expect(checks).toMatchObject([{ id: 'api', state: 'fail', detail: expect.stringContaining('127.0.0.1:9') }])
  })
})

/** A user who may only read the workloads of one namespace. */
async function limitedUser({ connection, namespace, target }: ReleasePlace) {
  const metadata = { name: 'limited' }
  const subjects = [{ kind: 'ServiceAccount', name: 'limited', namespace }]
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'limited' }
  const rules = [{ apiGroups: ['apps'], resources: ['deployments'], verbs: ['get', 'list'] }]
  const group = 'rbac.authorization.k8s.io/v1'
  for (const object of [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    { apiVersion: group, kind: 'Role', metadata, rules },
    { apiVersion: group, kind: 'RoleBinding', metadata, subjects, roleRef },
  ])
    await target.apply({ resource: asResource(object), replicas: 'all', signal: soon() })
  const { body } = await connection.request({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/serviceaccounts/limited/token`,
    body: {
      type: 'application/json',
      content: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} },
    },
    signal: soon(),
  })
  const { token } = (body as { status: { token: string } }).status
  const kubeconfig = parse(await readFile(process.env['KUBECONFIG'] ?? '', 'utf8'))
  for (const entry of kubeconfig.users) entry.user = { token }
  return connectionOf(kubeconfig)
}

/** Grants these cluster-wide rights to the limited user, until disposal. */
async function grantInCluster({ connection, namespace }: ReleasePlace, rules: readonly object[]) {
  const group = 'rbac.authorization.k8s.io'
  const metadata = { name: `${namespace}-limited` }
  const subjects = [{ kind: 'ServiceAccount', name: 'limited', namespace }]
  const roleRef = { apiGroup: group, kind: 'ClusterRole', name: metadata.name }
  const objects = {
    clusterroles: { apiVersion: `${group}/v1`, kind: 'ClusterRole', metadata, rules },
    clusterrolebindings: { apiVersion: `${group}/v1`, kind: 'ClusterRoleBinding', metadata, subjects, roleRef },
  }
  const request = (method: 'POST' | 'DELETE', path: string, content: object) =>
    connection.request({
      method,
      path: `/apis/${group}/v1/${path}`,
      body: { type: 'application/json', content },
      signal: soon(),
    })
  for (const [plural, object] of Object.entries(objects)) await request('POST', plural, object)
  return {
    async [Symbol.asyncDispose]() {
      for (const plural of Object.keys(objects)) await request('DELETE', `${plural}/${metadata.name}`, {})
    },
  }
}

async function connectionOf(kubeconfig: {
  'current-context': string
}): Promise<AsyncDisposable & { connection: Connection }> {
  const directory = await mkdtemp(join(tmpdir(), 'windlass-kubeconfig-'))
  const path = join(directory, 'config')
  await writeFile(path, stringify(kubeconfig))
  const connection = await openConnection({
    kubeconfigs: [path],
    context: kubeconfig['current-context'],
    environment: process.env,
  })
  return {
    connection,
    async [Symbol.asyncDispose]() {
      connection[Symbol.dispose]()
      await rm(directory, { recursive: true })
    },
  }
}
