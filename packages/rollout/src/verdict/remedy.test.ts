import { expect, test } from 'vitest'
import { stackOf } from '../../testing/simulated-release.ts'
import type { Failure } from '../run/rollout-event.ts'
import { remedyOfFailedGate } from './remedy.ts'
import type { VerifiedRun } from './verified-run.ts'

function hook(name: string, needs: readonly string[]) {
  const metadata = { name, annotations: { 'helm.sh/hook': 'post-upgrade' } }
  return { id: `batch/v1/Job/${name}-0123abcd`, component: 'shop', needs, body: { kind: 'Job', metadata } }
}

test('after a post-upgrade migration, a failed hook keeps the release, and a crashing workload does not', async () => {
  const migrate = hook('migrate', [])
  const notify = hook('notify', [migrate.id])
  const worker = { id: 'apps/v1/Deployment/worker', component: 'worker', needs: [migrate.id], body: {} }
  const run = {
    stage: 'release',
    plan: { rendered: { resources: [migrate, notify, worker], workloads: [] } },
    description: stackOf({}),
    previous: { number: 1 },
  } as unknown as VerifiedRun
  const remedyFor = (resource: string) => remedyOfFailedGate(run, { resource } as Failure, [])
  expect(await remedyFor(notify.id)).toEqual({ whyKept: expect.stringContaining('has migrated data') })
  expect(await remedyFor(worker.id)).toBe('undo')
})
