import type { CallRequest } from '@windlass/interfaces/caller'
import { expect, test } from 'vitest'
import { epochMs, SimulatedBeacon } from '../../../testing/simulated-beacon.ts'
import { simulate } from '../../../testing/simulation.ts'
import type { ChangeFacts } from '../apply-rules.ts'
import { arrivingKeyWarnings, askAttesterStarts } from './attester-starts.ts'

interface Scenario {
  /** The key has attested up to this epoch. The present one is 10. */
  readonly lastEpoch: number
  readonly importedEpoch?: number
  readonly stoppedInEpoch?: number
  /** A beacon node that has just started has seen no key. */
  readonly isFresh?: boolean
  /** Requests with this in their path fail. */
  readonly failing?: string
}

function factsOf({ lastEpoch, importedEpoch, stoppedInEpoch, isFresh, failing }: Scenario): ChangeFacts {
  const { clock, target } = simulate()
  const beacon = new SimulatedBeacon(clock, 1)
  beacon.attests = (_, epoch) => epoch <= lastEpoch
  target.call = async ({ request }: { readonly request: CallRequest }) => {
    if (failing && request.path.includes(failing)) throw new Error('connection reset')
    const { status, body } = await beacon.call({ request })
    return { status, body: isFresh ? body.replaceAll('"is_live":true', '"is_live":false') : body }
  }
  const keys = beacon.spec.publicKeys
  const slashingHistory = { importedEpochs: { [keys[0] ?? '']: importedEpoch } }
  const holder = { name: 'validators', resource: 'validators', keys, addresses: [], slashingHistory }
  const readiness = { condition: { kind: 'stopped' }, sinceMs: clock.nowMs() + ((stoppedInEpoch ?? 0) - 10) * epochMs }
  const stopped = stoppedInEpoch ? [{ name: 'validators-0', readiness }] : []
  const resources = [
    { component: 'node', replicas: [{}] },
    { id: 'validators', replicas: [], stopped },
  ]
  const operation = { kind: stoppedInEpoch ? 'start-replicas' : 'apply', resource: 'validators', replicas: stopped }
  return {
    changeContext: { target, clock, signal: new AbortController().signal },
    plan: { rendered: { workloads: [beacon.workload] }, operations: [operation] },
    situation: { wanted: [holder], present: [], signers: stoppedInEpoch ? [holder] : [], observation: { resources } },
  } as unknown as ChangeFacts
}

test.each<[string, Scenario]>([
  ['no', { lastEpoch: 7 }],
  ['yes', { lastEpoch: 10, isFresh: true }],
  ['yes', { lastEpoch: 8, importedEpoch: 7 }],
  ['no', { lastEpoch: 8, importedEpoch: 8 }],
  ['yes', { lastEpoch: 10, importedEpoch: 10 }],
  ['no', { lastEpoch: 10, stoppedInEpoch: 10 }],
  ['yes', { lastEpoch: 10, stoppedInEpoch: 9 }],
  ['yes', { lastEpoch: 10, stoppedInEpoch: 5, isFresh: true }],
  ['unknown', { lastEpoch: 7, failing: '/eth' }],
  ['unknown', { lastEpoch: 7, failing: '/syncing' }],
  ['unknown', { lastEpoch: 7, failing: '/validators' }],
  ['unknown', { lastEpoch: 7, failing: '/liveness' }],
  ['unknown', { lastEpoch: 7, failing: '/rewards' }],
])('whether a key signs elsewhere is %s for %j', async (state, scenario) => {
  const facts = factsOf(scenario)
  const starts = await Promise.all(facts.situation.wanted.map((holder) => askAttesterStarts(facts, holder)))
  expect(starts.flat()).toMatchObject([{ answer: { state } }])
})

test('the plan names an active key that arrives without a history', async () => {
  expect(await arrivingKeyWarnings(factsOf({ lastEpoch: 7 }))).toEqual([
    expect.stringContaining('active keys without a slashing history: 0x00000000…'),
  ])
  expect(await arrivingKeyWarnings(factsOf({ lastEpoch: 7, importedEpoch: 7 }))).toEqual([])
})

test('hidden namespaces get a warning only for a new key', async () => {
  const hiding = (facts: ChangeFacts) => ({
    ...facts,
    situation: { ...facts.situation, whyStrangersUnseen: 'forbidden' },
  })
  expect(await arrivingKeyWarnings(hiding(factsOf({ lastEpoch: 7, importedEpoch: 7 })))).toEqual([
    expect.stringContaining('forbidden'),
  ])
  expect(await arrivingKeyWarnings(hiding(factsOf({ lastEpoch: 7, stoppedInEpoch: 7 })))).toEqual([])
})
