import type { Observation } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { SimulatedBeacon } from '../../testing/simulated-beacon.ts'
import { SimulatedClock } from '../../testing/simulated-clock.ts'
import { operationOn } from '../plan/plan-context.ts'
import { awaitingProposals, dutyWarnings, interruptionsOf } from './between-duties.ts'

const { signal } = new AbortController()

/** Restarts the first replica of a component in slot 320 or `laterSlots` after it, and returns the slot in which that begins. */
async function restart(
  id: string,
  proposals: readonly number[],
  { nodes = ['ready'], emptySlots = 0, misnumbersSlots = false, laterSlots = 0, words = [] as string[] } = {},
) {
  const clock = new SimulatedClock()
  const beacon = Object.assign(new SimulatedBeacon(clock, 1), {
    proposals,
    emptySlots,
    misnumbersSlots,
    isInCommittee: true,
  })
  await clock.sleep({ ms: laterSlots * 12_000, signal })
  const workloads = [beacon.workload, { ...beacon.workload, component: 'node', resource: 'node', gates: [] }]
  const resources = Object.entries({ validators: ['ready'], node: nodes }).map(([id, states]) => ({
    id,
    replicas: states.map((state, ordinal) => ({ ordinal, readiness: { state, condition: { kind: 'other' } } })),
  }))
  const place = operationOn({ id, component: id, phase: 'core' }, [])
  const task = words.length > 0 ? { id: 'task', words } : undefined
  const operation = {
    ...place,
    id,
    kind: 'restart-replica',
    ordinal: 0,
    name: id,
    quorum: 0,
    reason: '',
    task,
  } as const
  const plan = { rendered: { resources: [], workloads }, operations: [operation], warnings: [] }
  const interruptions = interruptionsOf(plan, { resources } as unknown as Observation)
  const context = { target: beacon, clock, signal }
  const warnings = await dutyWarnings(context, interruptions, true)
  await awaitingProposals(context, interruptions, Number.POSITIVE_INFINITY)(operation, () => undefined, signal)
  return { warnings, slot: beacon.slot }
}

test.each([
  ['a validator waits for its proposal', 'validators', [325], ['ready'], 326],
  ['no one waits for a sync committee', 'validators', [], ['ready'], 320],
  ['all waits take two epochs at most', 'validators', [350, 380, 410], ['ready'], 381],
  ['the only node waits', 'node', [325], ['ready', 'failed'], 326],
  ['a node is back before a late proposal', 'node', [380], ['ready'], 320],
  ['one of two nodes does not wait', 'node', [325], ['ready', 'ready'], 320],
  ['a failed node does not wait', 'node', [325], ['failed'], 320],
])('%s', async (_, component, proposals, nodes, slot) => {
  expect(await restart(component, proposals, { nodes })).toMatchObject({ slot })
})

test('a validator also waits in an epoch that has no block yet', async () => {
  expect((await restart('validators', [325], { emptySlots: 1 })).slot).toBeGreaterThan(325)
})

test('a validator waits for a proposal of the next epoch that its node has misnumbered', async () => {
  expect((await restart('validators', [357], { misnumbersSlots: true })).slot).toBe(358)
})

test.each([
  [[322], 'no proposal up to epoch 11', 326],
  [[322, 326], 'slot 326, which has begun;', 327],
  [[322, 330], 'slot 330, in 48 s;', 331],
])(
  'the clock decides which of the proposals %j lie ahead of a head that stands still',
  async (proposals, words, slot) => {
    const result = await restart('validators', proposals, { laterSlots: 6, emptySlots: 4 })
    expect(result).toEqual({ warnings: [expect.stringContaining(words)], slot })
  },
)

test('the plan names the cost, the proposal, what is unknown, and the sync committee', async () => {
  const { warnings } = await restart('validators', [325])
  expect(warnings.join()).toMatch(/two or three epochs.*slot 325, in 60 s; those after epoch 11 cannot.*sync committee/)
})

test('a full resync of the only node is not called brief', async () => {
  expect((await restart('node', [])).warnings.join()).toContain('less than an epoch')
  expect((await restart('node', [], { words: ['resync'] })).warnings.join()).toMatch(
    /syncs again, which takes many hours on mainnet\./,
  )
})
