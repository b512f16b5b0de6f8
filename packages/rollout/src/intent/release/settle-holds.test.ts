import { type ObservedReplica, withCondition } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { stackOf, workload } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import { whyNotPutBack } from '../../decision/decide.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'

const deploymentOf = (component: string, version: number, needs: readonly string[] = []) => {
  const body = { ...goodBody, replicas: 1, version }
  return { ...simulatedResource({ id: `apps/v1/Deployment/${component}`, body, needs }), component }
}

const unreadyTwinOf = (pod: ObservedReplica): ObservedReplica => ({
  ...pod,
  name: 'api-1',
  ordinal: 1,
  readiness: withCondition({ state: 'progressing', reason: 'NotReady', detail: '', sinceMs: 0 }),
})

interface Situation {
  /** Whether an old pod serves beside the new one. */
  readonly hasOldPod?: boolean
  /** Whether that pod is of a version before the previous release. */
  readonly isOlder?: boolean
  /** Whether another old pod was not ready before the release. */
  readonly hadUnreadyPod?: boolean
  /** The component whose program migrates data. */
  readonly migrator?: 'api' | 'worker'
}

/** Interrupts a deploy while the target holds its Deployment. A worker would have been replaced next. */
async function interruptHeld({ hasOldPod = true, isOlder = false, hadUnreadyPod = false, migrator }: Situation = {}) {
  const { deploy, world, target } = simulate()
  const [old, next] = [deploymentOf('api', 1), deploymentOf('api', 2)]
  const releaseOf = (api: typeof old) => {
    const resources = [api, deploymentOf('worker', api.digest === old.digest ? 1 : 3, [api.id])]
    return { resources, workloads: resources.map((one) => ({ ...workload(one, 1), gates: [] })) }
  }
  const serviceOf = (name: string) => ({ kind: 'service', image: 'app', migrates: name === migrator })
  const description = stackOf({ api: serviceOf('api'), worker: serviceOf('worker') })
  await deploy(releaseOf(old), { description })
  const observe = world.observe.bind(world)
  const pods = hasOldPod ? (observe().resources[0]?.replicas ?? []) : []
  const oldPods = isOlder ? pods.map((pod) => ({ ...pod, digest: 'older' })) : pods
  const ended: string[] = []
  Object.assign(target, { probation: { end: async ({ id }: { id: string }) => ended.push(id) } })
  world.observe = () => ({
    ...observe(),
    resources: observe().resources.map((one) => {
      if (one.digest === old.digest && hadUnreadyPod)
        return { ...one, replicas: [...one.replicas, ...one.replicas.map(unreadyTwinOf)] }
      const newPods = one.replicas.filter(({ digest }) => digest === next.digest)
      return one.digest === next.digest ? { ...one, isOnProbation: true, replicas: [...oldPods, ...newPods] } : one
    }),
  })
  const interruption = new AbortController()
  const emit = (event: RolloutEvent) => event.type === 'operation-finished' && interruption.abort()
  const result = await deploy(releaseOf(next), { description, emit, signal: interruption.signal })
  return {
    result,
    ended,
    applied: world
      .applied()
      .filter(({ id }) => id === old.id)
      .map(({ body }) => body),
  }
}

test.each<Situation>([{}, { isOlder: true }, { hadUnreadyPod: true }, { migrator: 'worker' }])(
  'an interrupted release puts the old template of a held Deployment back: %j',
  async (situation) => {
    expect(await interruptHeld(situation)).toMatchObject({
      result: { state: 'interrupted', remarks: [expect.stringContaining('api has its old version back')] },
      applied: [{ version: 1 }],
    })
  },
)

test('without an old pod, it ends the hold, and says that the version will spread', async () => {
  expect(await interruptHeld({ hasOldPod: false })).toMatchObject({
    result: { remarks: [expect.stringMatching(/will spread to all pods.*because no old pod serves\.$/)] },
    applied: [{ version: 2 }],
    ended: ['apps/v1/Deployment/api'],
  })
})

test('a Deployment that may have migrated its data keeps the new template', async () => {
  expect(await interruptHeld({ migrator: 'api' })).toMatchObject({ applied: [{ version: 2 }] })
})

test.each([{ program: 'api' }, { breakingMigration: 'migrate' }, { isMigrating: true }])(
  'with %j, the old template returns only if an old pod has just passed what the new one failed',
  (risk) => {
    expect(whyNotPutBack({ ...risk, hasOldPod: true, oldPodPasses: false })).toMatch(/migrat/)
    expect(whyNotPutBack({ ...risk, hasOldPod: true, oldPodPasses: true })).toBeUndefined()
  },
)
