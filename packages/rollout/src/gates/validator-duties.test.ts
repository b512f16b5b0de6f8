import type { CallOptions } from '@windlass/interfaces/caller'
import { expect, it } from 'vitest'
import { simulate } from '../../testing/simulation.ts'
import { operationOn } from '../plan/plan-context.ts'
import { validatorDuties } from './validator-duties.ts'

const { signal } = new AbortController()
const publicKeys = ['aa', 'bb'].map((byte) => `0x${byte.repeat(48)}`)
const spec = { kind: 'validator-duties', chain: 'node', nodes: 1, publicKeys, waitMs: 360_000 } as const

interface Network {
  readonly slotSeconds: number
  /** Whether a validator attests in an epoch. The release begins in epoch 10. */
  readonly attests: (index: number, epoch: number) => boolean
  readonly hasRewards: boolean
  readonly hasBalances?: boolean
  readonly activationEpoch?: number
  /** The first key proposes the block of this slot. */
  readonly proposedSlot?: number
  readonly liveEpoch?: number
}

function contextOf(network: Network) {
  const { slotSeconds, attests, hasRewards, hasBalances = !hasRewards, activationEpoch = 0 } = network
  const { clock, target } = simulate()
  const beganMs = clock.nowMs()
  const slot = () => 80 + Math.floor((clock.nowMs() - beganMs) / 1_000 / slotSeconds)
  const reward = (index: number, epoch: number) => (attests(index, epoch) ? 70 : -50)
  const answer = (path: string): unknown => {
    const number = Number(/\/(\d+)(\/|$)/.exec(path)?.[1])
    if (path.endsWith('/spec')) return { SLOTS_PER_EPOCH: '8', SECONDS_PER_SLOT: `${slotSeconds}` }
    if (path.endsWith('/syncing')) return { head_slot: `${slot()}`, sync_distance: '0' }
    if (path.includes('/headers/'))
      return { header: { message: { proposer_index: number === network.proposedSlot ? '0' : '9' } } }
    if (path.includes('/liveness/')) return [{ index: '0', is_live: number === network.liveEpoch }]
    const each = publicKeys.map((pubkey, index) => ({
      index: `${index}`,
      validator: { pubkey, activation_epoch: `${activationEpoch}`, exit_epoch: '18446744073709551615' },
      balance: `${32_000_000_123 + (number % 8 === 0 ? reward(index, number / 8 - 2) : 0)}`,
      validator_index: `${index}`,
      source: `${reward(index, number)}`,
      target: `${reward(index, number)}`,
    }))
    if (path.includes('/rewards/')) return hasRewards ? { total_rewards: each } : undefined
    return !hasBalances && path.includes('balances') ? [] : each
  }
  const call = async ({ request }: CallOptions) => ({
    status: 200,
    body: JSON.stringify({ data: answer(request.path) }),
  })
  const workload = {
    component: 'validators',
    resource: 'v',
    replicas: 1,
    rolling: { kind: 'together' },
    gates: [spec],
  } as const
  return { target: Object.assign(target, { call }), clock, signal, rendered: { resources: [], workloads: [workload] } }
}

async function reportOf(network: Network, { isAdded = false, waitMs = 360_000 } = {}) {
  const place = operationOn({ id: 'v', component: 'validators', phase: 'core' }, [])
  const judged = { gate: { ...spec, waitMs }, scope: { kind: 'component' }, stalledNetwork: 'fail' } as const
  const operation = { ...place, ...judged, id: 'gate', kind: 'gate', reason: '' } as const
  for await (const report of validatorDuties({ ...contextOf(network), operation, isAdded }))
    if (report.state !== 'waiting') return report
  return expect.fail('the gate has ended without a verdict')
}

async function verdictOf(network: Network): Promise<string> {
  const { state, reason } = await reportOf(network)
  return `${state}: ${reason}`
}

const silent = { slotSeconds: 3, attests: (_: number, epoch: number) => epoch <= 10, hasRewards: true }

it.each([
  ['has proposed a block', { proposedSlot: 115 }, false, 'has signed the block of slot 115'],
  ['attests in an epoch that is not settled', { liveEpoch: 15 }, false, 'has signed an attestation in epoch 15'],
  ['is new', {}, true, 'has not been seen to sign'],
])('does not fail a validator that %s', async (_, signs, isAdded, words) => {
  expect(await reportOf({ ...silent, ...signs }, { isAdded })).toMatchObject({
    state: 'pass',
    unverified: [{ kind: 'attestation', what: expect.stringContaining(words) }],
  })
})

it('does not count a block of the earlier process', async () => {
  expect(await verdictOf({ ...silent, proposedSlot: 80 })).toMatch(/^fail/)
})

it('leaves a note on a chain with long epochs, and an open check if the user has shortened the wait', async () => {
  const long = await reportOf({ ...silent, slotSeconds: 48 })
  expect(long.facts).toMatchObject({ note: expect.stringContaining('no attestation of validators was awaited') })
  expect(long.unverified).toBeUndefined()
  expect((await reportOf(silent, { waitMs: 0 })).unverified).toMatchObject([{ kind: 'attestation' }])
})

it.each([true, false])('reports attestations of the new process only, with the rewards API: %s', async (hasRewards) => {
  const attests = (_: number, epoch: number) => epoch <= 10 || epoch >= 14
  expect(await verdictOf({ slotSeconds: 3, attests, hasRewards })).toBe(
    'pass: 2 of 2 attestations of epoch 14 were included',
  )
  expect(await verdictOf({ slotSeconds: 3, attests: (_, epoch) => epoch <= 10, hasRewards })).toBe(
    'fail: it runs, but signs nothing: 0 of 2 attestations of epoch 14 were included',
  )
})

it('says why it could not wait', async () => {
  const network = { slotSeconds: 3, attests: () => false, hasRewards: true }
  expect(await verdictOf({ ...network, slotSeconds: 48 })).toMatch(/^pass: could not wait .* up to 45 minutes/)
  expect(await verdictOf({ ...network, activationEpoch: 99 })).toMatch(
    /^pass: could not wait .* none of its keys is active/,
  )
})

it('does not take an empty list of balances for attestations', async () => {
  const network = { slotSeconds: 3, attests: () => false, hasRewards: false, hasBalances: false }
  expect(await verdictOf(network)).toMatch(/could not wait .* does not say what was included/)
})
