import { type ObservedReplica, withCondition } from '@windlass/target/observation'
import { objectBody } from '@windlass/target/resource-body'
import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { simulate } from '../../testing/simulation.ts'

const id = 'apps/v1/Deployment/api'
const unready = withCondition({ state: 'progressing', reason: 'NotReady', detail: 'is not ready', sinceMs: 0 })

/**
 * Rolls back an adopted Deployment of which some old pods never become ready. Like Kubernetes, the target keeps a pod of the
 * failed version for them, until the strategy allows it to be unavailable.
 */
async function rollBackWith(unreadyPods: number) {
  const { deploy, world, target } = simulate()
  const apiOf = (version: number) => simulatedResource({ id, body: { ...goodBody, replicas: 3, version } })
  const [old, next] = [apiOf(1), apiOf(2)]
  await deploy({ resources: [old], workloads: [] })
  let kept: ObservedReplica[] = []
  const { apply } = target
  const observe = world.observe.bind(world)
  target.apply = (request) => {
    const replicas = observe().resources[0]?.replicas ?? []
    const failed = replicas.find(({ digest }) => digest === next.digest)
    if (failed && request.resource.digest === old.digest) kept = [{ ...failed, ordinal: 3, name: 'api-failed' }]
    if (objectBody(request.resource.body).spec?.strategy?.rollingUpdate?.maxUnavailable === '100%') kept = []
    return apply(request)
  }
  const asSeen = (one: ObservedReplica) =>
    one.digest === old.digest && one.ordinal < unreadyPods ? { ...one, readiness: unready } : one
  world.observe = () => ({
    ...observe(),
    resources: observe().resources.map((one) =>
      one.digest === old.digest
        ? { ...one, readiness: unready, replicas: [...one.replicas.map(asSeen), ...kept] }
        : one,
    ),
  })
  const worker = simulatedResource({ id: 'sim/worker', body: { ...goodBody, behaviour: 'crash' }, needs: [id] })
  const result = await deploy({ resources: [next, worker], workloads: [] })
  return { result, kept, applied: world.applied().map(({ body }) => body), old }
}

test('a rollback removes the pods of the failed version once one old pod serves, and leaves the strategy as it was', async () => {
  const { result, kept, applied, old } = await rollBackWith(2)
  expect([result.state, kept, applied]).toEqual(['rolled-back', [], [old.body]])
})

test('a rollback has failed while only the failed version serves', async () => {
  const { result, kept } = await rollBackWith(3)
  const paragraph = expect.stringContaining('still serves in api-failed, and no pod of the old one is ready')
  expect([result, kept.length]).toMatchObject([{ state: 'rollback-failed', release: { paragraph } }, 1])
})
