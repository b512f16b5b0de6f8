import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { SuiteContext } from '@windlass/target/conformance-context'
import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { type FixtureWanted, fixtureResource } from '../testing/fixture-resource.ts'
import { makeLocalPlace, processesOf, untilTrue } from '../testing/local-place.ts'
import { fileOfName, supervisorLogOf } from './files/home.ts'
import { desiredFile } from './state/desired-set.ts'

const pidOf = (instance: string | undefined): number => Number(instance?.split(' ')[0])

test('the loss of a desired state and its spare stops nothing, and the next apply restarts nothing', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const resource = await suite.keep()
  const before = await suite.instances(resource, [0])
  desiredFile.remove(join(place.home.desired, fileOfName(resource.id)))
  // The supervisor has read the wanted state again once another resource runs.
  await suite.run(await suite.resource())
  const { resources } = await place.target.observe({ signal: suite.signal() })
  expect(resources.find(({ id }) => id === resource.id)).toMatchObject({ digest: '', readiness: { state: 'ready' } })
  await suite.run(resource)
  expect(await suite.instances(resource, [0])).toEqual(before)
})

test('an adopted process is supervised like any other: restarted when it dies, stopped when it is removed', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const resource = await suite.keep()
  const [before] = await suite.instances(resource, [0])
  await place.killSupervisor()
  await place.target.supervise({ signal: suite.signal() })
  await suite.until(resource, ({ replicas }) => replicas[0]?.readiness.reason === 'Ready')
  process.kill(pidOf(before), 'SIGKILL')
  await suite.until(resource, ({ replicas, readiness }) => readiness.state === 'ready' && replicas[0]?.restarts === 1)
  await place.killSupervisor()
  await place.target.remove({ id: resource.id, volumes: 'keep', signal: suite.signal() })
  expect(processesOf(place.home)).toEqual([])
})

test('two commands that start at the same time start one supervisor', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const resources = [await suite.resource(), await suite.resource(), await suite.resource()]
  await Promise.all(
    resources.map((resource) => place.another().apply({ resource, replicas: 'all', signal: suite.signal() })),
  )
  for (const resource of resources) await suite.ready(resource)
  const log = readFileSync(supervisorLogOf(place.home), 'utf8')
  expect(log.match(/"supervising"/g)).toHaveLength(1)
  expect(processesOf(place.home)).toHaveLength(3)
})

test('a supervisor exits when nothing is left to supervise', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const resource = await suite.keep()
  await place.target.remove({ id: resource.id, volumes: 'keep', signal: suite.signal() })
  await untilTrue(() => place.supervisor() === undefined)
  await suite.run(resource)
})

test('a supervisor that is asked to stop leaves the processes to the next one', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const resource = await suite.keep()
  const before = await suite.instances(resource, [0])
  process.kill(place.supervisor()?.process.pid ?? 0, 'SIGTERM')
  await untilTrue(() => place.supervisor() === undefined)
  await place.target.supervise({ signal: suite.signal() })
  await suite.ready(resource)
  expect(await suite.instances(resource, [0])).toEqual(before)
})

test('if supervisors are killed during changes, each wanted process still runs exactly once in the end', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const wanted = (revision: string): FixtureWanted => ({ component: 'changing', replicas: 3, revision })
  for (const revision of ['a', 'b', 'c', 'd']) {
    const resource = await fixtureResource(wanted(revision))
    const applied = place.target.apply({ resource, replicas: 'all', signal: suite.signal() })
    await delay(Math.random() * 250)
    await place.killSupervisor()
    await applied
  }
  await place.target.supervise({ signal: suite.signal() })
  const last = await fixtureResource(wanted('d'))
  await suite.ready(last)
  expect(await suite.revisions(last, [0, 1, 2])).toEqual(['d', 'd', 'd'])
  expect(processesOf(place.home)).toHaveLength(3)
})

test('at least two of three replicas answer while each is replaced and supervisors are killed', async () => {
  await using place = await makeLocalPlace()
  const { suite } = place
  const resource = await suite.keep({ replicas: 3, revision: 'a' })
  const changed = await suite.changed(resource, { replicas: 3, revision: 'b' })
  await suite.apply(changed, 'hold')

  const stop = new AbortController()
  const fewest = fewestAnswers(suite, resource, stop.signal)
  try {
    for (const ordinal of [0, 1, 2]) {
      const replaced = place.target.replaceReplica({ id: resource.id, ordinal, signal: suite.signal() })
      await delay(Math.random() * 200)
      await place.killSupervisor()
      await replaced
      await place.target.supervise({ signal: suite.signal() })
      await suite.until(resource, ({ readiness, replicas }) => {
        return readiness.state === 'ready' && replicas[ordinal]?.digest === changed.digest
      })
    }
  } finally {
    stop.abort()
  }
  expect(await fewest).toBe(2)
  expect(await suite.revisions(resource, [0, 1, 2])).toEqual(['b', 'b', 'b'])
  expect(processesOf(place.home)).toHaveLength(3)
})

/** The lowest number of the three replicas that answered at the same time, until `signal` aborts. */
async function fewestAnswers(suite: SuiteContext, resource: Resource, signal: AbortSignal): Promise<number> {
  let fewest = 3
  while (!signal.aborted) {
    const answers = await Promise.allSettled([0, 1, 2].map((ordinal) => suite.get(resource, ordinal, '/revision')))
    fewest = Math.min(fewest, answers.filter(({ status }) => status === 'fulfilled').length)
    await delay(5)
  }
  return fewest
}
