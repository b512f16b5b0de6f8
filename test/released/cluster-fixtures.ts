import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { expect, onTestFinished } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { kubectl } from '../cluster/harness/kubectl.ts'
import { ReleasedProject } from './released-project.ts'
import { storedFile } from './stored-releases.ts'

/** The records name this namespace, so the tests follow each other. */
const namespace = 'released'

interface ClusterFixture {
  readonly commit: string
  readonly releases: number
  readonly actions: number
  readonly isWebStopped?: boolean
}

/** What each release has stored, from the oldest to the newest. */
export const clusterFixtures: readonly ClusterFixture[] = [
  { commit: 'ffe54f8', releases: 2, actions: 0 },
  { commit: '452eac24', releases: 2, actions: 0 },
  { commit: '43bd81d0', releases: 2, actions: 0 },
  { commit: 'b642c439', releases: 3, actions: 1 },
  { commit: '0a25073f', releases: 3, actions: 2, isWebStopped: true },
  { commit: '51450a3d', releases: 3, actions: 2, isWebStopped: true },
  { commit: 'a0c2db26', releases: 3, actions: 2, isWebStopped: true },
  { commit: 'bf53fb6e', releases: 3, actions: 2, isWebStopped: true },
  { commit: '6358a677', releases: 3, actions: 2, isWebStopped: true },
  { commit: 'abbfc6c2', releases: 3, actions: 2, isWebStopped: true },
  { commit: '384508e7', releases: 3, actions: 2, isWebStopped: true },
]

interface StoredObject {
  readonly kind: string
  readonly metadata: Readonly<Record<string, unknown>>
  readonly spec?: Readonly<Record<string, unknown>>
}

/** Removes what the former cluster has assigned to an object. */
function withoutAssigned(object: StoredObject): object {
  const { name, labels, annotations, managedFields } = object.metadata
  const { spec } = object
  return {
    ...object,
    metadata: { name, labels, annotations, managedFields },
    spec: spec && { ...spec, clusterIP: spec['clusterIP'] === 'None' ? 'None' : undefined, clusterIPs: undefined },
    status: undefined,
  }
}

/** Reads the stored objects, except for those that Kubernetes makes itself. */
function storedObjects(commit: string, file = 'cluster.yaml'): StoredObject[] {
  return parseAllDocuments(readFileSync(storedFile(commit, file), 'utf8'))
    .map((document) => document.toJS())
    .flatMap((document): StoredObject[] => document.items ?? [document])
    .filter(
      ({ kind, metadata }) =>
        kind !== 'PersistentVolumeClaim' && !['default', 'kube-root-ca.crt'].includes(String(metadata['name'])),
    )
}

/** Creates a namespace with stored objects, for the time of the test. */
async function createObjects(project: ReleasedProject, namespace: string, objects: readonly StoredObject[]) {
  await kubectl(namespace, 'create', 'namespace', namespace)
  onTestFinished(async () => {
    // A namespace that still has pods waits for most of their grace period before it looks again.
    await kubectl(namespace, 'delete', 'deployments,statefulsets', '--all', '--cascade=foreground')
    await kubectl(namespace, 'delete', 'namespace', namespace)
  })
  const file = project.path('objects.json')
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects.map(withoutAssigned) }))
  // Objects that were stored without the owners of their fields are applied as Windlass had applied them.
  const hasOwners = objects.some(({ metadata }) => metadata['managedFields'] !== undefined)
  await kubectl(
    namespace,
    ...(hasOwners ? ['create'] : ['apply', '--server-side']),
    '--field-manager=windlass',
    '-f',
    file,
  )
}

async function createShop(project: ReleasedProject, commit: string): Promise<void> {
  const objects = storedObjects(commit)
  // The oldest objects were stored without the accounts that their pods need.
  const isAccount = ({ kind }: StoredObject) => kind === 'ServiceAccount'
  if (!objects.some(isAccount)) objects.unshift(...storedObjects('452eac24').filter(isAccount))
  await createObjects(project, namespace, objects)
  for (const workload of ['statefulset/shop-db', 'deployment/shop-web'])
    await kubectl(namespace, 'rollout', 'status', '--timeout=3m', workload)
}

async function writeNextVersion(project: ReleasedProject): Promise<void> {
  const stack = parse(readFileSync(storedFile('ffe54f8', 'shop.yaml'), 'utf8'))
  stack.components.web.env.VERSION = 'next'
  stack.environments.test.target.kubernetes.context = (await kubectl(namespace, 'config', 'current-context')).trim()
  writeFileSync(project.path('windlass.yaml'), JSON.stringify(stack))
}

const field = (object: string, path: string) => kubectl(namespace, 'get', object, '-o', `jsonpath={${path}}`)
const webVersion = () =>
  field('deployment/shop-web', '.spec.template.spec.containers[0].env[?(@.name=="VERSION")].value')

/** Creates the stored objects. Expects their history to be shown, and a deploy and a rollback to leave the database running. */
export async function expectFixtureGoesOn({ commit, isWebStopped, ...counts }: ClusterFixture): Promise<void> {
  await using project = new ReleasedProject(['--env', 'test'])
  await createShop(project, commit)
  await writeNextVersion(project)
  await project.expectHistory(counts)
  const database = await field('pod/shop-db-0', '.metadata.uid')
  if (isWebStopped) {
    expect((await project.run('status')).stdout).toMatch(/web.*stopped/i)
    await project.done('start', 'web')
  }

  await project.done('deploy', '--yes')
  expect(await webVersion()).toBe('next')
  await project.done('rollback', '1', '--yes')
  expect(await webVersion()).toBe('1')
  expect(await field('deployment/shop-web', '.status.readyReplicas')).toBe('2')
  expect(await field('pod/shop-db-0', '.metadata.uid')).toBe(database)
}

/** Creates the objects of a chart whose second release was killed during its hold, and gives the project its files. */
export async function createHeldChart(project: ReleasedProject) {
  const chartNamespace = 'released-chart'
  await createObjects(project, chartNamespace, storedObjects('abbfc6c2', 'cluster-chart.yaml'))
  cpSync(storedFile('abbfc6c2', 'relay'), project.directory, { recursive: true })
  const stack = parse(readFileSync(project.path('windlass.yaml'), 'utf8'))
  stack.environments.test.target.kubernetes.context = (await kubectl(namespace, 'config', 'current-context')).trim()
  writeFileSync(project.path('windlass.yaml'), JSON.stringify(stack))
  return { field: (path: string) => kubectl(chartNamespace, 'get', 'deployment/relay', '-o', `jsonpath={${path}}`) }
}
