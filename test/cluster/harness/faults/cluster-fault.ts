import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, vi } from 'vitest'
import { apiServer } from '../api-server.ts'
import type { KubernetesObject } from '../kubernetes-object.ts'
import { temporaryNamespace } from '../temporary-namespace.ts'

/**
 * The command that kills nodes and API servers of the cluster under test. Without it, tests that need it are skipped.
 */
export const clusterFault = process.env['KUBECONFIG'] && process.env['CLUSTER_FAULT']

/** Causes a fault, such as `api kill` or `node cut 2`: see test/support/servers/README.md. */
export async function inflict(...what: readonly string[]): Promise<void> {
  const [code] = await once(spawn(clusterFault ?? '', what, { stdio: ['ignore', 'ignore', 'inherit'] }), 'exit')
  if (code !== 0) throw new Error(`${clusterFault} ${what.join(' ')} ended with ${code}`)
}

const maxStarts = 3

/**
 * Starts the API server, and returns when its controllers work. They restart with it, and a controller that finds its
 * port still held by its predecessor exits at once: then it is started again.
 */
export async function startApi(): Promise<void> {
  for (let starts = 1; ; starts++) {
    await inflict('api', 'start')
    try {
      return await expectControllers()
    } catch (error) {
      if (starts === maxStarts) throw error
    }
  }
}

/** Waits until a pod is accepted, which needs the service account of its namespace, and scheduled to a node. */
async function expectControllers(): Promise<void> {
  await using namespace = await temporaryNamespace({})
  const pod: KubernetesObject = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'placed', namespace: namespace.name },
    spec: { containers: [{ name: 'main', image: 'registry.k8s.io/pause:3.6' }] },
  }
  const api = apiServer()
  const path = (await api.pathOf(pod)) ?? ''
  const isPlaced = async () => {
    await api.create({ object: pod })
    expect((await api.get(path)).body).toMatchObject({ spec: { nodeName: expect.any(String) } })
  }
  await vi.waitFor(isPlaced, { timeout: 30_000, interval: 500 })
}
