import { expect, test } from 'vitest'
import { stackOf } from '../../../testing/simulated-release.ts'
import type { VerifiedRun } from '../verified-run.ts'
import { decideOn } from './circumstances.ts'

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
    plan: { rendered: { resources: [migrate, notify, worker], workloads: [] }, operations: [] },
    description: stackOf({}),
    previous: { number: 1 },
  } as unknown as VerifiedRun
  const decisionOn = async (resource: string) => (await decideOn(run, { kind: 'gate', resource })).decision
  expect(await decisionOn(notify.id)).toEqual({ action: 'stop', reason: expect.stringContaining('has migrated data') })
  expect(await decisionOn(worker.id)).toEqual({ action: 'undo' })
})
