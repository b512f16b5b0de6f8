import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { command, component, route, type Site, systemAt } from '../support/edits/system.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { podsOf } from './harness/pods.ts'

const site: Site = { target: 'cluster', host: 'renamed.example.test', firstPort: 8080 }
const api = component(site, 'api1', 0)
const entry = { ...systemAt(site)['entry'], routes: [route('/', 'api')] }

async function create({ directory, namespace }: CommandPlace, ...items: object[]): Promise<void> {
  const file = join(directory, 'objects.json')
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  await kubectl(namespace, 'create', '--filename', file)
}

/**
 * Refuses a second Ingress in the namespace, in the words of ingress-nginx. Restart the API server before a second run: it stops
 * watching the parameters of a deleted policy for good (kubernetes/kubernetes#130887), and then admits every Ingress.
 */
async function refuseDuplicates(place: CommandPlace): Promise<void> {
  const { namespace } = place
  const head = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: namespace } }
  const rule = {
    apiGroups: ['networking.k8s.io'],
    apiVersions: ['v1'],
    operations: ['CREATE'],
    resources: ['ingresses'],
  }
  const policy = {
    paramKind: { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress' },
    matchConstraints: {
      resourceRules: [rule],
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    },
    validations: [{ expression: 'false', message: 'host and path is already defined in ingress' }],
  }
  const paramRef = { selector: {}, parameterNotFoundAction: 'Allow' }
  await create(
    place,
    { ...head, kind: 'ValidatingAdmissionPolicy', spec: policy },
    {
      ...head,
      kind: 'ValidatingAdmissionPolicyBinding',
      spec: { policyName: namespace, paramRef, validationActions: ['Deny'] },
    },
  )
  onTestFinished(async () => {
    await kubectl(namespace, 'delete', 'validatingadmissionpolicy,validatingadmissionpolicybinding', namespace)
  })
}

test('an ingress is renamed and rolled back although duplicate paths are refused', async () => {
  await using place = await CommandPlace.make({ stack: { components: { api, entry } } })
  const ingresses = () => place.names('/apis/networking.k8s.io/v1', 'ingresses')
  await refuseDuplicates(place)
  await place.ends(0, 'deploy')
  place.write({ entry: { enabled: false }, door: entry })
  expect((await place.ends(0, 'plan')).stdout).toContain('accepts only one Ingress')
  await place.ends(0, 'deploy')
  expect(await ingresses()).toEqual(['tested-door'])
  await place.ends(0, 'rollback', '--yes')
  expect(await ingresses()).toEqual(['tested-entry'])
})

test('a restart keeps the old pod while an announced machine is on its way', async () => {
  await using place = await CommandPlace.make({ stack: { components: { api, entry } } })
  const { namespace } = place
  const labelNodes = (change: string) => kubectl(namespace, 'label', 'nodes', '--all', namespace + change)
  onTestFinished(async () => void (await labelNodes('-')))
  place.write({ api: { pod: { command, nodeSelector: { [namespace]: 'room' } } } })
  await labelNodes('=room')
  await place.ends(0, 'deploy')
  await labelNodes('-')

  const restart = place.start(['restart', 'api', '--yes'])
  const waitingPod = async () => (await podsOf(namespace)).find(({ machine }) => machine === undefined)
  await expect.poll(waitingPod).toBeDefined()
  const { name = '', uid } = (await waitingPod()) ?? {}
  const involvedObject = { kind: 'Pod', namespace, name, uid }
  await create(place, {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name },
    involvedObject,
    reason: 'TriggeredScaleUp',
  })
  // Without an announcement, the restart gives this pod up at the age of 30 s.
  await expect
    .poll(() => kubectl(namespace, 'get', 'pod', name), { interval: 2_000, timeout: 120_000 })
    .toMatch(/ [4-9]\ds\n/)
  expect((await podsOf(namespace)).filter(({ ready }) => ready)).toHaveLength(1)
  await labelNodes('=room')
  expect((await restart.ended).exitCode).toBe(0)
})

test('a restart works at a full quota, and deletes no pod above an exceeded one', async () => {
  await using place = await CommandPlace.make({ stack: { components: { api, entry } } })
  const { namespace } = place
  const used = () => kubectl(namespace, 'get', 'quota', '--output=jsonpath={.items[*].status.used.count/pods}')
  const limit = (name: string, pods: string) =>
    create(place, {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name },
      spec: { hard: { 'count/pods': pods } },
    })
  await place.ends(0, 'deploy')
  await limit('full', '1')
  await expect.poll(used).toBe('1')
  await place.ends(0, 'restart', 'api', '--yes')

  await limit('exceeded', '0')
  await kubectl(namespace, 'delete', 'quota', 'full')
  await expect.poll(used).toBe('1')
  const [{ uid } = {}] = await podsOf(namespace)
  const { exitCode, stdout, stderr } = await place.run('restart', 'api', '--yes')
  expect([exitCode, stdout + stderr]).toEqual([1, expect.stringContaining('exceeded quota')])
  expect(await podsOf(namespace)).toMatchObject([{ uid, ready: true }])
})

test('a failure names the liveness probe for which a program was stopped', async () => {
  await using place = await CommandPlace.make({ stack: { components: { api } } })
  const livenessProbe = { httpGet: { path: '/assets/none', port: 'http' }, periodSeconds: 1, failureThreshold: 3 }
  const merge = {
    spec: {
      template: { spec: { containers: [{ name: 'api', livenessProbe: { ...livenessProbe, tcpSocket: null } }] } },
    },
  }
  place.write({ api: { patches: [{ kind: 'Deployment', merge }] } })
  const { stdout, stderr } = await place.run('deploy', '--observe', '60')
  expect(stdout, stderr).toMatch(/liveness probe failed .*404/)
  expect(stdout).not.toContain('code 0')
})
