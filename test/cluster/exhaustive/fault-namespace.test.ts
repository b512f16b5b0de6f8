import { expect, onTestFinished, test } from 'vitest'
import { apiServer } from '../harness/api-server.ts'
import { CommandPlace } from '../harness/command-place.ts'
import { standInProgram } from '../harness/faults/faulty-place.ts'
import type { KubernetesObject } from '../harness/kubernetes-object.ts'
import { applyAll } from '../harness/pods.ts'
import { standInImages } from '../harness/stacks/stand-in-components.ts'

test('a terminating namespace is refused with the reason, and its replacement is accepted', async () => {
  const page = { kind: 'service', ...standInProgram }
  const images = await standInImages()
  await using place = await CommandPlace.make({ stack: { components: { page } }, images })
  await place.ends(0, 'deploy')

  const api = apiServer()
  const { namespace } = place
  const held = (finalizers: readonly string[]): KubernetesObject => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'held', namespace, finalizers },
  })
  const letGo = async () => void (await api.apply({ object: held([]) }))
  onTestFinished(letGo)
  await applyAll([held(['test.windlass.dev/held'])])
  await api.remove({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
  await expect
    .poll(async () => (await place.run('health')).stdout, { interval: 2_000 })
    .toMatch(/unhealthy: .*Namespace\/\S+ is failed \(Terminating\): is being deleted: .*test\.windlass\.dev\/held/)

  const { stderr } = await place.ends(1, 'deploy')
  expect(stderr).toMatch(/^error: .* because it is being terminated$/m)
  expect(stderr).toMatch(/^hint: Wait until the namespace has been deleted/m)
  expect(stderr).toContain('code: CLUSTER_NAMESPACE_TERMINATING')
  expect((await place.ends(1, 'preflight')).stdout).toMatch(/^fail .*Namespace: \S+ is being deleted since .*held/m)
  expect((await place.ends(2, 'health')).stdout).toContain('no release runs here')

  await letGo()
  await expect.poll(() => place.hasNamespace()).toBe(false)
  await place.ends(0, 'deploy')
  expect((await place.ends(0, 'health')).stdout).toContain('healthy: release 1 (test) is deployed')
})

test('deleting the namespace during a deploy ends it with the reason', async () => {
  const page = { kind: 'service', ...standInProgram, env: { READY_DELAY_MS: '600000' } }
  await using place = await CommandPlace.make({ stack: { components: { page } }, images: await standInImages() })
  const deploy = place.start(['deploy'])
  await deploy.line(/page: waiting: /)
  await apiServer().remove({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: place.namespace } })
  const { exitCode, stderr } = await deploy.ended
  expect(exitCode, stderr).toBe(1)
  expect(stderr).toMatch(/^error: .* (its namespace is being deleted|because it is being terminated)\.?$/m)
  expect(stderr).toContain('code: CLUSTER_NAMESPACE_TERMINATING')
})

test('a removal that finds nothing does not create the namespace', async () => {
  const page = { kind: 'service', ...standInProgram }
  await using place = await CommandPlace.make({ stack: { components: { page } }, images: await standInImages() })
  for (const words of [[], ['--volumes']]) {
    expect((await place.ends(0, 'down', '--yes', ...words)).stdout).toContain('nothing was running')
    expect(await place.hasNamespace()).toBe(false)
  }
})
