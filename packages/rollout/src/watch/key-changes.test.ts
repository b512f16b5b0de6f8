import { askValidatorKeys } from '@windlass/facts/ask-keys'
import { expect, test } from 'vitest'
import { epochMs, SimulatedBeacon } from '../../testing/simulated-beacon.ts'
import { simulate } from '../../testing/simulation.ts'
import { judgeHealth, stateWithoutExternal } from '../findings/health.ts'
import { keyChanges } from './key-changes.ts'
import { Watch } from './watch.ts'
import { watchStateSchema } from './watch-state.ts'

function watched(keys: number) {
  const { clock } = simulate()
  const beacon = new SimulatedBeacon(clock, keys)
  const messages: string[] = []
  const state = watchStateSchema.parse({ sinceMs: clock.nowMs() })
  const watch = new Watch({
    state,
    figures: [],
    words: { windlass: (command) => `windlass ${command}` },
    uses: {},
    afterMs: 30_000,
    nowMs: () => clock.nowMs(),
    send: ({ severity, title }) => messages.push(`${severity}: ${title}`),
  })
  const look = async () => {
    const { signal } = new AbortController()
    const validators = await askValidatorKeys({
      target: beacon,
      clock,
      signal,
      workloads: [beacon.workload],
      chains: [],
    })
    const unread = { releases: undefined, observation: undefined, endpoints: undefined, survey: undefined }
    return { ...unread, atMs: clock.nowMs(), chains: [], holder: 'free', gaps: [], validators } as const
  }
  const watchFor = async (epochs: number, everyMs = watch.everyMs) => {
    for (const endMs = clock.nowMs() + epochs * epochMs; clock.nowMs() < endMs; ) {
      watch.look(await look())
      await clock.sleep({ ms: everyMs, signal: new AbortController().signal })
    }
  }
  const change = (index: number, fields: object) => Object.assign(beacon.validators[index] ?? {}, fields)
  return { beacon, messages, look, watchFor, change }
}

test('health names each key that is not active, and no rollback is due for a slashed one', async () => {
  const { beacon, look, change } = watched(6)
  change(1, { activation_epoch: '99' })
  change(2, { exit_epoch: '99' })
  change(3, { exit_epoch: '3' })
  change(4, { exit_epoch: '99', slashed: true })
  beacon.validators.pop()
  const health = judgeHealth(await look())
  expect(health.keys?.map(({ state }) => state)).toEqual([
    'active',
    'pending',
    'exiting',
    'exited',
    'slashed',
    'unknown',
  ])
  expect(health.reasons).toMatchObject([{ state: 'unhealthy', reason: 'the key 0x00000004… of validators is slashed' }])
  expect(health.notes).toContain('the key 0x00000005… of validators is unknown to the chain')
  expect(stateWithoutExternal(health)).toBe('healthy')
})

test('each change of state is one message, also over days', async () => {
  const { messages, watchFor, change } = watched(2)
  change(0, { activation_epoch: '11' })
  await watchFor(2, epochMs)
  change(1, { slashed: true })
  await watchFor(700, 50 * epochMs)
  expect(messages).toEqual([
    'info: The key 0x00000000… of validators is active.',
    'critical: The key 0x00000001… of validators is slashed.',
  ])
})

test('one missed duty in a hundred causes no message, and a key that keeps missing does', async () => {
  const { beacon, messages, watchFor, look } = watched(1)
  beacon.attests = (_, epoch) => epoch % 100 !== 9
  await watchFor(4)
  expect(messages).toEqual([])
  expect((await look()).validators.keys[0]?.duties).toMatchObject({ done: 6, missed: 1 })
  beacon.attests = () => false
  await watchFor(5)
  expect(messages).toEqual(['warning: validators misses the attestations of 1 of 1 keys: 0x00000000….'])
})

test('a thousand keys need as many requests as one', async () => {
  const [one, many] = [watched(1), watched(1_000)]
  await one.look()
  expect((await many.look()).validators.keys.filter(({ duties }) => duties?.done)).toHaveLength(1_000)
  expect(many.beacon.requests).toBe(one.beacon.requests)
})

test('evidence of a duplicate vote pages once, and its expiry is no news', () => {
  const known = {}
  const severities = [undefined, 7, 9, undefined].map((duplicateVoteHeight) => {
    const key = { component: 'validator', id: 'AA', state: 'active', duplicateVoteHeight } as const
    return keyChanges(known, [key], { windlass: String }).map(({ severity }) => severity)
  })
  expect(severities).toEqual([[], ['critical'], [], []])
})
