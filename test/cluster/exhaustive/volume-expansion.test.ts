import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CommandPlace } from '../harness/command-place.ts'
import { rigidStorageClass } from '../harness/faults/rigid-storage-class.ts'
import { kubectl } from '../harness/kubectl.ts'
import { openCluster } from '../harness/open-cluster.ts'
import { missingImage, standInImages, standInStore } from '../harness/stacks/stand-in-components.ts'

const store = standInStore

interface Claim {
  readonly metadata: { readonly uid: string }
  readonly spec: { readonly volumeName: string }
  readonly status: { readonly capacity: { readonly storage: string } }
}

describe.runIf(process.env['KUBECONFIG'])('with KUBECONFIG, a volume', () => {
  let place: CommandPlace
  let rigid: Awaited<ReturnType<typeof rigidStorageClass>>
  const get = async (path: string) => {
    using connection = await openCluster()
    const request = { method: 'GET', path: `/api/v1/namespaces/${place.namespace}/${path}` } as const
    return (await connection.request({ ...request, signal: AbortSignal.timeout(30_000) })).body
  }
  const claim = async () => (await get('persistentvolumeclaims/data-tested-store-0')) as Claim
  const pod = async () => ((await get('pods/tested-store-0')) as Claim).metadata.uid
  const sized = (size: string) => place.write({ store: { storage: { size } } })
  let first: { readonly claim: Claim; readonly pod: string }

  const isTheSame = async (capacity: string) => {
    const { metadata, spec, status } = await claim()
    expect({ uid: metadata.uid, volume: spec.volumeName, capacity: status.capacity.storage }).toEqual({
      uid: first.claim.metadata.uid,
      volume: first.claim.spec.volumeName,
      capacity,
    })
    expect(await pod()).toBe(first.pod)
    await place.ends(0, 'health')
    expect((await place.ends(0, 'deploy')).stdout).toContain('as described: nothing to do')
  }

  beforeAll(async () => {
    rigid = await rigidStorageClass()
    const archive = { ...store, storage: { ...store.storage, class: rigid.name } }
    place = await CommandPlace.make({
      stack: { components: { store, archive } },
      images: await standInImages(),
    })
    await place.ends(0, 'deploy')
    first = { claim: await claim(), pod: await pod() }
  })
  afterAll(async () => {
    await rigid?.[Symbol.asyncDispose]()
    await place?.[Symbol.asyncDispose]()
  })

  test('does not grow without support of its storage class, which is refused before anything changes', async () => {
    place.write({ archive: { storage: { size: '24Mi', class: rigid.name } } })
    const { stderr } = await place.ends(1, 'deploy')
    expect(stderr).toContain(`the storage class ${rigid.name} does not support volume expansion`)
    expect(stderr).toContain('ROLLOUT_IMMUTABLE')
    await place.ends(0, 'health')
  })

  test('grows while its pod runs, in planned steps marked as irreversible', async () => {
    sized('24Mi')
    const { stdout } = await place.ends(0, 'plan')
    expect(stdout).toMatch(
      /\+ the volumes of store grow.*\[irreversible\]\n.*- store is removed with its replicas and volumes kept, because spec\.volumeClaimTemplates.*\n.*~ store is recreated around its replicas\n.*storage: "16Mi" → "24Mi"\n/,
    )
    expect(stdout).not.toContain('↻')
    await place.ends(0, 'deploy')
    await isTheSame('24Mi')
  })

  test('and its pod survive a kill between the steps, and the next deploy continues', async () => {
    sized('48Mi')
    const killed = place.start(['deploy'])
    await killed.line(/store is removed with its replicas/)
    killed.signal('SIGKILL')
    await killed.ended
    // The lock of the killed command is free once it has expired.
    await expect.poll(async () => (await place.run('deploy')).exitCode, { interval: 5_000 }).toBe(0)
    await isTheSame('48Mi')
  })

  test('does not shrink, which is refused before anything changes', async () => {
    sized('16Mi')
    const { stderr } = await place.ends(1, 'deploy')
    expect(stderr).toContain('the volumes of store are larger than described, and cannot shrink')
    expect(stderr).toContain('ROLLOUT_IMMUTABLE')
  })

  test('stays larger if the release that grew it fails and is rolled back', async () => {
    const missing = await missingImage()
    place.write({ store: { storage: { size: '56Mi' }, image: missing } })
    await place.ends(3, 'deploy')
    expect((await claim()).status.capacity.storage).toBe('56Mi')
    const template = 'jsonpath={.spec.volumeClaimTemplates[0].spec.resources.requests.storage}'
    expect(await kubectl(place.namespace, 'get', 'statefulset/tested-store', '-o', template)).toBe('56Mi')
    expect((await claim()).metadata.uid).toBe(first.claim.metadata.uid)
    await place.ends(0, 'health')
    sized('48Mi')
    expect((await place.ends(0, 'deploy')).stdout).toContain('as described: nothing to do')
  })
})

/** Returns a StatefulSet that leaves its number of replicas to others, and that deletes the volumes of those it loses. */
function scaledStore(storage: string) {
  const labels = { app: 'store' }
  const volumeMounts = [{ name: 'data', mountPath: '/data' }]
  const containers = [{ name: 'store', image: 'debian:bookworm-slim', command: ['sleep', 'infinity'], volumeMounts }]
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } }
  const spec = {
    serviceName: 'store',
    podManagementPolicy: 'Parallel',
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  }
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'store' }, spec }
}

test.runIf(process.env['KUBECONFIG'])('a StatefulSet that is created again keeps the replicas of others', async () => {
  const rules = { podSecurity: 'unchanged', defaultDeny: false, quota: false, limits: false }
  const components = { store: { kind: 'manifests', path: 'store.json' } }
  await using place = await CommandPlace.make({ stack: { components }, settings: { rules } })
  const run = (...words: string[]) => kubectl(place.namespace, ...words)
  const deploy = (size: string) => {
    writeFileSync(join(place.directory, 'store.json'), JSON.stringify(scaledStore(size)))
    return place.ends(0, 'deploy', '--observe', '1')
  }
  const identities = () => run('get', 'pods,persistentvolumeclaims', '--output=jsonpath={..metadata.uid}')
  await deploy('16Mi')
  await run('scale', 'statefulset/store', '--replicas=3')
  await run('rollout', 'status', 'statefulset/store')
  const before = await identities()

  await deploy('24Mi')
  expect(await identities()).toBe(before)
  // A command that is killed between the two steps leaves this state.
  await run('delete', 'statefulset/store', '--cascade=orphan')
  await deploy('24Mi')
  expect(await identities()).toBe(before)
  expect(await run('get', 'statefulset/store', '--output=jsonpath={.spec.replicas}')).toBe('3')
  expect((await deploy('24Mi')).stdout).toContain('nothing to do')
})
