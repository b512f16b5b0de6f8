import { expect, test } from 'vitest'
import { SimulatedValidators, type Version } from '../../testing/simulated-validators.ts'
import { takeSnapshot } from '../findings/snapshot.ts'
import { followIncidents, incidentsSchema } from './incidents.ts'
import type { Trouble } from './troubles.ts'
import { Watch } from './watch.ts'
import { watchStateSchema } from './watch-state.ts'

const minuteMs = 60_000

async function watched(node: Omit<Version, 'image'>) {
  const validators = new SimulatedValidators(0)
  const { target, clock } = validators.simulation
  await validators.deploy({ node: { image: 'old', ...node } })
  const titles: string[] = []
  let stored = JSON.stringify({ sinceMs: clock.nowMs() + 1 })
  /** Starts a watcher from the stored state, without the field `omitted`. */
  const watchFor = async (minutes: number, omitted?: string) => {
    const watch = new Watch({
      state: watchStateSchema.parse(JSON.parse(stored, (key, value) => (key === omitted ? undefined : value))),
      figures: [],
      words: { windlass: (command) => `windlass ${command}` },
      uses: { node: [] },
      afterMs: 30_000,
      nowMs: () => clock.nowMs(),
      send: ({ title }) => titles.push(title),
    })
    for (const endMs = clock.nowMs() + minutes * minuteMs; clock.nowMs() < endMs; ) {
      const { signal } = new AbortController()
      watch.look(await takeSnapshot({ target, clock, signal, depth: 'everything' }))
      await clock.sleep({ ms: watch.everyMs, signal })
    }
    stored = JSON.stringify(watch.state)
  }
  return { validators, titles, watchFor }
}

test('a first sync that pauses is one message, and a second one follows when it is stuck', async () => {
  const sync = { syncsPerSecond: 20, burstMs: 24_000, knowsTarget: true }
  const { titles, watchFor } = await watched({ ...sync, flaw: 'stands still', flawAfterMs: 9 * minuteMs })
  await watchFor(7)
  expect(titles).toEqual([expect.stringContaining('node-0 syncs and advances')])
  await watchFor(5)
  expect(titles.slice(1)).toEqual([expect.stringContaining('node-0 stands still')])
})

test.each([
  ['this version', undefined],
  ['a version that stored no faults', 'faults'],
])('another fault of a node is sent once, if its incident is from %s', async (_, omitted) => {
  const { validators, titles, watchFor } = await watched({ flaw: 'stands still', flawAfterMs: 5 * minuteMs })
  validators.jailed.add('node-0')
  await watchFor(2)
  await watchFor(6, omitted)
  await watchFor(2)
  expect(titles).toEqual([
    'node-0 had voting power 10 and has none now.',
    expect.stringMatching(/^Another fault: node-0 stands still/),
  ])
})

test('a disagreement with the reference is followed by one message once the node is known to be wrong', () => {
  const incidents = incidentsSchema.parse({})
  const settings = { atMs: 0, afterMs: 0, everyMs: minuteMs, uses: {}, isSuppressed: () => false, newId: () => 'id' }
  const look = (trouble: Trouble) =>
    followIncidents(incidents, { ...settings, troubles: [trouble] }).map(({ type }) => type)
  const dispute: Trouble = { key: 'chain', component: 'node', isCritical: false, facts: '', likely: '', next: '' }
  const fork: Trouble = { ...dispute, key: 'node-0', fault: { replica: 'node-0', kind: 'diverged' } }
  expect([dispute, fork, fork, fork].map(look)).toEqual([['problem'], [], ['further'], []])
})

test('an alarm about missed blocks gets the title of the jail that follows', () => {
  const incidents = incidentsSchema.parse({})
  const settings = { atMs: 0, afterMs: 0, everyMs: minuteMs, uses: {}, isSuppressed: () => false, newId: () => 'id' }
  const urgent = { component: 'node', isCritical: true, urgency: 'urgent' as const, likely: '', next: '' }
  for (const facts of ['misses blocks', 'is jailed'])
    followIncidents(incidents, { ...settings, troubles: [{ ...urgent, key: facts, facts }] })
  expect(incidents.open.map(({ title }) => title)).toEqual(['is jailed'])
})

test('an alarm follows the reason of its statement without a message, but no other statement', () => {
  const incidents = incidentsSchema.parse({})
  const settings = { atMs: 0, afterMs: 0, everyMs: minuteMs, uses: {}, isSuppressed: () => false, newId: () => 'id' }
  const look = (facts: string) => {
    const trouble: Trouble = { key: 'node-0', component: 'node', isCritical: true, facts, likely: '', next: '' }
    return [followIncidents(incidents, { ...settings, troubles: [trouble] }).length, incidents.open[0]?.title]
  }
  expect(
    ['node-0 is kept idle: no reference.', 'node-0 is kept idle: no blocks.', 'node-0 starts: soon.'].map(look),
  ).toEqual([
    [1, 'node-0 is kept idle: no reference.'],
    [0, 'node-0 is kept idle: no blocks.'],
    [0, 'node-0 is kept idle: no blocks.'],
  ])
})

test('a second jailing is sent while the incident is still open, but a short gap is no recovery', () => {
  const incidents = incidentsSchema.parse({})
  const settings = {
    atMs: 0,
    afterMs: 0,
    everyMs: minuteMs / 2,
    uses: {},
    isSuppressed: () => false,
    newId: () => 'id',
  }
  const other: Trouble = { key: 'peers', component: 'node', isCritical: false, facts: '', likely: '', next: '' }
  const jail: Trouble = { ...other, key: 'jail', isCritical: true, urgency: 'urgent' }
  const look = (isJailed: boolean) =>
    followIncidents(incidents, { ...settings, troubles: isJailed ? [other, jail] : [other] }).map(
      ({ type, troubles }) => `${type} ${troubles[0]?.key}`,
    )
  expect([true, false, true].flatMap(look)).toEqual(['problem jail'])
  expect([false, false, true, true].flatMap(look)).toEqual(['worse jail'])
})

test('a second jailing is reported although no look saw the key in between', () => {
  const incidents = incidentsSchema.parse({})
  const settings = { atMs: 0, afterMs: 0, everyMs: minuteMs, uses: {}, isSuppressed: () => false, newId: () => 'id' }
  const jail = { key: 'jail', component: 'node', isCritical: true, urgency: 'urgent' as const, likely: '', next: '' }
  const look = (occurrence: number) =>
    followIncidents(incidents, { ...settings, troubles: [{ ...jail, occurrence, facts: `until ${occurrence}` }] }).map(
      ({ type, incident }) => `${type} ${incident.title}`,
    )
  expect([1, 1, 2, 1, 2].flatMap(look)).toEqual(['problem until 1', 'worse until 2'])
})

test('a disagreement is over when it ends, although a node has got another fault meanwhile', async () => {
  const { validators, titles, watchFor } = await watched({})
  validators.referenceBranch = 'fork'
  await watchFor(2)
  validators.jailed.add('node-0')
  await watchFor(2)
  validators.referenceBranch = undefined
  await watchFor(1)
  expect(titles).toEqual([
    expect.stringContaining('disagree'),
    expect.stringContaining('had voting power'),
    expect.stringMatching(/^Over: .*disagree/),
  ])
})

test('a disagreement is not over while no node answers', async () => {
  const { validators, titles, watchFor } = await watched({ flaw: 'hangs', flawAfterMs: 3 * minuteMs })
  validators.referenceBranch = 'fork'
  await watchFor(6)
  expect(titles).toEqual([expect.stringContaining('disagree'), expect.stringContaining('does not answer')])
})
