import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { podsOf } from './harness/pods.ts'
import { standInImages, standInService, standInStore } from './harness/stacks/stand-in-components.ts'

/** Serves only with one colour, as a program that checks its configuration. */
const script = `
const { colour } = JSON.parse(require('node:fs').readFileSync(process.env.WINDLASS_CONFIG_FILE, 'utf8'))
if (colour !== 'red') process.exit(78)
require('node:http').createServer((_, reply) => reply.end('ok')).listen(8080)
process.on('SIGTERM', () => process.exit(0))`

const components = {
  api: {
    ...standInService,
    replicas: 2,
    config: { colour: 'red' },
    pod: { command: ['/usr/local/bin/node', '-e', script] },
  },
  store: standInStore,
}

describe.runIf(process.env['KUBECONFIG'])('with KUBECONFIG, a release goes through', () => {
  let place: CommandPlace

  beforeAll(async () => {
    place = await CommandPlace.make({ stack: { components }, images: await standInImages() })
    await place.ends(0, 'deploy')
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  const api = async () => (await podsOf(place.namespace)).filter(({ component }) => component === 'api')

  test('although its cluster has kept a pod that it had ended', async () => {
    const [first] = await api()
    // The kubelet ends the pod and leaves it behind, as after an eviction.
    const name = `pod/${first?.name}`
    await kubectl(place.namespace, 'patch', name, '--patch', '{"spec":{"activeDeadlineSeconds":1}}')
    await kubectl(place.namespace, 'wait', name, '--for=jsonpath={.status.phase}=Failed', '--timeout=60s')
    place.write({ api: { env: { VERSION: '2' } } })
    await place.ends(0, 'deploy', '--timeout', '120')
    expect((await api()).map((pod) => pod.name)).toContain(first?.name)
    expect((await place.rows()).filter(({ component }) => component === 'api')).toHaveLength(2)
    expect((await place.ends(0, 'plan')).stdout).toContain('Nothing to do')
    await place.ends(0, 'health')
  })

  test('or back, with old pods that start anew during the update and keep their own configuration', async () => {
    const before = (await api()).filter(({ ready }) => ready)
    // A test pod would stop the release before the update begins.
    place.write({ api: { testPod: false, env: { VERSION: '2' }, config: { colour: 'bleu' } } })
    const failing = place.start(['deploy'])
    await failing.line(/api: waiting/)
    await kubectl(place.namespace, 'delete', 'pod', before[0]?.name ?? '')
    const served = async () => (await api()).filter(({ ready }) => ready).map(({ name }) => name)
    await expect.poll(served, { timeout: 60_000 }).toHaveLength(2)
    const { exitCode, stdout } = await failing.ended
    expect(exitCode, stdout).toBe(3)
    place.write({ api: { env: { VERSION: '2' } } })
    expect((await place.ends(0, 'plan')).stdout).toContain('Nothing to do')
  })

  test('with a renamed store, and with a kept volume that grows to its new size', { tags: 'rare' }, async () => {
    const renamed = { archive: { ...standInStore, storage: { size: '32Mi' } } }
    place.write(renamed)
    await place.ends(0, 'deploy')
    await place.ends(0, 'down', '--yes')
    place.write({ ...renamed, store: { storage: { size: '48Mi' } } })
    expect((await place.ends(0, 'plan')).stdout).toContain('the volumes of store grow')
    await place.ends(0, 'deploy')
    const size = '--output=jsonpath={.status.capacity.storage}'
    expect(await kubectl(place.namespace, 'get', 'pvc', 'data-tested-store-0', size)).toBe('48Mi')
    expect((await place.ends(0, 'plan')).stdout).toContain('Nothing to do')
  })

  test('on a machine that reports a problem, which health and diagnose name', { tags: 'rare' }, async () => {
    const machine = (await api()).find(({ ready }) => ready)?.machine ?? ''
    // As node-problem-detector reports it.
    const report = (status: string) => {
      const condition = { type: 'ReadonlyFilesystem', status, reason: 'Tested', message: 'remounted read-only' }
      const patch = JSON.stringify({ status: { conditions: [condition] } })
      return kubectl(place.namespace, 'patch', 'node', machine, '--subresource=status', '--patch', patch)
    }
    await report('True')
    try {
      const problem = `${machine} has ReadonlyFilesystem: remounted read-only`
      expect((await place.ends(0, 'health')).stdout).toContain(problem)
      expect((await place.run('diagnose')).stdout).toContain(problem)
    } finally {
      await report('False')
    }
  })
})
