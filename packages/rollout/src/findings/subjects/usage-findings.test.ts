import type { Survey, VolumeUse } from '@windlass/target/survey'
import { expect, test } from 'vitest'
import { chainRelease } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import { healthOf } from '../health.ts'

const gibibyte = 2 ** 30
const mebibyte = 2 ** 20
const volume: VolumeUse = {
  name: 'data-node-0',
  component: 'node',
  state: 'bound',
  detail: '',
  requestedBytes: 100 * gibibyte,
  capacityBytes: 100 * gibibyte,
  availableBytes: 60 * gibibyte,
}

async function healthWith(survey: Partial<Survey>) {
  const { world, deploy, health } = simulate()
  await deploy(chainRelease({}))
  world.survey = { containers: [], volumes: [volume], machines: [], gaps: [], ...survey }
  return health()
}

test('a full volume degrades a release, and one that fills up is noted', async () => {
  const full = { ...volume, availableBytes: 2 * gibibyte }
  expect(await healthWith({ volumes: [full] })).toMatchObject({
    state: 'degraded',
    reasons: [{ component: 'node', reason: 'data-node-0 is 98 % full: 2Gi of 100Gi left' }],
  })
  const filling = { ...volume, availableBytes: 10 * gibibyte }
  expect(await healthWith({ volumes: [filling] })).toMatchObject({
    state: 'healthy',
    notes: ['data-node-0 is 90 % full: 10Gi of 100Gi left'],
  })
})

test('a claim without a volume degrades it, and one that lost its volume makes it unhealthy', async () => {
  const waiting = { ...volume, state: 'waiting', detail: 'waiting for a volume of class fast' } as const
  expect(await healthWith({ volumes: [waiting] })).toMatchObject({ state: 'degraded' })
  const lost = { ...volume, state: 'lost', detail: 'its volume v is gone' } as const
  expect((await healthWith({ volumes: [lost] })).state).toBe('unhealthy')
})

test('a container close to its memory limit degrades it', async () => {
  const container = { component: 'node', replica: 'node-0', container: 'main', requests: {} }
  const near = { ...container, used: { memoryBytes: 96 * mebibyte }, limits: { memoryBytes: 100 * mebibyte } }
  expect((await healthWith({ containers: [near] })).reasons).toEqual([
    {
      state: 'degraded',
      component: 'node',
      reason: 'main of node-0 uses 96 % of its memory limit (96Mi of 100Mi), and is killed at 100 %',
    },
  ])
  const unlimited = { ...container, used: { memoryBytes: 96 }, limits: {} }
  expect((await healthWith({ containers: [unlimited] })).state).toBe('healthy')
})

test('a measurement that fails is noted, and says nothing about the release', async () => {
  const passing = { part: 'use', reason: 'the metrics server does not answer' } as const
  expect(await healthWith({ gaps: [passing] })).toMatchObject({
    ...{ state: 'healthy', reasons: [] },
    notes: ['not seen: the metrics server does not answer'],
  })
  const lasting = { part: 'volumes', reason: 'it takes `get` of nodes/proxy' } as const
  const { state, notes, areas } = await healthWith({ gaps: [lasting], volumes: [] })
  expect({ state, notes }).toEqual({ state: 'healthy', notes: ['not seen: it takes `get` of nodes/proxy'] })
  expect(areas.find(({ area }) => area === 'volumes')).toMatchObject({ state: 'unseen' })
})

test('a survey that never ends is noted too', async () => {
  const { target, clock, deploy } = simulate()
  await deploy(chainRelease({}))
  target.survey = () => new Promise<never>(() => undefined)
  const { state, notes } = await healthOf({ target, clock, signal: new AbortController().signal })
  expect({ state, notes }).toEqual({ state: 'healthy', notes: [expect.stringMatching(/^not seen: use and volumes/)] })
})
