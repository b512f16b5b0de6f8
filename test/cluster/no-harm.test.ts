import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { apiServer } from './harness/api-server.ts'
import { FaultyPlace, standInProgram } from './harness/faults/faulty-place.ts'
import { kubectl } from './harness/kubectl.ts'

const settings = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'settings', finalizers: ['example.com/hold'] },
  data: { level: 'high' },
}
const components = {
  store: { kind: 'database', ...standInProgram, dataPath: '/data', storage: { size: '16Mi' } },
  page: { kind: 'service', ...standInProgram, needs: ['store'], replicas: 2 },
  extra: { kind: 'manifests', phase: 'application', objects: [settings] },
}

describe('a running release', () => {
  let place: FaultyPlace

  beforeAll(async () => {
    place = await FaultyPlace.deploy({ components, leastReady: 3 })
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  test('is restored if a deploy fails after the history was deleted', async () => {
    const { commands } = place
    for (const name of await commands.names('/api/v1', 'secrets'))
      if (name.includes('release-')) await apiServer().remove(secret(name))
    const health = await commands.run('health')
    expect(health.exitCode).toBe(1)
    expect(health.stdout).toContain('the release history is missing')
    const report = await place.fails({ page: { image: 'nowhere:1' } })
    expect(report).toContain('rolled back')
  })

  test('does not wait for finalizers of objects that it no longer has, but reports them', async () => {
    const { commands } = place
    onTestFinished(async () => {
      const released = '{"metadata":{"finalizers":null}}'
      await kubectl(commands.namespace, 'patch', 'configmap', 'settings', '--type=merge', '-p', released)
    })
    commands.write({ extra: { objects: [{ ...settings, metadata: { name: 'other' } }] } })
    const { stdout } = await commands.ends(0, 'deploy')
    expect(stdout).toContain('ConfigMap settings is being deleted, and waits for its finalizer example.com/hold')
  })

  function secret(name: string) {
    return { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace: place.commands.namespace } }
  }
})
