import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { renderStack } from '@windlass/render/render-stack'
import { writeRelease } from '@windlass/rollout/history'
import type { Roles } from '@windlass/rollout/roles'
import { stackSchema } from '@windlass/stack/stack'
import { expect, test } from 'vitest'
import { openLocal } from '../target/open-local.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import type { Cluster } from './clusters.ts'
import { decideFailover } from './failover-move.ts'
import { activeForm } from './standby.ts'

const { signal } = new AbortController()

/** Returns a cluster with one release, whose node has the image of this version of Windlass. Its records are files. */
async function clusterWith(name: string, version: string, directory: string): Promise<Cluster> {
  const stack = stackSchema.parse({
    name: 'shop',
    environment: 'test',
    cluster: name,
    failover: { active: 'eu' },
    target: { kubernetes: { context: name, namespace: 'shop' } },
    preflight: {},
    components: { node: { kind: 'chain', image: `example.com/windlass-node:${version}-0123456789abcdef-amd64` } },
  })
  const local = openLocal({ home: join(directory, name), directory, environment: {} })
  const target = {
    ...local,
    place: {},
    volumes: { ...local.volumes, backedUp: () => [] },
    prepare: async (rendered: unknown) => rendered,
  } as unknown as OpenedTarget
  await writeRelease({
    records: target.records,
    signal,
    release: {
      number: 1,
      status: 'deployed',
      intent: { kind: 'deploy' },
      environment: 'test',
      description: stack,
      rendered: await renderStack(stack),
      operations: [],
      by: 'windlass deploy',
      createdAtMs: 0,
    },
  })
  return { name, stack, target, roles: undefined }
}

async function failOverToUs(given: { eu: string; us: string; lost?: string[]; moving?: Roles['moving'] }) {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'windlass-failover-'))
  const [eu, us] = [await clusterWith('eu', given.eu, folder.path), await clusterWith('us', given.us, folder.path)]
  const { lost = [], moving } = given
  const roles: Roles = { version: 1, atMs: 0, active: 'eu', moving }
  const clusters = { answering: lost.length > 0 ? [us] : [eu, us], silent: new Map(), roles }
  const next = await activeForm(us, signal)
  return await decideFailover({ clusters, next, choice: { to: 'us', lost } }, { say() {}, signal })
}

test.each([
  [{ eu: '0.6.0', us: '0.7.0' }, 'In eu, node runs an outdated Windlass.'],
  [{ eu: '0.7.0', us: '0.6.0' }, 'In us, node runs an outdated Windlass.'],
])('a planned failover is refused with the pods of %j', async (versions, message) => {
  await expect(failOverToUs(versions)).rejects.toMatchObject({ code: 'ROLLOUT_OUTDATED_WORKLOAD', message })
})

test.each([
  ['with the pods of 0.7.0', { eu: '0.7.0', us: '0.7.0' }],
  ['after the loss of a cluster', { eu: '0.6.0', us: '0.6.0', lost: ['eu'] }],
  ['once it has begun', { eu: '0.6.0', us: '0.6.0', moving: { to: 'us', startedAtMs: 0, isLost: false } }],
])('a failover goes on %s', async (_, given) => {
  expect(await failOverToUs(given)).toMatchObject({ isMoved: true, roles: { moving: { to: 'us' } } })
})
