import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { simulate } from '../../../testing/simulation.ts'
import { whyNotPutBack } from '../../decision/decide.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'

const apiOf = (version: number) =>
  simulatedResource({ id: 'apps/v1/Deployment/api', body: { ...goodBody, replicas: 1, version } })

/** Interrupts a deploy while the target holds its Deployment, with or without an old pod beside the new one. */
async function interruptHeld(hasOldPod: boolean) {
  const { deploy, world, target } = simulate()
  const [old, next] = [apiOf(1), apiOf(2)]
  await deploy({ resources: [old], workloads: [] })
  const observe = world.observe.bind(world)
  const oldPods = hasOldPod ? (observe().resources[0]?.replicas ?? []) : []
  const ended: string[] = []
  Object.assign(target, { probation: { end: async ({ id }: { id: string }) => ended.push(id) } })
  world.observe = () => ({
    ...observe(),
    resources: observe().resources.map((one) => {
      const newPods = one.replicas.filter(({ digest }) => digest === next.digest)
      return one.digest === next.digest ? { ...one, isOnProbation: true, replicas: [...oldPods, ...newPods] } : one
    }),
  })
  const interruption = new AbortController()
  const emit = (event: RolloutEvent) => event.type === 'operation-finished' && interruption.abort()
  const result = await deploy({ resources: [next], workloads: [] }, { emit, signal: interruption.signal })
  return { result, ended, applied: world.applied().map(({ body }) => body) }
}

test('an interrupted release puts the old template of a held Deployment back', async () => {
  expect(await interruptHeld(true)).toMatchObject({
    result: { state: 'interrupted', remarks: [expect.stringContaining('api has its old version back')] },
    applied: [{ version: 1 }],
  })
})

test('without an old pod, it ends the hold, and says that the version will spread', async () => {
  expect(await interruptHeld(false)).toMatchObject({
    result: { remarks: [expect.stringMatching(/will spread to all pods.*because no old pod serves\.$/)] },
    applied: [{ version: 2 }],
    ended: ['apps/v1/Deployment/api'],
  })
})

test.each([{ program: 'api' }, { breakingMigration: 'migrate' }, { isMigrating: true }])(
  'with %j, the old template returns only if an old pod has just passed what the new one failed',
  (risk) => {
    expect(whyNotPutBack({ ...risk, hasOldPod: true, oldPodPasses: false })).toMatch(/migrat/)
    expect(whyNotPutBack({ ...risk, hasOldPod: true, oldPodPasses: true })).toBeUndefined()
  },
)
