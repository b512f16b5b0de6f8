import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { loadavg } from 'node:os'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { apiServer } from '../harness/api-server.ts'
import { listsAt, writesAt } from '../harness/clients/cache-clients.ts'
import { CommandPlace } from '../harness/command-place.ts'
import { clusterFault, inflict } from '../harness/faults/cluster-fault.ts'
import { kubectl } from '../harness/kubectl.ts'
import type { KubernetesObject } from '../harness/kubernetes-object.ts'
import { registryImage } from '../harness/registry-image.ts'
import { applySecretStore } from '../harness/stacks/secret-store.ts'

const storeName = `windlass-test-${randomUUID().slice(0, 8)}`
const components = {
  cache: {
    kind: 'cache',
    replicas: 3,
    image: 'redis:7',
    password: { from: 'external', store: storeName, key: 'cache', property: 'password' },
    config: { maxMemoryMiB: 64, eviction: 'volatile-lru' },
    exporter: { image: 'redis:7', command: ['prometheus-redis-exporter'] },
    resources: { requests: { cpu: '250m', memory: '48Mi' }, limits: { cpu: '1', memory: '128Mi' } },
    storage: { size: '64Mi' },
    pod: { spread: 'required' },
  },
  api: {
    kind: 'detector',
    role: 'api',
    replicas: 2,
    cache: 'cache',
    sources: [{ kind: 'blocks', path: 'mainnet-sample' }],
    resources: { requests: { cpu: '250m', memory: '256Mi' }, limits: { cpu: '1', memory: '768Mi' } },
  },
}

/** Durations depend on the machine, so they are printed and not asserted. */
function report(event: string, figures: string): void {
  process.stderr.write(`${event}: ${figures}; load ${loadavg()[0]?.toFixed(1)}\n`)
}

describe.runIf(clusterFault)('with CLUSTER_FAULT, a cache with Sentinels under requests', () => {
  let place: CommandPlace
  let store: KubernetesObject
  let password = 'first-of-this-test'

  const run = async (...words: string[]) => (await kubectl(place.namespace, ...words)).trim()
  const field = (object: string, path: string) => run('get', object, '-o', `jsonpath={${path}}`)
  const addressOf = (service: string) => field(`service/tested-${service}`, '.spec.clusterIP')
  const notes = async () => (await place.json<{ notes?: string[] }>('status')).notes?.join('\n') ?? ''
  const allReady = () =>
    expect.poll(() => field('statefulset/tested-cache', '.status.readyReplicas'), { timeout: 300_000 }).toBe('3')

  async function findMaster() {
    const query = ['redis-cli', '-p', '26379', 'sentinel', 'get-master-addr-by-name', 'windlass']
    const [pod = ''] = (await run('exec', 'tested-cache-0', '--', ...query)).split('.')
    return { pod, machine: await field(`pod/${pod}`, '.spec.nodeName') }
  }

  /** The clients reach Services through one of the machines, and would lose their own route with it. */
  async function moveMasterOffGateway() {
    const { pod, machine } = await findMaster()
    const route = execFileSync('ip', ['route', 'get', await addressOf('cache')], { encoding: 'utf8' })
    const address = await field(`node/${machine}`, '.status.addresses[?(@.type=="InternalIP")].address')
    if (route.includes(` via ${address} `)) await place.ends(0, 'restart', pod)
  }

  beforeAll(async () => {
    store = await applySecretStore(storeName, { cache: { password } })
    const images = { 'builtin:detect': await registryImage('detector') }
    place = await CommandPlace.make({ stack: { components }, images })
    await place.ends(0, 'deploy')
    // The clients of this test run outside the cluster, where no fault reaches them.
    const metadata = { name: 'test-clients', namespace: place.namespace }
    const spec = { podSelector: {}, ingress: [{ ports: [{ port: 6390 }, { port: 8000 }] }] }
    await apiServer().apply({ object: { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec } })
    using lists = listsAt(await addressOf('api'))
    await lists.steady()
  })

  afterAll(async () => {
    await place?.[Symbol.asyncDispose]()
    await apiServer().remove(store)
  })

  test('fails no request when its password changes in the store, and moves to it with the printed command', async () => {
    const old = password
    const pings = (secret: string) =>
      Promise.all(
        [0, 1, 2].map((ordinal) => run('exec', `tested-cache-${ordinal}`, '--', 'redis-cli', '-a', secret, 'ping')),
      )
    expect(await notes()).toBe('')
    using lists = listsAt(await addressOf('api'))
    {
      using writes = writesAt(await addressOf('cache'), old)
      password = 'second-of-this-test'
      await applySecretStore(storeName, { cache: { password } })
      await run('annotate', 'externalsecret', '--all', 'force-sync=1')
      await expect.poll(() => pings(password), { timeout: 240_000, interval: 5_000 }).toEqual(Array(3).fill('PONG'))
      await writes.steady()
      report('the password changes', `lists: ${lists}; writes: ${writes}`)
      expect([...lists.failures, ...writes.failures]).toEqual([])
      expect(await pings(old)).toEqual(Array(3).fill('PONG'))
    }

    const advice = await notes()
    expect(advice).toMatch(/old value: tested-api-.*tested-cache-0, tested-cache-1, tested-cache-2/)
    using writes = writesAt(await addressOf('cache'), password)
    await place.ends(0, ...(/`windlass (restart .*) --file/.exec(advice)?.[1]?.split(' ') ?? []))
    await Promise.all([lists.steady(), writes.steady()])
    report('all pods are replaced', `lists: ${lists}; writes: ${writes}, ${writes.lost()} lost`)
    expect(writes.lost()).toBe(0)
    expect(await notes()).toBe('')
    expect(await pings(old)).not.toContain('PONG')
  })

  test('reports a replica that hangs, and a restart repairs it', async () => {
    const hung = (await findMaster()).pod === 'tested-cache-1' ? 'tested-cache-2' : 'tested-cache-1'
    await run('exec', hung, '--', 'redis-cli', '-a', password, 'client', 'pause', '900000', 'all')
    // Kubernetes gives up on a probe that never ends only after two minutes, and would need several of those.
    await expect.poll(() => field('statefulset/tested-cache', '.status.readyReplicas'), { timeout: 110_000 }).toBe('2')
    expect((await place.run('health')).stdout).toMatch(new RegExp(`^(?!healthy).*${hung}`, 's'))
    await place.ends(0, 'restart', hung)
    await allReady()
  })

  test('announces the outage of a change to a single server', async () => {
    const plan = async (replicas: string) => JSON.stringify(await place.run('scale', 'cache', replicas, '--dry-run'))
    expect(await plan('1')).toContain('is unavailable meanwhile')
    expect(await plan('5')).not.toContain('is unavailable meanwhile')
  })

  test("hands over and loses no confirmed write when the master's machine is drained", async () => {
    const { pod, machine } = await findMaster()
    using lists = listsAt(await addressOf('api'))
    using writes = writesAt(await addressOf('cache'), password)
    await writes.steady()
    try {
      await run('drain', machine, '--ignore-daemonsets', '--delete-emptydir-data', '--force')
      await Promise.all([lists.steady(), writes.steady()])
    } finally {
      await run('uncordon', machine)
    }
    await allReady()
    report('the master is drained', `lists: ${lists}; writes: ${writes}, ${writes.lost()} lost`)
    expect(writes.lost()).toBe(0)
    const master = await findMaster()
    expect(master.pod).not.toBe(pod)
    expect(await run('logs', master.pod, '--container', 'sentinel')).not.toContain('+odown')
  })

  test("serves again without new pods when the master's machine loses power", async () => {
    await moveMasterOffGateway()
    const { pod, machine } = await findMaster()
    const addresses = ['get', 'pods', '-o', 'jsonpath={.items[*].status.podIP}']
    const dns = await kubectl(
      'kube-system',
      ...addresses,
      '-l',
      'k8s-app=kube-dns',
      `--field-selector=spec.nodeName=${machine}`,
    )
    const survivors = await run(
      ...addresses,
      '-l',
      'app.kubernetes.io/name=api',
      `--field-selector=spec.nodeName!=${machine}`,
    )
    using lists = listsAt(survivors.split(' ')[0] ?? '')
    using writes = writesAt(await addressOf('cache'), password)
    await Promise.all([lists.steady(), writes.steady()])
    const number = machine.replace(/\D/g, '')
    onTestFinished(() => inflict('node', 'start', number))
    await inflict('node', 'kill', number)
    await Promise.all([lists.steady(), writes.steady()])
    report(
      `the master loses power, ${dns ? 'with' : 'without'} a DNS server`,
      `lists: ${lists}; writes: ${writes}, ${writes.lost()} lost`,
    )
    const survivor = pod === 'tested-cache-0' ? 'tested-cache-1' : 'tested-cache-0'
    const log = await run('logs', survivor, '--container', 'sentinel')
    expect(log).toContain(`+switch-master windlass ${pod}.`)
    expect(log).not.toContain('+tilt')
  })
})
