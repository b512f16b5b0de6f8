import {
  type ObservedReplica,
  type ObservedResource,
  stoppedReadiness,
  withCondition,
} from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { watched } from '../../testing/watched-release.ts'
import type { ReleaseSnapshot } from '../findings/snapshot.ts'
import type { AskedRoute } from '../routes/send-request.ts'
import { troublesIn } from './troubles.ts'
import { Watch } from './watch.ts'
import { watchStateSchema } from './watch-state.ts'

/** Returns a function that shows one watcher a snapshot for two minutes, and returns the titles of its new messages. */
function watcherFrom({ atMs: startMs }: ReleaseSnapshot) {
  let atMs = startMs
  const titles: string[] = []
  const watch = new Watch({
    state: watchStateSchema.parse({ sinceMs: atMs + 1 }),
    figures: [],
    words: { windlass: (command) => `windlass ${command}` },
    uses: {},
    afterMs: 30_000,
    nowMs: () => atMs,
    send: ({ title }) => titles.push(title),
  })
  return (snapshot: ReleaseSnapshot) => {
    for (const endMs = atMs + 120_000; atMs < endMs; atMs += watch.everyMs) watch.look({ ...snapshot, atMs })
    return titles.splice(0)
  }
}

function withDockerStops(snapshot: ReleaseSnapshot, components: readonly string[]): ReleaseSnapshot {
  const { observation } = snapshot
  const stop = (resource: ObservedResource): ObservedResource =>
    components.includes(resource.component)
      ? { ...resource, replicas: [], stopped: resource.replicas.map((one) => ({ ...one, isStoppedOutside: true })) }
      : resource
  return { ...snapshot, observation: observation && { ...observation, resources: observation.resources.map(stop) } }
}

test('each stop through Docker is one message, and ends no open incident', async () => {
  const { world, snapshot } = await watched()
  const well = await snapshot()
  const show = watcherFrom(well)
  world.breakReplica('sim/app', 0)
  expect(show(await snapshot())).toEqual([expect.stringContaining('app-0 crashes')])
  expect(show(withDockerStops(well, ['app']))).toEqual([expect.stringMatching(/^app-0 was stopped through Docker/)])
  expect(show(withDockerStops(well, ['app', 'node']))).toEqual([expect.stringMatching(/^node-0 was stopped through/)])
  expect(show(well)).toEqual(Array(3).fill(expect.stringMatching(/^Over/)))
})

test.each(['silent', 'unserved'] as const)('the alarm of a route is not over while the route is %s', async (next) => {
  const well = await (await watched()).snapshot()
  const show = watcherFrom(well)
  const route = { host: 'shop.test', backends: ['app'] } as unknown as AskedRoute['route']
  const showRoute = (state: AskedRoute['state']) =>
    show({
      ...well,
      routes: [
        {
          state,
          route,
          id: 'http://shop.test/',
          name: 'shop.test',
          backends: ['app'],
          component: 'entry',
          facts: `entry ${state}`,
        },
      ],
    })
  expect(showRoute('answers')).toEqual([])
  expect(showRoute('fails')).toHaveLength(1)
  expect(showRoute(next)).toEqual([])
  expect(showRoute('answers')).toEqual([expect.stringMatching(/^Over/)])
})

/** Changes the first replica of `node`, and lists it as running or as stopped. */
function withSigner(snapshot: ReleaseSnapshot, changes: Partial<ObservedReplica>): ReleaseSnapshot {
  const { observation } = snapshot
  const change = (resource: ObservedResource): ObservedResource => {
    const [first, ...others] = resource.replicas
    if (resource.component !== 'node' || first === undefined) return resource
    const signer = { ...first, ...changes }
    return signer.readiness.condition.kind === 'stopped'
      ? { ...resource, replicas: others, stopped: [signer] }
      : { ...resource, replicas: [signer, ...others] }
  }
  return { ...snapshot, observation: observation && { ...observation, resources: observation.resources.map(change) } }
}

test('each stop for a second signer pages, even if no poll has seen the end of the previous one', async () => {
  const well = await (await watched()).snapshot()
  const show = watcherFrom(well)
  const showHold = (heldAtMs: number) =>
    show(withSigner(well, { readiness: stoppedReadiness(0, 'vote-guard'), heldAtMs }))
  const page = [expect.stringContaining('node-0 has found a doppelganger')]
  expect([showHold(1), showHold(1), showHold(2)]).toEqual([page, [], page])
})

test('the page for an idle key names the safe step first, and the consent with its condition', async () => {
  const readiness = withCondition({ state: 'failed', reason: 'NoWitness', detail: '', sinceMs: 0 })
  const snapshot = withSigner(await (await watched()).snapshot(), { readiness })
  const troubles = troublesIn(snapshot, { windlass: (command) => `windlass ${command}` })
  expect(troubles.find(({ facts }) => facts.includes('is kept idle'))?.next).toMatch(
    /^Give the sentries .* Only if .* no spare runs .*: windlass restart node-0 --accept-double-signing$/,
  )
})
